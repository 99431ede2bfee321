/*-------------------------------------------------------------------------
 *
 * requests.c
 *		The commands of pg_leaderctl that act.
 *
 * Each asks one node to do something, which that one may refuse.  If it does
 * not answer in time, nobody knows whether it has done it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "common/logging.h"
#include "bin/cluster/requests.h"
#include "bin/output/json.h"
#include "bin/cluster/print.h"

/* Between two questions to a node for the next leader. */
#define LOOK_INTERVAL_US		INT64CONST(100000)

/* What came of it, to be told. */
typedef struct Outcome
{
	CtlExit		status;
	const char *key;			/* of the value, in JSON */
	char	   *value;			/* JSON, or NULL */
	char	   *sentence;		/* for people, if it went well */
} Outcome;

CtlNode *
ctl_acts_find_leader(Ctl *ctl, CtlSummary *summary, CtlExit *status)
{
	char	   *sentence;
	int			i;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, ctl_view_leader_query,
				  ctl_query_now_us() + ctl->limit_us, ctl_view_some_leads, NULL);
	*summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (summary->leader)
		return summary->leader;

	*status = summary->leadership == CTL_LEADERSHIP_NONE &&
		summary->answered_count == ctl->count ? CTL_NO : CTL_CANNOT_TELL;
	for (i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
	if (summary->answered_count > 0 && !ctl->quiet)
	{
		sentence = ctl_print_leader_text(summary);
		pg_log_error("%s", sentence);
		if (summary->leadership == CTL_LEADERSHIP_NAMED &&
			summary->answered_count == ctl->count)
			pg_log_error_hint("Include the leader's server in the connection string.");
		pg_free(sentence);
	}
	return NULL;
}

/* The first field of the answer; NULL: NULL, or no answer. */
static const char *
act(Ctl *ctl, CtlNode *node, const char *statement, int64 limit_us)
{
	ctl_query_act(ctl->servers, node, statement, ctl_query_now_us() + limit_us);
	if (node->warning && !ctl->quiet)
		pg_log_warning("%s: %s", node->server->name, node->warning);
	return ctl_view_field(node, 0);
}

CtlExit
ctl_acts_explain_failure(const Ctl *ctl, const CtlNode *node)
{
	if (!ctl->quiet)
		ctl_print_failure(node);
	if (node->state == CTL_REFUSED)
		return CTL_NO;
	if (!ctl->quiet && node->sent)
		pg_log_error_detail("It may have been carried out nevertheless.");
	return CTL_CANNOT_TELL;
}

/* How long a leader may take to hand over, with some time to answer. */
static int64
handover_limit(const Ctl *ctl, const CtlNode *leader)
{
	if (ctl->timeout_us >= 0)
		return ctl->timeout_us;
	return ctl->limit_us +
		1000000 * ctl_view_number(leader, CTL_STATUS_TRANSFER_LIMIT, 10);
}

/*
 * The node that tells of the latest leader after that term; NULL: none does.
 * Others may name it before it can be asked itself.
 */
static const CtlNode *
find_reporter(const CtlNode *nodes, int count, int64 former_term)
{
	const CtlNode *witness = NULL;
	int64		term;
	int			i;

	for (i = 0; i < count; i++)
	{
		term = ctl_view_number(&nodes[i], CTL_STATUS_TERM, 0);
		if (term > former_term &&
			ctl_view_number(&nodes[i], CTL_STATUS_LEADER_ID, -1) >= 0)
		{
			witness = &nodes[i];
			former_term = term;
		}
	}
	return witness;
}

/* A CtlSettled about a term: does another leader follow that of the term? */
static bool
is_followed(const CtlNode *nodes, int count, const void *about)
{
	return find_reporter(nodes, count, *(const int64 *) about) != NULL;
}

/*
 * A primary that hands over restarts right after, and its answer may be lost
 * with the connection.  Then the nodes know who leads next; -1: they name nobody
 * until that time, perhaps because the former one still leads.
 */
static int
ask_for_next_leader(const Ctl *ctl, int64 former_term, int64 end_us, bool *still_leads)
{
	CtlNode    *nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	CtlRepetition repetition = {
		.first_query = ctl_view_leader_query,
		.query = ctl_view_leader_query,
		.limit_us = ctl->limit_us,
		.interval_us = LOOK_INTERVAL_US,
		.end_us = end_us,
	};
	int			leader_id = -1;
	int			i;

	/* What the leader said last is still to be told if they do not know. */
	for (i = 0; i < ctl->count; i++)
		nodes[i].server = ctl->nodes[i].server;
	if (ctl_query_repeat(ctl->servers, nodes, ctl->count, &repetition,
						 is_followed, &former_term))
		leader_id = (int) ctl_view_number(find_reporter(nodes, ctl->count, former_term),
										  CTL_STATUS_LEADER_ID, -1);
	*still_leads = leader_id < 0 && ctl_view_some_leads(nodes, ctl->count, NULL);
	ctl_query_end(nodes, ctl->count);
	pg_free(nodes);
	return leader_id;
}

/*
 * Has the leader hand over.  Returns the node that it answers with, or that the
 * others name if its answer is lost; -1: none.  The status changes if it has not
 * done it, or nobody knows.
 */
