/*-------------------------------------------------------------------------
 *
 * membership.c
 *		The commands that change the membership, including min_copies and the pause.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/change/commands.h"
#include "bin/change/request.h"
#include "bin/cluster/cost.h"
#include "bin/cluster/members.h"
#include "bin/cluster/old_words.h"
#include "bin/cluster/print.h"
#include "bin/cluster/ticket.h"
#include "bin/cluster/verdict.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "common/logging.h"
#include "common/refusal.h"

/*
 * The server abandons a change of the membership after at most this multiple
 * of the time limit for a transfer.
 */
#define TRANSFER_LIMITS			3

#define RESUME					"SELECT pg_leader_alter_cluster(false, NULL::integer)"

/* The beginning of a query for ask_leader(), which a condition completes. */
#define IF_MEMBERSHIP			"SELECT true FROM pg_leader_get_membership() WHERE "

/*
 * Returns the ID of the node with this address and role, if it has been added
 * but has never been heard from.
 */
#define AWAITED_QUERY \
"SELECT node_id FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)" \
" WHERE lower(n.address) = lower(%s) AND wanted_role = lower(%s) AND last_heard IS NULL AND NOT n.is_self"

/* Has the server refused for this reason?  A server before version 0.4 sends no reason code. */
static bool
is_refused_for(const CtlNode *node, const char *reason)
{
	if (node->reason)
		return strcmp(node->reason, reason) == 0;
	return node->state == CTL_REFUSED &&
		(ctl_old_words_mean_refusal(node->message, reason) || ctl_old_words_mean_refusal(node->hint, reason));
}

/*
 * Returns a hint for the node's error that names commands of pg_leaderctl,
 * where the server's own hint names SQL functions.  Returns NULL if the
 * server's hint will do.
 */
static const char *
hint_for(const Ctl *ctl, const CtlNode *node, bool has_failover)
{
	if (is_refused_for(node, REFUSAL_NODE_LEADS))
		return ctl_hint(has_failover ? HINT_SWITCH_OVER_OR_LEAVE : HINT_STEP_DOWN_FIRST);
	if (is_refused_for(node, REFUSAL_NOT_STORED))
		return ctl_hint(HINT_STORE_MEMBERSHIP_FOR_GOOD);
	if (is_refused_for(node, REFUSAL_MIN_COPIES))
		return ctl_hint(HINT_ADD_VOTER_OR_LOWER_COPIES);
	if (is_refused_for(node, REFUSAL_PAUSED))
		return ctl_hint(HINT_RESUME_FOR_LEADER);
	if (is_refused_for(node, REFUSAL_NO_SUCH_NODE) ||
		strcmp(node->sqlstate, COMPLETION_UNKNOWN) == 0)
		return ctl_hint(HINT_SEE_MEMBERSHIP);
	if (ctl->local->name && strcmp(node->sqlstate, UNDEFINED_FUNCTION) == 0)
		return ctl_hint(HINT_UPDATE_FOR_NAMES);
	return NULL;
}

/* Returns the text as an SQL literal, or the word NULL for a null pointer. */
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

/*
 * Returns how long to wait by default for a change of the membership: a little
 * longer than the server itself tries to make the change.
 */
static int64
limit_of(const Ctl *ctl, const CtlNode *node)
{
	return ctl->limit_us + TRANSFER_LIMITS * INT64CONST(1000000) * ctl_view_number(node, CTL_STATUS_TRANSFER_LIMIT, 10);
}

/*
 * Prints the node's error, with this program's own hint if there is one, and
 * records it in *outcome.
 */
static void
fail(const Ctl *ctl, Outcome *outcome, CtlNode *node, bool has_failover)
{
	CtlExit		status;
	const char *hint = hint_for(ctl, node, has_failover);

	if (hint)
		node->hint = pg_strdup(hint);
	status = ctl_request_explain_failure(ctl, node);
	outcome->status = Max(outcome->status, status);
	outcome->message = node->message;

	/*
	 * The server does not know the outcome.  After this error, unlike any
	 * other, the requested change may still take effect.
	 */
	if (strcmp(node->sqlstate, COMPLETION_UNKNOWN) == 0)
		outcome->status = CTL_CANNOT_TELL;
}

/*
 * A callback for a change that the leader has just refused.  If another run of
 * the command has made the same change already, it returns a node whose answer
 * replaces the leader's.  Otherwise it returns NULL.
 */
typedef const CtlNode *(*MadeBefore) (const Ctl *ctl, const CtlNode *leader);

