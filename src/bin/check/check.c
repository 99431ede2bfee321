/*-------------------------------------------------------------------------
 *
 * check.c
 *		The command "check": would the cluster survive a failover now?
 *
 * This file finds out which nodes are there, and whether they hear each other.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/check/commands.h"
#include "bin/cluster/view.h"

/* An older extension lacks server_state_since, for which the outer query's NULL then stands in. */
static const char *const peers_query =
"SELECT node_id, host, port, reachable, priority, standing,"
" (SELECT (SELECT extract(epoch FROM clock_timestamp() - greatest(since, server_state_since))"
"  FROM pg_leader_status)::bigint FROM (SELECT NULL::timestamptz AS server_state_since) AS older),"
" regexp_replace(substring(current_setting('cluster_name') FROM '^[0-9]+/[a-zA-Z0-9_]+$'), '/', '-')"
" FROM pg_leader_peers";

typedef enum PeerColumn
{
	PEER_NODE_ID,
	PEER_HOST,
	PEER_PORT,
	PEER_REACHABLE,				/* empty while the ticker does not run */
	PEER_PRIORITY,
	PEER_STANDING,
	PEER_AGE,					/* seconds since the queried server's role,
								 * leader or state has changed */
	PEER_DEBIAN_CLUSTER			/* Debian's name of the queried server, such
								 * as "15-main" */
} PeerColumn;

/* --- each server's own status --------------------------------------------- */

/* Returns a field of the server's answer to the status query, or "" if there is none. */
static const char *
status_of(const CtlCheck *check, int server, CtlStatusColumn column)
{
	const char *text = ctl_view_field(&check->ctl->nodes[server], column);

	return text ? text : "";
}

/* Does the cluster have this server's node at another address, and does another server answer for it? */
static bool
is_replaced(const CtlCheck *check, int server, int id)
{
	for (int other = 0; other < check->ctl->count && check->ctl->nodes[server].server->may_be_replaced; other++)
	{
		if (ctl_view_number(&check->ctl->nodes[other], CTL_STATUS_NODE_ID, CTL_NONE) == id &&
			strcmp(status_of(check, server, CTL_STATUS_STARTED_AT),
				   status_of(check, other, CTL_STATUS_STARTED_AT)) != 0)
			return true;
	}
	return false;
}

/*
 * Determines which node of the cluster an answering server represents.  Adds a
 * finding instead if the server was removed or replaced, belongs to another
 * cluster, or shares its node ID with another server.
 */
static void
identify_server(CtlCheck *check, int server, const CtlSummary *summary)
{
	const CtlNode *node = &check->ctl->nodes[server];
	int			id = (int) ctl_view_number(node, CTL_STATUS_NODE_ID, CTL_NONE);
	bool		is_given_up = ctl_check_find(check, server, FINDING_CLUSTER_GIVEN_UP, CTL_NONE) != NULL;
	int			other;

	if (ctl_view_same_cluster(node, summary) && (check->is_stored || check->membership.count == 0) &&
		(id < 0 || id >= check->membership.count || check->membership.members[id].role == RAFT_NODE_NONE ||
		 strcmp(status_of(check, server, CTL_STATUS_NODE_ROLE), "removed") == 0))
	{
		ctl_check_add(check, FINDING_SERVER_REMOVED, server, CTL_NONE,
					  "it was removed from the cluster, or was never added");
		return;
	}

	/*
	 * Only a stored membership replaces nodes.  With a fixed list, this is a
	 * copy.
	 */
	if (check->is_stored && is_replaced(check, server, id))
	{
		ctl_check_add(check, FINDING_SERVER_REMOVED, server, CTL_NONE, "another server has taken its place");
		return;
	}
	if (!ctl_view_same_cluster(node, summary) || id < 0 || id >= check->membership.count)
	{
		Finding    *finding = ctl_check_add(check, FINDING_OTHER_CLUSTER, server, CTL_NONE,
											is_given_up ? "it belongs to another cluster, which was given up" :
											"it belongs to another cluster");

		finding->seen = LOGIN_FAILURE_OTHER_CLUSTER;
		if (is_given_up)
			finding->action = ACTION_OF(FINDING_CLUSTER_GIVEN_UP);
		check->servers[server].is_foreign = true;
		check->servers[server].has_other_cluster_id =
			summary->told_by && ctl_view_is_foreign(node, ctl_view_text(summary->told_by, "cluster_id"));
		return;
	}
	check->servers[server].node_id = id;
	check->servers[server].is_witness = status_of(check, server, CTL_STATUS_IS_WITNESS)[0] == 't';
	other = check->nodes[id].server;
	if (other == CTL_NONE)
	{
		check->nodes[id].server = server;
		check->servers[server].is_member = true;
	}
	else if (strcmp(status_of(check, server, CTL_STATUS_STARTED_AT),
					status_of(check, other, CTL_STATUS_STARTED_AT)) != 0)
		ctl_check_add(check, FINDING_NODE_ID_SHARED, server, CTL_NONE,
					  ctl_check_text(check, "the servers %s and %s both have this node ID",
									 check->ctl->nodes[other].server->name, node->server->name));
}

