/*-------------------------------------------------------------------------
 *
 * rejoin_watch.c
 *		Warns of what would keep another node from being rewound or cloned from this primary.
 *
 * Runs in the failover worker, and in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/files/file_obstacles.h"
#include "failover/rejoin/rejoin_watch.h"
#include "failover/server/conninfo.h"
#include "failover/server/note_text.h"
#include "failover/server/turn.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/client.h"
#include "process/periodic.h"
#include "process/program.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* The first checks are delayed, because a server that has just started or been promoted has more urgent work. */
#define FIRST_DELAY_NS		(5 * CLOCK_NS_PER_S)

/* A check starts two programs, which is much for an idle server. */
#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)

/* The role's privileges are checked less often, because that takes a connection, which the server may log. */
#define PRIVILEGES_INTERVAL_NS	(600 * CLOCK_NS_PER_S)

#define FIRST_RETRY_NS		(5 * CLOCK_NS_PER_S)

#define ANSWER_LIMIT_NS		(30 * CLOCK_NS_PER_S)

/* Which checks the child is to make, besides those of the files and programs. */
typedef struct Checks
{
	bool		of_role;		/* can the nodes' role log in and run
								 * pg_rewind? */
} Checks;

/* What the child sends to the worker. */
typedef struct Outcome
{
	/* The role was tried, and trying it again soon would tell nothing new. */
	bool		are_privileges_settled;
	char		sentence[SHARED_NOTE_SIZE]; /* the obstacle, or empty */
} Outcome;

static Checks next_checks;
static uint64 privileges_due_ns = 0;

/* ----------
 * The child
 * ----------
 */

/*
 * Logs in to this server with the role of its own primary_conninfo, which the other nodes are assumed to use
 * too.  Returns a sentence if that role cannot log in, or lacks a privilege that pg_rewind needs; otherwise
 * NULL.  Sets *is_settled if the role lacks nothing, or if this host is refused for good, so that nothing can
 * be learned.  After a transient failure the check has to be repeated soon.
 */
static char *
check_role(bool *is_settled)
{
	char	   *conninfo = conninfo_for_rejoin(PrimaryConnInfo, members_address(guc_node_id)->host,
											   PostPortNumber, false);
	Client		client = {.deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS,.timeout_error = "no answer"};
	char	   *problem = NULL;

	/*
	 * Only a rejected role or password counts as a problem.  Other failures
	 * to connect prove nothing, since pg_hba.conf need not admit the role
	 * from this host.
	 */
	if (!client_connect(&client, psprintf("%s application_name='pg_leader check'", conninfo)) &&
		(client.failure == LOGIN_FAILURE_ROLE ||
		 (client.failure == LOGIN_FAILURE_PASSWORD && !PQconnectionNeedsPassword(client.connection))))
		problem = psprintf("No standby could connect after a failover, as role \"%s\" cannot log in: "
						   "the server log says why.",
						   PQuser(client.connection));
	if (client_ask(&client, MISSING_PRIVILEGE_QUERY) && PQntuples(client.result) > 0)
		problem = psprintf("A diverged node would need a base backup instead of a rewind, "
						   "as role \"%s\" may not execute %s.",
						   PQuser(client.connection), client_value(&client, 0));
	*is_settled = problem == NULL && (client.error == NULL || LOGIN_FAILURE_IS_LASTING(client.failure));
	(void) client_close(&client);
	return problem;
}

/*
 * Checks what would make a rewind or a clone fail, the most serious first, and returns a
 * sentence about the first obstacle, or "" if there is none.
 */
static char *
find_obstacle(const Checks *checks, Outcome *outcome)
{
	char	   *problem;

	if ((problem = file_obstacles_clone_source()) != NULL)
		return psprintf("No node could be cloned or rewound from it, as %s.", problem);
	if ((problem = program_check("pg_basebackup")) != NULL)
		return psprintf("It could not take a base backup to rejoin, as %s.", problem);
	if ((problem = program_check("pg_rewind")) != NULL)
		return psprintf("It would need a base backup after a crash, as %s.", problem);
	if ((problem = file_obstacles_rewind_source()) != NULL)
		return psprintf("A diverged node would need a base backup instead of a rewind, as %s.", problem);
	if (checks->of_role && (problem = check_role(&outcome->are_privileges_settled)) != NULL)
		return problem;
	return "";
}

