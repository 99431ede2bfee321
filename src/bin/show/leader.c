/*-------------------------------------------------------------------------
 *
 * leader.c
 *		The commands leader, is-leader and wait.
 *
 * These commands stop waiting as soon as their result is known, so a node that
 * hangs does not delay a result that another node can give.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/json.h"
#include "bin/output/message.h"
#include "bin/show/commands.h"
#include "common/logging.h"

/* The interval at which "wait" polls a node, unless the query itself waits in the server. */
#define WAIT_INTERVAL_US		INT64CONST(100000)

/* The longest time that one query waits for a leader in the server. */
#define WAIT_IN_SERVER_US		INT64CONST(1000000)

/* --- asking --------------------------------------------------------------- */

/*
 * Queries all nodes until settled() is satisfied or limit_us is over, and
 * returns the summary of their answers.
 */
static CtlSummary
ask(Ctl *ctl, const char *query, int64 limit_us, CtlSettled settled)
{
	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, query,
				  ctl_clock_now_us() + limit_us, settled, ctl);
	return ctl_view_judge(ctl->nodes, ctl->count);
}

/* Prints the error of each node that has not answered, unless --quiet was given. */
static void
complain_of_all(const Ctl *ctl)
{
	int			i;

	for (i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
}

/* --- who leads ------------------------------------------------------------ */

/*
 * If the leader has not answered itself, returns its server's address as
 * another node reports it.  Returns NULL in any other case, or if that address
 * is not known.
 */
static CtlServer *
find_leader(const CtlSummary *summary)
{
	const char *host;
	const char *port;

	if (summary->leadership != CTL_LEADERSHIP_NAMED)
		return NULL;
	host = ctl_view_field(summary->told_by, CTL_STATUS_LEADER_HOST);
	port = ctl_view_field(summary->told_by, CTL_STATUS_LEADER_PORT);
	return host && port ? ctl_servers_make(host, port) : NULL;
}

CtlExit
ctl_commands_leader(Ctl *ctl)
{
	CtlSummary	summary = ask(ctl, ctl_view_leader_query, ctl->limit_us,
							  ctl_view_some_leads);
	CtlServer  *told;
	char	   *string = NULL;
	char	   *sentence;
	CtlExit		status = CTL_YES;

	/*
	 * The leader has not answered, but the nodes that name it also know its
	 * address, so query their full status.
	 */
	if (summary.leadership == CTL_LEADERSHIP_NAMED)
		summary = ask(ctl, ctl_view_status_query, ctl->limit_us,
					  ctl_view_some_leads);
	told = find_leader(&summary);
	sentence = ctl_print_leader_text(&summary);

	if (summary.leadership == CTL_LEADERSHIP_WITH_LEASE)
		string = ctl_servers_connection_string(ctl->servers, summary.leader->server);
	else if (told)
		string = ctl_servers_connection_string(ctl->servers, told);
	else if (summary.answered_count == 0 ||
			 summary.leadership == CTL_LEADERSHIP_NAMED)
		status = CTL_CANNOT_TELL;
	else
		status = CTL_NO;

	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_json_key(json, "leader");
		ctl_print_leader_json(json, &summary);
		ctl_json_key(json, "connection_string");
		ctl_json_text(json, string);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (string && !ctl->quiet)
		printf("%s\n", string);

	if (status == CTL_CANNOT_TELL)
		complain_of_all(ctl);
	if (!ctl->quiet && summary.answered_count > 0)
	{
		if (status == CTL_YES && told)
			pg_log_warning("%s", sentence);
		else if (status != CTL_YES)
			pg_log_error("%s", sentence);
		if (status == CTL_CANNOT_TELL)
			pg_log_error_detail("The address of its server is unknown.");
	}
	pg_free(sentence);
	pg_free(string);
	ctl_servers_free(told);
	return status;
}

/* Returns the exit status for the question whether one of the given servers is the leader. */
static CtlExit
judge_servers(const Ctl *ctl, const CtlSummary *summary)
{
	if (summary->leadership == CTL_LEADERSHIP_WITH_LEASE)
		return CTL_YES;
	return summary->answered_count == ctl->count ? CTL_NO : CTL_CANNOT_TELL;
}

/*
 * Do the nodes that name the leader, together with the leader itself, make a
 * majority of the given servers that may vote?  A server that has not answered
 * is assumed to have a vote.
 */
static bool
is_named_by_majority(const Ctl *ctl, const CtlSummary *summary)
{
	int			voting = 0;
	int			agreeing = 1;

	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl_view_has_no_vote(&ctl->nodes[i]))
			continue;
		voting++;
		agreeing += ctl_view_agrees(&ctl->nodes[i], summary);
	}
	return voting > 0 && 2 * agreeing > voting;
}

