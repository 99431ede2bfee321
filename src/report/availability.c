/*-------------------------------------------------------------------------
 *
 * availability.c
 *		Describes why a replicated database accepts no writes, or might not survive the loss of its
 *		primary.
 *
 * A busy cluster must look as healthy as an idle one, so nothing here depends on
 * how far a standby lags, only on whether it advances.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/member_findings.h"
#include "common/size_text.h"
#include "port/clock.h"
#include "report/availability.h"
#include "report/diagnosis.h"

/* The most nodes whose problems are listed one by one. */
#define PROBLEMS_MAX		10

/* The result of tally_standbys(): the state of all members other than the leader. */
typedef struct Standbys
{
	int			confirming;		/* voters that confirm WAL; counted only on
								 * the leader */
	ReadinessFacts nodes[RAFT_MAX_NODES];	/* by node ID, including the
											 * leader */
	Readiness	readiness;
	int			problem_count;
	Findings	problems;
} Standbys;

static bool
leads(const AvailabilityFacts *facts)
{
	return facts->view->leader_id == facts->node_id;
}

/*
 * Returns whether there is a leader, and it has been promoted to the timeline of its term.  Before
 * that, no standby can stream that timeline.
 */
static bool
is_leader_promoted(const RaftView *view, const RaftPeerView *peers, int node_id)
{
	if (view->leader_id == RAFT_NO_NODE)
		return false;
	return view->leader_term == (view->leader_id == node_id ? view->data.position.timeline :
								 peers[view->leader_id].position.timeline);
}

/* Returns whether more time has passed since "then_ns" than a brief interruption would explain. */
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

/*
 * Returns whether a node's disk is known to be full.  Whatever has filled it, such a standby can
 * neither store WAL nor be promoted.  Only the leader knows the disks of other nodes.
 */
static bool
lacks_room(const AvailabilityFacts *facts, int id)
{
	return (id == facts->node_id || leads(facts)) && facts->rooms[id] >= RAFT_ROOM_TAKEN;
}

/*
 * Returns a voter at which node "id" cannot log in for replication, or RAFT_NO_NODE.  A failed
 * login at any other node is ignored, because only a voter can be elected.
 */
static int
refusing_node(const AvailabilityFacts *facts, int id)
{
	int			refusing = facts->statuses[id].refused_by - 1;

	return membership_role(facts->membership, refusing) == RAFT_NODE_VOTER ? refusing : RAFT_NO_NODE;
}

/*
 * Returns whether a standby can log in at all other standbys that could be elected, so that it
 * could follow any of them.
 */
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

/* Returns a phrase that names the voter at which a node cannot log in, or NULL if there is none. */
static const char *
login_problem(const AvailabilityFacts *facts, int id)
{
	if (refusing_node(facts, id) == RAFT_NO_NODE)
		return NULL;
	return psprintf("cannot log in at node %d for replication", refusing_node(facts, id));
}

/*
 * On the leader, returns a phrase for what is wrong with a standby's WAL stream, or NULL if the
 * standby confirms WAL.  If the facts admit slow streams, any standby that streams at all passes.
 */
static const char *
stream_problem(const AvailabilityFacts *facts, int id)
{
	const RaftPeerView *peer = &facts->peers[id];
	uint64		still_since_ns = Max(peer->still_since_ns, facts->life.since_ns);
	const char *replay = "";

	if (peer->replay_backlog > 0 && peer->replayed_ns != 0 && !is_long_ago(facts, peer->replayed_ns))
		replay = psprintf(", and is busy replaying %s%s of WAL",
						  peer->replay_backlog == PG_UINT32_MAX ? "at least " : "", size_text(peer->replay_backlog));
	if (facts->followers[id] == FOLLOWER_ABSENT)
		return psprintf("does not stream from this node%s", replay);
	if (facts->admits_slow_streams)
		return NULL;
	if (facts->view->data.state == RAFT_DATA_PRIMARY &&
		peer->position.lsn < facts->view->data.position.lsn && is_long_ago(facts, still_since_ns))
		return psprintf("has reported no new WAL for %s%s", diagnosis_duration(still_since_ns, facts->now_ns), replay);
	if (facts->followers[id] == FOLLOWER_CATCHING_UP)
		return "is catching up";
	return NULL;
}

/*
 * Returns a phrase for why a peer's server is not a working standby, or NULL if it is one.  If a
 * peer reports the state of its data as unknown, but reports a WAL position, its data lacks WAL
 * that it has once confirmed, and that position is the one it has to reach.
 */
