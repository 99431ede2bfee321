/*-------------------------------------------------------------------------
 *
 * sql_check.c
 *		pg_leader_check(): the obstacles to a failover that no view can show.
 *
 * Runs in any backend, on a standby too.  It changes nothing.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"
#include "executor/spi.h"
#include "failover/settings/configuration.h"
#include "failover/stream/peer_probe.h"
#include "failover/rejoin/rejoin_checks.h"
#include "miscadmin.h"
#include "optimizer/cost.h"
#include "postmaster/bgworker.h"
#include "process/worker.h"
#include "replication/logicallauncher.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define TEXT_SIZE			1024
#define TIMEOUT_MAX_MS		(24 * 3600 * 1000)

/* The files count, as the setting is removed without a restart. */
#define INITIAL_STATE_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile) FROM" \
	" (SELECT * FROM pg_file_settings WHERE lower(name) = 'pg_leader.initial_state'" \
	"  ORDER BY seqno DESC LIMIT 1) AS last WHERE lower(setting) = 'new'"

/*
 * A change that needs a restart is an "error" too.  Reading pg_file_settings, as the
 * query above has, marks it as pending.  The line itself may hold a password.
 */
#define FILE_ERROR_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile) FROM pg_file_settings AS f" \
	" WHERE error IS NOT NULL AND sourcefile IS NOT NULL AND NOT EXISTS" \
	" (SELECT FROM pg_settings AS s WHERE pending_restart AND lower(s.name) = lower(f.name))" \
	" ORDER BY seqno LIMIT 1"

PG_FUNCTION_INFO_V1(pg_leader_check);

/* Names of files, and the messages of other servers, may be in any encoding. */
static void
add_finding(SqlRow *row, const char *name, const char *severity, int peer,
			const char *finding, const char *remedy)
{
	char		text[TEXT_SIZE];

	sql_row_add_text(row, name);
	sql_row_add_text(row, severity);
	sql_row_add_id(row, peer);
	rejoin_checks_copy_text(text, finding, sizeof(text));
	sql_row_add_text(row, text);
	rejoin_checks_copy_text(text, remedy, sizeof(text));
	sql_row_add_text(row, text);
	sql_row_put(row);
}

