/*-------------------------------------------------------------------------
 *
 * status.c
 *		The commands status, peers and nodes: the present state, as tables like psql's or as JSON.
 *
 * Anything abnormal is marked by a word in capitals, so that both a person and
 * grep find it at a glance, without colors.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"
#include "bin/output/table.h"
#include "bin/show/commands.h"
#include "bin/show/watch.h"
#include "common/logging.h"

/* --- words ---------------------------------------------------------------- */

/*
 * Returns the word for whether a node agrees with the summary of all answers
 * about the leader and the term, or for why it has not answered.  Scripts
 * rely on these words.
 */
static const char *
view_word(const CtlNode *node, const CtlSummary *summary)
{
	switch (node->state)
	{
		case CTL_ANSWERED:
			return ctl_view_agrees(node, summary) ? "agrees" : "differs";
		case CTL_REFUSED:
			return "error";
		case CTL_UNREACHABLE:
			return "unreachable";
		default:
			return "not asked";
	}
}

/*
 * Returns an allocated copy of the word for whether the node agrees with the
 * others about the leader, in capitals unless the node agrees.
 */
static char *
view_flag(const CtlNode *node, const CtlSummary *summary)
{
	char	   *flag = pg_strdup(view_word(node, summary));
	char	   *c;

	for (c = flag; *c && strcmp(flag, "agrees") != 0; c++)
		*c = pg_toupper((unsigned char) *c);
	return flag;
}

/*
 * Appends the names of the servers that accept writes along with some other
 * server.  "how" selects whether the two are known to have the same database,
 * or that is unknown.
 */
static void
append_primaries(PQExpBuffer text, const CtlNode *nodes, int count,
				 CtlPrimaries how)
{
	const char *separator = "";
	int			i,
				j;

	for (i = 0; i < count; i++)
	{
		for (j = 0; j < count; j++)
		{
			if (ctl_view_compare_primaries(&nodes[i], &nodes[j]) == how)
				break;
		}
		if (j == count)
			continue;
		appendPQExpBuffer(text, "%s%s", separator, nodes[i].server->name);
		separator = ", ";
	}
}

/* Appends a warning if several servers of one database accept writes, or might do so. */
static void
append_rivalry(PQExpBuffer text, const CtlNode *nodes, int count)
{
	switch (ctl_view_judge_split_brain(nodes, count))
	{
		case CTL_PRIMARIES_RIVAL:
			appendPQExpBufferStr(text, "\nMORE THAN ONE PRIMARY: these servers of one database all take writes: ");
			append_primaries(text, nodes, count, CTL_PRIMARIES_RIVAL);
			appendPQExpBufferChar(text, '.');
			break;
		case CTL_PRIMARIES_UNKNOWN:
			appendPQExpBufferStr(text, "\nPERHAPS MORE THAN ONE PRIMARY: these servers all take writes: ");
			append_primaries(text, nodes, count, CTL_PRIMARIES_UNKNOWN);
			appendPQExpBufferStr(text, ".\nWhether they belong to one database is unknown: GRANT EXECUTE ON FUNCTION "
								 "pg_control_system() TO pg_monitor.");
			break;
		case CTL_PRIMARIES_SINGLE:
			break;
	}
}

/* Returns the allocated sentences that follow the table of "status". */
static char *
summary_footer(const CtlNode *nodes, int count, const CtlSummary *summary)
{
	PQExpBuffer text = createPQExpBuffer();
	char	   *leader = ctl_print_leader_text(summary);
	int			differing = summary->answered_count - summary->agreeing_count;
	char	   *result;

	if (summary->answered_count == 0)
		appendPQExpBufferStr(text, "No server reported a leader.");
	else
		appendPQExpBuffer(text, "%c%s.", pg_toupper((unsigned char) leader[0]),
						  leader + 1);
	appendPQExpBuffer(text, " Of %d server%s, %d agree%s", count,
					  count == 1 ? "" : "s", summary->agreeing_count,
					  summary->agreeing_count == 1 ? "s" : "");
	if (differing > 0)
		appendPQExpBuffer(text, ", %d differ%s", differing,
						  differing == 1 ? "s" : "");
	if (summary->unreachable_count > 0)
		appendPQExpBuffer(text, ", %d %s unreachable",
						  summary->unreachable_count,
						  summary->unreachable_count == 1 ? "is" : "are");
	if (summary->refused_count > 0)
		appendPQExpBuffer(text, ", %d answer%s with an error",
						  summary->refused_count,
						  summary->refused_count == 1 ? "s" : "");
	appendPQExpBufferChar(text, '.');
	if (summary->cluster_size > count)
		appendPQExpBuffer(text, " The cluster has %d nodes.",
						  summary->cluster_size);
	append_rivalry(text, nodes, count);

	result = pg_strdup(text->data);
	destroyPQExpBuffer(text);
	pg_free(leader);
	return result;
}

