/*-------------------------------------------------------------------------
 *
 * check_queries.c
 *		The checks that each server makes by itself.
 *
 * Each is a query that returns its findings, with the columns of pg_leader_check().  All
 * that the views can tell is asked here rather than in that function, so that it is also
 * checked on servers of older versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/extension.h"

typedef enum FindingColumn
{
	FINDING_CHECK,
	FINDING_SEVERITY,
	FINDING_PEER,
	FINDING_TEXT,
	FINDING_REMEDY
} FindingColumn;

typedef struct QueryCheck
{
	const char *name;
	bool		needs_failover;
	const char *query;
} QueryCheck;

#define LAG_LIMIT		"pg_size_bytes('16MB')"
#define MAX_WAL_SIZE	"pg_size_bytes(current_setting('max_wal_size'))"

/* A row if pg_leader_check() cannot be called. */
static const char *const obstacle_query =
"SELECT 'server', 'unknown', NULL,"
" 'could not check logins, rewind, configuration files and worker slots: ' ||"
" CASE WHEN f IS NULL THEN 'the extension is older than version 0.3'"
" ELSE 'permission denied for function pg_leader_check' END,"
" CASE WHEN f IS NULL THEN 'Upgrade pg_leader on all nodes, then run ALTER EXTENSION pg_leader UPDATE.'"
" ELSE 'Connect as a member of pg_monitor.' END"
" FROM to_regprocedure(" CTL_NAMES("pg_leader_check(interval)") ") AS f"
" WHERE has_function_privilege(f::oid, 'EXECUTE') IS NOT TRUE";

static const QueryCheck query_checks[] = {
	/*
	 * A restart does not apply what is overridden.  The manual says to remove
	 * initial_state without one.
	 */
	{"settings", false,
		"SELECT 'settings', 'warning', NULL, 'a restart is pending for ' || string_agg(name, ', ' ORDER BY name),"
		" 'Restart the server, or undo the change.  Otherwise it takes effect unattended, at the next restart.'"
		" FROM pg_settings WHERE pending_restart AND source NOT IN ('override', 'command line')"
	" AND name <> 'pg_leader.initial_state' HAVING count(*) > 0"},

	{"commit_quorum", true,
		"SELECT 'commit_quorum', 'critical', NULL,"
		" 'pg_leader.commit_quorum is off, so a failover from this node may lose acknowledged commits',"
		" 'Set pg_leader.commit_quorum to on, and reload.'"
	" WHERE current_setting('pg_leader.commit_quorum', true) = 'off'"},

	{"receive_lag", true,
		"SELECT 'receive_lag', 'warning', node_id,"
		" format('node %s has yet to receive %s of WAL', node_id, pg_size_pretty(behind_bytes)),"
		" 'Check the network to that node, and its disk.'"
	" FROM pg_leader_peers WHERE NOT pg_is_in_recovery() AND behind_bytes > " LAG_LIMIT},

	/*
	 * The last replayed transaction is also old when the first one after a
	 * pause has just arrived.  So replay gets a second to catch up.
	 */
	{"replay_lag", true,
		"WITH s AS MATERIALIZED (SELECT behind_time, pg_last_wal_receive_lsn() AS received,"
		"  greatest(pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn(), 0) AS lag,"
		"  CASE WHEN in_recovery THEN pg_is_wal_replay_paused() END AS paused,"
		"  EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND"
		"  (wait_event_type IN ('Lock', 'BufferPin') OR wait_event LIKE 'RecoveryConflict%')) AS held"
		"  FROM pg_leader_status WHERE in_recovery)"
		" SELECT 'replay_lag', 'warning', NULL,"
		" format('%s%s of WAL would have to be replayed before a promotion',"
		"  CASE WHEN paused THEN 'replay is paused; ' WHEN held THEN 'a query holds up replay; ' END, pg_size_pretty(lag)),"
		" CASE WHEN paused THEN 'Find the reason in the server log, then call pg_wal_replay_resume().'"
		"  WHEN held THEN 'End the queries that hold it up (see pg_stat_activity), or lower max_standby_streaming_delay.'"
		"  ELSE 'End the queries that hold up replay, lower max_standby_streaming_delay, or check the disk.' END"
		" FROM s WHERE CASE WHEN paused OR lag > " LAG_LIMIT " THEN true"
		"  WHEN lag = 0 OR behind_time < '5 s' THEN false"
	"  WHEN pg_sleep(1)::text = '' THEN pg_last_wal_replay_lsn() < received END"},

	/* What a standby marks as ready is archived only if it is promoted. */
	{"archive", true,
		"SELECT 'archive', 'warning', NULL,"
		" format('the archive backlog is %s WAL file(s), the oldest of %s s ago%s', files,"
		"  round(extract(epoch FROM age)), CASE WHEN fails THEN '; archiving fails for ' || last_failed_wal END),"
		" 'Fix archive_command or archive_library, or the archive: see the server log and pg_stat_archiver.'"
		" FROM (SELECT count(*) AS files, clock_timestamp() - min(modification) AS age"
		"  FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') AS backlog,"
		" (SELECT last_failed_wal, last_failed_time > coalesce(last_archived_time, '-infinity') AS fails"
		"  FROM pg_stat_archiver) AS archiver"
		" WHERE NOT pg_is_in_recovery() AND current_setting('archive_mode') <> 'off'"
	" AND files > 0 AND (fails OR files >= 10 OR age > '1 min')"},

	/*
	 * Nobody streams through pg_leader's own slot, or through a standby's
	 * copy.
	 */
	{"slot", true,
		"SELECT 'slot', CASE WHEN holds THEN 'warning' ELSE 'notice' END, NULL,"
		" CASE WHEN holds THEN format('%sreplication slot \"%s\" holds %s of WAL',"
		"  CASE WHEN NOT (active OR own) THEN 'inactive ' END, slot_name, pg_size_pretty(held))"
		"  ELSE format('replication slot \"%s\" does not fail over', slot_name) END,"
		" CASE WHEN own THEN 'It keeps WAL for nodes that do not stream, and for the archive: bring these up to date.'"
		"  WHEN holds THEN 'Let its consumer catch up, or drop it with pg_drop_replication_slot().'"
		"  ELSE 'Turn on pg_leader.failover_slots on all nodes.' END"
		" FROM pg_replication_slots,"
		" LATERAL (SELECT temporary AND slot_name = 'pg_leader' AS own,"
		"  coalesce(current_setting('pg_leader.failover_slots', true)::bool, false) AS is_copied,"
		"  greatest(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()"
		"  ELSE pg_current_wal_lsn() END - restart_lsn, 0) AS held) AS s,"
		" LATERAL (SELECT restart_lsn IS NOT NULL AND (held > " MAX_WAL_SIZE " OR"
		"  NOT (active OR temporary OR (is_copied AND pg_is_in_recovery()))) AS holds) AS h"
	" WHERE holds OR NOT (temporary OR is_copied OR pg_is_in_recovery()) ORDER BY slot_name"}
};