/* The first value that the query returns, or NULL.  It lasts until SPI_finish(). */
static char *
select_text(const char *query)
{
	if (SPI_execute(query, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not read the configuration files");
	return SPI_processed == 0 ? NULL : SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
}

static void
check_configuration(SqlRow *row, const PublishedState *state)
{
	const char *lost = config_failover || config_witness ? configuration_find_loss() : NULL;
	char	   *place;

	if (lost != NULL)
		add_finding(row, "configuration", "critical", RAFT_NO_NODE,
					psprintf("it would start without pg_leader, as parameter \"%s\" is missing from its configuration files, or has an unsuitable value", lost),
					"Restore that parameter, or the line that includes \"pg_leader.conf\", and reload.");
	SPI_connect();
	place = select_text(INITIAL_STATE_QUERY);
	if (place != NULL && state->valid && state->raft.standing == RAFT_MEMBER)
		add_finding(row, "initial_state", "warning", RAFT_NO_NODE,
					"pg_leader.initial_state is still \"new\", so a lost state file would be taken for a first start",
					psprintf("Remove %s.  No restart is needed.", place));
	if ((place = select_text(FILE_ERROR_QUERY)) != NULL)
		add_finding(row, "configuration", "warning", RAFT_NO_NODE,
					psprintf("%s has an error, so the server might not restart", place),
					"Correct it: pg_file_settings shows the error.");
	SPI_finish();
}

/*
 * Background workers that run, other than pg_leader's and those of queries.  The launcher
 * of logical replication holds its slot on a standby too, where it does not run.
 */
static int
count_other_workers(void)
{
	int			count = max_logical_replication_workers > 0;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		int			pid = ProcGlobal->allProcs[i].pid;
		const char *type = pid != 0 ? GetBackgroundWorkerTypeByPid(pid) : NULL;

		count += type != NULL && strncmp(type, "pg_leader ", strlen("pg_leader ")) != 0 &&
			strcmp(type, "parallel worker") != 0 && strcmp(type, "logical replication launcher") != 0;
	}
	return count;
}

static void
check_worker_slots(SqlRow *row)
{
	int			own = worker_count();
	int			used = own + count_other_workers();
	int			left = Max(max_worker_processes - used, 0);
	int			wanted = Min(max_parallel_workers, max_parallel_workers_per_gather);

	if (left < wanted)
		add_finding(row, "workers", left == 0 ? "warning" : "notice", RAFT_NO_NODE,
					psprintf("%d of %d worker slots %s left for parallel queries, each of which may use %d; pg_leader takes %d",
							 left, max_worker_processes, left == 1 ? "is" : "are", wanted, own),
					psprintf("Set max_worker_processes to %d on all nodes, and restart them.",
							 used + max_parallel_workers));
}

/* Any node may be the next primary, and so the source of a rejoin. */
static void
check_files(SqlRow *row)
{
	const char *remedy = "Move it out of the data directory, or let the server's user read it.";
	char	   *problem;

	if ((problem = rejoin_checks_clone_source()) != NULL)
		add_finding(row, "rewind", "warning", RAFT_NO_NODE,
					psprintf("no node could be cloned or rewound from this one, as %s", problem), remedy);
	else if ((problem = rejoin_checks_rewind_source()) != NULL)
		add_finding(row, "rewind", "warning", RAFT_NO_NODE,
					psprintf("no node could be rewound from this one, as %s", problem), remedy);
}

static void
check_rewind_login(SqlRow *row, const PeerProbe *probe)
{
	int			peer = probe->node_id;
	PeerRewindResult result;

	peer_probe_rewind(probe, &result);
	if (result.error != NULL)
		add_finding(row, "rewind", "warning", peer,
					psprintf("pg_rewind could not log in at node %d: %s", peer, result.error),
					psprintf("Admit the role of primary_conninfo to database \"postgres\", in pg_hba.conf of node %d and in this node's password file.",
							 peer));
	else if (result.missing == NULL)
		add_finding(row, "rewind", "unknown", peer,
					psprintf("could not check the rights of pg_rewind at node %d", peer),
					psprintf("See the server log of node %d, or allow more time.", peer));
	else if (result.missing[0] != '\0')
		add_finding(row, "rewind", "warning", peer,
					psprintf("pg_rewind would fail at node %d, as role \"%s\" may not execute all functions that it needs",
							 peer, result.role),
					psprintf("On the primary, in database \"postgres\": GRANT EXECUTE ON FUNCTION %s TO %s;",
							 result.missing, quote_identifier(result.role)));
}

static void
check_login(SqlRow *row, const PublishedState *state, int peer, int timeout_ms)
{
	PeerProbe	probe;
	PeerProbeResult result;

	peer_probe_prepare(&probe, state, peer);
	if (probe.port == 0 || probe.address[0] == '\0')
	{
		add_finding(row, "login", "unknown", peer,
					psprintf("could not check the login at node %d, which has not told its port", peer),
					"Start that node, and open its UDP port in the firewall.");
		return;
	}
	probe.timeout_ms = timeout_ms;
	probe.wants_limits = false;
	peer_probe_run(&probe, state, &result);
	if (!result.works)
		add_finding(row, "login", "critical", peer,
					psprintf("it could not stream from node %d: %s", peer, result.error),
					result.is_full ? "Raise max_wal_senders on all nodes, and restart them." :
					psprintf("Check primary_conninfo and the password file on this node; on node %d, pg_hba.conf, listen_addresses, and TCP port %d in the firewall.",
							 peer, probe.port));
	else if (config_rejoin)
		check_rewind_login(row, &probe);
}

/* Is it another node, from which this one might have to stream? */
static bool
may_become_primary(int peer)
{
	return peer != config_node_id && members_current()->membership.members[peer].wanted == RAFT_NODE_VOTER &&
		members_role(config_node_id) != RAFT_NODE_NONE;
}

/*
 * The logins are tried in turn, first at the nodes that are heard.  None begins after one
 * and a half timeouts, however many nodes hang.
 */
static void
check_logins(SqlRow *row, const PublishedState *state, int timeout_ms)
{
	uint64		start_ns = clock_now_ns();
	uint64		end_ns = start_ns + timeout_ms * CLOCK_NS_PER_MS * 3 / 2;

	for (int turn = 0; turn < 2 * RAFT_MAX_NODES; turn++)
	{
		int			peer = turn % RAFT_MAX_NODES;

		if (!may_become_primary(peer) ||
			diagnosis_reachable(&state->raft, &state->peers[peer], start_ns) != (turn == peer))
			continue;
		if (clock_now_ns() < end_ns)
			check_login(row, state, peer, timeout_ms);
		else
			add_finding(row, "login", "unknown", peer,
						psprintf("could not check the login at node %d, as the time was up", peer),
						"Fix the other logins first, or allow more time.");
	}
}

static int
read_timeout_ms(const Interval *timeout)
{
	double		days = (double) timeout->month * DAYS_PER_MONTH + timeout->day;
	double		timeout_ms = ((double) timeout->time + days * (double) USECS_PER_DAY) / 1000;

	if (timeout_ms < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("timeout must be at least 1 ms")));
	return (int) Min(timeout_ms, TIMEOUT_MAX_MS);
}

Datum
pg_leader_check(PG_FUNCTION_ARGS)
{
	PublishedState *state = palloc0(sizeof(PublishedState));
	int			timeout_ms = read_timeout_ms(PG_GETARG_INTERVAL_P(0));
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	(void) shared_state_read(state);

	if (config_failover)
		check_logins(&row, state, timeout_ms);
	if (config_failover && config_rejoin && !membership_is_only(&members_current()->membership, config_node_id))
		check_files(&row);
	check_configuration(&row, state);
	check_worker_slots(&row);
	return (Datum) 0;
}
