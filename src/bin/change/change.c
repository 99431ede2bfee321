/*-------------------------------------------------------------------------
 *
 * change.c
 *		The commands that change the leader or the membership.
 *
 * Each asks one node to do something, which that one checks and may refuse.  If it does
 * not answer in time, nobody knows whether it has done it.  The program ends after one
 * change, so not every text is freed.
 *
 * A command may run on all hosts at once.  The leader makes one change of the membership after the
 * other, and a run that finds its change made has succeeded.  Changes of the leader take turns.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/cluster/turn.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"
#include "bin/output/message.h"
#include "common/logging.h"
#include "common/refusal.h"

/* Between two questions to a node for the next leader. */
#define LOOK_INTERVAL_US		INT64CONST(100000)

/* The server gives up a change of the membership within so many times the limit of a transfer. */
#define TRANSFER_LIMITS			3

#define COMPLETION_UNKNOWN		"40003"
#define UNDEFINED_FUNCTION		"42883"

#define RESUME					"SELECT pg_leader_alter_cluster(false, NULL::integer)"

/* Without --timeout, for the other runs. */
#define TURN_LIMIT_US			INT64CONST(60000000)

/* Without --timeout, for the grant of a stop; and for a server that is slow or restarts in place. */
#define STOP_LIMIT_US			INT64CONST(300000000)
#define RETURN_LIMIT_US			INT64CONST(10000000)

/* The server withdraws the request if this program has gone. */
#define PREPARE_STOP \
"SET LOCAL client_connection_check_interval = 100;" \
"SELECT pg_leader_prepare_stop('%.3f s'::interval)"

/* Has that node been added, and has not started yet? */
#define AWAITED_QUERY \
"SELECT node_id FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)" \
" WHERE lower(n.address) = lower(%s) AND wanted_role = lower(%s) AND last_heard IS NULL AND NOT n.is_self"

/* A fixed list has the ID 0, also on a node that has yet to learn that it was stored. */
#define WITH_CLUSTER_ID			"SELECT *, nullif(" CTL_CLUSTER_ID ", '0') AS cluster_id FROM (%s) AS leader"

/* What came of it, to be told. */
typedef struct Outcome
{
	CtlExit		status;
	const char *key;			/* of the value, in JSON */
	char	   *value;			/* JSON, or NULL */
	char	   *sentence;		/* for people, if it went well */
	const char *message;		/* in JSON, instead of what the node has said */
} Outcome;

/*
 * A CtlSettled.  A leader alone might be a server that was named by mistake.  But a hung
 * server, which may be the reason for the command, should not delay it.
 */
static bool
have_leader_and_majority_answered(const CtlNode *nodes, int count, const void *about)
{
	int			answered = 0;

	for (int i = 0; i < count; i++)
		answered += nodes[i].state == CTL_ANSWERED;
	return 2 * answered > count && ctl_view_some_leads(nodes, count, about);
}

/* Returns false, with a message and a status, if it is not clear which cluster is meant. */
static bool
ask_who_leads(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	const char *message;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, psprintf(WITH_CLUSTER_ID, ctl_view_leader_query),
				  ctl_clock_now_us() + ctl->limit_us, have_leader_and_majority_answered, NULL);
	*summary = ctl_view_judge(ctl->nodes, ctl->count);
	if (!summary->told_by)
		return true;
	if ((message = ctl_view_find_second_cluster(ctl, summary->told_by)) == NULL)
	{
		/* A node of a cluster that was given up may have the leader's ID. */
		ctl_view_exclude_foreign(ctl->nodes, ctl->count, ctl_view_text(summary->told_by, "cluster_id"));
		*summary = ctl_view_judge(ctl->nodes, ctl->count);
		return true;
	}
	outcome->status = CTL_NO;
	outcome->message = message;
	if (!ctl->quiet)
	{
		pg_log_error("%s", message);
		pg_log_error_hint(CTL_ONE_CLUSTER_HINT);
	}
	return false;
}

/*
 * The node that leads, or takes itself for the leader; NULL, with a message
 * and a status, if there is none at hand.
 */
