/*-------------------------------------------------------------------------
 *
 * rejoin_watch.c
 *		A primary warns of what would make another node's rewind or clone fail.
 *
 * Runs in the failover worker, and in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "clock.h"
#include "config.h"
#include "failover/conninfo.h"
#include "failover/program.h"
#include "failover/rejoin_checks.h"
#include "failover/worker/rejoin_watch.h"
#include "libpq-fe.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* A new primary has better things to do. */
#define FIRST_DELAY_NS		(5 * CLOCK_NS_PER_S)
#define INTERVAL_NS			(30 * CLOCK_NS_PER_S)

/* Asking for privileges takes a connection, which the server may log. */
#define PRIVILEGES_INTERVAL_NS	(600 * CLOCK_NS_PER_S)

#define MISSING_PRIVILEGE_QUERY \
	"SET statement_timeout = '10s'; SET search_path = '';" \
	"SELECT name FROM unnest('{\"pg_ls_dir(text, boolean, boolean)\", \"pg_stat_file(text, boolean)\"," \
	" \"pg_read_binary_file(text)\", \"pg_read_binary_file(text, bigint, bigint, boolean)\"}'::text[]) AS name" \
	" WHERE NOT has_function_privilege(name, 'EXECUTE')"

typedef struct Findings
{
	/* The privileges were checked, and none is missing, or nobody can tell. */
	bool		are_privileges_settled;
	char		sentence[SHARED_NOTE_SIZE];
} Findings;

static pid_t child = 0;			/* that is not buried yet; 0: none */
static int	child_socket = -1;
static uint64 due_ns = 0;
static uint64 privileges_due_ns = 0;
static TimestampTz reload_time;

/* ----------
 * The child
 * ----------
 */

/*
 * Other nodes are taken to use the same role.  If it cannot connect, that shows nothing:
 * pg_hba.conf need not admit it from this host.
 */
static char *
check_privileges(void)
{
	char	   *conninfo = conninfo_for_rejoin(PrimaryConnInfo, config_peers.peers[config_node_id].host,
											   PostPortNumber, false, NULL);
	PGconn	   *connection = PQconnectdb(psprintf("%s application_name='pg_leader check'", conninfo));
	PGresult   *result = PQexec(connection, MISSING_PRIVILEGE_QUERY);
	char	   *problem = NULL;

	if (PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) > 0)
		problem = psprintf("role \"%s\" may not execute %s", PQuser(connection), PQgetvalue(result, 0, 0));
	PQclear(result);
	PQfinish(connection);
	return problem;
}

/* Tells of the first obstacle, beginning with the worst. */
static char *
find_obstacle(bool asks_privileges, Findings *findings)
{
	char	   *problem;

	if ((problem = rejoin_checks_clone_source()) != NULL)
		return psprintf("No node could be cloned or rewound from it, as %s.", problem);
	if ((problem = program_check("pg_basebackup")) != NULL)
		return psprintf("It could not take a base backup to rejoin, as %s.", problem);
	if ((problem = program_check("pg_rewind")) != NULL)
		return psprintf("It would need a base backup after a crash, as %s.", problem);
	if ((problem = rejoin_checks_rewind_source()) != NULL ||
		(asks_privileges && (problem = check_privileges()) != NULL))
		return psprintf("A diverged node would need a base backup instead of a rewind, as %s.", problem);
	findings->are_privileges_settled = asks_privileges;
	return "";
}

static void
run_checks(int socket, const void *argument)
{
	Findings	findings = {0};

	rejoin_checks_copy_text(findings.sentence, find_obstacle(*(const bool *) argument, &findings),
							sizeof(findings.sentence));
	(void) child_process_send(socket, &findings, sizeof(findings));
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
				(errmsg("node %d finds no obstacle to a rejoin any more", config_node_id)));
	else
		ereport(WARNING,
				(errmsg("node %d has found an obstacle to a rejoin", config_node_id),
				 errdetail_internal("%s", sentence)));
}

/* The child sends its findings in one piece. */
static void
take_findings(uint64 now_ns)
{
	Findings	findings;
	ssize_t		length = recv(child_socket, &findings, sizeof(findings), MSG_DONTWAIT);

	if (length < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	close(child_socket);
	child_socket = -1;
	due_ns = now_ns + INTERVAL_NS;
	if (length != sizeof(findings))
		return;
	if (findings.are_privileges_settled)
		privileges_due_ns = now_ns + PRIVILEGES_INTERVAL_NS;
	report(findings.sentence);
}

static void
start_checks(uint64 now_ns)
{
	bool		asks_privileges = now_ns >= privileges_due_ns;
	ChildPlan	plan = {
		.title = "rejoin checks",
		.end = CHILD_ENDS_AT_ONCE,
		.run = run_checks,
		.argument = &asks_privileges
	};

	due_ns = now_ns + INTERVAL_NS;
	if ((child = child_process_start(&plan, &child_socket)) < 0)
		child = 0;
}

void
rejoin_watch(void)
{
	uint64		now_ns = clock_now_ns();

	if (due_ns == 0)
	{
		due_ns = now_ns + FIRST_DELAY_NS;
		reload_time = PgReloadTime;
	}
	if (child_socket >= 0)
		take_findings(now_ns);
	if (child != 0 && waitpid(child, NULL, WNOHANG) != 0)
		child = 0;
	if (child != 0 || child_socket >= 0)
		return;

	/* So an operator need not wait to see that a fix has worked. */
	if (reload_time != PgReloadTime)
	{
		reload_time = PgReloadTime;
		due_ns = now_ns;
		privileges_due_ns = 0;
	}
	if (!config_rejoin || config_peers.count == 1)
		failover_note_set(NOTE_REJOIN, "");
	else if (now_ns >= due_ns)
		start_checks(now_ns);
}
