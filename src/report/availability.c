/*-------------------------------------------------------------------------
 *
 * availability.c
 *		In words: why a replicated database accepts no writes, or might not survive
 *		the loss of its primary.
 *
 * A busy cluster must look as healthy as an idle one, so nothing here depends on
 * how far a standby lags, only on whether it advances.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "port/clock.h"
#include "report/availability.h"
#include "report/diagnosis.h"

/* Nodes whose problems one note names at most. */
#define PROBLEMS_MAX		10

/* All members but the leader. */
typedef struct Standbys
{
	int			confirming;		/* voters, as the leader knows */
	ReadinessFacts nodes[RAFT_MAX_NODES];	/* with the leader */
	Readiness	readiness;
	int			problem_count;
	Findings	problems;
} Standbys;

static bool
leads(const AvailabilityFacts *facts)
{
	return facts->view->leader_id == facts->node_id;
}

/* Before that, no standby can stream the leader's timeline. */
static bool
is_leader_promoted(const RaftView *view, const RaftPeerView *peers, int node_id)
{
	if (view->leader_id == RAFT_NO_NODE)
		return false;
	return view->leader_term == (view->leader_id == node_id ? view->data.position.timeline :
								 peers[view->leader_id].position.timeline);
}

static bool
is_long_ago(const AvailabilityFacts *facts, uint64 then_ns)
{
	return clock_elapsed_ns(then_ns, facts->now_ns) > diagnosis_patience_ns(facts->view);
}

static bool
has_condition(const AvailabilityFacts *facts, int id, uint8 condition)
{
	return (facts->statuses[id].conditions & condition) != 0;
}

/* Whatever has taken the room, such a standby can neither store WAL nor be promoted. */
static bool
lacks_room(const AvailabilityFacts *facts, int id)
{
	return (id == facts->node_id || leads(facts)) && facts->rooms[id] >= RAFT_ROOM_TAKEN;
}

/* A voter at which that node cannot log in, or RAFT_NO_NODE.  No other node can be elected. */
static int
refusing_node(const AvailabilityFacts *facts, int id)
{
	int			refusing = facts->statuses[id].refused_by - 1;

	return membership_role(facts->membership, refusing) == RAFT_NODE_VOTER ? refusing : RAFT_NO_NODE;
}

/* Could that standby follow whichever other standby is elected? */
static bool
logs_in_at_standbys(const AvailabilityFacts *facts, int id)
{
	return refusing_node(facts, id) == RAFT_NO_NODE || refusing_node(facts, id) == facts->view->leader_id;
}

/* ----------
 * Other nodes
 * ----------
 */

#define SHUTTING_DOWN		"is shutting down and accepts no connections"

static const char *
login_problem(const AvailabilityFacts *facts, int id)
{
	if (refusing_node(facts, id) == RAFT_NO_NODE)
		return NULL;
	return psprintf("cannot log in at node %d for replication", refusing_node(facts, id));
}

/* What the leader knows of a standby's stream; NULL: it confirms WAL. */
static const char *
stream_problem(const AvailabilityFacts *facts, int id)
{
	const RaftPeerView *peer = &facts->peers[id];
	uint64		still_since_ns = Max(peer->still_since_ns, facts->life.since_ns);

	if (facts->followers[id] == FOLLOWER_ABSENT)
		return "does not stream from this node";
	if (facts->admits_slow_streams)
		return NULL;
	if (facts->view->data.state == RAFT_DATA_PRIMARY &&
		peer->position.lsn < facts->view->data.position.lsn && is_long_ago(facts, still_since_ns))
		return psprintf("has reported no new WAL for %s", diagnosis_duration(still_since_ns, facts->now_ns));
	if (facts->followers[id] == FOLLOWER_CATCHING_UP)
		return "is catching up";
	return NULL;
}