static CtlNode *
find_leader(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	char	   *sentence;
	bool		have_given_answered = true;
	int			i;

	if (!ask_who_leads(ctl, summary, outcome))
		return NULL;
	if (summary->leader)
		return summary->leader;

	for (i = 0; i < ctl->servers->count; i++)
		have_given_answered &= ctl->nodes[i].state == CTL_ANSWERED;
	outcome->status = summary->leadership == CTL_LEADERSHIP_NONE && have_given_answered ? CTL_NO : CTL_CANNOT_TELL;
	for (i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
	if (summary->answered_count > 0 && !ctl->quiet)
	{
		sentence = ctl_print_leader_text(summary);
		pg_log_error("%s", sentence);
		if (summary->leadership == CTL_LEADERSHIP_NAMED && have_given_answered && !ctl->local_node)
			pg_log_error_hint("Include the leader's server in the connection string.");
		pg_free(sentence);
	}
	return NULL;
}

static void
print_warning(const Ctl *ctl, const CtlNode *node)
{
	if (node->warning && !ctl->quiet)
		pg_log_warning("%s: %s", ctl_print_server(node), node->warning);
}

/* The first field of the answer; NULL: NULL, or no answer. */
static const char *
act(Ctl *ctl, CtlNode *node, const char *statement, int64 limit_us)
{
	ctl_query_act(ctl->servers, node, statement, ctl_clock_now_us() + limit_us);
	print_warning(ctl, node);
	return ctl_view_field(node, 0);
}

/* Prints why the node has not acted, and returns the exit status. */
static CtlExit
explain_failure(const Ctl *ctl, const CtlNode *node)
{
	if (!ctl->quiet)
		ctl_print_failure(node);
	if (node->state == CTL_REFUSED)
		return CTL_NO;
	if (!ctl->quiet && node->sent)
		pg_log_error_detail("It may have been carried out nevertheless.");
	return CTL_CANNOT_TELL;
}

/* That a connection was lost matters only if the nodes could not help out. */
static const char *
message_of(const CtlNode *node, const Outcome *outcome)
{
	if (outcome->message)
		return outcome->message;
	if (!node || (node->state == CTL_UNREACHABLE && outcome->value))
		return NULL;
	return node->message ? node->message : node->warning;
}

/* Every command ends here.  "node" may be NULL. */
static CtlExit
tell(const Ctl *ctl, const CtlNode *node, Outcome *outcome)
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
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (outcome->sentence && !ctl->quiet)
		ctl_message_print("%s\n", outcome->sentence);
	pg_free(outcome->value);
	pg_free(outcome->sentence);
	return outcome->status;
}

/* ----------
 * Changing the leader
 * ----------
 */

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
	const CtlNode *reporter = NULL;
	int64		term;
	int			i;

	for (i = 0; i < count; i++)
	{
		term = ctl_view_number(&nodes[i], CTL_STATUS_TERM, 0);
		if (term > former_term &&
			ctl_view_number(&nodes[i], CTL_STATUS_LEADER_ID, -1) >= 0)
		{
			reporter = &nodes[i];
			former_term = term;
		}
	}
	return reporter;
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
		  int64 limit_us, bool awaits_election, CtlExit *status)
{
	CtlNode    *leader = summary->leader;
	bool		restarts = ctl_view_has_failover(leader);
	int64		end_us = ctl_clock_now_us() + limit_us;
	int64		now_us;
	bool		still_leads = false;
	int			next_id;

	ctl_query_act(ctl->servers, leader, statement, end_us);
	now_us = ctl_clock_now_us();
	next_id = (int) ctl_view_number(leader, 0, -1);

	/*
	 * A primary whose vote is needed answers early, and warns that nobody
	 * leads.
	 */
	if (awaits_election && restarts && leader->state == CTL_ANSWERED && next_id < 0 &&
		(next_id = ask_for_next_leader(ctl, summary->term, end_us, &still_leads)) >= 0)
	{
		pg_free(leader->warning);
		leader->warning = NULL;
	}
	print_warning(ctl, leader);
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
		*status = explain_failure(ctl, leader);
	return -1;
}

static int64
turn_limit(const Ctl *ctl)
{
	return ctl->timeout_us >= 0 ? ctl->timeout_us : TURN_LIMIT_US;
}

static CtlTurn *
take_turn(const Ctl *ctl, const char *queue)
{
	return ctl_turn_take(ctl, queue, turn_limit(ctl), NULL);
}