/*
 * Finds the leader, and runs the statement there.  Returns the node that
 * holds the answer, or NULL if the change has failed, as *outcome then
 * describes.  If the leader refuses, made_before(), unless it is NULL, may
 * supply the answer instead, because another invocation has made the same
 * change already.
 *
 * The server does not say whether a statement has changed anything.  So the
 * query "in_place", unless it is NULL, is run first, and returns a value if
 * nothing needs to change.  The statement is run in any case, as only its
 * success shows that a majority has the membership.  A dry run ends after the
 * query, and returns the leader with its answer to that.
 *
 * "edit" describes a change that can cost failover or commits, and is NULL for any other.
 */
static const CtlNode *
ask_leader(Ctl *ctl, const char *statement, const char *in_place, const CtlMembershipEdit *edit,
		   MadeBefore made_before, Outcome *outcome)
{
	CtlSummary	summary;
	CtlNode    *leader = ctl_request_find_leader(ctl, &summary, outcome);
	const CtlNode *former;
	bool		has_failover;
	bool		is_in_place = false;
	int64		limit_us;

	if (!leader)
		return NULL;
	if (!ctl_view_field(leader, CTL_STATUS_NODE_ROLE))
	{
		outcome->status = CTL_NO;
		outcome->message = "this command needs version 0.3 of the extension";
		if (!ctl->quiet)
		{
			pg_log_error("%s: %s", ctl_print_server(leader), outcome->message);
			pg_log_error_hint("%s", ctl_hint(ACTION_UPDATE_EXTENSION));
		}
		return NULL;
	}
	has_failover = ctl_view_has_failover(leader);
	limit_us = limit_of(ctl, leader);
	if (edit && !ctl->quiet)
		ctl_cost_warn(ctl, leader, edit);
	if (in_place)
	{
		ctl_query_act(ctl->servers, leader, in_place, ctl_clock_now_us() + ctl->limit_us);
		is_in_place = ctl_view_field(leader, 0) != NULL;
	}
	if (!ctl->dry_run)
		(void) ctl_request_await(ctl, leader, statement, limit_us, "the leader to make the change");
	if (leader->state == CTL_ANSWERED && !is_in_place)
		ctl_result_mark_changed();
	if (leader->state == CTL_ANSWERED)
		return leader;
	if (made_before && leader->state == CTL_REFUSED && (former = made_before(ctl, leader)) != NULL)
		return former;
	fail(ctl, outcome, leader, has_failover);
	return NULL;
}

/*
 * Runs the statement on the leader, and returns the exit status.  If it
 * succeeds, prints "sentence", or any "repeated" if nothing has changed.
 */
static CtlExit
make_change(Ctl *ctl, const char *statement, const char *in_place, const CtlMembershipEdit *edit,
			const char *sentence, const char *repeated)
{
	Outcome		outcome = {.status = CTL_YES,.key = "node_id"};

	if (ctl->node_id >= 0)
		outcome.value = psprintf("%d", ctl->node_id);
	if (ask_leader(ctl, statement, in_place, edit, NULL, &outcome))
		outcome.sentence = pg_strdup(repeated && !ctl_result_has_changed() ? repeated : sentence);
	return ctl_request_report(ctl, NULL, &outcome);
}

CtlExit
ctl_commands_store_membership(Ctl *ctl)
{
	return make_change(ctl, "SELECT pg_leader_store_membership()", IF_MEMBERSHIP "membership_version > 0", NULL,
					   "the membership is stored; the cluster cannot go back to pg_leader 0.2", NULL);
}

static const char *
role_to_add(const Ctl *ctl)
{
	return quote(ctl->local->role ? ctl->local->role : "voter");
}

/*
 * Called when the leader has refused "add", to see whether another invocation
 * has added the node already.  Looks for a member with the same address and
 * role that has not started yet, and returns a node whose answer has its ID,
 * or NULL.
 */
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
	const char *in_place = ctl->dry_run ? psprintf(AWAITED_QUERY, quote(ctl->address), role_to_add(ctl)) : NULL;
	const CtlNode *leader = ask_leader(ctl, statement, in_place, NULL, was_added, &outcome);

	if (leader && ctl_view_field(leader, 0))
	{
		int			node_id = (int) ctl_view_number(leader, 0, -1);

		outcome.value = psprintf("%d", node_id);
		outcome.sentence = psprintf("node %d was added%s; start its server with pg_leader.node_id = %d", node_id,
									ctl_result_has_changed() ? "" : " already", node_id);
	}
	return ctl_request_report(ctl, NULL, &outcome);
}

/*
 * Warns if a node's new address has the port of its PostgreSQL, as one does that was copied from "list".  The leader
 * cannot tell, since a UDP port may have the same number.
 */
