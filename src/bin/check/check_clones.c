/*-------------------------------------------------------------------------
 *
 * check_clones.c
 *		Finds the nodes that are being cloned, and how far they have come.
 *
 * Such a node's server is down, so the source of the clone is asked.  It knows the
 * node from the application_name of pg_basebackup.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "common/clone_rules.h"
#include "common/size_text.h"

/* The amounts and the time are NULL for a user who lacks the privileges of pg_read_all_stats. */
#define CLONES_QUERY \
"SELECT substring(application_name FROM '[0-9]+$'), backup_streamed, backup_total," \
" extract(epoch FROM now() - backend_start)::bigint" \
" FROM pg_stat_progress_basebackup JOIN pg_stat_activity USING (pid)" \
" WHERE application_name ~ '^(pg_leader rejoin|pg_basebackup)" CLONE_NAME_SUFFIX "[0-9]{1,3}$' ORDER BY backend_start"

enum
{
	COLUMN_NODE_ID, COLUMN_COPIED, COLUMN_TOTAL, COLUMN_ELAPSED
};

/* Returns a number of the answer, or -1 if it is NULL. */
static int64
number_at(const PGresult *rows, int row, int column)
{
	return PQgetisnull(rows, row, column) ? -1 : strtoll(PQgetvalue(rows, row, column), NULL, 10);
}

static bool
is_absent(const CtlCheck *check, int64 id)
{
	return id >= 0 && id < check->membership.count && check->membership.members[id].role != RAFT_NODE_NONE &&
		check->nodes[id].server == CTL_NONE;
}

/* Takes the answer of one server.  If it has several backups for a node, the latest counts. */
static void
take_clones(CtlCheck *check, int server)
{
	const PGresult *rows = check->ctl->nodes[server].result;

	for (int row = 0; row < PQntuples(rows); row++)
	{
		int64		id = number_at(rows, row, COLUMN_NODE_ID);
		CtlCloneProgress *clone;

		if (!is_absent(check, id))
			continue;
		clone = &check->nodes[id].clone;
		clone->is_running = true;
		clone->source_id = check->servers[server].node_id;
		clone->copied_bytes = number_at(rows, row, COLUMN_COPIED);
		clone->total_bytes = number_at(rows, row, COLUMN_TOTAL);
		clone->seconds_left = clone_rules_seconds_left(clone->copied_bytes, clone->total_bytes,
													   number_at(rows, row, COLUMN_ELAPSED));
	}
}

void
ctl_check_clones(CtlCheck *check)
{
	bool		lacks_node = false;

	for (int id = 0; id < check->membership.count; id++)
		lacks_node |= is_absent(check, id);
	if (!lacks_node || !check->has_failover)
		return;
	ctl_check_ask(check, "node", CLONES_QUERY);
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (check->servers[server].is_member && check->ctl->nodes[server].state == CTL_ANSWERED)
			take_clones(check, server);
	}
}

const char *
ctl_check_describe_clone(CtlCheck *check, const CtlCloneProgress *clone)
{
	int			left_s = (int) clone->seconds_left;
	char	   *total;
	const char *text;

	if (clone->copied_bytes < 0)
		return "its progress is shown to members of pg_read_all_stats";
	if (clone->total_bytes <= 0)
		return "waiting for the copy to begin";
	total = size_text(clone->total_bytes);
	text = ctl_check_text(check, "%d%% of %s copied", (int) (100.0 * clone->copied_bytes / clone->total_bytes), total);
	pg_free(total);
	if (left_s < 0)
		return text;
	if (left_s < 120)
		return ctl_check_text(check, "%s, about %d s left", text, left_s);
	if (left_s < 7200)
		return ctl_check_text(check, "%s, about %d min left", text, left_s / 60);
	return ctl_check_text(check, "%s, about %d h %d min left", text, left_s / 3600, left_s / 60 % 60);
}