CtlExit
ctl_commands_transfer(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "leader_id"};
	CtlSummary	summary;
	CtlNode    *leader;
	char	   *statement;
	int			next_id;

	(void) take_turn(ctl, "switchover");
	if ((leader = find_leader(ctl, &summary, &outcome)) == NULL)
		return tell(ctl, NULL, &outcome);
	if (summary.leadership == CTL_LEADERSHIP_HELD &&
		summary.leader_id == ctl->node_id)
	{
		outcome.value = psprintf("%d", ctl->node_id);
		outcome.sentence = psprintf("node %d already leads", ctl->node_id);
		return tell(ctl, leader, &outcome);
	}

	statement = psprintf("SELECT pg_leader_transfer(%d)", ctl->node_id);
	next_id = hand_over(ctl, &summary, statement, handover_limit(ctl, leader), true, &outcome.status);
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

/*
 * Returns true if the outcome is settled, as the leader has stepped down for another run.  Only the
 * run on the leader's host may have the leader among its servers, and it need not be the first.
 * So the runs of a script on the other hosts give it the time of one answer to begin.
 */
static bool
has_stepped_down(Ctl *ctl, CtlTurn *turn, Outcome *outcome)
{
	bool		is_elsewhere = ctl->count > ctl->servers->count && turn->leader_id != ctl->nodes->server->node_id;
	int64		end_us = ctl_clock_now_us() + (is_elsewhere && !ctl_run_note_is_attended() ? ctl->limit_us : 0);
	CtlSummary	summary;

	while (turn->leader_id >= 0)
	{
		if (turn->is_shared && !ask_who_leads(ctl, &summary, outcome))
			return true;
		if (turn->is_shared && summary.answered_count > 0 &&
			(summary.leader_id != turn->leader_id || summary.leadership == CTL_LEADERSHIP_WITHOUT_LEASE))
		{
			ctl_turn_explain(turn);
			outcome->sentence = psprintf("node %d has stepped down meanwhile", turn->leader_id);
			return true;
		}
		if (ctl_clock_now_us() >= end_us)
			break;
		ctl_turn_yield(turn, turn_limit(ctl));
	}
	return false;
}

CtlExit
ctl_commands_step_down(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "successor"};
	CtlSummary	summary;
	CtlNode    *leader;
	int64		limit_us = ctl->timeout_us < 0 ? ctl->limit_us : ctl->timeout_us;
	int			next_id;

	/*
	 * The runs of the other hosts are found at the other members, but only a
	 * given server is to step down.
	 */
	if (ctl->local_node)
		(void) ctl_members_find(ctl);
	if (has_stepped_down(ctl, take_turn(ctl, "switchover"), &outcome))
		return tell(ctl, NULL, &outcome);
	while (ctl->count > ctl->servers->count)
		ctl_query_end(&ctl->nodes[--ctl->count], 1);
	if ((leader = find_leader(ctl, &summary, &outcome)) == NULL)
		return tell(ctl, NULL, &outcome);

	/* A primary first checks its successor and drains its sessions. */
	if (ctl_view_has_failover(leader))
		limit_us = handover_limit(ctl, leader);
	next_id = hand_over(ctl, &summary, "SELECT pg_leader_step_down()", limit_us, false,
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
		outcome.status = explain_failure(ctl, node);
	else
	{
		outcome.value = pg_strdup(seconds ? seconds : "null");
		outcome.sentence = psprintf("%s: the node will be readmitted in at most %s s",
									node->server->name, seconds ? seconds : "?");
	}
	return tell(ctl, node, &outcome);
}

/* ----------
 * Preparing a stop
 * ----------
 */

/* A primary that is deposed while it waits ends its sessions, so the call may have to be made again. */
CtlExit
ctl_commands_prepare_stop(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "server"};
	CtlNode    *node = &ctl->nodes[0];
	int64		end_us = ctl_clock_now_us() + (ctl->timeout_us >= 0 ? ctl->timeout_us : STOP_LIMIT_US);
	int64		retry_end_us = 0;
	PQExpBuffer name = createPQExpBuffer();

	for (;;)
	{
		/* A server that hangs must not use up the whole time. */
		(void) act(ctl, node, "SELECT true", Max(ctl->limit_us, RETURN_LIMIT_US));
		if (node->state == CTL_ANSWERED)
		{
			int64		left_us = Max(0, end_us - ctl_clock_now_us());

			(void) act(ctl, node, psprintf(PREPARE_STOP, left_us / 1e6), left_us + ctl->limit_us);
			retry_end_us = Min(end_us, ctl_clock_now_us() + RETURN_LIMIT_US);
		}
		if (node->state != CTL_UNREACHABLE || ctl_clock_now_us() >= retry_end_us)
			break;
		pg_usleep(LOOK_INTERVAL_US);
	}
	ctl_json_text(name, node->server->name);
	outcome.value = name->data;
	if (node->state == CTL_ANSWERED)
		outcome.sentence = psprintf("%s may stop now", ctl_print_server(node));
	else
	{
		outcome.status = node->state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL;
		outcome.message = node->message;
		if (strcmp(node->sqlstate, UNDEFINED_FUNCTION) == 0)
			node->hint = pg_strdup("This needs version 0.5 of the extension.  Run ALTER EXTENSION pg_leader UPDATE.");
		if (!ctl->quiet)
			ctl_print_failure(node);
	}
	return tell(ctl, node, &outcome);
}