static const char *
data_problem(const AvailabilityFacts *facts, const RaftPeerView *peer)
{
	if (peer->data_state == RAFT_DATA_STANDBY)
		return NULL;

	/*
	 * A primary that was killed could not report another state, so do not
	 * claim that a silent peer still runs.
	 */
	if (peer->data_state != RAFT_DATA_UNKNOWN &&
		clock_elapsed_ns(peer->last_heard_ns, facts->now_ns) >
		RAFT_FRESH_HEARTBEATS * facts->view->timings.heartbeat_interval_ns)
		return psprintf("was the primary when it was last heard, %s ago",
						diagnosis_duration(peer->last_heard_ns, facts->now_ns));
	if (peer->data_state != RAFT_DATA_UNKNOWN)
		return "still runs as a primary";
	if (peer->position.timeline != 0)
		return "cannot be promoted before its data has caught up";
	return "is not a standby yet, as during recovery or a rejoin";
}

/* Returns a phrase for why a peer would be of no help in a failover, or NULL if it would help. */
static const char *
peer_problem(const AvailabilityFacts *facts, int id)
{
	const RaftView *view = facts->view;
	const RaftPeerView *peer = &facts->peers[id];
	StringInfoData problem;

	/*
	 * A peer that cannot vote is reported here only while there is a leader.
	 * Otherwise diagnosis_votes() reports it.
	 */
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

/*
 * Returns a phrase for what keeps this node from taking over regardless of the other nodes, or NULL
 * if nothing does.
 */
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

/*
 * Returns a phrase for why this node would be of no help in a failover, or NULL.  The phrase is
 * brief, because other findings (reports of problems to the user) give the details.
 */
static const char *
own_problem(const AvailabilityFacts *facts)
{
	if (own_fault(facts) != NULL)
		return own_fault(facts);
	if (facts->life.state != SERVER_STREAMING)
		return "does not stream from the primary";
	return logs_in_at_standbys(facts, facts->node_id) ? NULL : login_problem(facts, facts->node_id);
}

/*
 * Returns a phrase for why a standby ranks last in the order in which nodes would succeed the
 * leader, or NULL if it does not.  A peer reports that it ranks last, but not always why, so the
 * phrase may list several possible reasons.
 */
static const char *
find_handicap(const AvailabilityFacts *facts, int id)
{
	uint8		lacks = id == facts->node_id || leads(facts) ? facts->lacks[id] : 0;

	if (id == facts->view->leader_id)
		return NULL;
	if (lacks != 0)
		return (lacks & LACKS_SLOT_COPY) ? "lacks a copy of a replication slot" :
			"lacks WAL that a replication slot needs";

	/*
	 * A leader in trouble itself ranks each standby last that has not shown
	 * yet that it would serve better, which is no fault of that standby.
	 */
	if (id != facts->node_id && facts->peers[id].ranks_last && !(leads(facts) && facts->has_trouble))
		return "has recently given way as the leader, or else has a problem with its host or its replay";
	return NULL;
}

/*
 * Adds a finding for a node's problem, unless "problem" is NULL.  Beyond PROBLEMS_MAX, problems are
 * only counted.  "refusing" is a node at which this one cannot log in, or RAFT_NO_NODE.
 */
static void
add_problem(Standbys *standbys, FindingCode code, int id, const char *problem, int refusing)
{
	if (problem != NULL && standbys->problem_count++ < PROBLEMS_MAX)
		findings_add(&standbys->problems, code, id, psprintf("node %d %s", id, problem))->other_id =
			code == FINDING_NODE_NOT_READY && refusing != RAFT_NO_NODE ? refusing : FINDING_NO_NODE;
}

/*
 * Returns whether a node could vote in an election now.  The state of its data does not matter for
 * that, so a witness can vote too.
 */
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

/*
 * Returns the facts by which a member's readiness for a failover is judged, except for "obstacle",
 * which the caller fills in.
 */
static ReadinessFacts
facts_of(const AvailabilityFacts *facts, int id)
{
	const RaftPeerView *peer = &facts->peers[id];
	bool		is_self = id == facts->node_id;
	ReadinessFacts node = {
		.votes = can_vote(facts, id),
		.confirms = id == facts->view->leader_id,
		.handicap = find_handicap(facts, id),
		.has_stale_result = facts->has_stale_result[id],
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

/*
 * Examines every member, and fills in *standbys: the problems of each, and whether enough are ready
 * for a failover.
 */
static void
tally_standbys(const AvailabilityFacts *facts, Standbys *standbys)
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
			/*
			 * Report a leader that cannot log in at a standby, because it
			 * could not rejoin after a failover.
			 */
			add_problem(standbys, FINDING_NODE_NOT_READY, id, is_self ? NULL : login_problem(facts, id),
						refusing_node(facts, id));
			continue;
		}
		standbys->confirming += is_voter && leads(facts) && stream_problem(facts, id) == NULL;
		problem = is_self ? NULL : peer_problem(facts, id);
		node->obstacle = is_self ? own_problem(facts) : problem;

		/*
		 * Skip a peer that cannot vote and lacks the role that the user has
		 * assigned to it, because member_notes.c has already reported it.
		 */
		if (member->role != member->wanted && !is_self && !node->votes)
			continue;

		/*
		 * Also report a login that fails only at the leader, although that is
		 * no obstacle to a failover.
		 */
		if (problem == NULL && !is_self && facts->view->leader_id != RAFT_NO_NODE)
			problem = login_problem(facts, id);
		add_problem(standbys, diagnosis_peer_code(facts->view, &facts->peers[id], facts->now_ns), id, problem,
					refusing_node(facts, id));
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

/*
 * Adds a finding that says what this server is waiting for, unless it is the primary or is
 * streaming.  The words come from the table of all server states, so that no state lacks a
 * description.
 */
static void
describe_state(Findings *findings, const AvailabilityFacts *facts)
{
	const Lifecycle *life = &facts->life;
	const ServerStateRules *rules = &lifecycle_states[life->state];
	const char *text;
	Finding    *finding;

	if (life->state == SERVER_PRIMARY || life->state == SERVER_STREAMING)
		return;
	text = psprintf("this server (state \"%s\") has waited %s for %s", rules->name,
					diagnosis_duration(life->since_ns, facts->now_ns), rules->waits_for);
	if (rules->progress != NULL && is_long_ago(facts, life->progress_ns))
		text = psprintf("%s, without progress for %s", text, diagnosis_duration(life->progress_ns, facts->now_ns));
	finding = findings_add(findings, FINDING_SERVER_WAITING, facts->node_id, text);
	if (clock_elapsed_ns(life->since_ns, facts->now_ns) < FINDING_TRANSITION_S * CLOCK_NS_PER_S)
		finding->action = ACTION_WAIT;
}

/* Adds findings for why writes are refused, why commits wait, or why commits could be lost. */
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
					 psprintf("the standbys have yet to confirm %u canceled commit%s",
							  facts->abandoned_commits, facts->abandoned_commits == 1 ? "" : "s"));
}

