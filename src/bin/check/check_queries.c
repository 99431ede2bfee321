/*-------------------------------------------------------------------------
 *
 * check_queries.c
 *		The checks that each server makes by itself.
 *
 * Each check is a query that returns findings of one kind.  Whatever the views
 * can show is checked here rather than in pg_leader_check(), so that it is
 * also checked on servers of older versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/check/check.h"
#include "bin/check/privilege_queries.h"
#include "bin/client/extension.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "common/remedy.h"
#include "common/server_files.h"
#include "common/shared_config.h"

/* The columns of the queries in query_checks. */
typedef enum FindingColumn
{
	COLUMN_PEER,
	COLUMN_TEXT,
	COLUMN_ACTION,				/* NULL: the usual one of the kind */
	COLUMN_ARGUMENT				/* of the remedy; a query may lack it */
} FindingColumn;

/* CTL_EVIDENCE_COLUMNS as far as pg_leader_check() and pg_leader_probe() have them. */
#define OLDER_COLUMNS(code)	code ", check_name, severity, peer, NULL, NULL, NULL, NULL, NULL, finding, NULL, remedy"

#define PROBE_QUERY \
"SELECT " CTL_IF_MAY_CALL("pg_leader_probe_evidence(interval, text)", \
						  CTL_EVIDENCE_COLUMNS " FROM pg_leader_probe_evidence", \
						  OLDER_COLUMNS("code") " FROM pg_leader_probe") "(%s, %s)"

typedef struct QueryCheck
{
	FindingCode code;
	bool		needs_failover;
	const char *query;
} QueryCheck;

/*
 * The time limit for all calls of pg_leader_probe() together.  It is enough
 * for tens of thousands of databases.
 */
#define PROBES_LIMIT_US	(15 * 60 * INT64CONST(1000000))

#define LAG_LIMIT		"pg_size_bytes('16MB')"
#define MAX_WAL_SIZE	"pg_size_bytes(current_setting('max_wal_size'))"

#define SLOTS_ARE_COPIED "coalesce(current_setting('pg_leader.failover_slots', true)::bool, false)"

/*
 * A FROM clause for the replication slots, in which "holds" says that a slot
 * retains WAL that it should not: more than max_wal_size, or any WAL while
 * inactive.  Inactivity is normal for pg_leader's own slot and for a standby's
 * copy of a slot, since no client streams through those.
 */
#define FROM_SLOTS \
" FROM pg_replication_slots," \
" LATERAL (SELECT temporary AND slot_name = 'pg_leader' AS own, " SLOTS_ARE_COPIED " AS is_copied," \
"  greatest(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()" \
"  ELSE pg_current_wal_lsn() END - restart_lsn, 0) AS held) AS s," \
" LATERAL (SELECT restart_lsn IS NOT NULL AND (held > " MAX_WAL_SIZE " OR" \
"  NOT (active OR temporary OR (is_copied AND pg_is_in_recovery()))) AS holds) AS h"

static const char *const functions_query =
"SELECT " CTL_MAY_CALL("pg_leader_check(interval)") ", " CTL_MAY_CALL("pg_leader_probe(interval, text)");

/*
 * A query for the output plugins of the primary's slots.  The list is returned
 * in hexadecimal, because it is inserted into another query.  Slots that
 * standbys copy are left out, since the standbys check those themselves.
 */
static const char *const plugins_query =
"SELECT encode(convert_to(string_agg(DISTINCT regexp_replace(plugin, '.*/', ''), ','), 'SQL_ASCII'), 'hex')"
" FROM pg_replication_slots WHERE temporary OR NOT " SLOTS_ARE_COPIED;