/* ----------
 * Changing the membership
 * ----------
 */

/* Before version 0.4, only that phrase in the message or the hint tells the reason. */
static bool
is_refused_for(const CtlNode *node, const char *reason, const char *old_phrase)
{
	if (node->reason)
		return strcmp(node->reason, reason) == 0;
	return node->state == CTL_REFUSED && (strstr(node->message, old_phrase) || (node->hint && strstr(node->hint, old_phrase)));
}

/* The server's hints name SQL functions.  NULL: its own will do. */
static const char *
hint_for(const Ctl *ctl, const CtlNode *node, bool has_failover)
{
	if (is_refused_for(node, REFUSAL_NODE_LEADS, "pg_leader_transfer()"))
		return has_failover ? "Run \"pg_leaderctl switchover\" first." : "Run \"pg_leaderctl step-down\" first.";
	if (is_refused_for(node, REFUSAL_NOT_STORED, "pg_leader_store_membership()"))
		return "Run \"pg_leaderctl store-membership\" first.  After that, the cluster cannot go back to pg_leader 0.2.";
	if (is_refused_for(node, REFUSAL_MIN_COPIES, "lower min_copies"))
		return "Add a voter, or run \"pg_leaderctl min-copies\" with a lower number, first.";
	if (is_refused_for(node, REFUSAL_PAUSED, "paused => false"))
		return "The cluster is paused and has no leader.  Run \"pg_leaderctl resume\".";
	if (is_refused_for(node, REFUSAL_NO_SUCH_NODE, "pg_leader_nodes") || strcmp(node->sqlstate, COMPLETION_UNKNOWN) == 0)
		return "\"pg_leaderctl nodes\" shows the membership.";
	if (ctl->local->name && strcmp(node->sqlstate, UNDEFINED_FUNCTION) == 0)
		return "Names need version 0.4 of the extension.  Run ALTER EXTENSION pg_leader UPDATE.";
	return NULL;
}

static char *
quote(const char *text)
{
	PQExpBuffer literal;

	if (!text)
		return "NULL";
	literal = createPQExpBuffer();
	appendPQExpBufferStr(literal, "E'");
	for (; *text != '\0'; text++)
	{
		if (*text == '\'' || *text == '\\')
			appendPQExpBufferChar(literal, *text);
		appendPQExpBufferChar(literal, *text);
	}
	appendPQExpBufferChar(literal, '\'');
	return literal->data;
}

static int64
limit_of(const Ctl *ctl, const CtlNode *node)
{
	if (ctl->timeout_us >= 0)
		return ctl->timeout_us;
	return ctl->limit_us + TRANSFER_LIMITS * INT64CONST(1000000) * ctl_view_number(node, CTL_STATUS_TRANSFER_LIMIT, 10);
}

static void
fail(const Ctl *ctl, Outcome *outcome, CtlNode *node, bool has_failover)
{
	CtlExit		status;
	const char *hint = hint_for(ctl, node, has_failover);

	if (hint)
		node->hint = pg_strdup(hint);
	status = explain_failure(ctl, node);
	outcome->status = Max(outcome->status, status);
	outcome->message = node->message;

	/* The one error after which the change may still take effect. */
	if (strcmp(node->sqlstate, COMPLETION_UNKNOWN) == 0)
		outcome->status = CTL_CANNOT_TELL;
}

/* Returns the leader's row if another run has made the change that it has just refused; or NULL. */
typedef const CtlNode *(*MadeBefore) (const Ctl *ctl, const CtlNode *leader);

