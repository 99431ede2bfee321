/*-------------------------------------------------------------------------
 *
 * leadership.c
 *		The commands "transfer" and "step-down".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/change/commands.h"
#include "bin/change/request.h"
#include "bin/cluster/left_behind.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/cluster/ticket.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/result.h"
#include "common/logging.h"

/* How long the other nodes are asked whether the handover has succeeded after all, when the time is up. */
#define LAST_LOOK_US	INT64CONST(500000)

/*
 * Returns how long to wait by default for the leader to hand over to another
 * node.  That is the sum of the limit that the leader reports for a handover
 * and the time for one answer.
 */
static int64
handover_limit(const Ctl *ctl, const CtlNode *leader)
{
	return ctl->limit_us +
		1000000 * ctl_view_number(leader, CTL_STATUS_TRANSFER_LIMIT, 10);
}

/*
 * Returns the node that names a leader of the highest term after former_term,
 * or NULL if none does.  Any node counts, since others may know the new leader
 * before its own server can be queried.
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

/*
 * Callback that ends the wait for answers: does some node know a leader of a
 * later term than the one that "about" points to?
 */
static bool
is_followed(const CtlNode *nodes, int count, const void *about)
{
	return find_reporter(nodes, count, *(const int64 *) about) != NULL;
}

/*
 * Polls the nodes until one names a leader of a term after former_term, and
 * returns that leader's ID.  This is needed because a primary restarts right
 * after a handover, so that its own answer may be lost with the connection.
 * Returns -1 if no new leader is named by end_us; *still_leads then says
 * whether a node still holds the lease.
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

	/*
	 * Query through a copy of ctl->nodes, so that the old leader's last
	 * error, which is kept there, can still be reported if no new leader
	 * appears.
	 */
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
 * Runs the statement that makes the leader hand over.  Returns the ID of the
 * next leader, from the leader's answer or, if that is lost, from the other
 * nodes; or -1 if there is none.  Sets *status only if the handover has
 * failed, or its outcome is unknown.  With awaits_election, it also waits for
 * the next leader if the answer names none.
 */
static int
hand_over(Ctl *ctl, const CtlSummary *summary, const char *statement,
		  int64 default_us, bool awaits_election, CtlExit *status)
{
	CtlNode    *leader = summary->leader;
	bool		restarts = ctl_view_has_failover(leader);
	CtlWait		wait = ctl_wait_begin(default_us);
	int64		end_us = ctl_wait_end_us(&wait);
	int64		now_us;
	bool		still_leads = false;
	int			next_id;

	ctl_query_act(ctl->servers, leader, statement, end_us);
	now_us = ctl_clock_now_us();
	next_id = (int) ctl_view_number(leader, 0, -1);

	/*
	 * A primary whose vote is needed for the election answers before that
	 * election, with a warning that no node leads.  Wait for the election,
	 * and drop that warning if it succeeds.
	 */
	if (awaits_election && restarts && leader->state == CTL_ANSWERED && next_id < 0 &&
		(next_id = ask_for_next_leader(ctl, summary->term, end_us, &still_leads)) >= 0)
	{
		pg_free(leader->warning);
		leader->warning = NULL;
	}
	ctl_request_print_warning(ctl, leader);
	if (restarts && leader->state == CTL_UNREACHABLE && leader->sent)
		next_id = ask_for_next_leader(ctl, summary->term, leader->has_timed_out ? now_us + LAST_LOOK_US :
									  Max(end_us, now_us + ctl->limit_us), &still_leads);
	if (next_id < 0 && ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "the leader to hand over");
	if (next_id >= 0 || leader->state == CTL_ANSWERED)
	{
		ctl_result_mark_changed();
		return next_id;
	}

	/*
	 * If the connection broke before the time limit and the node still leads,
	 * the handover has failed for certain, because a server withdraws the
	 * request of a broken connection.
	 */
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
		*status = ctl_request_explain_failure(ctl, leader);
	return -1;
}