/*
 * Adds a finding if there is no leader, if the leader lacks the lease, or if
 * failover is on and its server is not a primary that is open for writes.
 */
static void
check_leader(CtlCheck *check, const CtlSummary *summary)
{
	const Ctl  *ctl = check->ctl;

	if (summary->leader)
		check->leader_refuses_writes =
			status_of(check, (int) (summary->leader - ctl->nodes), CTL_STATUS_TAKES_WRITES)[0] == 'f';
	if (summary->leadership == CTL_LEADERSHIP_NONE)
		ctl_check_add(check, FINDING_LEADER_MISSING, CTL_NONE, CTL_NONE,
					  check->has_failover ? "there is no leader, so no server accepts writes" :
					  "there is no leader");
	else if (summary->leadership == CTL_LEADERSHIP_WITHOUT_LEASE)
		ctl_check_add(check, FINDING_LEADER_MISSING, (int) (summary->leader - ctl->nodes), CTL_NONE,
					  "it is reported as the leader, but does not hold the lease");
	else if (summary->leader && check->has_failover && !ctl_view_is_open_primary(summary->leader))
		ctl_check_add(check, FINDING_LEADER_MISSING, (int) (summary->leader - ctl->nodes), CTL_NONE,
					  "it leads, but accepts no writes");
}

/*
 * Reads the status and the findings (reported problems) of all servers,
 * determines which node of the cluster each server is, and checks the leader.
 * Returns false if the membership could not be read.
 */
static bool
check_status(CtlCheck *check)
{
	Ctl		   *ctl = check->ctl;
	CtlSummary	summary;

	ctl_view_ask_status(ctl->servers, ctl->nodes, ctl->count, ctl->limit_us);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	check->leader_id = summary.leader_id;
	ctl_check_read_findings(check);
	if (summary.told_by && !ctl_check_members(check, summary.told_by))
		return false;

	for (int server = 0; server < ctl->count; server++)
	{
		check->servers[server].node_id = CTL_NONE;
		if (ctl->nodes[server].state == CTL_ANSWERED)
			identify_server(check, server, &summary);
		else
		{
			ctl_check_add_failure(check, "node", server);
			check->silent_count++;
			check->servers[server].is_unreachable = ctl->nodes[server].state == CTL_UNREACHABLE;
			check->servers[server].failure = ctl->nodes[server].failure;
			check->servers[server].is_plain = ctl->nodes[server].plain != NULL;
			check->servers[server].is_plain_primary =
				ctl->nodes[server].plain && ctl_view_is_open_primary(&ctl->nodes[server]);
			check->servers[server].has_own_database = check->servers[server].is_plain_primary &&
				ctl_view_shares_database(ctl->servers, ctl->nodes, ctl->count, server, ctl->limit_us);
			check->servers[server].hangs = ctl->nodes[server].has_timed_out && ctl->nodes[server].was_accepted;
		}
	}
	for (int server = 0; server < ctl->count; server++)
	{
		if (!check->servers[server].is_member)
			continue;
		check->has_failover |= ctl_view_has_failover(&ctl->nodes[server]);
		ctl_check_own_answer(check, server);
	}
	if (check->membership.count > 0)
		check_leader(check, &summary);
	if (ctl_view_judge_split_brain(ctl->nodes, ctl->count) == CTL_PRIMARIES_RIVAL)
		ctl_check_add(check, FINDING_SEVERAL_PRIMARIES, CTL_NONE, CTL_NONE,
					  "more than one server of one database accepts writes");
	return true;
}