static void
warn_of_tcp_port(const Ctl *ctl, const char *address)
{
	const char *colon = strrchr(address, ':');

	for (const CtlMember *member = ctl->members; colon && member < ctl->members + ctl->member_count; member++)
	{
		if (member->node_id != ctl->node_id || member->port == 0 || member->port == member->udp_port ||
			strtol(colon + 1, NULL, 10) != member->port)
			continue;
		pg_log_warning("%d is the port of PostgreSQL on node %d, but the address needs its UDP port", member->port,
					   member->node_id);
		pg_log_warning_detail("At this address, the node is cut off unless its pg_leader.port is %d.", member->port);
		pg_log_warning_hint("%s", ctl_hint_with(HINT_KEEP_UDP_PORT,
												psprintf("%s --address=%.*s:%d",
														 ctl->local->name ? ctl->local->name : member->name,
														 (int) (colon - address), address, member->udp_port)));
	}
}

/*
 * Changes a node's name, address or role in one statement.  The renaming is
 * evaluated first, because it can be rolled back, and a change of the
 * membership cannot.  So if either is refused, nothing has changed.
 */
CtlExit
ctl_commands_alter(Ctl *ctl)
{
	const CtlLocalOptions *options = ctl->local;
	int			holder = options->name ? ctl_members_lookup(ctl, options->name) : -1;
	const char *change = "";
	const char *renaming = "";
	const char *in_place = psprintf("SELECT true FROM pg_leader_nodes WHERE node_id = %d", ctl->node_id);
	const CtlMembershipEdit edit = {ctl->node_id, options->role ? ctl_verdict_read_role(options->role) : 0};

	if (!options->address && !options->role && !options->name)
	{
		pg_log_error("command \"alter\" needs --role or --address, or --name");
		return CTL_USAGE;
	}

	/*
	 * Check for a duplicate name here, since the server does not know the
	 * default names of unnamed nodes.
	 */
	if (holder >= 0 && holder != ctl->node_id)
	{
		Outcome		outcome = {CTL_NO, "node_id", psprintf("%d", ctl->node_id)};

		outcome.message = psprintf("node %d is named \"%s\" already", holder, ctl_members_name(ctl, holder));
		if (!ctl->quiet)
			pg_log_error("%s", outcome.message);
		return ctl_request_report(ctl, NULL, &outcome);
	}
	if (options->address && !ctl->quiet)
		warn_of_tcp_port(ctl, options->address);
	if (options->address || options->role)
		change = psprintf("pg_leader_alter_node(%d, %s::text, %s::text)", ctl->node_id, quote(options->address),
						  quote(options->role));
	if (options->name)
		renaming = psprintf(" FROM pg_leader_rename_node(%d, %s::text)", ctl->node_id, quote(options->name));
	if (options->address)
		in_place = psprintf("%s AND address = %s", in_place, quote(options->address));
	if (options->role)
		in_place = psprintf("%s AND wanted_role = %s", in_place, quote(options->role));
	if (options->name)
		in_place = psprintf("%s AND node_id IN (SELECT node_id FROM pg_leader_get_servers() WHERE name = %s)", in_place,
							quote(options->name));
	return make_change(ctl, psprintf("SELECT %s%s", change, renaming), in_place, options->role ? &edit : NULL,
					   psprintf("node %d was changed%s", ctl->node_id,
								options->role && strcmp(options->role, "replica") != 0 ?
								"; \"nodes\" shows when it has its role" : ""),
					   psprintf("node %d has these values already", ctl->node_id));
}

/* Was the node that the command names a member when this program read the list of members at its start? */
static bool
was_member(const Ctl *ctl)
{
	return ctl_members_lookup(ctl, ctl_members_name(ctl, ctl->node_id)) == ctl->node_id;
}

/*
 * Called when the leader has refused "remove".  Returns the leader if another
 * invocation has removed the node already, and otherwise NULL.  We conclude
 * so if the leader knows no such node, although the node was a member when
 * this program began, or the servers still store its name.
 */
static const CtlNode *
was_removed(const Ctl *ctl, const CtlNode *leader)
{
	if (!is_refused_for(leader, REFUSAL_NO_SUCH_NODE))
		return NULL;
	return was_member(ctl) || ctl_members_find_removed(ctl, ctl->node_id, NULL) >= 0 ? leader : NULL;
}

CtlExit
ctl_commands_remove(Ctl *ctl)
{
	Outcome		outcome = {CTL_YES, "node_id", psprintf("%d", ctl->node_id)};
	CtlTicket  *ticket = ctl_request_take_ticket(ctl, "remove");
	const char *in_place = ctl->dry_run ?
	psprintf("SELECT true WHERE %d NOT IN (SELECT node_id FROM pg_leader_nodes)", ctl->node_id) : NULL;
	const CtlMembershipEdit edit = {ctl->node_id, RAFT_NODE_NONE};

	/*
	 * Succeed at once if this command was run on several hosts together, the
	 * previous invocation has left word in ticket->payload that it has
	 * removed the node, and the node is no longer a member.  Once it is
	 * removed, a node without a stored name leaves no other trace.
	 */
	if ((ticket->is_shared && ticket->payload[0] != '\0' && !was_member(ctl)) ||
		ask_leader(ctl, psprintf("SELECT pg_leader_remove_node(%d)", ctl->node_id), in_place, &edit, was_removed,
				   &outcome))
	{
		outcome.sentence = psprintf("node %d was removed%s; its server can be stopped", ctl->node_id,
									ctl_result_has_changed() ? "" : " already");
		strlcpy(ticket->payload, "removed", sizeof(ticket->payload));
	}
	return ctl_request_report(ctl, NULL, &outcome);
}