/* Returns the leader with its answer, or NULL if the change has failed.  "made_before" may be NULL. */
static const CtlNode *
ask_leader(Ctl *ctl, const char *statement, MadeBefore made_before, Outcome *outcome)
{
	CtlSummary	summary;
	CtlNode    *leader = find_leader(ctl, &summary, outcome);
	const CtlNode *former;
	bool		has_failover;

	if (!leader)
	{
		if (!outcome->message)
			outcome->message = "no leader has answered";
		return NULL;
	}
	if (!ctl_view_field(leader, CTL_STATUS_NODE_ROLE))
	{
		outcome->status = CTL_NO;
		outcome->message = "this command needs version 0.3 of the extension";
		if (!ctl->quiet)
		{
			pg_log_error("%s: %s", ctl_print_server(leader), outcome->message);
			pg_log_error_hint("Upgrade pg_leader on all nodes, then run ALTER EXTENSION pg_leader UPDATE.");
		}
		return NULL;
	}
	has_failover = ctl_view_has_failover(leader);
	(void) act(ctl, leader, statement, limit_of(ctl, leader));
	if (leader->state == CTL_ANSWERED)
		return leader;
	if (made_before && leader->state == CTL_REFUSED && (former = made_before(ctl, leader)) != NULL)
		return former;
	fail(ctl, outcome, leader, has_failover);
	return NULL;
}

static CtlExit
make_change(Ctl *ctl, const char *statement, const char *sentence)
{
	Outcome		outcome = {.status = CTL_YES,.key = "node_id"};

	if (ctl->node_id >= 0)
		outcome.value = psprintf("%d", ctl->node_id);
	if (ask_leader(ctl, statement, NULL, &outcome))
		outcome.sentence = pg_strdup(sentence);
	return tell(ctl, NULL, &outcome);
}

CtlExit
ctl_commands_store_membership(Ctl *ctl)
{
	return make_change(ctl, "SELECT pg_leader_store_membership()",
					   "the membership is stored; the cluster cannot go back to pg_leader 0.2");
}

static const char *
role_to_add(const Ctl *ctl)
{
	return quote(ctl->local->role ? ctl->local->role : "voter");
}

/* A MadeBefore. */
static const CtlNode *
was_added(const Ctl *ctl, const CtlNode *leader)
{
	CtlNode    *answer = pg_malloc0(sizeof(CtlNode));

	answer->server = leader->server;
	ctl_query_ask(ctl->servers, answer, 1, psprintf(AWAITED_QUERY, quote(ctl->address), role_to_add(ctl)),
				  ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
	return ctl_view_field(answer, 0) ? answer : NULL;
}

CtlExit
ctl_commands_add(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "node_id"};
	const char *statement = psprintf("SELECT pg_leader_add_node(%s::text, %s::text)",
									 quote(ctl->address), role_to_add(ctl));
	const CtlNode *leader = ask_leader(ctl, statement, was_added, &outcome);

	if (leader)
	{
		int			node_id = (int) ctl_view_number(leader, 0, -1);

		outcome.value = psprintf("%d", node_id);
		outcome.sentence = psprintf("node %d was added; start its server with pg_leader.node_id = %d", node_id, node_id);
	}
	return tell(ctl, NULL, &outcome);
}

/*
 * A change of the membership cannot be rolled back, so it follows that of the name, in the same
 * transaction.  If either is refused, nothing has changed.
 */
CtlExit
ctl_commands_alter(Ctl *ctl)
{
	const CtlLocalOptions *options = ctl->local;
	int			holder = options->name ? ctl_members_lookup(ctl, options->name) : -1;
	const char *change = "";
	const char *renaming = "";

	if (!options->address && !options->role && !options->name)
	{
		pg_log_error("command \"alter\" needs --role or --address, or --name");
		return CTL_USAGE;
	}

	/* The server does not know the names that nodes have by default. */
	if (holder >= 0 && holder != ctl->node_id)
	{
		Outcome		outcome = {CTL_NO, "node_id", psprintf("%d", ctl->node_id)};

		outcome.message = psprintf("node %d is named \"%s\" already", holder, ctl_members_name(ctl, holder));
		if (!ctl->quiet)
			pg_log_error("%s", outcome.message);
		return tell(ctl, NULL, &outcome);
	}
	if (options->address || options->role)
		change = psprintf("pg_leader_alter_node(%d, %s::text, %s::text)", ctl->node_id, quote(options->address), quote(options->role));
	if (options->name)
		renaming = psprintf(" FROM pg_leader_rename_node(%d, %s::text)", ctl->node_id, quote(options->name));
	return make_change(ctl, psprintf("SELECT %s%s", change, renaming),
					   psprintf("node %d was changed%s", ctl->node_id,
								options->role && strcmp(options->role, "replica") != 0 ?
								"; \"nodes\" shows when it has its role" : ""));
}