/* --- tables --------------------------------------------------------------- */

/*
 * Returns the allocated text of the column "note": the node's error or note,
 * and its cluster if that is another.
 */
static char *
status_note(const CtlNode *node, const CtlSummary *summary)
{
	const char *note = ctl_view_field(node, CTL_STATUS_NOTE);
	const char *name;

	if (node->state != CTL_ANSWERED)
		return ctl_print_reason(node);
	if (ctl_view_same_cluster(node, summary))
		return pg_strdup(note ? note : "");

	name = ctl_view_field(node, CTL_STATUS_CLUSTER_NAME);
	return psprintf("another cluster, \"%s\" of " INT64_FORMAT " nodes%s%s",
					name ? name : "",
					ctl_view_number(node, CTL_STATUS_NODE_COUNT, 0),
					note ? "; " : "", note ? note : "");
}

/*
 * Returns whether a table gets the columns for failover, which it does if any
 * node has reported a database role.  None does without failover, or if the
 * extension has not been updated.
 */
static CtlTableKind
kind_of(const CtlNode *nodes, int count, int role_column)
{
	int			i,
				row;

	for (i = 0; i < count; i++)
	{
		if (nodes[i].state != CTL_ANSWERED)
			continue;
		for (row = 0; row < PQntuples(nodes[i].result); row++)
		{
			if (!PQgetisnull(nodes[i].result, row, role_column))
				return CTL_TABLE_WITH_FAILOVER;
		}
	}
	return CTL_TABLE_WITHOUT_FAILOVER;
}

/*
 * Removes the column "node_role" unless some node reports a stored membership
 * instead of the fixed list in pg_leader.cluster, since all nodes are voters
 * otherwise.  Returns the new number of columns.
 */
static int
drop_node_role(CtlColumn *columns, int column_count, const CtlNode *nodes, int count)
{
	int			kept = 0;

	for (int i = 0; i < count; i++)
	{
		if (ctl_view_is_stored(&nodes[i]))
			return column_count;
	}
	for (int c = 0; c < column_count; c++)
	{
		if (columns[c].source != CTL_STATUS_NODE_ROLE)
			columns[kept++] = columns[c];
	}
	return kept;
}

static void
print_status(FILE *file, int width, const CtlNode *nodes, int count,
			 const CtlSummary *summary)
{
	static const CtlColumn all_columns[] = {
		{"node_id", 'r', CTL_STATUS_NODE_ID},
		{"server", 'l', CTL_TABLE_OWN},
		{"view", 'l', CTL_TABLE_OWN},
		{"node_role", 'l', CTL_STATUS_NODE_ROLE},
		{"role", 'l', CTL_STATUS_ROLE},
		{"term", 'r', CTL_STATUS_TERM},
		{"leader_id", 'r', CTL_STATUS_LEADER_ID},
		{"lease", 'r', CTL_STATUS_LEASE},
		{"in_recovery", 'l', CTL_STATUS_IN_RECOVERY, CTL_TABLE_WITHOUT_FAILOVER},
		{"database_role", 'l', CTL_STATUS_DATABASE_ROLE, CTL_TABLE_WITH_FAILOVER},
		{"server_state", 'l', CTL_STATUS_SERVER_STATE, CTL_TABLE_WITH_FAILOVER},
		{"streams_from", 'r', CTL_STATUS_STREAMS_FROM, CTL_TABLE_WITH_FAILOVER},
		{"behind_bytes", 'r', CTL_STATUS_BEHIND_BYTES, CTL_TABLE_WITH_FAILOVER},
		{"behind_time", 'r', CTL_STATUS_BEHIND_TIME, CTL_TABLE_WITH_FAILOVER},
		{"changed", 'r', CTL_STATUS_CHANGED},
		{"note", 'l', CTL_TABLE_OWN},
	};
	CtlColumn	columns[lengthof(all_columns)];
	int			column_count = ctl_table_choose(columns, all_columns, lengthof(all_columns),
												kind_of(nodes, count, CTL_STATUS_DATABASE_ROLE));
	CtlTable	table;
	char	   *footer = summary_footer(nodes, count, summary);
	int			i,
				c;

	column_count = drop_node_role(columns, column_count, nodes, count);
	ctl_table_begin(&table, columns, column_count, count);
	for (i = 0; i < count; i++)
	{
		for (c = 0; c < column_count; c++)
		{
			if (columns[c].source != CTL_TABLE_OWN)
				ctl_table_add_copy(&table, ctl_view_field(&nodes[i], columns[c].source));
			else if (strcmp(columns[c].header, "server") == 0)
				ctl_table_add_copy(&table, nodes[i].server->name);
			else if (strcmp(columns[c].header, "view") == 0)
				ctl_table_add(&table, view_flag(&nodes[i], summary));
			else
				ctl_table_add(&table, status_note(&nodes[i], summary));
		}
	}
	ctl_table_end(&table, file, width, footer);
	pg_free(footer);
}