/*
 * Adds findings for this server or the leader shutting down, and for a leader that is set to
 * read-only.  If this node is the leader, health_watch.c reports its shutdown instead.
 */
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
					 psprintf("transactions are read-only because default_transaction_read_only is on at the "
							  "leader, node %d",
							  leader));
}

/* Adds a finding if no other node could take over when the primary is lost. */
static void
describe_redundancy(Findings *findings, const AvailabilityFacts *facts, const Readiness *readiness)
{
	bool		is_only_voter = membership_count_role(facts->membership, RAFT_NODE_VOTER) == 1;
	Finding		shortage;
	bool		has_shortage = member_findings_quorum(facts->membership, readiness, true, &shortage);

	if (has_shortage && (shortage.code == FINDING_TOO_FEW_NODES || !is_only_voter))
		findings_append(findings, shortage);
	else if (is_only_voter)
		findings_add(findings, FINDING_ONLY_VOTER, FINDING_NO_NODE,
					 "no other node can take over, as the primary is the only voter");
	else if (readiness->lack == READINESS_LACKS_PRIORITY)
		findings_add(findings, FINDING_STANDBYS_PRIORITY_0, FINDING_NO_NODE,
					 "all standbys that could take over have priority 0");
}

void
availability_describe(Findings *findings, const AvailabilityFacts *facts)
{
	Standbys	standbys;

	/*
	 * A node that is not a member only waits for an operator, which
	 * diagnosis_self() reports.
	 */
	if (membership_role(facts->membership, facts->node_id) == RAFT_NODE_NONE)
		return;
	tally_standbys(facts, &standbys);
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

	tally_standbys(facts, &standbys);
	return standbys.readiness;
}

void
availability_verdicts(const AvailabilityFacts *facts, Verdict *verdicts)
{
	Standbys	standbys;

	tally_standbys(facts, &standbys);
	for (int id = 0; id < facts->membership->count; id++)
		verdicts[id] = readiness_verdict(facts->membership, facts->view->leader_id, standbys.nodes, true, id);
}

/*
 * Returns whether this standby is healthy enough for a rolling update to go on to the next node,
 * which is whether it could take over if it and the leader were the only nodes.  A misfit is a way
 * in which a host would serve differently from the primary.  An update may well change settings or
 * files, and a certificate concerns only some clients, so those misfits are ignored.  But without
 * the primary's libraries and collations, queries fail or give wrong results.  So a host that has
 * not been checked for misfits yet is not sound, unless the leader reports nothing about its own
 * host either.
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

	/*
	 * Hold a missing library or collation against this node only if the
	 * leader reports fewer or milder faults of that kind in its own host.
	 * Otherwise the leader may lack it too.
	 */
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

	/*
	 * A standby can be ahead of the WAL position in the leader's last
	 * heartbeat.  Its lag is then 0.
	 */
	*bytes = end.lsn > position.lsn ? end.lsn - position.lsn : 0;
	return position.timeline == end.timeline || (is_following && *bytes > 0);
}