static bool
was_member(const Ctl *ctl)
{
	return ctl_members_lookup(ctl, ctl_members_name(ctl, ctl->node_id)) == ctl->node_id;
}

/* A MadeBefore.  The node was a member when this run began, or has left its name behind. */
static const CtlNode *
was_removed(const Ctl *ctl, const CtlNode *leader)
{
	if (!is_refused_for(leader, REFUSAL_NO_SUCH_NODE, "pg_leader_nodes"))
		return NULL;
	return was_member(ctl) || ctl_members_find_removed(ctl, ctl->node_id, NULL) >= 0 ? leader : NULL;
}

CtlExit
ctl_commands_remove(Ctl *ctl)
{
	Outcome		outcome = {CTL_YES, "node_id", psprintf("%d", ctl->node_id)};
	CtlTurn    *turn = take_turn(ctl, "remove");

	/*
	 * A node without a stored name leaves no other trace for a run that
	 * begins after its removal.
	 */
	if ((turn->is_shared && turn->memo[0] != '\0' && !was_member(ctl)) ||
		ask_leader(ctl, psprintf("SELECT pg_leader_remove_node(%d)", ctl->node_id), was_removed, &outcome))
	{
		outcome.sentence = psprintf("node %d was removed; its server can be stopped", ctl->node_id);
		strlcpy(turn->memo, "removed", sizeof(turn->memo));
	}
	return tell(ctl, NULL, &outcome);
}

CtlExit
ctl_commands_min_copies(Ctl *ctl)
{
	return make_change(ctl, psprintf("SELECT pg_leader_alter_cluster(NULL::boolean, %d)", ctl->min_copies),
					   psprintf("min_copies is %d", ctl->min_copies));
}

CtlExit
ctl_commands_pause(Ctl *ctl)
{
	return make_change(ctl, "SELECT pg_leader_alter_cluster(true, NULL::integer)",
					   "the cluster is paused: no other node takes over until \"resume\"");
}

/* ----------
 * Resuming
 * ----------
 */

/* Others name a leader for up to an election timeout after it has failed. */
static bool
await_verdict(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	int64		start_us = ctl_clock_now_us();

	while (ask_who_leads(ctl, summary, outcome))
	{
		if (summary->leadership != CTL_LEADERSHIP_NAMED ||
			ctl_clock_now_us() - start_us >= limit_of(ctl, summary->told_by) / TRANSFER_LIMITS)
			return true;
		pg_usleep(LOOK_INTERVAL_US);
	}
	return false;
}

/* A CtlSettled. */
static bool
has_voter_resumed(const CtlNode *nodes, int count, const void *about)
{
	for (int i = 0; i < count; i++)
	{
		if (ctl_view_field(&nodes[i], 0))
			return true;
	}
	return false;
}

/*
 * Only a voter that is asked campaigns, and only one with the newest data can win.  So
 * all are asked at once.  Returns false if the leader is to be asked instead.
 */
static bool
ask_voters(Ctl *ctl, const CtlNode *told_by, Outcome *outcome)
{
	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count,
				  RESUME " FROM pg_leader_get_membership() WHERE paused AND node_role = 'voter'",
				  ctl_clock_now_us() + limit_of(ctl, told_by), has_voter_resumed, NULL);
	if (has_voter_resumed(ctl->nodes, ctl->count, NULL))
		return true;
	for (int i = 0; i < ctl->count; i++)
	{
		if (is_refused_for(&ctl->nodes[i], REFUSAL_NOT_LEADER, "is not the leader") ||
			is_refused_for(&ctl->nodes[i], REFUSAL_PAUSED, "is not the leader"))
			return false;
	}
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl->nodes[i].state != CTL_ANSWERED && ctl->nodes[i].sent)
			fail(ctl, outcome, &ctl->nodes[i], false);
	}
	return outcome->status != CTL_YES;
}

CtlExit
ctl_commands_resume(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "node_id"};
	CtlSummary	summary;

	if (!await_verdict(ctl, &summary, &outcome))
		return tell(ctl, NULL, &outcome);
	if (!summary.told_by || summary.leadership != CTL_LEADERSHIP_NONE || !ask_voters(ctl, summary.told_by, &outcome))
		(void) ask_leader(ctl, RESUME, NULL, &outcome);
	if (outcome.status == CTL_YES)
		outcome.sentence = pg_strdup("the cluster is resumed");
	return tell(ctl, NULL, &outcome);
}