static const QueryCheck query_checks[] = {
	/*
	 * Settings that await a restart.  A restart does not apply a setting that
	 * is overridden, which before version 0.4 only its source shows.
	 * initial_state is left out: its removal needs no restart, although a
	 * server before version 0.5 marks it so.
	 */
	{FINDING_RESTART_PENDING, false,
		"SELECT NULL, 'a restart is pending for ' || string_agg(name, ', ' ORDER BY name), NULL"
		" FROM pg_settings WHERE " CTL_AWAITS_RESTART
		" AND (" CTL_MAY_CALL("pg_leader_awaits_restart(text)") " OR source NOT IN ('override', 'command line'))"
	" AND name <> 'pg_leader.initial_state' HAVING count(*) > 0"},

	{FINDING_COMMITS_UNPROTECTED, true,
		"SELECT NULL,"
		" 'pg_leader.commit_quorum is off, so a failover from this node may lose acknowledged commits',"
		" CASE WHEN sourcefile LIKE '%/" SHARED_CONFIG_FILE "' THEN 'reset_shared_quorum' END"
	" FROM pg_settings WHERE name = 'pg_leader.commit_quorum' AND setting = 'off'"},

	/*
	 * Who may commit without a quorum.  What the catalogs say is the same on
	 * all nodes, so only the primary reports that.
	 */
	{FINDING_UNCONFIRMED_COMMITS, true,
		"SELECT NULL, 'a failover may lose the commits of ' || string_agg(who, ', ' ORDER BY who) ||"
		" ', as pg_leader.max_unconfirmed_wal lets them do without a quorum', NULL"
		" FROM pg_settings, LATERAL ("
		"  SELECT concat(coalesce('role \"' || rolname || '\"', 'all roles'), ' in database \"' || datname || '\"')"
		"  FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole"
		"  LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) AS item"
		"  WHERE item ~* (name || '=.*[1-9]') AND NOT pg_is_in_recovery()"
		"  UNION SELECT 'role \"' || rolname || '\"' FROM pg_roles"
		"  WHERE NOT rolsuper AND rolcanlogin AND has_parameter_privilege(oid, name, 'SET') AND NOT pg_is_in_recovery()"
		"  UNION SELECT 'all roles' WHERE setting <> '0' AND source IN ('configuration file', 'command line')"
		" ) AS permitted (who)"
	" WHERE name = 'pg_leader.max_unconfirmed_wal' HAVING count(*) > 0"},

	{FINDING_DEFAULT_PRIVILEGES, false, DEFAULT_PRIVILEGES_QUERY},
	{FINDING_BROAD_PRIVILEGES, false, BROAD_PRIVILEGES_QUERY},

	{FINDING_RECEIVE_LAG, true,
		"SELECT node_id,"
		" format('node %s has yet to receive %s of WAL', node_id, pg_size_pretty(behind_bytes)), NULL"
	" FROM pg_leader_peers WHERE NOT pg_is_in_recovery() AND behind_bytes > " LAG_LIMIT},

	/*
	 * Replay lag.  behind_time is the age of the last replayed transaction,
	 * which is also high when the first transaction after an idle period has
	 * just arrived.  So replay gets a second to catch up.
	 */
	{FINDING_REPLAY_LAG, true,
		"WITH s AS MATERIALIZED (SELECT behind_time, pg_last_wal_receive_lsn() AS received,"
		"  greatest(pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn(), 0) AS lag,"
		"  CASE WHEN in_recovery THEN pg_is_wal_replay_paused() END AS paused,"
		"  EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND"
		"  (wait_event_type = 'Lock' OR wait_event IN ('BufferPin', 'BufferCleanup', 'ProcSignalBarrier') OR"
		"  wait_event LIKE 'RecoveryConflict%')) AS held"
		"  FROM pg_leader_status WHERE in_recovery)"
		" SELECT NULL,"
		" format('%s%s of WAL would have to be replayed before a promotion',"
		"  CASE WHEN paused THEN 'replay is paused; ' WHEN held THEN 'a query holds up replay; ' END,"
		" pg_size_pretty(lag)),"
		" CASE WHEN paused THEN 'resume_replay' WHEN held THEN 'end_conflicting_queries' END"
		" FROM s WHERE CASE WHEN paused OR lag > " LAG_LIMIT " THEN true"
		"  WHEN lag = 0 OR behind_time < '5 s' THEN false"
	"  WHEN pg_sleep(1)::text = '' THEN pg_last_wal_replay_lsn() < received END"},

	/*
	 * Only the primary's archive backlog counts.  The files that a standby
	 * marks as ready are archived only if it is promoted.  History files do
	 * not count toward the limit of ten, since a forced cluster begins with a
	 * hundred of them.
	 */
	{FINDING_ARCHIVE_BACKLOG, true,
		"SELECT NULL,"
		" format('the archive backlog is %s WAL file(s), the oldest of %s s ago%s', files,"
		"  round(extract(epoch FROM age)), CASE WHEN fails THEN '; archiving fails for ' || last_failed_wal END), NULL"
		" FROM (SELECT count(*) AS files, clock_timestamp() - min(modification) AS age,"
		"  count(*) FILTER (WHERE name NOT LIKE '%.history.ready') AS segments"
		"  FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') AS backlog,"
		" (SELECT last_failed_wal, last_failed_time > coalesce(last_archived_time, '-infinity') AS fails"
		"  FROM pg_stat_archiver) AS archiver"
		" WHERE NOT pg_is_in_recovery() AND current_setting('archive_mode') <> 'off'"
	" AND files > 0 AND (fails OR segments >= 10 OR age > '1 min')"},

	{FINDING_SLOT_HOLDS_WAL, true,
		"SELECT NULL, format('%sreplication slot \"%s\" holds %s of WAL',"
		"  CASE WHEN NOT (active OR own) THEN 'inactive ' END, slot_name, pg_size_pretty(held)),"
		" CASE WHEN own THEN 'update_wal_consumers' END"
	FROM_SLOTS " WHERE holds ORDER BY slot_name"}
};