/*
 * Is this row of an answer to ctl_view_peers_query about another node than the
 * one that answered?
 */
static bool
is_other(const CtlNode *node, int row)
{
	return PQgetvalue(node->result, row, CTL_PEERS_IS_SELF)[0] != 't';
}

/*
 * Counts the rows of the table of "peers": one for each peer of each node, and
 * one for each server that has failed.
 */
static int
peer_rows(const CtlNode *nodes, int count)
{
	int			rows = 0;
	int			i,
				row;

	for (i = 0; i < count; i++)
	{
		if (nodes[i].state != CTL_ANSWERED)
			rows++;
		else
		{
			for (row = 0; row < PQntuples(nodes[i].result); row++)
				rows += is_other(&nodes[i], row);
		}
	}
	return rows;
}

static void
print_peers(FILE *file, int width, const CtlNode *nodes, int count)
{
	static const CtlColumn all_columns[] = {
		{"seen_by", 'l', CTL_PEERS_SEEN_BY},
		{"node_id", 'r', CTL_PEERS_NODE_ID},
		{"address", 'l', CTL_PEERS_ADDRESS},
		{"reachable", 'l', CTL_PEERS_REACHABLE},
		{"last_heard", 'r', CTL_PEERS_LAST_HEARD},
		{"round_trip", 'r', CTL_PEERS_ROUND_TRIP},
		{"term", 'r', CTL_PEERS_TERM},
		{"role", 'l', CTL_PEERS_ROLE},
		{"leader_id", 'r', CTL_PEERS_KNOWN_LEADER_ID},
		{"priority", 'r', CTL_PEERS_PRIORITY},
		{"acknowledges", 'l', CTL_PEERS_ACKNOWLEDGES},
		{"rank", 'r', CTL_PEERS_RANK},
		{"database_role", 'l', CTL_PEERS_DATABASE_ROLE, CTL_TABLE_WITH_FAILOVER},
		{"behind_bytes", 'r', CTL_PEERS_BEHIND_BYTES, CTL_TABLE_WITH_FAILOVER},
		{"note", 'l', CTL_PEERS_NOTE},
	};
	CtlColumn	columns[lengthof(all_columns)];
	int			column_count = ctl_table_choose(columns, all_columns, lengthof(all_columns),
												kind_of(nodes, count, CTL_PEERS_DATABASE_ROLE));
	CtlTable	table;
	const char *text;
	int			i,
				row,
				c;

	ctl_table_begin(&table, columns, column_count, peer_rows(nodes, count));
	for (i = 0; i < count; i++)
	{
		if (nodes[i].state != CTL_ANSWERED)
		{
			ctl_table_add_copy(&table, nodes[i].server->name);
			for (c = 1; c < column_count - 1; c++)
				ctl_table_add_copy(&table, NULL);
			ctl_table_add(&table, ctl_print_flagged_failure(&nodes[i]));
			continue;
		}
		for (row = 0; row < PQntuples(nodes[i].result); row++)
		{
			if (!is_other(&nodes[i], row))
				continue;
			for (c = 0; c < column_count; c++)
			{
				text = PQgetvalue(nodes[i].result, row, columns[c].source);
				if (columns[c].source == CTL_PEERS_REACHABLE &&
					strcmp(text, "no") == 0)
					text = "NO";
				ctl_table_add_copy(&table, text);
			}
		}
	}
	ctl_table_end(&table, file, width, NULL);
}

/* --- JSON ----------------------------------------------------------------- */

