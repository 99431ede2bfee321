/*-------------------------------------------------------------------------
 *
 * name_watch.c
 *		Keeps a witness's copies of the nodes' names up to date.
 *
 * A witness fetches the names when it learns of a new primary, and when the
 * primary's heartbeats report a reload.  The primary counts each change of a
 * name as a reload.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/server/conninfo.h"
#include "pipeline/name_watch.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/client.h"
#include "process/job.h"
#include "report/node_names.h"
#include "shared/shared_state.h"

#define IDLE_MS				1000
#define BUSY_MS				20

#define ANSWER_LIMIT_NS		(10 * CLOCK_NS_PER_S)
#define FIRST_RETRY_NS		(2 * CLOCK_NS_PER_S)

/*
 * The names are fetched at least this often, to catch a change that the
 * heartbeats have not shown.  This also limits the pause between retries of a
 * login that keeps failing.
 */
#define INTERVAL_NS			(600 * CLOCK_NS_PER_S)

typedef struct NameSource
{
	const char *host;			/* NULL: there is no primary */
	int			port;
	uint64		term;
	uint8		reloads;
} NameSource;

typedef struct NameReport
{
	bool		is_fetched;		/* if false, the names were read from the
								 * local file */
	NodeNames	names;
} NameReport;

static Job	job;

/* Returns the nodes' names as the primary has them, one per line, or NULL if it cannot be asked. */
static const char *
ask_primary(const NameSource *source)
{
	const ConnstrItem items[] = {{"application_name", "pg_leader names"}, {NULL}};
	const char *conninfo = conninfo_for_rejoin(PrimaryConnInfo, source->host, source->port, false);
	Client		client = {
		.connection = PQconnectStart(connstr_change(conninfo, items, NULL)),
		.deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS,
		.timeout_error = "the server did not answer in time"
	};
	const char *lines = client_log_in(&client) && client_ask(&client, NODE_NAMES_QUERY) ?
	pstrdup(client_value(&client, 0)) : NULL;

	(void) client_close(&client);
	return lines;
}

/*
 * Runs in the child.  Fetches the nodes' names from the primary, updates the local file, and sends
 * them to the launcher.  If the primary cannot be asked, the file's names are sent.
 */
static void
run_fetch(int socket, const void *argument)
{
	const NameSource *source = argument;
	const char *lines = source->host != NULL ? ask_primary(source) : NULL;
	static NameReport report;

	report.is_fetched = lines != NULL;
	if (lines != NULL)
		node_names_update(lines, &report.names);
	else
		node_names_read_file(&report.names);
	(void) child_process_send(socket, &report, sizeof(report));
}

/*
 * Returns the primary from which to fetch the nodes' names.  Its host is NULL if there is no
 * primary, or if this node has no primary_conninfo to log in with, as on a witness that was set up
 * by hand.
 */
static NameSource
find_source(void)
{
	static PublishedState state;
	NameSource	source = {0};
	int32		leader;

	if (!shared_state_read(&state) || (leader = state.raft.leader_id) == RAFT_NO_NODE || PrimaryConnInfo[0] == '\0' ||
		state.peers[leader].data_state != RAFT_DATA_PRIMARY)
		return source;
	source.host = members_address(leader)->host;
	source.port = state.peers[leader].advertised_port;
	source.term = state.raft.leader_term;
	source.reloads = peer_status_read(&shared_state->failover.status_table, leader).conditions & CONDITION_RELOADS;
	return source;
}

/*
 * Publishes the nodes' names in shared memory if the child process has sent them, and schedules the
 * next fetch.
 */
static void
take_report(uint64 now_ns)
{
	static NameReport report;
	JobStatus	job_status = job_receive(&job, &report, sizeof(report));

	if (job_status == JOB_IS_SILENT)
		return;
	job_stop(&job);
	if (job_status == JOB_HAS_REPORTED)
		node_names_publish(&report.names);
	if (job_status == JOB_HAS_REPORTED && report.is_fetched)
		job.retry_at_ns = now_ns + INTERVAL_NS;
	else
		job_back_off(&job, FIRST_RETRY_NS, INTERVAL_NS);
}

long
name_watch(uint64 now_ns)
{
	static NameSource asked;
	static bool has_begun = false;
	NameSource	source = find_source();
	ChildPlan	plan = {.title = "names",.end = CHILD_ENDS_AT_ONCE,.run = run_fetch,.argument = &source};

	if (job.is_running)
		take_report(now_ns);
	if (!job_is_idle(&job))
		return BUSY_MS;
	if (source.host != NULL && (source.term != asked.term || source.reloads != asked.reloads))
		job_retry_now(&job);

	/*
	 * The first call runs the child even without a primary, because after a
	 * crash the local file with the nodes' names may be newer than the
	 * postmaster's copy of them.
	 */
	if (has_begun && (source.host == NULL || now_ns < job.retry_at_ns))
		return IDLE_MS;
	has_begun = true;
	asked = source;
	if (!job_start(&job, &plan))
		job_back_off(&job, FIRST_RETRY_NS, INTERVAL_NS);
	return BUSY_MS;
}

void
name_watch_end(void)
{
	job_end(&job, clock_now_ns());
}
