/*-------------------------------------------------------------------------
 *
 * preload_keeper.c
 *		Keeps the configuration from losing pg_leader.
 *
 * ALTER SYSTEM refuses a change that would remove an essential setting (essentials.h).  If such a change is
 * made in the files, as when a tool overwrites postgresql.conf, it is reported in "note".  A reload would
 * then reset the login for replication and all of pg_leader's settings, so the server ignores reloads until
 * the files are corrected.
 *
 * PostgreSQL has no hook for refusing a reload, but only the postmaster passes SIGHUP on to the other
 * processes, so the signal can be dropped there.  The postmaster's signal handler cannot read files, so it
 * asks the launcher.  It waits for the answer, because a client that connects after a reload expects the new
 * configuration.
 *
 * Runs in the postmaster, the launcher, and the backend of ALTER SYSTEM.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "failover/guard/essentials.h"
#include "failover/guard/preload_keeper.h"
#include "failover/guard/settings_record.h"
#include "guc_values.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/acl.h"
#include "utils/guc.h"

/* How often the launcher checks the files when no reload asks for it. */
#define LOOK_INTERVAL_NS	(3 * CLOCK_NS_PER_S)

/*
 * How long the postmaster waits for the launcher's answer.  This is short, as it accepts no connections
 * meanwhile.
 */
#define ANSWER_WAIT_MS		2000

#define LEAVE_HINT			"To take the server out of its cluster, run \"pg_leaderctl leave\"."

/*
 * The postmaster's question whether it may reload, and the launcher's answer.  The postmaster increments
 * "asked" for each reload.  The launcher sets "refused" to its result, and then "answered" to the number of
 * the question.
 */
typedef struct ReloadCheck
{
	pg_atomic_uint32 asked;
	pg_atomic_uint32 answered;
	pg_atomic_uint32 refused;
} ReloadCheck;

/* Points into shared memory; NULL while the postmaster has none. */
static ReloadCheck *volatile reload_check = NULL;

/* ----------
 * ALTER SYSTEM
 * ----------
 */

VariableSetStmt *
preload_keeper_permitted_change(Node *statement)
{
	VariableSetStmt *change;

	if (!IsA(statement, AlterSystemStmt))
		return NULL;
	change = ((AlterSystemStmt *) statement)->setstmt;
	if (!superuser() &&
		(change->name == NULL || pg_parameter_aclcheck(change->name, GetUserId(), ACL_ALTER_SYSTEM) != ACLCHECK_OK))
		return NULL;
	return change;
}

/* Raises an error if an ALTER SYSTEM command would remove or turn off a setting that makes this server a member. */
static void
check_alter_system(VariableSetStmt *change)
{
	const char *lost;

	lost = essentials_find_loss_by(change->name, change->kind == VAR_SET_VALUE ? ExtractSetVariableArgs(change) : NULL);
	if (lost == NULL)
		return;
	if (strcmp(lost, ESSENTIALS_LIBRARIES) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot remove pg_leader from %s", lost),
				 errdetail("This server is a member of a cluster with failover."),
				 errhint("Keep it in the list, as in \"SET %s = 'pg_stat_statements', 'pg_leader'\".  " LEAVE_HINT,
						 lost)));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot turn off or remove parameter \"%s\"", lost),
			 errdetail("This server is a member of a cluster with failover."),
			 errhint(LEAVE_HINT)));
}

static void
process_utility(Node *statement, const UtilityCall *call)
{
	VariableSetStmt *change = preload_keeper_permitted_change(statement);

	if (change != NULL)
		check_alter_system(change);
	session_hook_run_utility(call);
}

/* ----------
 * Reloads
 * ----------
 */

/*
 * Asks the launcher process whether the configuration files have lost a setting that makes this server a member,
 * and returns true if so.  The wait for the answer is limited, and skipped if no launcher runs, because reloads
 * must remain possible without one.  Always returns false outside the postmaster.  Async-signal-safe.
 */
static bool
is_reload_refused(void)
{
	const struct timespec millisecond = {.tv_nsec = CLOCK_NS_PER_MS};
	ReloadCheck *check = reload_check;
	uint32		number;

	if (check == NULL || getpid() != PostmasterPid)
		return false;
	number = pg_atomic_add_fetch_u32(&check->asked, 1);
	worker_wake(WORKER_LAUNCHER);
	for (int waited = 0; waited < ANSWER_WAIT_MS && shared_state_worker_pid(WORKER_LAUNCHER) != 0 &&
		 pg_atomic_read_u32(&check->answered) != number; waited++)
		(void) nanosleep(&millisecond, NULL);
	pg_read_barrier();

	/*
	 * If no answer has come, the result of the launcher's previous check
	 * counts.
	 */
	return pg_atomic_read_u32(&check->refused) != 0;
}

/*
 * The filter of SIGHUP: returns whether PostgreSQL's handler may see the signal, and so reload the
 * configuration.
 */
static bool
allows_reload(int signal_number)
{
	return !is_reload_refused();
}

long
preload_keeper_watch(void)
{
	static uint64 look_at_ns = 0;
	uint64		now_ns = clock_now_ns();
	uint32		number = pg_atomic_read_u32(&reload_check->asked);
	bool		is_asked = number != pg_atomic_read_u32(&reload_check->answered);
	const char *lost;
	char		note[SHARED_NOTE_SIZE] = "";

	if (!is_asked && now_ns < look_at_ns)
		return worker_timeout_ms(now_ns, look_at_ns);
	look_at_ns = now_ns + LOOK_INTERVAL_NS;
	lost = essentials_find_loss();
	pg_atomic_write_u32(&reload_check->refused, lost != NULL);
	pg_write_barrier();
	pg_atomic_write_u32(&reload_check->answered, number);

	if (lost == NULL && !guc_witness)
		settings_record_renew();
	if (lost != NULL)
		snprintf(note, sizeof(note),
				 "This node would not survive a restart, and ignores reloads, "
				 "as its configuration files have lost %s%s.",
				 strcmp(lost, ESSENTIALS_LIBRARIES) == 0 ? "pg_leader from " : "", lost);
	failover_note_set(NOTE_CONFIGURATION, note);
	if (lost != NULL && is_asked)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("configuration files would disable pg_leader; no changes were applied"),
				 errdetail("Parameter \"%s\" is missing, or has a value "
						   "with which this server cannot be a member.", lost),
				 errhint("Restore it, or the line that includes \"pg_leader.conf\", and reload again.  " LEAVE_HINT)));
	return worker_timeout_ms(now_ns, look_at_ns);
}

static void
request_memory(void)
{
	RequestAddinShmemSpace(sizeof(ReloadCheck));
}

/* Keeps the signal handler from using the shared memory once the postmaster discards it. */
static void
forget_memory(int code, Datum argument)
{
	reload_check = NULL;
}

static void
prepare_memory(void)
{
	ReloadCheck *check;
	bool		is_found;

	check = ShmemInitStruct("pg_leader reload check", sizeof(ReloadCheck), &is_found);
	pg_atomic_init_u32(&check->asked, 0);
	pg_atomic_init_u32(&check->answered, 0);
	pg_atomic_init_u32(&check->refused, 0);
	on_shmem_exit(forget_memory, (Datum) 0);
	reload_check = check;
	essentials_remember();
}

void
preload_keeper_install(void)
{
	session_hook_around_utility(process_utility);
	shmem_hook_on_request(request_memory);
	shmem_hook_on_startup(prepare_memory);
	signal_hook_filter(SIGHUP, allows_reload);
}