/*
 * Returns the exit status for the question whether ctl->node_id leads.  If the
 * leader does not answer, the other nodes are believed when they and the
 * leader that they name are a majority, since there can be no other leader
 * then.
 */
static CtlExit
judge_node(const Ctl *ctl, const CtlSummary *summary)
{
	bool		is_named = summary->leader_id == ctl->node_id;

	if (summary->leadership == CTL_LEADERSHIP_WITH_LEASE ||
		(summary->leadership == CTL_LEADERSHIP_NAMED && is_named_by_majority(ctl, summary)))
		return is_named ? CTL_YES : CTL_NO;
	if (summary->leadership == CTL_LEADERSHIP_WITHOUT_LEASE && is_named)
		return CTL_NO;
	return summary->answered_count == ctl->count ? CTL_NO : CTL_CANNOT_TELL;
}

/*
 * Callback that ends the wait for answers, where "about" is the Ctl: is it
 * known yet whether ctl->node_id leads?
 */
static bool
is_node_judged(const CtlNode *nodes, int count, const void *about)
{
	CtlSummary	summary = ctl_view_judge(unconstify(CtlNode *, nodes), count);

	return judge_node(about, &summary) != CTL_CANNOT_TELL;
}

static void
print_is_leader(const Ctl *ctl, const CtlSummary *summary, CtlExit status)
{
	if (status == CTL_YES && summary->leadership == CTL_LEADERSHIP_WITH_LEASE)
		ctl_message_print("%s: node %d leads, in term " INT64_FORMAT "\n",
						  summary->leader->server->name, summary->leader_id, summary->term);
	else if (status == CTL_YES)
	{
		char	   *sentence = ctl_print_leader_text(summary);

		ctl_message_print("%s\n", sentence);
		pg_free(sentence);
	}
	else if (status == CTL_NO && ctl->node_id >= 0)
		ctl_message_print("node %d does not lead\n", ctl->node_id);
	else if (status == CTL_NO && ctl->count == 1)
		ctl_message_print("%s: node %s does not lead\n", ctl->nodes[0].server->name,
						  ctl_view_field(&ctl->nodes[0], CTL_STATUS_NODE_ID));
	else if (status == CTL_NO)
		printf("none of %d servers leads\n", ctl->count);
}

CtlExit
ctl_commands_is_leader(Ctl *ctl)
{
	CtlSummary	summary;
	CtlExit		status;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, ctl_view_leader_query,
				  ctl_clock_now_us() + ctl->limit_us,
				  ctl->node_id >= 0 ? is_node_judged : ctl_view_some_leads, ctl);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	status = ctl->node_id >= 0 ? judge_node(ctl, &summary) :
		judge_servers(ctl, &summary);

	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_print_verdict_json(json, "is_leader", status);
		ctl_json_key(json, "leader");
		ctl_print_leader_json(json, &summary);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (!ctl->quiet)
		print_is_leader(ctl, &summary, status);
	if (status == CTL_CANNOT_TELL)
		complain_of_all(ctl);
	return status;
}

/*
 * Returns the primary, or NULL if there is none, or if it refuses writes for
 * lack of disk space or transaction IDs.
 */
static const CtlNode *
find_writable(const CtlNode *nodes, int count)
{
	const CtlNode *primary = ctl_view_find_primary(nodes, count, NULL);

	return primary && ctl_view_text(primary, "takes_writes")[0] == 't' ? primary : NULL;
}

/* --- waiting -------------------------------------------------------------- */

/*
 * Callback that ends the polling, where "about" is the Ctl: do the answers
 * show the condition that the command "wait" waits for?
 */
static bool
is_reached(const CtlNode *nodes, int count, const void *about)
{
	const Ctl  *ctl = about;
	CtlSummary	summary = ctl_view_judge(unconstify(CtlNode *, nodes), count);
	bool		leads = summary.leadership == CTL_LEADERSHIP_WITH_LEASE;

	/*
	 * Nodes go on naming a leader for a while after it has gone.  So believe
	 * them only if all servers have answered, which shows that the leader is
	 * not a given server that is down.
	 */
	if (summary.leadership == CTL_LEADERSHIP_NAMED)
		leads = summary.answered_count == count;

	switch (ctl->goal)
	{
		case CTL_GOAL_LEADER:
			return leads;
		case CTL_GOAL_NODE:
			return leads && summary.leader_id == ctl->node_id;
		case CTL_GOAL_WRITABLE:
			return find_writable(nodes, count) != NULL;
		case CTL_GOAL_NO_LEADER:
			break;
	}

	/*
	 * Conclude that there is no leader only when every server has answered or
	 * failed, since one that is still being queried may lead.
	 */
	return summary.answered_count > 0 &&
		summary.leadership == CTL_LEADERSHIP_NONE &&
		summary.answered_count + summary.refused_count +
		summary.unreachable_count == count;
}

