/*-------------------------------------------------------------------------
 *
 * request.c
 *		Asks one node to do something, and prints the outcome.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/change/request.h"
#include "bin/cluster/print.h"
#include "bin/cluster/roster.h"
#include "bin/cluster/ticket.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/message.h"
#include "bin/output/result.h"
#include "common/logging.h"

/* How long a run waits for the runs on other hosts, unless --timeout is given. */
#define QUEUE_LIMIT_US			INT64CONST(60000000)

/* Adds the column "cluster_id" to a query. */
#define WITH_CLUSTER_ID			"SELECT *, " CTL_STORED_CLUSTER_ID " AS cluster_id FROM (%s) AS leader"

/*
 * Callback that ends the wait for answers: have a leader and a majority of
 * the servers answered?  The leader's answer alone is not enough, as its
 * server might have been named by mistake.  We do not wait for all, because a
 * hung server may be the very reason for the command.
 */
static bool
have_leader_and_majority_answered(const CtlNode *nodes, int count, const void *about)
{
	int			answered = 0;

	for (int i = 0; i < count; i++)
		answered += nodes[i].state == CTL_ANSWERED;
	return 2 * answered > count && ctl_view_some_leads(nodes, count, about);
}

bool
ctl_request_ask_who_leads(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	const CtlWait wait = ctl_wait_remainder();
	const char *message;

	ctl_roster_ask(ctl, psprintf(WITH_CLUSTER_ID, ctl_view_leader_query), &wait, have_leader_and_majority_answered);
	*summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (!summary->told_by)
		return true;
	if ((message = ctl_view_find_second_cluster(ctl, summary->told_by)) == NULL)
	{
		/*
		 * Summarize the answers again without the servers of another cluster,
		 * such as one that "recover" has replaced, since one of them may have
		 * the same node ID as our leader.
		 */
		ctl_view_exclude_foreign(ctl->nodes, ctl->count, ctl_view_text(summary->told_by, "cluster_id"));
		*summary = ctl_view_judge(ctl->nodes, ctl->count);
		return true;
	}
	outcome->status = CTL_NO;
	outcome->message = message;
	if (!ctl->quiet)
	{
		pg_log_error("%s", message);
		pg_log_error_hint("%s", ctl_hint(HINT_NAME_ONE_CLUSTER));
	}
	return false;
}

CtlNode *
ctl_request_find_leader(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	char	   *sentence;
	bool		have_given_answered = true;
	int			i;

	if (!ctl_request_ask_who_leads(ctl, summary, outcome))
		return NULL;
	if (summary->leader)
	{
		/*
		 * Messages need the ID for the name, and the search for the members
		 * has not waited for a slow server.
		 */
		if (summary->leader - ctl->nodes < ctl->servers->count)
			ctl->servers->list[summary->leader - ctl->nodes].node_id = summary->leader_id;
		return summary->leader;
	}

	for (i = 0; i < ctl->servers->count; i++)
		have_given_answered &= ctl->nodes[i].state == CTL_ANSWERED;
	outcome->status = summary->leadership == CTL_LEADERSHIP_NONE && have_given_answered ? CTL_NO : CTL_CANNOT_TELL;
	outcome->message = "no leader has answered";
	for (i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
	if (summary->answered_count > 0 && !ctl->quiet)
	{
		sentence = ctl_print_leader_text(summary);
		pg_log_error("%s", sentence);
		if (summary->leadership == CTL_LEADERSHIP_NAMED && have_given_answered)
			pg_log_error_hint("%s", ctl_hint(ctl->local_node ? HINT_RUN_ON_LEADER : HINT_INCLUDE_LEADER));
		pg_free(sentence);
	}
	return NULL;
}

void
ctl_request_print_warning(const Ctl *ctl, const CtlNode *node)
{
	if (node->warning && !ctl->quiet)
		pg_log_warning("%s: %s", ctl_print_server(node), node->warning);
}

const char *
ctl_request_send(Ctl *ctl, CtlNode *node, const char *statement, int64 limit_us)
{
	ctl_query_act(ctl->servers, node, statement, ctl_clock_now_us() + limit_us);
	ctl_request_print_warning(ctl, node);
	return ctl_view_field(node, 0);
}

const char *
ctl_request_await(Ctl *ctl, CtlNode *node, const char *statement, int64 default_us, const char *awaited)
{
	CtlWait		wait = ctl_wait_begin(default_us);
	const char *field = ctl_request_send(ctl, node, statement, ctl_wait_limit_us(default_us));

	if (node->has_timed_out)
		ctl_wait_give_up(&wait, awaited);
	return field;
}

CtlExit
ctl_request_explain_failure(const Ctl *ctl, const CtlNode *node)
{
	if (!ctl->quiet)
		ctl_print_failure(node);
	if (node->state == CTL_REFUSED)
		return CTL_NO;
	if (!ctl->quiet && node->sent)
		pg_log_error_detail("It may have been carried out nevertheless.");
	return CTL_CANNOT_TELL;
}

/*
 * Returns the message for the JSON output, or NULL.  A lost connection is not
 * reported if the other nodes have supplied the result.
 */
static const char *
message_of(const CtlNode *node, const Outcome *outcome)
{
	if (outcome->message)
		return outcome->message;
	if (!node || (node->state == CTL_UNREACHABLE && outcome->value))
		return NULL;
	return node->message ? node->message : node->warning;
}

CtlExit
ctl_request_report(const Ctl *ctl, const CtlNode *node, Outcome *outcome)
{
	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_print_verdict_json(json, "done", outcome->status);
		ctl_json_key(json, outcome->key);
		ctl_json_made(json, outcome->value ? outcome->value : "null");
		ctl_json_key(json, "message");
		ctl_json_text(json, message_of(node, outcome));
		ctl_result_append_changed(json, outcome->status == CTL_CANNOT_TELL);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (ctl->dry_run && outcome->status == CTL_YES && !ctl->quiet)
		ctl_message_print("nothing was changed%s\n", ctl_result_has_changed() ?
						  "; without --dry-run, the command would make its request" : ", and nothing needs to be");
	else if (outcome->sentence && !ctl->quiet)
		ctl_message_print("%s\n", outcome->sentence);
	pg_free(outcome->value);
	pg_free(outcome->sentence);
	return outcome->status;
}

int64
ctl_request_queue_limit(void)
{
	return ctl_wait_limit_us(QUEUE_LIMIT_US);
}

CtlTicket *
ctl_request_take_ticket(const Ctl *ctl, const char *queue)
{
	return ctl_ticket_take(ctl, queue, ctl_request_queue_limit(), NULL);
}