/* ----------
 * Asking
 * ----------
 */

/* Flags that restrict which members get a query. */
#define WITH_DATA		0x01
#define WITH_PROBES		0x02
#define WITH_CHECK_ONLY	0x04

/* Returns whether root has asked a server of this host under its own name, because no node was found here. */
static bool
is_root_without_node(const CtlCheck *check, const CtlNode *node)
{
	return geteuid() == 0 && !check->ctl->local_node && !check->ctl->servers->has_user &&
		node->server->host && node->server->host[0] == '/';
}

/*
 * Returns whether a server has failed because this host's server runs without pg_leader, as after "leave".
 * Either that is the one which was asked, or it has another port, and none listens at the default one.
 */
static bool
means_plain_server(const Ctl *ctl, const CtlNode *node)
{
	return ctl->plain_data && node == ctl->nodes &&
		(strtol(node->server->port, NULL, 10) == ctl->plain_port ||
		 (node->state == CTL_UNREACHABLE && node->failure == LOGIN_FAILURE_NOT_LISTENING));
}

void
ctl_check_add_failure(CtlCheck *check, const char *name, int server)
{
	const CtlNode *node = &check->ctl->nodes[server];
	bool		is_plain = means_plain_server(check->ctl, node);
	Finding    *finding = ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE, "could not check");

	if (node->state == CTL_UNREACHABLE && node->failure == LOGIN_FAILURE_ROLE && is_root_without_node(check, node))
		finding->action = ACTION_NAME_DATA_DIRECTORY;
	else
		finding->action = is_plain ? ACTION_NAME_NODE : ctl_check_advise_on_server(check, node);
	if (finding->action == ACTION_TOLD)
		finding->argument = ctl_check_text(check, "%s", node->hint);
	finding->seen = node->failure;
	finding->check = name;
	if (check->ctl->local_state == CTL_LOCAL_LEAVING && node == check->ctl->nodes &&
		(is_plain || node->failure == LOGIN_FAILURE_NOT_LISTENING))
	{
		check->has_plain_server = true;
		finding->text = "the server of this host has begun to leave its cluster, and has not finished";
		finding->action = ACTION_FINISH_LEAVE;
		return;
	}
	if (is_plain)
	{
		check->has_plain_server = true;
		finding->text = ctl_check_text(check, "the server in \"%s\" runs at port %d without pg_leader, "
									   "so it is not a member of a cluster",
									   check->ctl->plain_data, check->ctl->plain_port);
		return;
	}
	finding->detail = ctl_check_text(check, "%s", node->message);

	/* To load the library, as the server advises, would not make it a node. */
	if (node->plain && node->server->identity)
	{
		finding->action = ACTION_FINISH_JOIN_OR_LEAVE;
		finding->next_action = ACTION_RESTORE_PRELOAD;
	}
	if (check->ctl->kept_data && node == check->ctl->nodes && node->state != CTL_UNREACHABLE)
	{
		finding->text = ctl_check_text(check, "it keeps its data because %s, and cannot be checked",
									   check->ctl->kept_data);
		finding->action = ACTION_OF(FINDING_REJOIN_REFUSED);
	}
	if (check->ctl->local_state == CTL_LOCAL_WITHOUT_DATA && node == check->ctl->nodes &&
		node->failure == LOGIN_FAILURE_NOT_LISTENING)
	{
		check->has_plain_server = true;
		finding->text = "the data directory of this host's node holds no database";
		finding->action = ACTION_RESTORE_DATA;
	}

	/*
	 * A server that starts no session cannot report its own finding, so we
	 * infer the probable cause from its error.
	 */
	if (node->state == CTL_UNREACHABLE && node->failure == LOGIN_FAILURE_EXHAUSTED)
	{
		finding->code = FINDING_RESOURCE_EXHAUSTED;
		finding->text = "no session can start, as the others have used up a resource such as the lock table";
	}
	if (node->state == CTL_UNREACHABLE && node->failure == LOGIN_FAILURE_FULL)
	{
		finding->code = FINDING_CONNECTIONS_EXHAUSTED;
		finding->text = "could not check, as its connections are exhausted";
	}
}