CtlExit
ctl_commands_transfer(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "leader_id"};
	CtlSummary	summary;
	CtlNode    *leader;
	char	   *statement;
	int			next_id;

	(void) ctl_request_take_ticket(ctl, "switchover");
	if ((leader = ctl_request_find_leader(ctl, &summary, &outcome)) == NULL)
		return ctl_request_report(ctl, NULL, &outcome);
	if (summary.leadership == CTL_LEADERSHIP_WITH_LEASE &&
		summary.leader_id == ctl->node_id)
	{
		outcome.value = psprintf("%d", ctl->node_id);
		outcome.sentence = psprintf("node %d already leads", ctl->node_id);
		return ctl_request_report(ctl, leader, &outcome);
	}
	if (ctl_view_has_failover(leader) &&
		(outcome.status = ctl_left_behind_report(ctl_left_behind_slots(ctl, leader))) != CTL_YES)
		return ctl_request_report(ctl, NULL, &outcome);
	if (ctl->dry_run)
	{
		ctl_result_mark_changed();
		return ctl_request_report(ctl, leader, &outcome);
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
	return ctl_request_report(ctl, leader, &outcome);
}

/*
 * Checks whether the leader has already stepped down because "step-down" was
 * run on another host at the same time.  Returns true, with *outcome filled
 * in, if this invocation has nothing left to do.
 *
 * The command acts only on the servers that it was given.  When a script runs
 * it on all hosts, perhaps only the invocation on the leader's host was given
 * the leader, and that one need not start first.  So an invocation without a
 * terminal on another host waits for up to ctl->limit_us, to let that one
 * begin.
 */
static bool
has_stepped_down(Ctl *ctl, CtlTicket *ticket, Outcome *outcome)
{
	bool		is_elsewhere = ctl->count > ctl->servers->count && ticket->leader_id != ctl->nodes->server->node_id;
	CtlWait		wait = ctl_wait_begin_optional(is_elsewhere && !ctl_run_memo_is_attended() ? ctl->limit_us : 0);
	CtlSummary	summary;

	while (ticket->leader_id >= 0)
	{
		if (ticket->is_shared && !ctl_request_ask_who_leads(ctl, &summary, outcome))
			return true;
		if (ticket->is_shared && summary.answered_count > 0 &&
			(summary.leader_id != ticket->leader_id || summary.leadership == CTL_LEADERSHIP_WITHOUT_LEASE))
		{
			ctl_ticket_explain(ticket);
			outcome->sentence = psprintf("node %d has stepped down meanwhile", ticket->leader_id);
			return true;
		}
		if (ctl_wait_is_over(&wait))
			break;
		ctl_ticket_yield(ticket, ctl_request_queue_limit());
	}
	return false;
}

CtlExit
ctl_commands_step_down(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "successor"};
	CtlSummary	summary;
	CtlNode    *leader;
	int64		limit_us = ctl->limit_us;
	int			next_id;

	/*
	 * Add the servers of the other members to ctl->nodes, because invocations
	 * of this command on other hosts register there, in order to run one
	 * after the other.  These servers are dropped again below, since only a
	 * server that the user has given is to step down.
	 */
	if (ctl->local_node)
		(void) ctl_members_find(ctl);
	if (has_stepped_down(ctl, ctl_request_take_ticket(ctl, "switchover"), &outcome))
		return ctl_request_report(ctl, NULL, &outcome);
	while (ctl->count > ctl->servers->count)
		ctl_query_end(&ctl->nodes[--ctl->count], 1);
	if ((leader = ctl_request_find_leader(ctl, &summary, &outcome)) == NULL)
		return ctl_request_report(ctl, NULL, &outcome);
	if (ctl_view_has_failover(leader) &&
		(outcome.status = ctl_left_behind_report(ctl_left_behind_slots(ctl, leader))) != CTL_YES)
		return ctl_request_report(ctl, NULL, &outcome);
	if (ctl->dry_run)
	{
		ctl_result_mark_changed();
		return ctl_request_report(ctl, leader, &outcome);
	}

	/*
	 * A primary needs more time, as it first checks its successor and drains
	 * its sessions.
	 */
	if (ctl_view_has_failover(leader))
		limit_us = handover_limit(ctl, leader);
	next_id = hand_over(ctl, &summary, "SELECT pg_leader_step_down()", limit_us, false,
						&outcome.status);

	if (next_id >= 0)
		outcome.value = psprintf("%d", next_id);
	if (outcome.status != CTL_YES)
		return ctl_request_report(ctl, leader, &outcome);

	if (leader->state != CTL_ANSWERED)
		outcome.sentence = psprintf("node %d has stepped down, and node %d was elected",
									summary.leader_id, next_id);
	else if (next_id >= 0)
		outcome.sentence = psprintf("node %d has stepped down, and named node %d as its successor",
									summary.leader_id, next_id);
	else
		outcome.sentence = psprintf("node %d has stepped down, and could name no successor",
									summary.leader_id);
	return ctl_request_report(ctl, leader, &outcome);
}
