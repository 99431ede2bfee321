/*-------------------------------------------------------------------------
 *
 * restart_grant.c
 *		The primary's permission for one node at a time to restart.
 *
 * Two operators or programs that each check the cluster and then restart a node may do so at the same
 * moment.  So the decision is made in one place: the leader's ticker, which also begins each
 * switchover.  It *grants* a restart if no other is under way, and if the cluster can do without that
 * node (common/readiness.h).
 *
 *	1. A backend numbers a request, and renews it while its caller waits.  So the request lapses if
 *	   either of them ends in any way.
 *	2. The node's acknowledgements carry the request, and the leader's heartbeats the answer.  That
 *	   needs neither a login at the primary, which may be what the restart is to repair, nor the
 *	   extension's SQL.
 *	3. The grant lasts until its holder is back, or for a limited time (grant_rules.c).  A
 *	   switchover waits until then.
 *
 * Each heartbeat also names the holder, so the next leader knows it.  A primary that hands over names
 * itself, because it restarts too.
 *
 * A node that something else is about to stop, such as Kubernetes, asks in the same way.  The stop
 * cannot be prevented, so the node waits for as long as it may.  A primary that asks for a stop gets
 * the grant when the others could replace it.  As this can take minutes, it is the client that waits and
 * renews the request.  A backend would hold a snapshot meanwhile, and so hold up the replay on a standby
 * that the cluster cannot do without.
 *
 * If all nodes ask for a stop, all get it at once.  That does not hold for a stop *in turn*, after which
 * the node is expected back, as after an update of its host.  The leader is told of that as of a restart.
 *
 * A leader of version 0.4 gives no answers, and the datagrams of a fixed list have no room for them.
 * A node then restarts without a grant, as it does if there is no leader.  The safety of commits does
 * not depend on anything here.
 *
 * The request and the grant are kept in shared memory (Lifecycle), so that they survive a restart of
 * the ticker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "failover/restart/contact.h"
#include "failover/restart/grant_rules.h"
#include "failover/restart/restart_grant.h"
#include "failover/server/availability_facts.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"

/*
 * A request for a restart stays valid for RENEWAL_NS after the backend has last renewed it, and for
 * DEPARTURE_NS after it was granted.
 */
#define RENEWAL_NS			(2 * CLOCK_NS_PER_S)
#define DEPARTURE_NS		(60 * CLOCK_NS_PER_S)
#define POLL_MS				20

/*
 * A backend waits for a grant for WAIT_LIMIT_NS in all, but only for OBJECTION_LIMIT_NS while the
 * answer is that the cluster cannot do without its node.
 */
#define WAIT_LIMIT_NS		(GRANT_LIMIT_NS + 60 * CLOCK_NS_PER_S)
#define OBJECTION_LIMIT_NS	(15 * CLOCK_NS_PER_S)

/*
 * A restart waits this long for an election or a promotion to finish.  One that takes longer may be
 * waiting for that very restart.
 */
#define CHANGE_LIMIT_NS		(10 * CLOCK_NS_PER_S)

/*
 * No restart is granted for this long after a switchover was prepared.  This covers the time until the
 * switchover is requested, in which connection poolers are paused.
 */
#define PREPARED_NS			(5 * CLOCK_NS_PER_S)

/*
 * The leader takes a Milestone, which is the time and its own WAL position, once in this period.  Another
 * node counts as working only if it has answered since, and confirmed the WAL of, a milestone that is at
 * most two periods old.
 */
#define MILESTONE_PERIOD_NS		CLOCK_NS_PER_S

typedef struct Milestone
{
	uint64		at_ns;
	XLogRecPtr	flushed;
} Milestone;

/*
 * On the leader, by node ID: the time and the request of the node's last acknowledgement in this term,
 * and the answer to that request.
 */
static uint64 heard_ns[RAFT_MAX_NODES];
static uint8 requests[RAFT_MAX_NODES];
static bool is_for_stop[RAFT_MAX_NODES];
static uint8 answers[RAFT_MAX_NODES];

/*
 * The newest milestone of time and WAL position.  Each new request resets it, so that other nodes count as
 * working only by what they have done since the request.
 */