/* A marked node reports the position that it has to reach. */
static const char *
data_problem(const AvailabilityFacts *facts, const RaftPeerView *peer)
{
	if (peer->data_state == RAFT_DATA_STANDBY)
		return NULL;

	/* A primary that was killed has had no time to report anything else. */
	if (peer->data_state != RAFT_DATA_UNKNOWN &&
		clock_elapsed_ns(peer->last_heard_ns, facts->now_ns) >
		RAFT_FRESH_HEARTBEATS * facts->view->timings.heartbeat_interval_ns)
		return psprintf("was the primary when it was last heard, %s ago", diagnosis_duration(peer->last_heard_ns, facts->now_ns));
	if (peer->data_state != RAFT_DATA_UNKNOWN)
		return "still runs as a primary";
	if (peer->position.timeline != 0)
		return "cannot be promoted before its data has caught up";
	return "is not a standby yet, as during recovery or a rejoin";
}

/* Why that node is no help in a failover; NULL: it is. */
static const char *
peer_problem(const AvailabilityFacts *facts, int id)
{
	const RaftView *view = facts->view;
	const RaftPeerView *peer = &facts->peers[id];
	StringInfoData problem;

	/* Without a leader, diagnosis_votes() names these. */
	initStringInfo(&problem);
	if (diagnosis_peer(&problem, view, peer, facts->now_ns))
		return view->leader_id != RAFT_NO_NODE ? problem.data : NULL;
	if (has_condition(facts, id, CONDITION_STOPPING))
		return SHUTTING_DOWN;
	if (peer->is_witness)
		return view->leader_id != RAFT_NO_NODE && peer->known_leader != view->leader_id ?
			"does not hear the leader" : NULL;
	if (lacks_room(facts, id))
		return "has a full disk";
	if (data_problem(facts, peer) != NULL || view->leader_id == RAFT_NO_NODE)
		return data_problem(facts, peer);
	if (peer->known_leader != view->leader_id)
		return "does not hear the leader";
	if (leads(facts) && !facts->has_lease && peer->expiry_ns <= facts->now_ns)
		return "does not acknowledge heartbeats";
	if (!logs_in_at_standbys(facts, id))
		return login_problem(facts, id);
	if (!is_leader_promoted(view, facts->peers, facts->node_id))
		return NULL;
	if (has_condition(facts, id, CONDITION_NO_STREAM))
		return "cannot log in at the leader for replication";
	if (leads(facts) && stream_problem(facts, id) != NULL)
		return stream_problem(facts, id);
	if (peer->position.timeline != view->leader_term)
		return "has no WAL of the leader's timeline";
	return NULL;
}

/* What keeps this node from taking over, whatever the others do; NULL: nothing does. */
static const char *
own_fault(const AvailabilityFacts *facts)
{
	const RaftView *view = facts->view;

	if (!facts->has_failover_worker)
		return "has no failover worker";
	if (view->standing != RAFT_MEMBER || view->abstains || view->storage_failed)
		return "has no vote";
	if (view->data_mark.is_set)
		return "cannot be promoted before its data has caught up";
	if (has_condition(facts, facts->node_id, CONDITION_STOPPING))
		return SHUTTING_DOWN;
	return lacks_room(facts, facts->node_id) ? "has a full disk" : NULL;
}

/* As peer_problem(), for this node.  Other findings tell the details. */
static const char *
own_problem(const AvailabilityFacts *facts)
{
	if (own_fault(facts) != NULL)
		return own_fault(facts);
	if (facts->life.state != SERVER_STREAMING)
		return "does not stream from the primary";
	return logs_in_at_standbys(facts, facts->node_id) ? NULL : login_problem(facts, facts->node_id);
}

/* A peer tells that it ranks last, but not always why. */
static const char *
find_handicap(const AvailabilityFacts *facts, int id)
{
	uint8		lacks = id == facts->node_id || leads(facts) ? facts->lacks[id] : 0;

	if (id == facts->view->leader_id)
		return NULL;
	if (lacks != 0)
		return (lacks & LACKS_SLOT_COPY) ? "lacks a copy of a replication slot" :
			"lacks WAL that a replication slot needs";
	if (id != facts->node_id && facts->peers[id].ranks_last)
		return "has recently given way as the leader, or else has a problem with its host or its replay";
	return NULL;
}

