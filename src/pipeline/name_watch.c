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
#include "process/periodic.h"
#include "report/node_names.h"
#include "shared/shared_state.h"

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

/* The source of the last fetch. */
static NameSource asked;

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
 * The first child runs even without a primary, because after a crash the local file with the nodes' names may be
 * newer than the postmaster's copy of them.
 */
static bool
prepare_source(const void *context)
{
	static bool has_begun = false;
	const NameSource *source = context;

	if (has_begun && source->host == NULL)
		return false;
	has_begun = true;
	asked = *source;
	return true;
}

static uint64
take_names(const void *child_report, const void *context)
{
	const NameReport *report = child_report;

	node_names_publish(&report->names);
	return report->is_fetched ? INTERVAL_NS : PERIODIC_RETRY;
}

static Periodic fetch = {
	.plan = {.title = "names",.end = CHILD_ENDS_AT_ONCE,.run = run_fetch,.argument = &asked},
	.report_size = sizeof(NameReport),
	.check = PERIODIC_NAMES,
	.first_pause_ns = FIRST_RETRY_NS,
	.longest_pause_ns = INTERVAL_NS,
	.prepare = prepare_source,
	.take = take_names
};

long
name_watch(void)
{
	NameSource	source = find_source();

	if (source.host != NULL && (source.term != asked.term || source.reloads != asked.reloads))
		periodic_retry_now(&fetch);
	return periodic_advance(&fetch, &source);
}

void
name_watch_end(void)
{
	job_end(&fetch.job, clock_now_ns());
}