static Milestone newer;

/*
 * The values that the next message carries: this node's own request, and on the leader the holder of
 * the grant.
 */
static uint8 own_request = 0;
static bool is_own_for_stop = false;
static bool is_own_in_turn = false;
static uint8 told_holder = RAFT_HOLDER_NONE;

/* Returns a sentence that says why this node's request for a restart has not been granted. */
static const char *
describe(const Lifecycle *life)
{
	switch ((RaftRestartAnswer) life->restart.answer)
	{
		case RAFT_RESTART_AFTER_OTHER:
			return life->grant.is_taken ? psprintf("The restart of node %d is not over.", life->grant.holder) :
				"Another node restarts first.";
		case RAFT_RESTART_AFTER_CHANGE:
			return "The primary is about to change, or has just changed.";
		case RAFT_RESTART_LACKS_MAJORITY:
			return "Without this node, the cluster would have no majority.";
		case RAFT_RESTART_LACKS_STANDBYS:
			return "Without this node, too few standbys would confirm commits.";
		case RAFT_RESTART_LACKS_COPIES:
			return "Without this node, the cluster has fewer voters than min_copies.";
		case RAFT_RESTART_UNANSWERED:
		case RAFT_RESTART_GRANTED:
			break;
	}
	return "The primary has not answered.";
}

/* ----------
 * The backend that asks
 * ----------
 */

/*
 * Reads the Raft state from shared memory into *published, and returns whether this node is a member
 * that knows a leader.
 */
static bool
has_leader_to_ask(PublishedState *published)
{
	return shared_state_read(published) && shared_state_is_live(published) &&
		published->raft.leader_id != RAFT_NO_NODE && published->raft.standing == RAFT_MEMBER &&
		published->raft.node_role != RAFT_NODE_NONE;
}

/*
 * Begins a request for a restart or stop of this node, or renews the current one.  Returns a copy of
 * the server's shared state (Lifecycle) after that.
 *
 * The cluster may have changed since an earlier caller got the leader's permission, so for a new
 * caller the request gets a new number, and is judged again.  The request's expiry is never shortened,
 * so the earlier caller keeps its time to go down.
 */
static Lifecycle
renew_request(bool is_of_standby, bool is_stop, bool is_in_turn, bool is_new_caller, bool has_leader)
{
	Lifecycle  *life = lifecycle_lock();
	RestartRequest *request = &life->restart;
	uint64		now_ns = clock_now_ns();
	bool		is_new = now_ns >= request->until_ns || (is_new_caller && request->answer == RAFT_RESTART_GRANTED);
	uint64		until_ns;
	Lifecycle	copy;

	if (is_new)
	{
		request->number = request->number % PG_UINT8_MAX + 1;
		request->answer = RAFT_RESTART_UNANSWERED;
	}
	if (is_new || is_new_caller || has_leader)
		request->led_ns = now_ns;
	request->is_of_standby = is_of_standby;
	request->is_for_stop = is_stop;
	request->is_in_turn = is_in_turn;
	until_ns = now_ns + (request->answer == RAFT_RESTART_GRANTED ? DEPARTURE_NS : RENEWAL_NS);
	request->until_ns = Max(request->until_ns, until_ns);
	copy = *life;
	shared_state_unlock();
	return copy;
}

/*
 * Returns whether this node may go down: the leader has granted its request, or there has been no
 * leader for so long that the node goes ahead without a grant.
 */
static bool
may_go_down(const RestartRequest *request, const PublishedState *published)
{
	return request->answer == RAFT_RESTART_GRANTED ||
		clock_now_ns() - request->led_ns >= Max(CHANGE_LIMIT_NS, 2 * published->raft.timings.election_timeout_max_ns);
}

static void
refuse(const Lifecycle *life)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 life->restart.is_for_stop ?
			 errmsg("the primary has not granted a stop of node %d", guc_node_id) :
			 errmsg("the primary has not granted a restart of node %d", guc_node_id),
			 errdetail_internal("%s", describe(life)),
			 life->restart.answer == RAFT_RESTART_LACKS_COPIES ?
			 errhint("Add a voter, or run \"pg_leaderctl min-copies\" with a lower number, first.") :
			 errhint("\"pg_leaderctl list\" shows which nodes are not ready.  Try again when they are.")));
}