static bool
is_chosen(const CtlCheckedServer *server, int flags)
{
	return server->is_member &&
		(!(flags & WITH_DATA) || !server->is_witness) &&
		(!(flags & WITH_PROBES) || server->has_probes) &&
		(!(flags & WITH_CHECK_ONLY) || (server->has_check && !server->has_probes));
}

/*
 * Sends the query to the chosen servers, and turns each failure into a
 * finding of the check "name".  An unreachable server gets no further
 * queries.  limit_us is extended by a second, because the query that checks a
 * standby's replay lag may sleep for that long.
 */
static void
ask_chosen(CtlCheck *check, const bool *chosen, const char *name, const char *query, int64 limit_us)
{
	Ctl		   *ctl = check->ctl;

	ctl_query_ask_some(ctl->servers, ctl->nodes, ctl->count, chosen, query,
					   ctl_clock_now_us() + limit_us + INT64CONST(1000000));
	for (int server = 0; server < ctl->count; server++)
	{
		if (chosen[server] && ctl->nodes[server].state != CTL_ANSWERED)
			ctl_check_add_failure(check, name, server);
		if (ctl->nodes[server].state == CTL_UNREACHABLE)
			check->servers[server].is_member = false;
	}
}

/* Returns an allocated array that is true for each member's server that meets the WITH_* flags. */
static bool *
choose_members(const CtlCheck *check, int flags)
{
	bool	   *chosen = pg_malloc(check->ctl->count * sizeof(bool));

	for (int server = 0; server < check->ctl->count; server++)
		chosen[server] = is_chosen(&check->servers[server], flags);
	return chosen;
}

static void
ask_members(CtlCheck *check, int flags, const char *name, const char *query, int64 limit_us)
{
	bool	   *chosen = choose_members(check, flags);

	ask_chosen(check, chosen, name, query, limit_us);
	pg_free(chosen);
}

void
ctl_check_ask(CtlCheck *check, const char *name, const char *query)
{
	ask_members(check, 0, name, query, check->ctl->limit_us);
}

void
ctl_check_ask_probed(CtlCheck *check, const char *name, const char *query)
{
	ask_members(check, WITH_DATA | WITH_PROBES, name, query, check->ctl->limit_us);
}

/*
 * Reports that "what" could not be checked, because the user may not call the
 * SQL function (if "exists" is true), or because the extension is too old to
 * have it (if "exists" is false).
 */
static void
add_obstacle(CtlCheck *check, int server, const char *what, bool exists, const char *function, const char *version)
{
	if (exists)
		ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE,
					  ctl_check_text(check, "could not check %s: permission denied for function %s", what, function));
	else
		ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE,
					  ctl_check_text(check, "could not check %s: the extension is older than version %s", what,
									 version))->action = ACTION_UPDATE_EXTENSION;
}