static void
print_status_json(PQExpBuffer json, const CtlNode *nodes, int count,
				  const CtlSummary *summary)
{
	CtlPrimaries primaries = ctl_view_judge_split_brain(nodes, count);
	const char *row;
	int			i;

	ctl_json_open(json, '{');
	ctl_json_key(json, "leader");
	ctl_print_leader_json(json, summary);
	ctl_json_key(json, "agreed");
	ctl_json_bool(json, summary->answered_count == count &&
				  summary->agreeing_count == count);
	ctl_json_key(json, "several_primaries");
	if (primaries == CTL_PRIMARIES_UNKNOWN)
		ctl_json_null(json);
	else
		ctl_json_bool(json, primaries == CTL_PRIMARIES_RIVAL);
	ctl_json_key(json, "nodes");
	ctl_json_open(json, '[');
	for (i = 0; i < count; i++)
	{
		ctl_json_open(json, '{');
		ctl_print_server_json(json, &nodes[i]);
		ctl_json_key(json, "system_identifier");
		ctl_json_text(json, ctl_view_field(&nodes[i], CTL_STATUS_SYSTEM_IDENTIFIER));
		ctl_json_key(json, "view");
		ctl_json_text(json, view_word(&nodes[i], summary));
		ctl_print_message_json(json, &nodes[i]);
		ctl_json_key(json, "status");
		row = ctl_view_field(&nodes[i], CTL_STATUS_JSON);
		ctl_json_made(json, row ? row : "null");
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferStr(json, "]}");
}

static void
print_peers_json(PQExpBuffer json, const CtlNode *nodes, int count)
{
	const char *id;
	int			i,
				row;

	ctl_json_open(json, '{');
	ctl_json_key(json, "nodes");
	ctl_json_open(json, '[');
	for (i = 0; i < count; i++)
	{
		ctl_json_open(json, '{');
		ctl_print_server_json(json, &nodes[i]);
		id = ctl_view_field(&nodes[i], CTL_PEERS_SEEN_BY);
		ctl_json_key(json, "node_id");
		ctl_json_made(json, id ? id : "null");
		ctl_print_message_json(json, &nodes[i]);
		ctl_json_key(json, "peers");
		if (nodes[i].state != CTL_ANSWERED)
			ctl_json_null(json);
		else
		{
			ctl_json_open(json, '[');
			for (row = 0; row < PQntuples(nodes[i].result); row++)
				ctl_json_made(json, PQgetvalue(nodes[i].result, row, CTL_PEERS_JSON));
			appendPQExpBufferChar(json, ']');
		}
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferStr(json, "]}");
}

/* --- status and peers ----------------------------------------------------- */

static CtlExit
look_at_status(Ctl *ctl, FILE *file, int width)
{
	CtlSummary	summary;

	ctl_view_ask_status(ctl->servers, ctl->nodes, ctl->count, ctl->limit_us);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		print_status_json(json, ctl->nodes, ctl->count, &summary);
		ctl_print_json(file, json);
	}
	else
		print_status(file, width, ctl->nodes, ctl->count, &summary);

	if (summary.answered_count == 0)
		return CTL_CANNOT_TELL;
	return summary.agreeing_count == ctl->count &&
		ctl_view_judge_split_brain(ctl->nodes, ctl->count) == CTL_PRIMARIES_SINGLE &&
		(summary.leadership == CTL_LEADERSHIP_WITH_LEASE ||
		 summary.leadership == CTL_LEADERSHIP_NAMED) ? CTL_YES : CTL_NO;
}

static CtlExit
look_at_peers(Ctl *ctl, FILE *file, int width)
{
	int			answered = 0;
	int			i;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, ctl_view_peers_query,
				  ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
	for (i = 0; i < ctl->count; i++)
		answered += ctl->nodes[i].state == CTL_ANSWERED;

	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		print_peers_json(json, ctl->nodes, ctl->count);
		ctl_print_json(file, json);
	}
	else
		print_peers(file, width, ctl->nodes, ctl->count);

	if (answered == 0)
		return CTL_CANNOT_TELL;
	return answered == ctl->count ? CTL_YES : CTL_NO;
}

CtlExit
ctl_commands_status(Ctl *ctl)
{
	return ctl_watch(ctl, look_at_status, "status", false);
}

CtlExit
ctl_commands_peers(Ctl *ctl)
{
	return ctl_watch(ctl, look_at_peers, "peers", false);
}

/* --- nodes: the membership, as the leader knows it ------------------------- */

static bool
is_paused(const CtlNode *told_by)
{
	const char *paused = ctl_view_field(told_by, CTL_STATUS_PAUSED);

	return paused && paused[0] == 't';
}

