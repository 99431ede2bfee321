/*-------------------------------------------------------------------------
 *
 * history.c
 *		The command "history", which shows past changes of the primary and of
 *		the leader.
 *
 * There are two histories.  The changes of primary are replicated and
 * permanent.  A node may lag, or lack some of them, so the changes from all
 * nodes are merged by term.  The pauses of writes within a term are kept in
 * the same way, and are shown between them.
 *
 * Each node also records its own steps in elections, and keeps them until it
 * restarts.  These are merged by the time on each node's clock.  The steps of
 * one node stay in their order, even if its clock was set back.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/client/extension.h"
#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"
#include "bin/output/table.h"
#include "bin/show/commands.h"
#include "common/logging.h"

/*
 * Returns a node's steps in elections, in the order in which it recorded them,
 * or one row of NULLs if there are none.
 */
static const char *const history_query =
"SELECT n.id, (extract(epoch FROM changed_at) * 1000000)::bigint, term, old_role, new_role,"
" old_leader_id, leader_id, concat_ws('; asked by ', reason, requested_by),"
" jsonb_build_object('node_id', n.id) || to_jsonb(h),"
" to_regclass(" CTL_NAMES("pg_leader_primary_changes") "),"
" nullif(" CTL_MAY_CALL("pg_leader_get_write_pauses()") ", false)"
" FROM pg_leader_node_id() AS n(id) LEFT JOIN pg_leader_history AS h ON true"
" ORDER BY number";

typedef enum HistoryColumn
{
	HISTORY_NODE_ID,			/* the node that has recorded the step */
	HISTORY_CHANGED_AT,			/* microseconds of Unix time; NULL: no row */
	HISTORY_TERM,
	HISTORY_OLD_ROLE,
	HISTORY_NEW_ROLE,
	HISTORY_OLD_LEADER_ID,
	HISTORY_LEADER_ID,
	HISTORY_REASON,				/* includes the requester, if there was one */
	HISTORY_JSON,				/* node_id and the view's whole row */
	HISTORY_PRIMARIES_VIEW,		/* NULL: the extension lacks
								 * pg_leader_primary_changes */
	HISTORY_HAS_PAUSES			/* NULL: the user cannot read the pauses */
} HistoryColumn;

/*
 * An SQL expression for a node in a change of primary: its name, with the ID
 * added if several nodes have had that name, or else only the ID.
 */
#define NODE_TEXT(node) \
"CASE WHEN EXISTS (SELECT FROM c AS o WHERE o.primary_name = c." node "_name AND o.primary_id <> c." node "_id)" \
" THEN format('%s (%s)', " node "_name, " node "_id) ELSE coalesce(" node "_name, " node "_id::text) END"

static const char *const primaries_query =
"WITH c AS (SELECT * FROM pg_leader_primary_changes)"
" SELECT term, (extract(epoch FROM changed_at) * 1000000)::bigint, " NODE_TEXT("old_primary") ", " NODE_TEXT("primary")
","
" round(extract(epoch FROM writes_stopped), 2) || ' s', concat_ws('; asked by ', reason, requested_by),"
" to_jsonb(c) || jsonb_build_object('writes_stopped', extract(epoch FROM writes_stopped)::float8)"
" FROM c ORDER BY term";

/* The pauses of writes, in the same columns, but with no old primary. */
static const char *const pauses_query =
"SELECT term, (extract(epoch FROM resumed_at) * 1000000)::bigint, NULL, coalesce(primary_name, primary_id::text),"
" round(extract(epoch FROM writes_stopped), 2) || ' s', reason,"
" to_jsonb(p) || jsonb_build_object('writes_stopped', extract(epoch FROM writes_stopped)::float8)"
" FROM pg_leader_get_write_pauses() AS p ORDER BY 2";

typedef enum PrimariesColumn
{
	PRIMARIES_TERM,
	PRIMARIES_CHANGED_AT,
	PRIMARIES_FROM,
	PRIMARIES_TO,
	PRIMARIES_STOPPED,
	PRIMARIES_REASON,
	PRIMARIES_JSON
} PrimariesColumn;