void
restart_grant_await(bool is_standby)
{
	PublishedState *published = palloc0(sizeof(PublishedState));
	uint64		queued_ns = clock_now_ns();
	uint64		deadline_ns = queued_ns + WAIT_LIMIT_NS;

	for (bool is_first = true;; is_first = false)
	{
		bool		has_leader = has_leader_to_ask(published);
		Lifecycle	life = renew_request(is_standby, false, false, is_first, has_leader);
		uint64		now_ns = clock_now_ns();
		RaftRestartAnswer answer = (RaftRestartAnswer) life.restart.answer;

		if (is_standby && has_leader && published->raft.leader_id == guc_node_id)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot restart node %d as a standby, as it has been elected", guc_node_id),
					 errhint("A switchover restarts it.")));
		if (may_go_down(&life.restart, published))
			break;
		if (!has_leader || answer == RAFT_RESTART_AFTER_OTHER || answer == RAFT_RESTART_AFTER_CHANGE)
			queued_ns = now_ns;
		if (answer == RAFT_RESTART_LACKS_COPIES || now_ns >= deadline_ns ||
			now_ns - queued_ns >= OBJECTION_LIMIT_NS + 2 * published->raft.timings.heartbeat_interval_ns)
			refuse(&life);
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	pfree(published);
}

/*
 * Withdraws the request to stop when the session that has made it ends.  Until it lapsed, the leader
 * would count this node among those that are stopping, and might conclude that all are.  The request
 * stays if a caller has learned that it was granted.
 */
static void
withdraw_stop(int code, Datum argument)
{
	RestartRequest *request = &lifecycle_lock()->restart;

	if (request->is_for_stop && request->until_ns <= clock_now_ns() + RENEWAL_NS)
		request->until_ns = 0;
	shared_state_unlock();
}

const char *
restart_grant_ask_to_stop(bool is_first, bool is_in_turn, pg_time_t deadline)
{
	static bool has_asked = false;
	PublishedState *published = palloc0(sizeof(PublishedState));
	bool		has_leader = has_leader_to_ask(published);
	Lifecycle	life;

	/*
	 * A primary remains the leader when it has lost its majority.  It then
	 * takes no writes, so there is nothing for which a turn is worth waiting.
	 */
	if (is_in_turn && published->raft.role == RAFT_LEADER && published->raft.lease_end_ns <= clock_now_ns())
		has_leader = false;
	if (!has_asked)
		before_shmem_exit(withdraw_stop, (Datum) 0);
	has_asked = true;
	if (is_first)
		LIFECYCLE_SET(restart.deadline, deadline);
	life = renew_request(false, true, is_in_turn, is_first, has_leader);
	if (may_go_down(&life.restart, published))
		return NULL;
	if (life.restart.answer == RAFT_RESTART_LACKS_COPIES)
		refuse(&life);
	return describe(&life);
}

/* ----------
 * Messages
 * ----------
 */

/*
 * Stores the leader's answer for the waiting backend, if it is to this node's current request for a
 * restart.  A grant is never replaced by a later refusal, because the backend may have acted on it.
 */
static void
take_answer(uint8 number, uint8 answer)
{
	RestartRequest *request = &lifecycle_lock()->restart;

	if (request->number == number && request->answer != RAFT_RESTART_GRANTED)
		request->answer = answer;
	shared_state_unlock();
}

/*
 * Records which node has the permission to restart (the grant), as a leader's message says.  If this
 * node is elected, it will then honor that grant, and permit no other restart meanwhile.
 */
static void
learn_holder(const RaftMessage *message)
{
	static int	known = -1;
	uint8		holder = message->restart.holder;
	RestartGrant grant = {0};

	if (holder == known)
		return;
	known = holder;
	if (holder >= RAFT_HOLDER_FIRST && holder - RAFT_HOLDER_FIRST < RAFT_MAX_NODES)
	{
		grant.is_taken = grant.awaits_stream = true;
		grant.holder = holder - RAFT_HOLDER_FIRST;
		grant.is_for_switchover = grant.holder == message->from;
		grant.since_ns = clock_now_ns();
	}
	LIFECYCLE_SET(grant, grant);
}