static void
add_problem(Standbys *standbys, FindingCode code, int id, const char *problem)
{
	if (problem != NULL && standbys->problem_count++ < PROBLEMS_MAX)
		findings_add(&standbys->problems, code, id, psprintf("node %d %s", id, problem));
}

/* A witness needs no data for that. */
static bool
can_vote(const AvailabilityFacts *facts, int id)
{
	const RaftView *view = facts->view;
	StringInfoData problem;

	if (id == facts->node_id)
		return view->node_role != RAFT_NODE_NONE && !view->abstains && !view->storage_failed;
	initStringInfo(&problem);
	return !diagnosis_peer(&problem, view, &facts->peers[id], facts->now_ns);
}

/* All but the obstacle. */
static ReadinessFacts
facts_of(const AvailabilityFacts *facts, int id)
{
	const RaftPeerView *peer = &facts->peers[id];
	bool		is_self = id == facts->node_id;
	ReadinessFacts node = {
		.votes = can_vote(facts, id),
		.confirms = id == facts->view->leader_id,
		.handicap = find_handicap(facts, id),
		.has_priority = (is_self ? facts->view->timings.priority : peer->priority) > 0
	};

	if (is_self || leads(facts))
		node.misfit = facts->misfits[id];
	else if (id == facts->view->leader_id)
		node.misfit = facts->leader_misfit;
	if (leads(facts) && !is_self)
	{
		bool		is_stopping = has_condition(facts, id, CONDITION_STOPPING);

		node.is_deaf = is_stopping || peer->known_leader != facts->node_id || peer->expiry_ns <= facts->now_ns;
		node.confirms = !is_stopping && stream_problem(facts, id) == NULL;
	}
	return node;
}

static void
survey_standbys(const AvailabilityFacts *facts, Standbys *standbys)
{
	memset(standbys, 0, sizeof(*standbys));
	for (int id = 0; id < facts->membership->count; id++)
	{
		const RaftMember *member = &facts->membership->members[id];
		bool		is_self = id == facts->node_id;
		bool		is_voter = member->role == RAFT_NODE_VOTER;
		ReadinessFacts *node = &standbys->nodes[id];
		const char *problem;

		if (member->role == RAFT_NODE_NONE)
			continue;
		*node = facts_of(facts, id);
		if (id == facts->view->leader_id)
		{
			/* It could not rejoin after a failover. */
			add_problem(standbys, FINDING_NODE_NOT_READY, id, is_self ? NULL : login_problem(facts, id));
			continue;
		}
		standbys->confirming += is_voter && leads(facts) && stream_problem(facts, id) == NULL;
		problem = is_self ? NULL : peer_problem(facts, id);
		node->obstacle = is_self ? own_problem(facts) : problem;

		/* diagnosis.c has named it, with its role. */
		if (member->role != member->wanted && !is_self && !node->votes)
			continue;

		/* A login that fails at the leader alone does not hinder a failover. */
		if (problem == NULL && !is_self && facts->view->leader_id != RAFT_NO_NODE)
			problem = login_problem(facts, id);
		add_problem(standbys, diagnosis_peer_code(facts->view, &facts->peers[id], facts->now_ns), id, problem);
	}
	if (standbys->problem_count > PROBLEMS_MAX)
		findings_add(&standbys->problems, FINDING_NODE_NOT_READY, FINDING_NO_NODE,
					 psprintf("and %d more nodes", standbys->problem_count - PROBLEMS_MAX));
	standbys->readiness = readiness_judge(facts->membership, facts->view->leader_id, standbys->nodes, true);
}

/* ----------
 * The findings
 * ----------
 */

