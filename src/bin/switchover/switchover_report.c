/*-------------------------------------------------------------------------
 *
 * switchover_report.c
 *		Collects the failures of a switchover, and prints its result.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/message.h"
#include "bin/output/result.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/switchover.h"
#include "common/logging.h"

/*
 * A measured time without writes is corrected only if it is longer than this,
 * since it may then include a wait during which writes went on.
 */
#define BRIEF_PAUSE_US			INT64CONST(1000000)

/* Asks the new primary how many microseconds ago the former primary stopped accepting writes. */
#define STOP_QUERY \
"SELECT " CTL_IF_MAY_CALL("pg_leader_get_primary_changes()", \
	"(SELECT (1000000 * extract(epoch FROM clock_timestamp() - changed_at + writes_stopped))::bigint" \
	" FROM pg_leader_get_primary_changes() WHERE term = " INT64_FORMAT " AND old_primary_id = %d)", "NULL")

char *
ctl_switchover_copy_text(const char *text)
{
	return text ? pg_strdup(text) : NULL;
}

bool
ctl_switchover_fail(Switchover *run, CtlExit status, char *message, const char *detail, const char *hint)
{
	run->failures = pg_realloc(run->failures, (run->failure_count + 1) * sizeof(Failure));
	run->failures[run->failure_count++] = (Failure)
	{
		message, ctl_switchover_copy_text(detail), ctl_switchover_copy_text(hint)
	};
	run->status = Max(run->status, status);
	return false;
}

bool
ctl_switchover_fail_at_node(Switchover *run, CtlExit status, const CtlNode *node)
{
	return ctl_switchover_fail(run, status, psprintf("%s: %s", ctl_print_server(node), node->message),
							   node->detail, node->hint);
}

bool
ctl_switchover_may_go_on(Switchover *run)
{
	return !ctl_supervisor_is_interrupted() ||
		ctl_switchover_fail(run, CTL_NO, pg_strdup("interrupted before the switchover began"), NULL, NULL);
}

void
ctl_switchover_judge(Switchover *run)
{
	int			primary_id = run->primary.node_id;
	bool		unchanged = primary_id == run->former.node_id && run->primary.term == run->former.term;

	if (run->canceled && unchanged)
	{
		(void) ctl_switchover_fail(run, CTL_NO,
								   psprintf("%s: the switchover was withdrawn, and node %d is still the primary",
											run->canceled, primary_id), NULL, NULL);
		return;
	}
	if (run->canceled && primary_id >= 0 && !run->ctl->quiet)
		pg_log_warning("%s, but too late to withdraw the switchover", run->canceled);
	if (primary_id == run->successor_id)
		return;
	if (run->refusal.message && !run->canceled && (!run->lost || unchanged))
		(void) ctl_switchover_fail_at_node(run, CTL_NO, &run->refusal);

	if (primary_id < 0)
		(void) ctl_switchover_fail(run, CTL_CANNOT_TELL,
								   psprintf("%s: no server has reported that it accepts writes",
											run->canceled ? run->canceled : "timed out"),
								   "The switchover may be carried out nevertheless.",
								   run->ctl->pooler_count > 0 ? ctl_hint(HINT_SEE_STATUS_AND_POOLER) : NULL);
	else if (primary_id == run->former.node_id)
		(void) ctl_switchover_fail(run, CTL_NO, psprintf(unchanged ? "node %d is still the primary" :
														 "node %d was elected again", primary_id), NULL, NULL);
	else if (run->zone_roles ? run->zone_roles[primary_id % RAFT_MAX_NODES] != RAFT_NODE_VOTER : run->ctl->node_id >= 0)
		(void) ctl_switchover_fail(run, CTL_NO, psprintf("node %d became the primary, not node %d",
														 primary_id, run->successor_id), NULL, NULL);
	else if (!run->ctl->quiet)
		pg_log_warning("node %d became the primary, not node %d", primary_id, run->successor_id);
}

void
ctl_switchover_correct_pause(Switchover *run)
{
	CtlNode    *node = &run->ctl->nodes[run->primary_index];
	int64		asked_us = ctl_clock_now_us();
	char	   *query;

	if (run->ctl->pooler_count > 0 || run->primary.node_id < 0 || run->primary.term == run->former.term ||
		run->resumed_us - run->stopped_us < BRIEF_PAUSE_US)
		return;
	query = psprintf(STOP_QUERY, run->primary.term, run->former.node_id);
	ctl_query_ask(run->ctl->servers, node, 1, query, asked_us + run->ctl->limit_us, NULL, NULL);
	pg_free(query);
	if (ctl_view_field(node, 0))
		run->stopped_us = Min(Max(run->stopped_us, asked_us - ctl_view_number(node, 0, 0)), run->resumed_us);
}

void
ctl_switchover_print_result(const Switchover *run)
{
	char		seconds[32] = "null";
	bool		measured = run->stopped_us > 0 && run->resumed_us > 0;

	for (int i = 0; i < run->failure_count && !run->ctl->quiet; i++)
	{
		pg_log_error("%s", run->failures[i].message);
		if (run->failures[i].detail)
			pg_log_error_detail("%s", run->failures[i].detail);
		if (run->failures[i].hint)
			pg_log_error_hint("%s", run->failures[i].hint);
	}
	if (measured)
		snprintf(seconds, sizeof(seconds), "%.3f", (run->resumed_us - run->stopped_us) / 1e6);

	if (run->ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_print_verdict_json(json, "done", run->status);
		ctl_json_node_id(json, "former_primary", run->former.node_id);
		ctl_json_node_id(json, "successor", run->successor_id);
		ctl_json_node_id(json, "primary", run->primary.node_id);
		ctl_json_key(json, "writes_stopped");
		ctl_json_made(json, seconds);
		ctl_json_key(json, "message");
		ctl_json_text(json, run->failures ? run->failures->message : NULL);
		ctl_json_key(json, "detail");
		ctl_json_text(json, run->failures ? run->failures->detail : NULL);
		ctl_result_append_changed(json, run->status == CTL_CANNOT_TELL);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (run->ctl->quiet)
		return;
	else if (measured && run->primary.node_id >= 0 && run->primary.term != run->former.term)
		ctl_message_print("node %d is the primary; writes stopped for at most %s s\n", run->primary.node_id, seconds);
	else if (run->status == CTL_YES && run->was_withheld)
		ctl_message_print("node %d is the primary\n", run->primary.node_id);
	else if (run->status == CTL_YES && run->primary.node_id >= 0)
		ctl_message_print("node %d is already the primary%s\n", run->primary.node_id,
						  run->ctl->pooler_count == 0 ? "" :
						  run->ctl->dry_run ? "; PgBouncer would be pointed at it" : "; PgBouncer was pointed at it");
	else if (run->status == CTL_YES)
		ctl_message_print("node %d can take over from node %d\n", run->successor_id, run->former.node_id);
}
