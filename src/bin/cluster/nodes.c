/*-------------------------------------------------------------------------
 *
 * nodes.c
 *		The command "nodes": the membership, as the leader knows it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/json.h"
#include "bin/cluster/nodes.h"
#include "bin/cluster/print.h"
#include "bin/output/table.h"
#include "bin/output/watch.h"

#define NODES_QUERY(source) \
"SELECT node_id, address, role, wanted_role, CASE WHEN is_leader THEN 'yes' END," \
" membership_version, note, to_jsonb(n) - 'is_self' FROM " source " AS n ORDER BY node_id"

/* Before version 0.3, the nodes of pg_leader.cluster are all voters. */
#define FROM_PEERS \
"(SELECT node_id, concat(CASE WHEN strpos(host, ':') > 0 THEN '[' || host || ']' ELSE host END, ':', port) AS address," \
" 'voter' AS role, 'voter' AS wanted_role, coalesce(node_id = pg_leader_leader_id(), false) AS is_leader," \
" 0 AS membership_version, note FROM pg_leader_peers)"

void
ctl_nodes_ask(const Ctl *ctl, const CtlNode *told_by, CtlNode *answer)
{
	memset(answer, 0, sizeof(*answer));
	answer->server = told_by->server;
	ctl_query_ask(ctl->servers, answer, 1,
				  ctl_view_field(told_by, CTL_STATUS_MEMBERSHIP_VERSION) ?
				  NODES_QUERY("pg_leader_nodes") : NODES_QUERY(FROM_PEERS),
				  ctl_query_now_us() + ctl->limit_us, NULL, NULL);
}

static bool
is_paused(const CtlNode *told_by)
{
	const char *paused = ctl_view_field(told_by, CTL_STATUS_PAUSED);

	return paused && paused[0] == 't';
}

static void
print_table(FILE *file, int width, const CtlSummary *summary, const PGresult *rows)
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
	if (PQntuples(rows) > 0 && summary->leadership != CTL_LEADERSHIP_HELD)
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

/* "rows" is NULL if nobody has answered. */
static void
print_json(FILE *file, const CtlSummary *summary, const PGresult *rows)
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
				  ctl_query_now_us() + ctl->limit_us, ctl_view_some_leads, NULL);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (summary.told_by)
		ctl_nodes_ask(ctl, summary.told_by, &answer);
	rows = answer.state == CTL_ANSWERED ? answer.result : NULL;

	if (ctl->json)
		print_json(file, &summary, rows);
	else if (rows)
		print_table(file, width, &summary, rows);
	ctl_print_failure(&answer);
	for (int i = 0; i < ctl->count && !rows; i++)
		ctl_print_failure(&ctl->nodes[i]);
	ctl_query_end(&answer, 1);

	if (!rows)
		return CTL_CANNOT_TELL;
	return summary.leadership == CTL_LEADERSHIP_HELD ? CTL_YES : CTL_NO;
}

CtlExit
ctl_commands_nodes(Ctl *ctl)
{
	return ctl->watch_us > 0 ? ctl_watch(ctl, look_at_nodes, "nodes") :
		look_at_nodes(ctl, stdout, ctl_watch_terminal_width());
}