/* --- what the nodes know of each other ------------------------------------ */

/*
 * Returns what a server says of node "id" in its answer to peers_query, or ""
 * if there is no such row.
 */
static const char *
peer_field(const CtlCheck *check, int server, int id, PeerColumn column)
{
	const CtlNode *node = &check->ctl->nodes[server];

	for (int row = 0; node->state == CTL_ANSWERED && row < PQntuples(node->result); row++)
	{
		if (strtol(PQgetvalue(node->result, row, PEER_NODE_ID), NULL, 10) == id)
			return PQgetvalue(node->result, row, column);
	}
	return "";
}

/*
 * Returns the first server that reports node "id" with this value of
 * "reachable" ("t" or "f"), or CTL_NONE.
 */
static int
find_reporter(const CtlCheck *check, int id, const char *reachable)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (strcmp(peer_field(check, server, id, PEER_REACHABLE), reachable) == 0)
			return server;
	}
	return CTL_NONE;
}

/*
 * Keeps what the answers to peers_query say about the addresses and about recent changes.  A server that is down
 * cannot say how it is started, so we assume that its host is set up like those of the servers that answer.
 */
static void
take_peers(CtlCheck *check)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		const CtlNode *answer = &check->ctl->nodes[server];
		const char *cluster = ctl_view_field(answer, PEER_DEBIAN_CLUSTER);

		if (cluster && !check->unit)
			check->unit = ctl_check_text(check, "postgresql@%s", cluster);
		check->servers[server].has_changed =
			ctl_view_number(answer, PEER_AGE, FINDING_TRANSITION_S) < FINDING_TRANSITION_S;
		for (int id = 0; id < check->membership.count; id++)
		{
			CtlCheckedNode *node = &check->nodes[id];

			if (peer_field(check, server, id, PEER_HOST)[0] == '\0' ||
				(node->host && server != ctl_check_leader_server(check)))
				continue;
			node->host = ctl_check_text(check, "%s", peer_field(check, server, id, PEER_HOST));
			node->udp_port = (int) strtol(peer_field(check, server, id, PEER_PORT), NULL, 10);
		}
	}
}

/* Does node "peer" know node "id" by an address that it no longer has, and so send its datagrams in vain? */
static bool
sends_elsewhere(const CtlCheck *check, int peer, int id)
{
	int			server = check->nodes[peer].server;
	const Finding *drop = server == CTL_NONE ? NULL : ctl_check_find(check, server, FINDING_DATAGRAMS_DROPPED, id);

	return drop && drop->seen == LOGIN_FAILURE_OTHER_ADDRESS;
}

/*
 * Adds a finding if the server reports the peer as unreachable: either it
 * drops the peer's datagrams, or it receives none, and no other finding says
 * why.  This can be checked for any pair, as each node sends to each other
 * node about once a second, even between standbys.
 */
static void
check_udp(CtlCheck *check, int server, int peer)
{
	const Finding *drop = ctl_check_find(check, server, FINDING_DATAGRAMS_DROPPED, peer);
	Finding    *finding;

	if (strcmp(peer_field(check, server, peer, PEER_REACHABLE), "f") != 0)
		return;
	if (drop && drop->detail)
	{
		finding = ctl_check_add(check, FINDING_UDP_REJECTED, server, peer,
								ctl_check_text(check, "it drops the UDP datagrams of node %d: %s", peer, drop->detail));
		ctl_check_advise_on_drop(check, finding, drop);
	}
	else if (!check->nodes[peer].is_down && !sends_elsewhere(check, peer, check->servers[server].node_id))
	{
		finding = ctl_check_add(check, FINDING_UDP_BLOCKED, server, peer,
								ctl_check_text(check, "it receives no UDP datagrams from node %d", peer));
		finding->other_id = peer;
		finding->seen = LOGIN_FAILURE_NETWORK;
	}
}