/*
 * The main function of a child process: looks for obstacles to a rewind or a clone, and
 * sends the outcome to the failover worker.
 */
static void
run_checks(int socket, const void *argument)
{
	Outcome		outcome = {0};

	note_text_copy(outcome.sentence, find_obstacle(argument, &outcome),
				   sizeof(outcome.sentence));
	(void) child_process_send(socket, &outcome, sizeof(outcome));
}

/* ----------
 * The worker
 * ----------
 */

/*
 * Puts the sentence about an obstacle to a rewind or a clone, which is empty if there is
 * none, into the node's status note, and logs it if it has changed.
 */
static void
report(const char *sentence)
{
	char		former[SHARED_NOTE_SIZE];

	failover_note_get(NOTE_REJOIN, former);
	if (strcmp(former, sentence) == 0)
		return;
	failover_note_set(NOTE_REJOIN, sentence);
	if (sentence[0] == '\0')
		ereport(LOG,
				(errmsg("node %d no longer has an obstacle to a rejoin", guc_node_id)));
	else
		ereport(WARNING,
				(errmsg("node %d has found an obstacle to a rejoin", guc_node_id),
				 errdetail_internal("%s", sentence)));
}

static uint64
take_outcome(const void *child_report, const void *context)
{
	const Outcome *outcome = child_report;

	if (outcome->are_privileges_settled)
		privileges_due_ns = clock_now_ns() + PRIVILEGES_INTERVAL_NS;
	report(outcome->sentence);
	return INTERVAL_NS;
}

static void
forget_outcome(void)
{
	failover_note_set(NOTE_REJOIN, "");
}

static bool
may_check(const Turn *turn)
{
	return turn->life.state == SERVER_PRIMARY;
}

/*
 * Chooses the checks of the next child.  Only a primary that has other members, and has pg_leader.rejoin on, is
 * checked as a source for other nodes' rewinds and clones.
 */
static bool
prepare_checks(const void *turn)
{
	bool		is_source = guc_rejoin && !membership_is_only(&members_current()->membership, guc_node_id);

	next_checks.of_role = clock_now_ns() >= privileges_due_ns;
	if (!is_source)
		report("");
	return is_source && may_check(turn);
}

void
rejoin_watch(const Turn *turn)
{
	static Periodic task = {
		.plan = {.title = "rejoin checks",.end = CHILD_ENDS_AT_ONCE,.run = run_checks,.argument = &next_checks},
		.report_size = sizeof(Outcome),
		.check = PERIODIC_REJOIN,
		.first_pause_ns = FIRST_RETRY_NS,
		.longest_pause_ns = INTERVAL_NS,
		.prepare = prepare_checks,
		.take = take_outcome,
		.forget = forget_outcome
	};
	static TimestampTz reload_time = 0;

	if (may_check(turn) && reload_time == 0)
	{
		task.schedule.due_ns = turn->now_ns + FIRST_DELAY_NS;
		reload_time = PgReloadTime;
	}

	/*
	 * After a reload, make all checks, including that of the role's
	 * privileges.  If there is an obstacle, make them immediately, so that
	 * the operator need not wait to see that a fix has worked.
	 */
	if (may_check(turn) && reload_time != PgReloadTime && periodic_is_idle(&task))
	{
		char		obstacle[SHARED_NOTE_SIZE];

		failover_note_get(NOTE_REJOIN, obstacle);
		reload_time = PgReloadTime;
		periodic_ask(&task, obstacle[0] != '\0' ? 0 : turn->now_ns + TURN_RELOAD_DELAY_NS);
		privileges_due_ns = 0;
	}
	(void) periodic_advance(&task, turn);
}