static int
hand_over(Ctl *ctl, const CtlSummary *summary, const char *statement,
		  int64 limit_us, CtlExit *status)
{
	CtlNode    *leader = summary->leader;
	bool		restarts = ctl_view_has_failover(leader);
	int64		end_us = ctl_query_now_us() + limit_us;
	const char *next = act(ctl, leader, statement, limit_us);
	int64		now_us = ctl_query_now_us();
	bool		still_leads = false;
	int			next_id = next ? (int) strtol(next, NULL, 10) : -1;

	if (leader->state == CTL_ANSWERED)
		return next_id;
	if (restarts && leader->state == CTL_UNREACHABLE && leader->sent)
		next_id = ask_for_next_leader(ctl, summary->term,
									  Max(end_us, now_us + ctl->limit_us), &still_leads);
	if (next_id >= 0)
		return next_id;

	/* A server withdraws the request of a connection that breaks. */
	if (still_leads && now_us < end_us)
	{
		*status = CTL_NO;
		if (!ctl->quiet)
		{
			ctl_print_failure(leader);
			pg_log_error_detail("Node %d still leads.", summary->leader_id);
		}
	}
	else
		*status = ctl_acts_explain_failure(ctl, leader);
	return -1;
}

/* That a connection was lost matters only if the nodes could not help out. */
static const char *
message_of(const CtlNode *node, const Outcome *outcome)
{
	if (!node || (node->state == CTL_UNREACHABLE && outcome->value))
		return NULL;
	return node->message ? node->message : node->warning;
}

static CtlExit
tell(const Ctl *ctl, const CtlNode *node, Outcome *outcome)
{
	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_json_key(json, "done");
		if (outcome->status == CTL_CANNOT_TELL)
			ctl_json_null(json);
		else
			ctl_json_bool(json, outcome->status == CTL_YES);
		ctl_json_key(json, outcome->key);
		ctl_json_made(json, outcome->value ? outcome->value : "null");
		ctl_json_key(json, "message");
		ctl_json_text(json, message_of(node, outcome));
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (outcome->sentence && !ctl->quiet)
		printf("%s\n", outcome->sentence);
	pg_free(outcome->value);
	pg_free(outcome->sentence);
	return outcome->status;
}

CtlExit
ctl_commands_transfer(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "leader_id"};
	CtlSummary	summary;
	CtlNode    *leader = ctl_acts_find_leader(ctl, &summary, &outcome.status);
	char	   *statement;
	int			next_id;

	if (!leader)
		return tell(ctl, NULL, &outcome);
	if (summary.leadership == CTL_LEADERSHIP_HELD &&
		summary.leader_id == ctl->node_id)
	{
		outcome.value = psprintf("%d", ctl->node_id);
		outcome.sentence = psprintf("node %d already leads", ctl->node_id);
		return tell(ctl, leader, &outcome);
	}

	statement = psprintf("SELECT pg_leader_transfer(%d)", ctl->node_id);
	next_id = hand_over(ctl, &summary, statement, handover_limit(ctl, leader),
						&outcome.status);
	pg_free(statement);

	if (next_id >= 0)
	{
		outcome.status = next_id == ctl->node_id ? CTL_YES : CTL_NO;
		outcome.value = psprintf("%d", next_id);
		outcome.sentence = psprintf("node %d leads", next_id);
	}
	else if (leader->state == CTL_ANSWERED)
		outcome.status = CTL_NO;
	return tell(ctl, leader, &outcome);
}

CtlExit
ctl_commands_step_down(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "successor"};
	CtlSummary	summary;
	CtlNode    *leader = ctl_acts_find_leader(ctl, &summary, &outcome.status);
	int64		limit_us = ctl->timeout_us < 0 ? ctl->limit_us : ctl->timeout_us;
	int			next_id;

	if (!leader)
		return tell(ctl, NULL, &outcome);

	/* A primary first checks its successor and drains its sessions. */
	if (ctl_view_has_failover(leader))
		limit_us = handover_limit(ctl, leader);
	next_id = hand_over(ctl, &summary, "SELECT pg_leader_step_down()", limit_us,
						&outcome.status);

	if (next_id >= 0)
		outcome.value = psprintf("%d", next_id);
	if (outcome.status != CTL_YES)
		return tell(ctl, leader, &outcome);

	if (leader->state != CTL_ANSWERED)
		outcome.sentence = psprintf("node %d has stepped down, and node %d was elected",
									summary.leader_id, next_id);
	else if (next_id >= 0)
		outcome.sentence = psprintf("node %d has stepped down, and named node %d as its successor",
									summary.leader_id, next_id);
	else
		outcome.sentence = psprintf("node %d has stepped down, and could name no successor",
									summary.leader_id);
	return tell(ctl, leader, &outcome);
}

CtlExit
ctl_commands_forget_state(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "takes_part_in"};
	CtlNode    *node = &ctl->nodes[0];
	const char *seconds;

	seconds = act(ctl, node,
				  "SELECT ceil(extract(epoch FROM pg_leader_forget_state()))",
				  ctl->timeout_us < 0 ? ctl->limit_us : ctl->timeout_us);
	if (node->state != CTL_ANSWERED)
		outcome.status = ctl_acts_explain_failure(ctl, node);
	else
	{
		outcome.value = pg_strdup(seconds ? seconds : "null");
		outcome.sentence = psprintf("%s: the node will rejoin in at most %s s",
									node->server->name, seconds ? seconds : "?");
	}
	return tell(ctl, node, &outcome);
}