void
ctl_check_find_probes(CtlCheck *check)
{
	ctl_check_ask(check, "server", functions_query);
	for (int server = 0; server < check->ctl->count; server++)
	{
		CtlCheckedServer *checked = &check->servers[server];
		const char *may_check = ctl_view_field(&check->ctl->nodes[server], 0);
		const char *may_probe = ctl_view_field(&check->ctl->nodes[server], 1);

		if (check->ctl->nodes[server].state != CTL_ANSWERED)
			continue;
		checked->has_check = may_check && may_check[0] == 't';
		checked->has_probes = checked->has_check && may_probe && may_probe[0] == 't';
		if (!checked->has_check)
			add_obstacle(check, server, "logins, rewind, configuration files and worker slots", may_check != NULL,
						 "pg_leader_check", "0.3");
		else if (!checked->has_probes && check->has_failover && !checked->is_witness)
			add_obstacle(check, server, "what applications need", may_probe != NULL, "pg_leader_probe", "0.4");
	}
}

/* ----------
 * Answers
 * ----------
 */

/*
 * Converts a row of FindingColumn into a finding with that code.  If the code is
 * FINDING_CODES, the row has CTL_EVIDENCE_COLUMNS instead.
 */
static Finding
read_finding(CtlCheck *check, FindingCode code, const PGresult *rows, int row)
{
	Finding		finding;

	if (code == FINDING_CODES)
		return ctl_check_read_evidence(check, rows, row);
	finding = finding_make(code, CTL_NONE, ctl_check_text(check, "%s", PQgetvalue(rows, row, COLUMN_TEXT)));
	if (!PQgetisnull(rows, row, COLUMN_PEER))
		finding.node_id = (int) strtol(PQgetvalue(rows, row, COLUMN_PEER), NULL, 10);
	if (remedy_action_named(PQgetvalue(rows, row, COLUMN_ACTION)) != ACTION_NONE)
		finding.action = remedy_action_named(PQgetvalue(rows, row, COLUMN_ACTION));
	if (PQnfields(rows) > COLUMN_ARGUMENT)
		finding.argument = ctl_check_text(check, "%s", PQgetvalue(rows, row, COLUMN_ARGUMENT));
	return finding;
}

/* Does a finding that was added earlier already report the same problem as this one of the server "place"? */
static bool
is_repeated(const CtlCheck *check, int place, const Finding *finding)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		const Finding *other = &check->findings[i].record;
		int			server = check->findings[i].server;

		/* A full server turns pg_rewind away, whichever node tries it. */
		if (finding->code == FINDING_REWIND_LOGIN && other->code == FINDING_CONNECTIONS_EXHAUSTED &&
			server != CTL_NONE && check->servers[server].node_id == finding->node_id)
			return true;
		if (other->code != finding->code)
			continue;
		if (finding->code == FINDING_NOT_LISTENING && other->node_id == finding->node_id)
			return true;

		/*
		 * Report missing privileges for pg_rewind only once, since one GRANT
		 * on the primary fixes them for all pairs of nodes.
		 */
		if (finding->code == FINDING_REWIND_RIGHTS && other->argument && finding->argument &&
			strcmp(other->argument, finding->argument) == 0)
			return true;
		if (finding_has_trait(finding, TRAIT_OF_HOST) && server == ctl_check_leader_server(check) &&
			server != place && finding_is_alike(other, finding))
			return true;
	}
	return false;
}

/*
 * Adds the findings that one server has returned, except for repetitions.
 * "code" is as for read_finding().
 */
static void
take_rows(CtlCheck *check, int server, const PGresult *rows, FindingCode code)
{
	for (int row = 0; row < PQntuples(rows); row++)
	{
		Finding		finding = read_finding(check, code, rows, row);

		/* What the primary's own host lacks is not critical for a failover. */
		if (server == ctl_check_leader_server(check) && finding_has_trait(&finding, TRAIT_OF_HOST))
			finding.severity = finding_has_trait(&finding, TRAIT_NOTICE_AT_PRIMARY) ?
				SEVERITY_NOTICE : SEVERITY_WARNING;
		if (!is_repeated(check, server, &finding))
			ctl_check_append(check, server, finding);
	}
}

/*
 * Returns the server at position "place" of an order that begins with the
 * leader.  The leader's findings are added first, so that the same findings of
 * other servers can be recognized as repetitions.
 */
static int
server_at_place(const CtlCheck *check, int place)
{
	return (Max(ctl_check_leader_server(check), 0) + place) % check->ctl->count;
}