/*
 * The columns of the two tables.  print_table() requires that the first is the
 * time, and the last the reason.
 */
static const CtlColumn step_columns[] = {
	{"changed_at", 'l', HISTORY_CHANGED_AT},
	{"node_id", 'l', HISTORY_NODE_ID},
	{"term", 'r', HISTORY_TERM},
	{"old_role", 'l', HISTORY_OLD_ROLE},
	{"new_role", 'l', HISTORY_NEW_ROLE},
	{"old_leader_id", 'r', HISTORY_OLD_LEADER_ID},
	{"leader_id", 'r', HISTORY_LEADER_ID},
	{"reason", 'l', HISTORY_REASON},
};

static const CtlColumn primary_columns[] = {
	{"changed_at", 'l', PRIMARIES_CHANGED_AT},
	{"from", 'l', PRIMARIES_FROM},
	{"to", 'l', PRIMARIES_TO},
	{"no writes", 'r', PRIMARIES_STOPPED},
	{"reason", 'l', PRIMARIES_REASON},
};

/* A row of one node's answer. */
typedef struct Change
{
	const CtlNode *node;
	int			row;
	int64		order;			/* the sort key: time or term */
} Change;

/* A merged history, with the oldest change first. */
typedef struct Changes
{
	Change	   *rows;
	int			first;			/* the first row to show under --limit */
	int			count;
} Changes;

static const char *
field_of(const Change *change, int column)
{
	return PQgetvalue(change->node->result, change->row, column);
}

/*
 * Finds the oldest row that has not been merged yet, among the rows that
 * next_rows[] points to for each node.  Returns false if none is left.
 */
static bool
find_next(const CtlNode *nodes, int count, const int *next_rows, int order_column, Change *oldest)
{
	bool		found = false;

	for (int i = 0; i < count; i++)
	{
		Change		next = {&nodes[i], next_rows[i]};

		if (next.row < 0 || next.row >= PQntuples(nodes[i].result) ||
			PQgetisnull(nodes[i].result, next.row, order_column))
			continue;
		next.order = strtoll(field_of(&next, order_column), NULL, 10);
		if (!found || next.order < oldest->order)
			*oldest = next;
		found = true;
	}
	return found;
}

/* Has the node answered, and does --node, if given, select it? */
static bool
is_shown(const Ctl *ctl, const CtlNode *node)
{
	return node->state == CTL_ANSWERED &&
		(ctl->node_id < 0 ||
		 ctl_view_number(node, HISTORY_NODE_ID, -1) == ctl->node_id);
}

/*
 * Merges the rows of the nodes' answers by order_column.  If is_replicated is
 * true, rows with the same value in that column are copies, and only one is
 * kept.
 */
static Changes
merge(const Ctl *ctl, const CtlNode *nodes, int order_column, bool is_replicated)
{
	int		   *next_rows = pg_malloc(ctl->count * sizeof(int));
	Changes		changes = {0};
	Change		next = {0};

	for (int i = 0; i < ctl->count; i++)
		next_rows[i] = is_shown(ctl, &ctl->nodes[i]) && nodes[i].state == CTL_ANSWERED ? 0 : -1;
	while (find_next(nodes, ctl->count, next_rows, order_column, &next))
	{
		next_rows[next.node - nodes]++;
		if (is_replicated && changes.count > 0 && changes.rows[changes.count - 1].order == next.order)
			continue;
		changes.rows = pg_realloc(changes.rows, (changes.count + 1) * sizeof(Change));
		changes.rows[changes.count++] = next;
	}
	if (ctl->row_limit > 0)
		changes.first = Max(0, changes.count - ctl->row_limit);
	pg_free(next_rows);
	return changes;
}