/* From the life cycle's table, so that no state can be silent. */
static void
describe_state(Findings *findings, const AvailabilityFacts *facts)
{
	const Lifecycle *life = &facts->life;
	const ServerStateRules *rules = &lifecycle_states[life->state];
	const char *text;

	if (life->state == SERVER_PRIMARY || life->state == SERVER_STREAMING)
		return;
	text = psprintf("this server (state \"%s\") has waited %s for %s", rules->name,
					diagnosis_duration(life->since_ns, facts->now_ns), rules->waits_for);
	if (rules->progress != NULL && is_long_ago(facts, life->progress_ns))
		text = psprintf("%s, without progress for %s", text, diagnosis_duration(life->progress_ns, facts->now_ns));
	findings_add(findings, FINDING_SERVER_WAITING, facts->node_id, text);
}

static void
describe_writes(Findings *findings, const AvailabilityFacts *facts, const Standbys *standbys)
{
	const RaftView *view = facts->view;
	int			needed = membership_copies(facts->membership).needed - 1;
	bool		is_open = view->data.state == RAFT_DATA_PRIMARY;

	if (is_open && !facts->has_lease)
		findings_add(findings, FINDING_NO_LEASE, facts->node_id,
					 "this server accepts no writes because it does not hold the lease");
	else if (view->leader_id != RAFT_NO_NODE &&
			 (leads(facts) ? !is_open : facts->peers[view->leader_id].data_state != RAFT_DATA_PRIMARY))
		findings_add(findings, FINDING_NO_PRIMARY_YET, view->leader_id,
					 psprintf("the cluster accepts no writes until node %d has become the primary",
							  view->leader_id));

	if (leads(facts) && is_leader_promoted(view, facts->peers, facts->node_id))
	{
		if (!facts->commit_quorum)
			findings_add(findings, FINDING_COMMIT_QUORUM_OFF, facts->node_id,
						 "a failover may lose commits because pg_leader.commit_quorum is off");
		else if (standbys->confirming < needed &&
				 membership_count_role(facts->membership, RAFT_NODE_VOTER) >= facts->membership->min_copies)
			findings_add(findings, FINDING_COMMITS_WAITING, FINDING_NO_NODE,
						 psprintf("commits wait because only %d of %d needed standbys confirm WAL%s",
								  standbys->confirming, needed,
								  standbys->confirming + 1 < facts->membership->min_copies ?
								  psprintf(", and min_copies is %d", facts->membership->min_copies) : ""));
	}
	if (facts->abandoned_commits > 0)
		findings_add(findings, FINDING_CANCELED_COMMITS, facts->node_id,
					 psprintf("queries wait until standbys confirm %u canceled commit%s",
							  facts->abandoned_commits, facts->abandoned_commits == 1 ? "" : "s"));
}

/* A leader's own shutdown is told by health_watch.c. */
static void
describe_conditions(Findings *findings, const AvailabilityFacts *facts)
{
	int			leader = facts->view->leader_id;

	if (!leads(facts) && has_condition(facts, facts->node_id, CONDITION_STOPPING))
		findings_add(findings, FINDING_SHUTTING_DOWN, facts->node_id,
					 "this server " SHUTTING_DOWN);
	if (leader == RAFT_NO_NODE)
		return;
	if (!leads(facts) && has_condition(facts, leader, CONDITION_STOPPING))
		findings_add(findings, FINDING_SHUTTING_DOWN, leader,
					 psprintf("the leader, node %d, " SHUTTING_DOWN, leader));
	if (has_condition(facts, leader, CONDITION_READ_ONLY))
		findings_add(findings, FINDING_READ_ONLY, leader,
					 psprintf("transactions are read-only because default_transaction_read_only is on at the leader, node %d",
							  leader));
}

