/*-------------------------------------------------------------------------
 *
 * rejoin_watch.c
 *		Warns of what would make a restart in place fail, or, on a primary, another
 *		node's rewind or clone.
 *
 * Runs in the failover worker, and in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/files/file_obstacles.h"
#include "failover/guard/start_guard.h"
#include "failover/rejoin/rejoin_watch.h"
#include "failover/server/conninfo.h"
#include "failover/server/note_text.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/client.h"
#include "process/program.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* A server that has just started or been promoted has more urgent work. */
#define FIRST_DELAY_NS		(5 * CLOCK_NS_PER_S)

/* A check starts three programs, which is a tenth of all that an idle server does. */
#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)

/* Asking for privileges takes a connection, which the server may log. */
#define PRIVILEGES_INTERVAL_NS	(600 * CLOCK_NS_PER_S)

#define ANSWER_LIMIT_NS		(30 * CLOCK_NS_PER_S)

/* Those that are wanted besides the one of the configuration. */
typedef struct Checks
{
	bool		of_source;
	bool		of_role;
} Checks;

typedef struct Outcome
{
	/* The privileges were checked, and none is missing, or nobody can tell. */
	bool		are_privileges_settled;
	char		sentence[SHARED_NOTE_SIZE];
} Outcome;

static Job	job;
static uint64 due_ns = 0;
static uint64 privileges_due_ns = 0;
static TimestampTz reload_time;

/* ----------
 * The child
 * ----------
 */

/* Other nodes are taken to use the same role.  Returns a sentence, or NULL. */
static char *
check_role(void)
{
	char	   *conninfo = conninfo_for_rejoin(PrimaryConnInfo, members_address(guc_node_id)->host,
											   PostPortNumber, false, NULL);
	Client		client = {.deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS,.timeout_error = "no answer"};
	char	   *problem = NULL;

	/*
	 * pg_hba.conf need not admit the role from this host, so most errors show
	 * nothing.
	 */
	if (!client_connect(&client, psprintf("%s application_name='pg_leader check'", conninfo)) &&
		(client.failure == LOGIN_FAILURE_ROLE ||
		 (client.failure == LOGIN_FAILURE_PASSWORD && !PQconnectionNeedsPassword(client.connection))))
		problem = psprintf("No standby could connect after a failover, as role \"%s\" cannot log in: the server log says why.",
						   PQuser(client.connection));
	if (client_ask(&client, MISSING_PRIVILEGE_QUERY) && PQntuples(client.result) > 0)
		problem = psprintf("A diverged node would need a base backup instead of a rewind, as role \"%s\" may not execute %s.",
						   PQuser(client.connection), client_value(&client, 0));
	(void) client_close(&client);
	return problem;
}

/* Tells of the first obstacle, beginning with the worst. */
static char *
find_obstacle(const Checks *checks, Outcome *outcome)
{
	char	   *problem;

	if (!start_guard_is_valid())
		return "It could not restart as a standby, as its configuration contains errors: see pg_file_settings.";
	if (!checks->of_source)
		return "";
	if ((problem = file_obstacles_clone_source()) != NULL)
		return psprintf("No node could be cloned or rewound from it, as %s.", problem);
	if ((problem = program_check("pg_basebackup")) != NULL)
		return psprintf("It could not take a base backup to rejoin, as %s.", problem);
	if ((problem = program_check("pg_rewind")) != NULL)
		return psprintf("It would need a base backup after a crash, as %s.", problem);
	if ((problem = file_obstacles_rewind_source()) != NULL)
		return psprintf("A diverged node would need a base backup instead of a rewind, as %s.", problem);
	if (checks->of_role && (problem = check_role()) != NULL)
		return problem;
	outcome->are_privileges_settled = checks->of_role;
	return "";
}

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

static void
take_findings(uint64 now_ns)
{
	Outcome		outcome;
	JobNews		news = job_receive(&job, &outcome, sizeof(outcome));

	if (news == JOB_IS_SILENT)
		return;
	job_stop(&job);
	due_ns = now_ns + INTERVAL_NS;
	if (news == JOB_HAS_ENDED)
		return;
	if (outcome.are_privileges_settled)
		privileges_due_ns = now_ns + PRIVILEGES_INTERVAL_NS;
	report(outcome.sentence);
}

static void
start_checks(uint64 now_ns)
{
	Checks		checks = {
		.of_source = lifecycle_has(GATE_OPEN) && guc_rejoin &&
		!membership_is_only(&members_current()->membership, guc_node_id),
		.of_role = now_ns >= privileges_due_ns
	};
	ChildPlan	plan = {
		.title = "rejoin checks",
		.end = CHILD_ENDS_AT_ONCE,
		.run = run_checks,
		.argument = &checks
	};

	due_ns = now_ns + INTERVAL_NS;
	(void) job_start(&job, &plan);
}

void
rejoin_watch(void)
{
	static bool was_open = false;
	uint64		now_ns = clock_now_ns();

	/* Also after a promotion. */
	if (due_ns == 0 || was_open != lifecycle_has(GATE_OPEN))
	{
		was_open = lifecycle_has(GATE_OPEN);
		due_ns = now_ns + FIRST_DELAY_NS;
		reload_time = PgReloadTime;
	}
	if (job.is_running)
		take_findings(now_ns);
	if (!job_is_idle(&job))
		return;

	/* So an operator need not wait to see that a fix has worked. */
	if (reload_time != PgReloadTime)
	{
		reload_time = PgReloadTime;
		due_ns = now_ns;
		privileges_due_ns = 0;
	}
	if (now_ns >= due_ns)
		start_checks(now_ns);
}