static void
ask_chosen(CtlCheck *check, const bool *chosen, const char *name, const char *query,
		   int64 limit_us)
{
	Ctl		   *ctl = check->ctl;

	ctl_query_ask_some(ctl->servers, ctl->nodes, ctl->count, chosen, query,
					   ctl_query_now_us() + limit_us);
	for (int server = 0; server < ctl->count; server++)
	{
		if (chosen[server] && ctl->nodes[server].state != CTL_ANSWERED)
			ctl_check_add_failure(check, name, server);
		if (ctl->nodes[server].state == CTL_UNREACHABLE)
			check->servers[server].is_member = false;
	}
}

static void
ask_members(CtlCheck *check, const char *name, const char *query, bool needs_data)
{
	bool	   *chosen = pg_malloc(check->ctl->count * sizeof(bool));

	for (int server = 0; server < check->ctl->count; server++)
		chosen[server] = check->servers[server].is_member && !(needs_data && check->servers[server].is_witness);

	/* The check of replay may take a second by intent. */
	ask_chosen(check, chosen, name, query, check->ctl->limit_us + INT64CONST(1000000));
	pg_free(chosen);
}

void
ctl_check_ask(CtlCheck *check, const char *name, const char *query)
{
	ask_members(check, name, query, false);
}

/* Neither pg_hba.conf nor a password is at fault then, and all nodes find the same. */
static void
add_refusal(CtlCheck *check, int server, int peer, const char *text)
{
	if (!check->nodes[peer].is_refusing)
		ctl_check_add(check, SEVERITY_CRITICAL, "login", server, peer, text,
					  psprintf("The server of node %d is not running, or not listening on that address and TCP port.  Start it, or check its listen_addresses.",
							   peer));
	check->nodes[peer].is_refusing = true;
}

/* One GRANT on the primary serves all pairs of nodes. */
static bool
is_repeated_grant(const CtlCheck *check, const char *remedy)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		if (strstr(remedy, "GRANT ") && strcmp(check->findings[i].remedy, remedy) == 0)
			return true;
	}
	return false;
}

/* That a node is down is said once, not by each of the others. */
static void
take_findings(CtlCheck *check)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		const CtlNode *node = &check->ctl->nodes[server];
		const PGresult *rows = node->result;

		for (int row = 0; node->state == CTL_ANSWERED && row < PQntuples(rows); row++)
		{
			int			peer = PQgetisnull(rows, row, FINDING_PEER) ? CTL_NONE :
			(int) strtol(PQgetvalue(rows, row, FINDING_PEER), NULL, 10);
			bool		has_peer = peer >= 0 && peer < check->membership.count;
			const char *name = PQgetvalue(rows, row, FINDING_CHECK);
			const char *text = PQgetvalue(rows, row, FINDING_TEXT);
			const char *remedy = PQgetvalue(rows, row, FINDING_REMEDY);

			if ((has_peer && check->nodes[peer].is_down) || is_repeated_grant(check, remedy))
				continue;
			if (has_peer && strcmp(name, "login") == 0 && strstr(text, strerror(ECONNREFUSED)))
				add_refusal(check, server, peer, text);
			else
				ctl_check_add(check, ctl_check_severity(PQgetvalue(rows, row, FINDING_SEVERITY)),
							  name, server, peer, text, remedy);
		}
	}
}

/* The logins of one server may take three and a half times the limit of each. */
static void
call_function(CtlCheck *check)
{
	const Ctl  *ctl = check->ctl;
	bool	   *chosen = pg_malloc(ctl->count * sizeof(bool));

	ctl_check_ask(check, "server", obstacle_query);
	take_findings(check);
	for (int server = 0; server < ctl->count; server++)
		chosen[server] = ctl->nodes[server].state == CTL_ANSWERED &&
			PQntuples(ctl->nodes[server].result) == 0;
	ask_chosen(check, chosen, "server",
			   psprintf("SELECT * FROM pg_leader_check(" INT64_FORMAT " * interval '1 us')", ctl->limit_us * 2 / 3),
			   ctl->limit_us * 5 / 2);
	take_findings(check);
	pg_free(chosen);
}

void
ctl_check_servers(CtlCheck *check)
{
	call_function(check);
	for (size_t i = 0; i < lengthof(query_checks); i++)
	{
		if (query_checks[i].needs_failover && !check->has_failover)
			continue;
		ask_members(check, query_checks[i].name, query_checks[i].query, query_checks[i].needs_failover);
		take_findings(check);
	}
}