void
restart_grant_learn(const RaftMessage *message)
{
	const RaftRestartReport *report = &message->restart;

	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		heard_ns[message->from] = clock_now_ns();
		if (requests[message->from] != report->request)
			answers[message->from] = RAFT_RESTART_UNANSWERED;
		if (requests[message->from] != report->request && report->request != 0)
			newer.at_ns = 0;
		requests[message->from] = report->request;
		is_for_stop[message->from] = report->is_for_stop;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT || report->holder != RAFT_HOLDER_UNTOLD)
		learn_holder(message);
	if (message->type != RAFT_MESSAGE_HEARTBEAT)
		return;
	if (own_request != 0 && report->holder == RAFT_HOLDER_UNTOLD)
		take_answer(own_request, RAFT_RESTART_GRANTED);
	else if (own_request != 0 && report->request == own_request)
		take_answer(own_request, report->answer);
}

void
restart_grant_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		message->restart.request = own_request;
		message->restart.is_for_stop = is_own_for_stop && !is_own_in_turn;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT || message->type == RAFT_MESSAGE_RESIGN ||
		message->type == RAFT_MESSAGE_TIMEOUT_NOW)
		message->restart.holder = told_holder;
	if (message->type != RAFT_MESSAGE_HEARTBEAT)
		return;
	message->restart.request = requests[message->to];
	message->restart.answer = answers[message->to];
}

/* ----------
 * The leader
 * ----------
 */

/*
 * Keeps two milestones, each a time and the primary's WAL position at that time, and takes a new one if the
 * newer is period_ns old.  Returns the older of the two milestones, which a node that keeps up has had the
 * time to reach.
 */
static Milestone
advance_milestones(const RaftView *view, uint64 now_ns)
{
	static Milestone older;
	uint64		period_ns = Max(MILESTONE_PERIOD_NS, RAFT_FRESH_HEARTBEATS * view->timings.heartbeat_interval_ns);
	Milestone	present = {now_ns, view->data.state == RAFT_DATA_PRIMARY ? view->data.position.lsn : InvalidXLogRecPtr};

	if (now_ns - newer.at_ns >= period_ns)
	{
		older = now_ns - newer.at_ns < 2 * period_ns && newer.at_ns != 0 ? newer : present;
		newer = present;
	}
	return older;
}

/*
 * Returns why the cluster cannot do without node "id", or RAFT_RESTART_GRANTED if it can.  The caller
 * may have marked lagging standbys as absent in "facts".  The real status of node "id", "own_stream",
 * is put back, because its restart takes its stream away even if that lags.
 */
static RaftRestartAnswer
find_objection(AvailabilityFacts facts, int32 id, FollowerStatus own_stream)
{
	const RaftMembership *membership = facts.membership;
	Verdict    *verdicts = palloc0(RAFT_MAX_NODES * sizeof(Verdict));

	facts.followers[id] = own_stream;
	availability_verdicts(&facts, verdicts);
	if (verdicts[id].is_dispensable || verdicts[id].is_needed_anyway)
		return RAFT_RESTART_GRANTED;
	if (membership->members[id].role == RAFT_NODE_VOTER &&
		membership_count_wanted(membership, RAFT_NODE_VOTER) <= membership->min_copies)
		return RAFT_RESTART_LACKS_COPIES;
	return verdicts[id].lack == READINESS_LACKS_MAJORITY ? RAFT_RESTART_LACKS_MAJORITY : RAFT_RESTART_LACKS_STANDBYS;
}

/*
 * Fills in facts->nodes for the decision on which node may restart, including the reason, if any, why
 * the cluster cannot do without each node that asks.
 *
 * The reports for users tolerate a node that has just begun to hang or to lag.  But during another
 * node's restart, commits would wait for it.  So here a node counts only if it has answered since the
 * milestone, which is a recent time and WAL position, and has confirmed the WAL up to that position.
 */