/* Adds the findings in the current answers of all servers, beginning with the leader. */
static void
take_findings(CtlCheck *check, FindingCode code)
{
	for (int place = 0; place < check->ctl->count; place++)
	{
		int			server = server_at_place(check, place);

		if (check->ctl->nodes[server].state == CTL_ANSWERED)
			take_rows(check, server, check->ctl->nodes[server].result, code);
	}
}

static bool
is_still_checking(const PGresult *rows)
{
	for (int row = 0; row < PQntuples(rows); row++)
	{
		if (ctl_check_code(PQgetvalue(rows, row, 0)) == FINDING_STILL_CHECKING)
			return true;
	}
	return false;
}

/*
 * Runs "query", a call of the health check pg_leader_probe(), on the members
 * that have that function, and adds the findings.  A server with many
 * databases may not finish in one call, so it is queried again until
 * PROBES_LIMIT_US, as long as it reports that it is still checking
 * (sql/sql_assessment.c).
 */
static void
call_probes(CtlCheck *check, const char *query, int64 limit_us)
{
	int			count = check->ctl->count;
	bool	   *chosen = choose_members(check, WITH_PROBES);
	PGresult  **answers = pg_malloc0(count * sizeof(PGresult *));
	int64		end_us = ctl_clock_now_us() + PROBES_LIMIT_US;
	bool		goes_on;

	do
	{
		ask_chosen(check, chosen, "server", query, limit_us);
		goes_on = false;
		for (int server = 0; server < count; server++)
		{
			CtlNode    *node = &check->ctl->nodes[server];

			if (!chosen[server])
				continue;
			PQclear(answers[server]);
			answers[server] = node->state == CTL_ANSWERED ? PQcopyResult(node->result, PG_COPYRES_TUPLES) : NULL;
			chosen[server] = is_still_checking(answers[server]);
			goes_on |= chosen[server];
		}
	} while (goes_on && ctl_clock_now_us() < end_us);

	for (int place = 0; place < count; place++)
	{
		int			server = server_at_place(check, place);

		take_rows(check, server, answers[server], FINDING_CODES);
		PQclear(answers[server]);
	}
	pg_free(answers);
	pg_free(chosen);
}

/*
 * Returns an SQL expression for the comma-separated list of the output plugins
 * that the leader's slots use.
 */
static const char *
find_plugins(CtlCheck *check)
{
	int			leader = ctl_check_leader_server(check);
	const char *hex;

	if (leader == CTL_NONE || !check->has_failover)
		return "''";
	ctl_check_ask_probed(check, "library", plugins_query);
	if ((hex = ctl_view_field(&check->ctl->nodes[leader], 0)) == NULL)
		return "''";
	return ctl_check_text(check, "convert_from(decode('%.*s', 'hex'), 'SQL_ASCII')",
						  (int) strspn(hex, "0123456789abcdef"), hex);
}

/*
 * Calls pg_leader_probe() on each member, or pg_leader_check() where only that
 * is available.  These functions may take three and a half times their timeout
 * argument, or twice that timeout for each other node, so our own limit is a
 * little longer than that.
 */
static void
call_functions(CtlCheck *check)
{
	const char *timeout = ctl_check_text(check, INT64_FORMAT " * interval '1 us'", check->ctl->limit_us * 2 / 3);
	int64		limit_us = check->ctl->limit_us * Max(15, 8 * (check->member_count - 1) + 1) / 6;

	call_probes(check, ctl_check_text(check, PROBE_QUERY, timeout, find_plugins(check)), limit_us);
	ask_members(check, WITH_CHECK_ONLY, "server",
				ctl_check_text(check, "SELECT " OLDER_COLUMNS("NULL") " FROM pg_leader_check(%s)", timeout),
				limit_us);
	take_findings(check, FINDING_CODES);
}

void
ctl_check_servers(CtlCheck *check)
{
	call_functions(check);
	for (size_t i = 0; i < lengthof(query_checks); i++)
	{
		const QueryCheck *query = &query_checks[i];

		if (query->needs_failover && !check->has_failover)
			continue;
		ask_members(check, query->needs_failover ? WITH_DATA : 0, finding_kinds[query->code].check,
					query->query, check->ctl->limit_us);
		take_findings(check, query->code);
	}
}