static void
print_nodes(FILE *file, int width, const CtlSummary *summary, const PGresult *rows)
{
	static const CtlColumn columns[] = {
		{"node_id", 'r', CTL_NODES_NODE_ID},
		{"address", 'l', CTL_NODES_ADDRESS},
		{"role", 'l', CTL_NODES_ROLE},
		{"wanted_role", 'l', CTL_NODES_WANTED_ROLE},
		{"leader", 'l', CTL_NODES_IS_LEADER},
		{"version", 'r', CTL_NODES_VERSION},
		{"note", 'l', CTL_NODES_NOTE},
	};
	const CtlNode *told_by = summary->told_by;
	PQExpBuffer footer = createPQExpBuffer();
	CtlTable	table;

	if (PQntuples(rows) == 0)
		appendPQExpBuffer(footer, "Server %s belongs to no cluster.", told_by->server->name);
	else if (ctl_view_is_stored(told_by))
		appendPQExpBuffer(footer, "The membership has version %s, and min_copies is %s.%s",
						  ctl_view_field(told_by, CTL_STATUS_MEMBERSHIP_VERSION),
						  ctl_view_field(told_by, CTL_STATUS_MIN_COPIES),
						  is_paused(told_by) ? " The cluster is PAUSED." : "");
	else
		appendPQExpBufferStr(footer, "The membership is not stored: pg_leader.cluster defines it.");
	if (PQntuples(rows) > 0 && summary->leadership != CTL_LEADERSHIP_WITH_LEASE)
		appendPQExpBuffer(footer, "\nNo leader has answered. This is the view of %s, which may be outdated.",
						  told_by->server->name);

	ctl_table_begin(&table, columns, lengthof(columns), PQntuples(rows));
	for (int row = 0; row < PQntuples(rows); row++)
	{
		for (size_t c = 0; c < lengthof(columns); c++)
			ctl_table_add_copy(&table, PQgetvalue(rows, row, columns[c].source));
	}
	ctl_table_end(&table, file, width, footer->data);
	destroyPQExpBuffer(footer);
}

/* Prints the membership as JSON.  "rows" is NULL if no server has returned it. */
static void
print_nodes_json(FILE *file, const CtlSummary *summary, const PGresult *rows)
{
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_json_key(json, "leader");
	ctl_print_leader_json(json, summary);
	if (rows)
	{
		ctl_json_key(json, "membership_version");
		ctl_json_number(json, ctl_view_number(summary->told_by, CTL_STATUS_MEMBERSHIP_VERSION, 0));
		ctl_json_key(json, "min_copies");
		ctl_json_number(json, ctl_view_number(summary->told_by, CTL_STATUS_MIN_COPIES, 1));
		ctl_json_key(json, "paused");
		ctl_json_bool(json, is_paused(summary->told_by));
		ctl_json_key(json, "nodes");
		ctl_json_open(json, '[');
		for (int row = 0; row < PQntuples(rows); row++)
			ctl_json_made(json, PQgetvalue(rows, row, CTL_NODES_JSON));
		appendPQExpBufferStr(json, "]}");
	}
	else
		appendPQExpBufferStr(json, ",\"membership_version\":null,\"min_copies\":null,\"paused\":null,\"nodes\":null}");
	ctl_print_json(file, json);
}

static CtlExit
look_at_nodes(Ctl *ctl, FILE *file, int width)
{
	CtlSummary	summary;
	CtlNode		answer = {0};
	const PGresult *rows;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, ctl_view_status_query,
				  ctl_clock_now_us() + ctl->limit_us, ctl_view_some_leads, NULL);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (summary.told_by)
		ctl_view_ask_nodes(ctl, summary.told_by, &answer);
	rows = answer.state == CTL_ANSWERED ? answer.result : NULL;

	if (ctl->json)
		print_nodes_json(file, &summary, rows);
	else if (rows)
		print_nodes(file, width, &summary, rows);
	ctl_print_failure(&answer);
	for (int i = 0; i < ctl->count && !rows; i++)
		ctl_print_failure(&ctl->nodes[i]);
	ctl_query_end(&answer, 1);

	if (!rows)
		return CTL_CANNOT_TELL;
	return summary.leadership == CTL_LEADERSHIP_WITH_LEASE ? CTL_YES : CTL_NO;
}

CtlExit
ctl_commands_nodes(Ctl *ctl)
{
	return ctl_watch(ctl, look_at_nodes, "nodes", true);
}