static void
gather_nodes(const PublishedState *published, GrantFacts *facts)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts availability = availability_facts_gather(published, &membership, facts->now_ns);
	RaftPeerView *peers = palloc(sizeof(published->peers));
	Milestone	milestone = advance_milestones(&published->raft, facts->now_ns);
	FollowerStatus streams[RAFT_MAX_NODES];
	GrantNode  *own = &facts->nodes[guc_node_id];

	memcpy(streams, availability.followers, sizeof(streams));
	availability.peers = memcpy(peers, published->peers, sizeof(published->peers));
	for (int32 id = 0; id < membership.count; id++)
	{
		GrantNode  *node = &facts->nodes[id];

		if (membership_role(&membership, id) == RAFT_NODE_NONE || id == guc_node_id)
			continue;
		node->is_member = true;
		node->heard_ns = heard_ns[id];
		node->request = requests[id];
		node->is_for_stop = is_for_stop[id] && heard_ns[id] >= milestone.at_ns;
		node->serves = membership_role(&membership, id) >= RAFT_NODE_WITNESS &&
			diagnosis_reachable(&published->raft, &peers[id], facts->now_ns) &&
			(availability.statuses[id].conditions & CONDITION_STOPPING) == 0;
		node->votes = heard_ns[id] >= milestone.at_ns && !peers[id].abstains;
		if (heard_ns[id] < milestone.at_ns)
			peers[id].last_heard_ns = 0;
		if (walsenders_flushed_by(id) < milestone.flushed)
			availability.followers[id] = FOLLOWER_ABSENT;
		node->confirms = availability.followers[id] == FOLLOWER_STREAMING || peers[id].is_witness;
	}
	for (int32 id = 0; id < membership.count; id++)
	{
		if (facts->nodes[id].request != 0 && heard_ns[id] >= milestone.at_ns)
			facts->nodes[id].objection = find_objection(availability, id, streams[id]);
	}

	/*
	 * The leader's own restart is never refused for the cluster's sake,
	 * because pg_leader_restart() has made sure that no other node may take
	 * over.  Only its stop is judged, below.
	 */
	own->is_member = own->votes = own->confirms = true;
	own->heard_ns = facts->now_ns;
	own->request = own_request;
	own->is_for_stop = is_own_for_stop && !is_own_in_turn;
	own->objection = RAFT_RESTART_GRANTED;
	if (!is_own_for_stop)
		return;

	/*
	 * Count followers that are out of touch with other followers as down,
	 * since they could not elect a successor together.
	 */
	for (int32 id = 0; id < membership.count; id++)
	{
		if (contact_is_lacking(id))
			peers[id].last_heard_ns = 0;
	}
	own->objection = find_objection(availability, guc_node_id, FOLLOWER_ABSENT);
}

/*
 * Returns whether a switchover is being prepared or carried out, or this leader has only just been
 * elected and is not the primary yet.
 */
static bool
is_primary_changing(const RaftView *view, const Lifecycle *life, uint64 now_ns)
{
	static uint64 prepared_until_ns = 0;

	if (life->switchover.goal >= SWITCHOVER_PREPARE && life->switchover.verdict != SWITCHOVER_REFUSED)
		prepared_until_ns = now_ns + PREPARED_NS;
	return now_ns < prepared_until_ns ||
		(life->state != SERVER_PRIMARY && clock_elapsed_ns(view->since_ns, now_ns) < CHANGE_LIMIT_NS);
}

static bool
has_requests(void)
{
	static const uint8 none[RAFT_MAX_NODES];

	return own_request != 0 || memcmp(requests, none, sizeof(none)) != 0;
}

/*
 * The leader's part in each iteration: decides on all nodes' requests for a restart, and stores which
 * node may restart (the grant) in shared memory.
 */
