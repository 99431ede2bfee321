/*-------------------------------------------------------------------------
 *
 * check_verdicts.c
 *		The verdict on each node: can it take over, and can the cluster do without it?
 *
 * The leader publishes its verdicts in pg_leader_readiness.  But there may be
 * no leader, its extension may be older than 0.5, and a server knows its own
 * state a moment before the leader does.  So the same rule
 * (common/readiness.h) is also applied to the servers' own answers, and the
 * worse verdict counts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"

/* ----------
 * The servers' own answers
 * ----------
 */

/* Returns a field of the server's answer to the status query, or "" if there is none. */
static const char *
status_of(const CtlCheck *check, int server, CtlStatusColumn column)
{
	const char *text = ctl_view_field(&check->ctl->nodes[server], column);

	return text ? text : "";
}

/* Does the server report that one of its disks is full? */
static bool
lacks_room(const CtlCheck *check, int server)
{
	const Findings *findings = &check->servers[server].findings;

	for (int i = 0; i < findings->count; i++)
	{
		const Finding *finding = &findings->items[i];

		if (finding_has_trait(finding, TRAIT_FULL_DISK) && finding->node_id == check->servers[server].node_id)
			return true;
	}
	return false;
}

/*
 * Records a reason why the node is not ready for a failover, and adds a
 * finding.  Only a node's first reason counts.
 */
static void
add_obstacle(CtlCheck *check, int id, const char *reason)
{
	if (check->nodes[id].obstacle)
		return;
	check->nodes[id].obstacle = ctl_check_text(check, "is not ready: %s", reason);
	ctl_check_add(check, FINDING_NODE_UNFIT, CTL_NONE, id,
				  ctl_check_text(check, ctl_check_is_replica(check, id) ?
								 "node %d, a replica, does not follow the leader: %s" :
								 "node %d is not ready for a failover: %s", id, reason));
}

void
ctl_check_own_answer(CtlCheck *check, int server)
{
	int			id = check->servers[server].node_id;
	const char *state = status_of(check, server, CTL_STATUS_SERVER_STATE);
	const char *role = status_of(check, server, CTL_STATUS_DATABASE_ROLE);

	check->nodes[id].lacks_vote = strcmp(status_of(check, server, CTL_STATUS_ROLE), "down") == 0;
	if (check->nodes[id].lacks_vote)
		add_obstacle(check, id, "its ticker process does not run");
	if (id == check->leader_id || role[0] == '\0' || check->membership.members[id].wanted == RAFT_NODE_WITNESS)
		return;
	if (lacks_room(check, server))
		add_obstacle(check, id, "it has a full disk");
	if (state[0] != '\0' && strcmp(state, "streaming") != 0)
		add_obstacle(check, id, ctl_check_text(check, "its server is in state \"%s\"", state));
	if (strcmp(role, "standby") != 0 || status_of(check, server, CTL_STATUS_STREAMS_FROM)[0] == '\0')
		add_obstacle(check, id, "it does not stream from the primary");
}

void
ctl_check_standing(CtlCheck *check, int id, const char *standing)
{
	if (strcmp(standing, "member") == 0)
		return;
	check->nodes[id].lacks_vote = true;
	add_obstacle(check, id, ctl_check_text(check, "it has no vote, as its standing is \"%s\"", standing));
}

void
ctl_check_facts(const CtlCheck *check, ReadinessFacts *facts)
{
	memset(facts, 0, RAFT_MAX_NODES * sizeof(ReadinessFacts));
	for (int id = 0; id < check->membership.count; id++)
	{
		const CtlCheckedNode *node = &check->nodes[id];

		/*
		 * A node that is not a voter, such as one that the leader has set
		 * aside because it was down or behind, counts for votes only if
		 * nothing keeps it from being ready (no "obstacle"), that is, once it
		 * streams again.
		 */
		facts[id].votes = !node->lacks_vote &&
			(!node->obstacle || check->membership.members[id].role == RAFT_NODE_VOTER);
		facts[id].confirms = !node->obstacle;
		facts[id].obstacle = node->obstacle;
		facts[id].has_priority = !node->never_leads;
		facts[id].has_stale_result = node->server != CTL_NONE &&
			ctl_check_find(check, node->server, FINDING_RESULT_UNKNOWN, id) != NULL;
	}
}

/* ----------
 * The leader's verdicts
 * ----------
 */

/*
 * The query for the leader's verdicts.  It returns no rows from a leader that
 * has lost its lease, since such a leader hears no node, although the others
 * may be well.
 */
static const char *const verdicts_query =
CTL_IF_MAY_CALL("pg_leader_get_readiness()",
				"SELECT node_id, can_take_over, take_over_reason, needed_reason"
				" FROM pg_leader_get_readiness() WHERE pg_leader_is_leader()",
				"SELECT WHERE false");