/* Returns one history with each pause after the change of primary that began its term. */
static Changes
interleave(const Ctl *ctl, const Changes *primaries, const Changes *pauses)
{
	Changes		all = {.rows = pg_malloc((primaries->count + pauses->count) * sizeof(Change))};
	int			next = 0;

	for (const Change *pause = pauses->rows; pause < pauses->rows + pauses->count; pause++)
	{
		int64		term = strtoll(field_of(pause, PRIMARIES_TERM), NULL, 10);

		while (next < primaries->count && primaries->rows[next].order <= term)
			all.rows[all.count++] = primaries->rows[next++];
		all.rows[all.count++] = *pause;
	}
	while (next < primaries->count)
		all.rows[all.count++] = primaries->rows[next++];
	if (ctl->row_limit > 0)
		all.first = Max(0, all.count - ctl->row_limit);
	return all;
}

static void
warn_of_unread(const CtlNode *node)
{
	char	   *reason = ctl_print_reason(node);

	pg_log_warning("could not read the changes of primary from server %s: %s", node->server->name, reason);
	pg_free(reason);
}

/*
 * Queries a part of the replicated history, if the output needs it, at the
 * servers whose first answer has a value in the column "condition".  Returns a
 * new array of nodes, so that ctl->nodes keep their answers.
 */
static CtlNode *
ask_again(const Ctl *ctl, HistoryColumn condition, const char *query)
{
	bool		is_wanted = ctl->json || (!ctl->verbose && ctl->node_id < 0);
	CtlNode    *nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	bool	   *chosen = pg_malloc(ctl->count * sizeof(bool));

	for (int i = 0; i < ctl->count; i++)
		chosen[i] = is_wanted && is_shown(ctl, &ctl->nodes[i]) && ctl_view_field(&ctl->nodes[i], condition);
	ctl_query_ask_aside(ctl->servers, ctl->nodes, nodes, ctl->count, chosen, query, ctl_clock_now_us() + ctl->limit_us);

	/*
	 * An error is only a warning, as a role may have been granted only the
	 * older view pg_leader_history.
	 */
	for (int i = 0; i < ctl->count; i++)
	{
		if (chosen[i] && nodes[i].state != CTL_ANSWERED)
			warn_of_unread(&nodes[i]);
	}
	pg_free(chosen);
	return nodes;
}

/* Formats a time in the time zone of this program, whatever zones the servers have. */
static char *
time_text(int64 time_us)
{
	time_t		seconds = (time_t) (time_us / 1000000);
	int			milliseconds = (int) (time_us / 1000 % 1000);
	struct tm	local;
	char		clock[64];
	char		zone[16];

	if (!localtime_r(&seconds, &local) ||
		strftime(clock, sizeof(clock), "%Y-%m-%d %H:%M:%S", &local) == 0 ||
		strftime(zone, sizeof(zone), "%z", &local) == 0)
		return psprintf(INT64_FORMAT, time_us);
	return psprintf("%s.%03d %s", clock, milliseconds, zone);
}

/*
 * Prints a history.  If lists_silent is true, each server that did not answer
 * gets a row, with its name in the second column.
 */
static void
print_table(const Ctl *ctl, const Changes *changes, const CtlColumn *columns, int column_count, bool lists_silent)
{
	CtlTable	table;
	int			i;
	int			c;

	ctl_table_begin(&table, columns, column_count, changes->count + ctl->count);
	for (i = changes->first; i < changes->count; i++)
	{
		ctl_table_add(&table, time_text(strtoll(field_of(&changes->rows[i], columns[0].source), NULL, 10)));
		for (c = 1; c < column_count; c++)
			ctl_table_add_copy(&table, field_of(&changes->rows[i], columns[c].source));
	}

	/* List the servers that did not answer last, where the user sees them. */
	for (i = 0; lists_silent && i < ctl->count; i++)
	{
		if (ctl->nodes[i].state == CTL_ANSWERED || (ctl->node_id >= 0 && changes->count > 0))
			continue;
		ctl_table_add_copy(&table, NULL);
		ctl_table_add_copy(&table, ctl->nodes[i].server->name);
		for (c = 2; c < column_count - 1; c++)
			ctl_table_add_copy(&table, NULL);
		ctl_table_add(&table, ctl_print_flagged_failure(&ctl->nodes[i]));
	}
	ctl_table_end(&table, stdout, ctl_table_terminal_width(), NULL);
}