/*
 * Adds the finding for a node for which no given server answers.  The node is
 * reported as down if other nodes say that they do not hear it and none does
 * hear it, and otherwise as not checked.  A node that is being cloned is down
 * too, but needs no remedy.
 */
static void
check_absent(CtlCheck *check, int id)
{
	int			witness = find_reporter(check, id, "f");
	bool		is_replica = ctl_check_is_replica(check, id);
	Finding    *finding;

	if (check->nodes[id].clone.is_running)
	{
		check->nodes[id].is_down = check->nodes[id].lacks_vote = true;
		check->nodes[id].obstacle = "is being cloned";
		finding = ctl_check_add(check, FINDING_NODE_DOWN, CTL_NONE, id,
								ctl_check_text(check, "node %d is down while it is cloned from node %d", id,
											   check->nodes[id].clone.source_id));
		finding->action = ACTION_AWAIT_CLONE;
	}
	else if (witness == CTL_NONE || find_reporter(check, id, "t") != CTL_NONE)
	{
		finding = ctl_check_add(check, FINDING_NODE_NOT_ASKED, CTL_NONE, id,
								ctl_check_text(check, "could not check node %d: none of the given servers answers "
											   "for it", id));
		if (check->silent_count > 0)
			finding->action = check->ctl->count < check->member_count ?
				ACTION_NAME_AND_CHECK_SERVERS : ACTION_CHECK_SERVERS;
	}
	else
	{
		check->nodes[id].is_down = check->nodes[id].lacks_vote = true;
		check->nodes[id].obstacle = "is down or cut off";
		finding = ctl_check_add(check, FINDING_NODE_DOWN, CTL_NONE, id,
								ctl_check_text(check, "node %d%s is down or cut off: no node hears it", id,
											   is_replica ? ", a replica," : ""));
		ctl_check_advise_on_absence(check, finding);
		if (check->leader_id == CTL_NONE || check->leader_id == id)
			finding->severity = SEVERITY_CRITICAL;
	}
	if (is_replica)
		finding->severity = SEVERITY_NOTICE;
}

/*
 * Checks one node: whether it is there, whether the others hear it, whether
 * it is admitted as a full member (its "standing"), and whether its priority
 * of 0 keeps it from leading.
 */
static void
check_node(CtlCheck *check, int id)
{
	CtlCheckedNode *node = &check->nodes[id];
	int			witness = node->server != CTL_NONE ? node->server : find_reporter(check, id, "t");

	if (node->server == CTL_NONE)
		check_absent(check, id);
	for (int server = 0; server < check->ctl->count; server++)
		check_udp(check, server, id);
	if (witness == CTL_NONE || peer_field(check, witness, id, PEER_STANDING)[0] == '\0')
		return;

	ctl_check_standing(check, id, peer_field(check, witness, id, PEER_STANDING));
	node->never_leads = strcmp(peer_field(check, witness, id, PEER_PRIORITY), "0") == 0;
	if (node->never_leads && check->membership.members[id].wanted == RAFT_NODE_VOTER)
		ctl_check_add(check, FINDING_NODE_PRIORITY_0, CTL_NONE, id,
					  ctl_check_text(check, "node %d has priority 0, so it does not become the leader", id));
}

/* --- one finding for a node that is down ---------------------------------- */

/*
 * Returns true if the finding is redundant, because it concerns a node that is
 * already reported as down.  If the finding is the connection error of that
 * node's server, the error becomes the detail of the "down" finding.
 */
static bool
merge_into_node_down(CtlCheck *check, const CtlFinding *finding)
{
	const Finding *record = &finding->record;
	bool		is_silence = finding->server != CTL_NONE && check->servers[finding->server].is_unreachable;
	Finding    *down = ctl_check_reported(check, FINDING_NODE_DOWN,
										  is_silence ? ctl_check_guess_node(check, finding->server) : record->node_id);

	if (!down || record->code == FINDING_NODE_DOWN || record->code == FINDING_UDP_REJECTED)
		return false;
	if (is_silence)
		down->detail = ctl_check_text(check, "%s: %s", check->ctl->nodes[finding->server].server->name, record->detail);
	return true;
}