static void
describe_redundancy(Findings *findings, const AvailabilityFacts *facts, const Readiness *readiness)
{
	const RaftMembership *membership = facts->membership;
	int			voters = membership_count_role(membership, RAFT_NODE_VOTER);

	if (voters + membership_count_role(membership, RAFT_NODE_WITNESS) - 1 < readiness->majority)
		findings_add(findings, FINDING_TOO_FEW_NODES, FINDING_NO_NODE,
					 psprintf("a cluster of fewer than three %s does not survive the loss of its primary",
							  membership_is_stored(membership) ? "voting nodes" : "nodes"));
	else if (voters == 1)
		findings_add(findings, FINDING_ONLY_VOTER, FINDING_NO_NODE,
					 "no other node can take over, as the primary is the only voter");
	else if (readiness->lack == READINESS_LACKS_PRIORITY)
		findings_add(findings, FINDING_STANDBYS_PRIORITY_0, FINDING_NO_NODE,
					 "all standbys that could take over have priority 0");
	else if (readiness->lack != READINESS_COMPLETE)
		findings_add(findings, FINDING_TOO_FEW_STANDBYS, FINDING_NO_NODE,
					 psprintf("the cluster might not survive the loss of its primary: only %d of %d needed standbys are ready",
							  readiness->ready_voters, readiness->needed_voters));
}

void
availability_describe(Findings *findings, const AvailabilityFacts *facts)
{
	Standbys	standbys;

	/*
	 * Such a server waits for nothing but an operator; diagnosis_self() says
	 * so.
	 */
	if (membership_role(facts->membership, facts->node_id) == RAFT_NODE_NONE)
		return;
	survey_standbys(facts, &standbys);
	describe_writes(findings, facts, &standbys);
	describe_conditions(findings, facts);
	describe_state(findings, facts);
	if (facts->view->leader_id != RAFT_NO_NODE)
		describe_redundancy(findings, facts, &standbys.readiness);
	for (int i = 0; i < standbys.problems.count; i++)
		findings_append(findings, standbys.problems.items[i]);
}

Readiness
availability_readiness(const AvailabilityFacts *facts)
{
	Standbys	standbys;

	survey_standbys(facts, &standbys);
	return standbys.readiness;
}

void
availability_verdicts(const AvailabilityFacts *facts, Verdict *verdicts)
{
	Standbys	standbys;

	survey_standbys(facts, &standbys);
	for (int id = 0; id < facts->membership->count; id++)
		verdicts[id] = readiness_verdict(facts->membership, facts->view->leader_id, standbys.nodes, true, id);
}

/*
 * An update may well change settings or files, and a certificate concerns only some clients.  But
 * without the primary's libraries and collations, queries fail or give wrong results.  So a host has
 * to be assessed first.
 */
bool
availability_is_sound(const AvailabilityFacts *facts)
{
	const int	own = 0;
	const int	leader = 1;
	RaftMisfit	misfit = facts->misfits[facts->node_id];
	ReadinessFacts nodes[] = {
		{.votes = true,.obstacle = own_fault(facts),.has_priority = true},
		{.misfit = facts->leader_misfit}
	};
	RaftMembership pair = {0};

	if (facts->membership->members[facts->node_id].wanted != RAFT_NODE_VOTER)
		return true;

	/* A leader that tells no misfit, or a worse one, may have this one too. */
	if (facts->leader_misfit != RAFT_MISFIT_UNTOLD)
	{
		if (misfit == RAFT_MISFIT_UNTOLD)
			return false;
		if (misfit / RAFT_MISFIT_LIBRARY > facts->leader_misfit / RAFT_MISFIT_LIBRARY)
			nodes[own].misfit = misfit;
	}
	membership_from_setting(&pair, lengthof(nodes));
	return readiness_verdict(&pair, leader, nodes, true, own).takeover == TAKEOVER_YES;
}

bool
availability_lag(const RaftView *view, const RaftPeerView *peers, int node_id,
				 uint64 now_ns, RaftPosition position, bool is_following, uint64 *bytes)
{
	RaftPosition end = view->data.position;

	if (view->leader_id != node_id)
	{
		if (!is_leader_promoted(view, peers, node_id) ||
			!diagnosis_reachable(view, &peers[view->leader_id], now_ns))
			return false;
		end = peers[view->leader_id].position;
	}
	if (position.lsn == 0 || end.lsn == 0)
		return false;

	/* A standby can be ahead of the leader's last heartbeat. */
	*bytes = end.lsn > position.lsn ? end.lsn - position.lsn : 0;
	return position.timeline == end.timeline || (is_following && *bytes > 0);
}