/*
 * Prints the changes of primary.  A server that did not answer only causes a
 * warning, since a row with its name would look like a further change.
 */
static void
print_primaries(const Ctl *ctl, const Changes *primaries)
{
	print_table(ctl, primaries, primary_columns, lengthof(primary_columns), false);
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (node->state != CTL_ANSWERED)
			warn_of_unread(node);
	}
}

static void
add_json_list(PQExpBuffer json, const char *key, const Changes *changes, int column)
{
	ctl_json_key(json, key);
	ctl_json_open(json, '[');
	for (int i = changes->first; i < changes->count; i++)
		ctl_json_made(json, field_of(&changes->rows[i], column));
	appendPQExpBufferChar(json, ']');
}

static void
print_json(const Ctl *ctl, const Changes *steps, const Changes *primaries, const Changes *pauses)
{
	PQExpBuffer json = createPQExpBuffer();
	const char *id;
	int			i;

	ctl_json_open(json, '{');
	add_json_list(json, "history", steps, HISTORY_JSON);
	add_json_list(json, "primary_changes", primaries, PRIMARIES_JSON);
	add_json_list(json, "write_pauses", pauses, PRIMARIES_JSON);
	ctl_json_key(json, "nodes");
	ctl_json_open(json, '[');
	for (i = 0; i < ctl->count; i++)
	{
		ctl_json_open(json, '{');
		ctl_print_server_json(json, &ctl->nodes[i]);
		id = ctl_view_field(&ctl->nodes[i], HISTORY_NODE_ID);
		ctl_json_key(json, "node_id");
		ctl_json_made(json, id ? id : "null");
		ctl_print_message_json(json, &ctl->nodes[i]);
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferStr(json, "]}");
	ctl_print_json(stdout, json);
}

CtlExit
ctl_commands_history(Ctl *ctl)
{
	int			answered = 0;
	int			shown = 0;
	bool		lacks_given = false;
	CtlNode    *of_primaries;
	CtlNode    *of_pauses;
	Changes		steps;
	Changes		primaries;
	Changes		pauses;
	Changes		both;
	int			i;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, history_query,
				  ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
	for (i = 0; i < ctl->count; i++)
	{
		answered += ctl->nodes[i].state == CTL_ANSWERED;
		lacks_given |= ctl->nodes[i].state != CTL_ANSWERED && !ctl->nodes[i].server->is_found;
		shown += is_shown(ctl, &ctl->nodes[i]);
	}

	of_primaries = ask_again(ctl, HISTORY_PRIMARIES_VIEW, primaries_query);
	of_pauses = ask_again(ctl, HISTORY_HAS_PAUSES, pauses_query);
	steps = merge(ctl, ctl->nodes, HISTORY_CHANGED_AT, false);
	primaries = merge(ctl, of_primaries, PRIMARIES_TERM, true);
	pauses = merge(ctl, of_pauses, PRIMARIES_CHANGED_AT, true);
	both = interleave(ctl, &primaries, &pauses);
	if (ctl->json)
		print_json(ctl, &steps, &primaries, &pauses);
	else if (both.count > 0)
		print_primaries(ctl, &both);
	else
		print_table(ctl, &steps, step_columns, lengthof(step_columns), true);
	pg_free(steps.rows);
	pg_free(primaries.rows);
	pg_free(pauses.rows);
	pg_free(both.rows);
	ctl_query_end(of_primaries, ctl->count);
	ctl_query_end(of_pauses, ctl->count);
	pg_free(of_primaries);
	pg_free(of_pauses);

	if (ctl->node_id >= 0)
	{
		if (shown == 0)
			pg_log_error("node %d did not respond", ctl->node_id);
		if (shown == 0 && answered == ctl->count)
			pg_log_error_detail("None of the given servers is node %d.", ctl->node_id);
		return shown > 0 ? CTL_YES : CTL_CANNOT_TELL;
	}
	if (answered == 0)
		return CTL_CANNOT_TELL;
	return lacks_given ? CTL_NO : CTL_YES;
}