/* Removes the findings that a more basic finding makes redundant, and sorts the rest. */
static void
merge_findings(CtlCheck *check)
{
	for (int i = check->finding_count - 1; i >= 0; i--)
	{
		if (merge_into_node_down(check, &check->findings[i]))
			memmove(&check->findings[i], &check->findings[i + 1], (--check->finding_count - i) * sizeof(CtlFinding));
	}

	/*
	 * If the cluster has no leader, and a finding says that it was given up
	 * (replaced by a new cluster, as with "recover"), keep only that finding.
	 * All others follow from it, and their remedies would mislead.
	 */
	for (int i = 0; check->leader_id == CTL_NONE && i < check->finding_count; i++)
	{
		if (check->findings[i].record.code != FINDING_CLUSTER_GIVEN_UP)
			continue;
		check->findings[0] = check->findings[i];
		check->findings[0].server = CTL_NONE;
		check->findings[0].record.severity = SEVERITY_CRITICAL;
		check->finding_count = 1;
	}
	ctl_check_rank(check);
}

/* --- the command ---------------------------------------------------------- */

/*
 * Allocates the state of a health check, and makes the checks that the
 * commands "list" and "check" share.  is_probing says that the caller will go
 * on to the remaining checks.
 */
static CtlCheck *
make_overview(Ctl *ctl, bool is_probing)
{
	CtlCheck   *check = pg_malloc0(sizeof(CtlCheck));

	check->ctl = ctl;
	check->is_probing = is_probing;
	check->servers = pg_malloc0(ctl->count * sizeof(CtlCheckedServer));
	if (!check_status(check))
		return check;
	ctl_check_clones(check);
	ctl_check_ask(check, "udp", peers_query);
	take_peers(check);
	for (int id = 0; id < check->membership.count; id++)
	{
		if (check->membership.members[id].role != RAFT_NODE_NONE)
			check_node(check, id);
	}
	ctl_check_verdicts(check);
	if (check->leader_id != CTL_NONE)
		ctl_check_quorum(check);
	if (check->is_stored && check->has_failover)
		ctl_check_copies(check);

	/*
	 * Add each server's own findings, since some things are known to one
	 * server only, above all to the primary.
	 */
	for (int id = 0; id < check->membership.count; id++)
	{
		if (check->nodes[id].server != CTL_NONE)
			ctl_check_note(check, check->nodes[id].server);
	}
	ctl_check_read_estimate(check);
	merge_findings(check);
	return check;
}

CtlCheck *
ctl_check_overview(Ctl *ctl)
{
	CtlCheck   *check = make_overview(ctl, false);

	ctl_check_find_causes(check);
	ctl_check_advise_on_pause(check);
	ctl_check_advise_on_recovery(check);
	return check;
}

void
ctl_check_free(CtlCheck *check)
{
	while (check->texts.head)
	{
		SimplePtrListCell *cell = check->texts.head;

		check->texts.head = cell->next;
		pg_free(cell->ptr);
		pg_free(cell);
	}
	for (int server = 0; server < check->ctl->count; server++)
		pg_free(check->servers[server].findings.items);
	pg_free(check->servers);
	pg_free(check->nodes);
	pg_free(check->findings);
	pg_free(check);
}

CtlExit
ctl_commands_check(Ctl *ctl)
{
	CtlCheck   *check = make_overview(ctl, true);
	CtlExit		status;

	ctl_check_find_probes(check);

	/*
	 * Check pg_hba.conf and pg_ident.conf first.  Reading pg_file_settings,
	 * as later checks do, counts as a reload in that session, and would hide
	 * that a file of rules has changed since it was loaded.
	 */
	if (check->has_failover)
		ctl_check_access(check);
	ctl_check_servers(check);
	ctl_check_settings(check);
	ctl_check_zones(check);
	merge_findings(check);
	ctl_check_find_causes(check);
	ctl_check_advise_on_pause(check);
	ctl_check_advise_on_recovery(check);
	ctl_check_report(check);
	status = ctl_check_exit_status(check);
	ctl_check_free(check);
	return status;
}