/*
 * Polls the nodes until the condition that the command "wait" waits for
 * holds, and returns true, or until the time is up.  ctl->nodes then hold the
 * last answers.
 */
static bool
wait_for_goal(Ctl *ctl)
{
	static const char *const goals[] = {
		[CTL_GOAL_LEADER] = "a leader",
		[CTL_GOAL_NO_LEADER] = "the end of the leadership",
		[CTL_GOAL_WRITABLE] = "a server that accepts writes",
		[CTL_GOAL_NODE] = "that node to lead",
	};
	const char *question = ctl->goal == CTL_GOAL_WRITABLE ?
	ctl_view_writable_query : ctl_view_leader_query;
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(CTL_WAIT_FOREVER));
	int64		answer_us = ctl_wait_answer_limit_us(&wait, ctl->limit_us);
	CtlRepetition repetition = {
		.first_query = question,
		.query = question,
		.limit_us = Min(ctl->limit_us, ctl_wait_limit_us(ctl->limit_us)),
		.interval_us = WAIT_INTERVAL_US,
		.end_us = Max(ctl_wait_end_us(&wait), ctl_clock_now_us() + Min(answer_us, ctl_wait_limit_us(0))),
	};
	char	   *query = NULL;
	bool		reached;

	if (ctl_wait_is_over(&wait))
	{
		(void) ask(ctl, question, answer_us, NULL);
		reached = is_reached(ctl->nodes, ctl->count, ctl);
	}
	else
	{
		if (ctl->goal == CTL_GOAL_LEADER)
			repetition.query = query = ctl_view_wait_query(Min(WAIT_IN_SERVER_US, repetition.limit_us / 2));
		reached = ctl_query_repeat(ctl->servers, ctl->nodes, ctl->count, &repetition, is_reached, ctl);
	}
	pg_free(query);
	if (!reached)
		ctl_wait_give_up(&wait, goals[ctl->goal]);
	return reached;
}

/* Returns an allocated sentence on which node leads, or accepts writes, when the command "wait" ends. */
static char *
describe_end(const Ctl *ctl, const CtlSummary *summary, const CtlNode *writable)
{
	if (ctl->goal != CTL_GOAL_WRITABLE)
		return ctl_print_leader_text(summary);
	if (!writable && ctl->count == 1)
		return psprintf("%s has not reported that it accepts writes, and no other server was asked",
						ctl->nodes->server->name);
	if (!writable)
		return pg_strdup("no server has reported that it accepts writes");
	return psprintf("%s: node %s takes writes", writable->server->name,
					ctl_view_field(writable, CTL_STATUS_NODE_ID));
}

CtlExit
ctl_commands_wait(Ctl *ctl)
{
	bool		reached = wait_for_goal(ctl);
	CtlSummary	summary = ctl_view_judge(ctl->nodes, ctl->count);
	const CtlNode *writable = ctl->goal == CTL_GOAL_WRITABLE ?
	find_writable(ctl->nodes, ctl->count) : NULL;
	CtlExit		status = CTL_YES;
	char	   *sentence;

	if (!reached)
		status = summary.answered_count > 0 ? CTL_NO : CTL_CANNOT_TELL;

	if (ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_print_verdict_json(json, "reached", status);
		ctl_json_key(json, "leader");
		ctl_print_leader_json(json, &summary);
		if (ctl->goal == CTL_GOAL_WRITABLE)
		{
			ctl_json_key(json, "writable_node_id");
			ctl_json_made(json, writable ?
						  ctl_view_field(writable, CTL_STATUS_NODE_ID) : "null");
		}
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}

	sentence = describe_end(ctl, &summary, writable);
	if (status == CTL_CANNOT_TELL)
		complain_of_all(ctl);
	else if (status == CTL_NO && !ctl->quiet)
		pg_log_error("timed out: %s", sentence);
	else if (status == CTL_YES && !ctl->quiet && !ctl->json)
		ctl_message_print("%s\n", sentence);
	pg_free(sentence);
	return status;
}