CtlExit
ctl_commands_min_copies(Ctl *ctl)
{
	const CtlMembershipEdit edit = {RAFT_NO_NODE,.min_copies = ctl->min_copies};

	return make_change(ctl, psprintf("SELECT pg_leader_alter_cluster(NULL::boolean, %d)", ctl->min_copies),
					   psprintf(IF_MEMBERSHIP "min_copies = %d", ctl->min_copies), &edit,
					   psprintf("min_copies is %d", ctl->min_copies), NULL);
}

CtlExit
ctl_commands_pause(Ctl *ctl)
{
	CtlExit		status = make_change(ctl, "SELECT pg_leader_alter_cluster(true, NULL::integer)", IF_MEMBERSHIP "paused",
									 NULL, "the cluster is paused: no other node takes over until \"resume\"", NULL);

	if (ctl->dry_run && ctl_result_has_changed() && !ctl->quiet)
		pg_log_warning("the change would suspend automatic failover until \"resume\"");
	return status;
}

/*
 * Polls the servers until the leader itself answers, or no node names a leader
 * any more, or a time limit passes.  This is needed because nodes go on naming
 * a failed leader for up to an election timeout.  Returns false if the servers
 * belong to several clusters.
 */
static bool
await_verdict(Ctl *ctl, CtlSummary *summary, Outcome *outcome)
{
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(0));

	wait.interval_us = LOOK_INTERVAL_US;
	while (ctl_request_ask_who_leads(ctl, summary, outcome))
	{
		if (summary->leadership != CTL_LEADERSHIP_NAMED)
			return true;
		ctl_wait_set_default(&wait, limit_of(ctl, summary->told_by) / TRANSFER_LIMITS);
		wait.detail = psprintf("Server %s still names a leader that does not answer.", summary->told_by->server->name);
		if (!ctl_wait_for(&wait, "the leader to answer, or the other nodes to miss it"))
			return true;
	}
	return false;
}

/*
 * Callback that ends the wait for answers: has some node returned a value,
 * which means that it has resumed the paused cluster?
 */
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
 * Resumes a paused cluster, one whose automatic failover is suspended, while
 * it has no leader.  The request goes to all voters at once, because only a
 * voter that gets it campaigns, and only one with the newest data can win.
 * Returns true if *outcome is final, and false if the leader is to be asked
 * instead.
 */
static bool
ask_voters(Ctl *ctl, const CtlNode *told_by, Outcome *outcome)
{
	CtlWait		wait = ctl_wait_begin(limit_of(ctl, told_by));
	const CtlWait search = ctl_wait_remainder();

	/* A server that has been silent so far does not get the time again. */
	for (int i = 0; i < ctl->count; i++)
		ctl->nodes[i].last_chance_us = ctl_wait_end_us(&search);
	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count,
				  psprintf("%s FROM pg_leader_get_membership() WHERE paused AND node_role = 'voter'",
						   ctl->dry_run ? "SELECT true" : RESUME),
				  ctl_wait_end_us(&wait), has_voter_resumed, NULL);
	if (has_voter_resumed(ctl->nodes, ctl->count, NULL))
	{
		ctl_result_mark_changed();
		return true;
	}
	if (ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "a voter to be elected");
	for (int i = 0; i < ctl->count; i++)
	{
		if (is_refused_for(&ctl->nodes[i], REFUSAL_NOT_LEADER) ||
			(ctl->nodes[i].reason && is_refused_for(&ctl->nodes[i], REFUSAL_PAUSED)))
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
		return ctl_request_report(ctl, NULL, &outcome);
	if (!summary.told_by || summary.leadership != CTL_LEADERSHIP_NONE || !ask_voters(ctl, summary.told_by, &outcome))
		(void) ask_leader(ctl, RESUME, IF_MEMBERSHIP "NOT paused", NULL, NULL, &outcome);
	if (outcome.status == CTL_YES)
		outcome.sentence = pg_strdup(ctl_result_has_changed() ? "the cluster is resumed" :
									 "the cluster is resumed already");
	return ctl_request_report(ctl, NULL, &outcome);
}