static void
lead(const PublishedState *published, Lifecycle *life, uint64 now_ns)
{
	bool		is_changing = is_primary_changing(&published->raft, life, now_ns);
	RestartGrant former = life->grant;

	/*
	 * Drop the restart request of a node that has been silent for long, or it
	 * would be judged again in every iteration.
	 */
	for (int32 id = 0; id < members_count(); id++)
	{
		if (requests[id] != 0 && now_ns - heard_ns[id] >= GRANT_SILENCE_NS)
			requests[id] = 0;
	}
	if (life->grant.is_taken || has_requests())
	{
		GrantFacts *facts = palloc0(sizeof(GrantFacts));

		facts->now_ns = now_ns;
		facts->leader_id = guc_node_id;
		facts->is_changing = is_changing;
		gather_nodes(published, facts);
		grant_rules_decide(&life->grant, facts, answers);
	}
	if (life->grant.since_ns != former.since_ns || life->grant.request != former.request)
		LIFECYCLE_SET(grant, life->grant);
	if (life->grant.is_taken && life->grant.since_ns != former.since_ns)
		ereport(LOG,
				(errmsg("granting a restart to node %d", life->grant.holder)));
	if (own_request != 0)
		take_answer(own_request, answers[guc_node_id]);
}

/*
 * Returns the node that has the permission to restart, as messages encode it.  A primary that is
 * handing over in a switchover names itself, as it will restart.
 */
static uint8
name_holder(const Lifecycle *life)
{
	bool		hands_over = life->switchover.goal == SWITCHOVER_RESIGN &&
	life->switchover.verdict != SWITCHOVER_REFUSED;

	if (hands_over && (!life->grant.is_taken || life->grant.is_for_switchover))
		return RAFT_HOLDER_FIRST + guc_node_id;
	return life->grant.is_taken ? RAFT_HOLDER_FIRST + life->grant.holder : RAFT_HOLDER_NONE;
}

/* Returns the words for the end of a stop's wait, or an empty string if its caller has not told that. */
static const char *
describe_deadline(const RestartRequest *request)
{
	time_t		deadline = (time_t) request->deadline;
	struct tm	fields;
	char		text[32];

	if (!request->is_in_turn || deadline == 0 || gmtime_r(&deadline, &fields) == NULL ||
		strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &fields) == 0)
		return "";
	return psprintf(" until %s at the latest, and then goes ahead", text);
}

/*
 * Updates this node's status note: why its own request for a restart waits, or on the leader which
 * node has been granted a restart.  A grant to the former primary of a switchover is not mentioned,
 * because other findings report that node.
 */
static void
post_note(const Lifecycle *life, bool leads)
{
	static bool has_note = true;
	PostedNote	note = {FINDING_RESTART_IN_PROGRESS, ""};

	if (own_request != 0 && life->restart.answer > RAFT_RESTART_GRANTED)
	{
		const char *reason = describe(life);

		note.text = psprintf("A %s of this node waits%s: %c%s", is_own_for_stop ? "stop" : "restart",
							 describe_deadline(&life->restart), pg_tolower((unsigned char) reason[0]), reason + 1);
		if (is_own_in_turn)
			note.action = ACTION_WITHDRAW_STOP;
	}
	else if (leads && life->grant.is_taken && !life->grant.is_for_switchover)
	{
		note.text = psprintf("A restart is granted to node %d, and no other until it is back.", life->grant.holder);
		note.other_id = life->grant.holder;
		note.has_other = true;
	}
	if (has_note || note.text[0] != '\0')
		failover_note_post(NOTE_RESTART, note);
	has_note = note.text[0] != '\0';
}

void
restart_grant_watch(const PublishedState *published)
{
	static uint64 led_term = 0;
	Lifecycle	life = lifecycle_read();
	uint64		now_ns = clock_now_ns();
	bool		leads = published->raft.role == RAFT_LEADER;
	uint8		former_request = own_request;

	own_request = now_ns < life.restart.until_ns && !(leads && life.restart.is_of_standby) ? life.restart.number : 0;
	is_own_for_stop = own_request != 0 && life.restart.is_for_stop;
	is_own_in_turn = life.restart.is_in_turn;
	if (is_own_for_stop && own_request != former_request)
		newer.at_ns = 0;
	if (leads && led_term != published->raft.term)
	{
		led_term = published->raft.term;
		memset(heard_ns, 0, sizeof(heard_ns));
		memset(requests, 0, sizeof(requests));
	}
	if (leads)
		lead(published, &life, now_ns);
	told_holder = name_holder(&life);
	post_note(&life, leads);
}