typedef enum VerdictColumn
{
	VERDICT_NODE_ID,
	VERDICT_TAKEOVER,
	VERDICT_TAKEOVER_REASON,
	VERDICT_NEEDED_REASON
} VerdictColumn;

static const char *
reason_in(CtlCheck *check, const PGresult *rows, int row, VerdictColumn column)
{
	return PQgetisnull(rows, row, column) ? NULL : ctl_check_text(check, "%s", PQgetvalue(rows, row, column));
}

/*
 * Stores one row of verdicts_query in check->nodes.  The row is the leader's
 * verdict on whether a node can take over, and on whether the cluster needs
 * that node.
 */
static void
take_verdict(CtlCheck *check, const PGresult *rows, int row)
{
	int			id = (int) strtol(PQgetvalue(rows, row, VERDICT_NODE_ID), NULL, 10);
	CtlCheckedNode *node;
	Verdict    *verdict;

	if (membership_role(&check->membership, id) == RAFT_NODE_NONE)
		return;
	node = &check->nodes[id];
	node->has_verdict = true;
	verdict = &node->verdict;
	while (verdict->takeover < TAKEOVER_NO &&
		   strcmp(takeover_names[verdict->takeover], PQgetvalue(rows, row, VERDICT_TAKEOVER)) != 0)
		verdict->takeover++;
	verdict->takeover_reason = reason_in(check, rows, row, VERDICT_TAKEOVER_REASON);
	verdict->needed_reason = reason_in(check, rows, row, VERDICT_NEEDED_REASON);

	/*
	 * Record why a voter cannot take over, but without adding a finding,
	 * since the leader's own findings report it.
	 */
	if (verdict->takeover == TAKEOVER_NO && !node->obstacle && id != check->leader_id &&
		check->membership.members[id].role == RAFT_NODE_VOTER)
		node->obstacle = verdict->takeover_reason;
}

/*
 * Queries the leader for its verdicts on which nodes can take over and which
 * are needed, if the leader answers and failover is on.
 */
static void
read_verdicts(CtlCheck *check)
{
	const Ctl  *ctl = check->ctl;
	int			leader = ctl_check_leader_server(check);
	bool	   *chosen;

	if (!check->has_failover || leader == CTL_NONE || !check->servers[leader].is_member)
		return;
	chosen = pg_malloc0(ctl->count * sizeof(bool));
	chosen[leader] = true;
	ctl_query_ask_some(ctl->servers, ctl->nodes, ctl->count, chosen, verdicts_query,
					   ctl_clock_now_us() + ctl->limit_us);
	for (int row = 0; ctl->nodes[leader].state == CTL_ANSWERED && row < PQntuples(ctl->nodes[leader].result); row++)
		take_verdict(check, ctl->nodes[leader].result, row);
	pg_free(chosen);
}

void
ctl_check_verdicts(CtlCheck *check)
{
	ReadinessFacts facts[RAFT_MAX_NODES];

	read_verdicts(check);
	ctl_check_facts(check, facts);
	for (int id = 0; id < check->membership.count; id++)
	{
		CtlCheckedNode *node = &check->nodes[id];
		Verdict    *verdict = &node->verdict;
		Verdict		own = readiness_verdict(&check->membership, check->leader_id, facts, check->has_failover, id);

		node->has_verdict |= node->server != CTL_NONE || node->is_down;
		if (own.takeover > verdict->takeover)
		{
			verdict->takeover = own.takeover;
			verdict->takeover_reason = own.takeover_reason;
		}
		if (!verdict->needed_reason)
			verdict->needed_reason = own.needed_reason;
		verdict->is_dispensable = !verdict->needed_reason;

		/*
		 * Report a node that takes over only if no other can, unless the
		 * reason is priority 0, which has its own finding.
		 */
		if (verdict->takeover == TAKEOVER_LAST_RESORT && !node->never_leads && id != check->leader_id)
			ctl_check_add(check, FINDING_NODE_LAST_RESORT, CTL_NONE, id,
						  ctl_check_text(check, "node %d takes over only as a last resort: it %s", id,
										 verdict->takeover_reason));
	}
}

void
ctl_check_add_verdicts_json(const CtlCheck *check, PQExpBuffer json)
{
	ctl_json_key(json, "readiness");
	ctl_json_open(json, '[');
	for (int id = 0; id < check->membership.count; id++)
	{
		const Verdict *verdict = &check->nodes[id].verdict;

		if (!check->nodes[id].has_verdict)
			continue;
		ctl_json_open(json, '{');
		ctl_json_node_id(json, "node_id", id);
		ctl_json_key(json, "can_take_over");
		ctl_json_text(json, takeover_names[verdict->takeover]);
		ctl_json_key(json, "take_over_reason");
		ctl_json_text(json, verdict->takeover_reason);
		ctl_json_key(json, "dispensable");
		ctl_json_bool(json, verdict->is_dispensable);
		ctl_json_key(json, "needed_reason");
		ctl_json_text(json, verdict->needed_reason);
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferChar(json, ']');
}
