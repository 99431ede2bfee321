/*-------------------------------------------------------------------------
 *
 * raft_node.h
 *		The node and what the core's own files call of each other.  Nobody
 *		else includes this.
 *
 * Who may change what:
 *
 *	durable				persistence.c only, when the caller has confirmed the write;
 *						its generation also renewal.c
 *	wanted				persistence_want() and its callers
 *	role				election.c, handover.c, through election_become_follower
 *	round, expiry, lease_end_ns		lease.c
 *	data				primary.c
 *	wanted.membership		exchange_set_membership(), which keeps config.node_count equal to its
 *						count; the stamp alone also elsewhere in membership_*.c
 *	change				membership_change.c, membership_plan.c
 *	ranks				succession.c; cleared with the leader by raft_set_leader()
 *
 * "The term" within an entry is wanted.term: until the caller has made it
 * durable no message leaves, so outside of the core only durable.term shows.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_NODE_H
#define RAFT_NODE_H

#include "quorum.h"
#include "raft.h"

#define RAFT_NS_PER_MS			UINT64_C(1000000)

/* A node probes the peers from which it heard nothing for this long. */
#define RAFT_PROBE_INTERVAL_NS	(1000 * RAFT_NS_PER_MS)

/*
 * And those that it hears, when the last round trip to them and back was
 * measured about so long ago: give or take one interval of the above.
 */
#define RAFT_MEASURE_INTERVAL_NS	(5 * RAFT_PROBE_INTERVAL_NS)

/* An unaccepted session of a peer is challenged at most this often. */
#define RAFT_CHALLENGE_INTERVAL_NS	(10 * RAFT_NS_PER_MS)

/* Resignations are sent this often, so far apart, as any may be lost. */
#define RAFT_RESIGN_REPEATS		2
#define RAFT_RESIGN_INTERVAL_NS (5 * RAFT_NS_PER_MS)

/* Least interval between repeated (pre-)vote requests of one candidacy. */
#define RAFT_RESEND_MIN_NS		(5 * RAFT_NS_PER_MS)

/* Delta, the step between two nodes' timers, is at least this. */
#define RAFT_DELTA_MIN_NS		(10 * RAFT_NS_PER_MS)

/*
 * A standby that lacks less than this is in step: about what a busy primary
 * writes from one heartbeat to the next, a segment of WAL.
 */
#define RAFT_IN_STEP_BYTES		(UINT64_C(16) << 20)

/* Room for a broadcast, a second one of the same entry, and some replies. */
#define RAFT_OUTBOX_SIZE		(2 * RAFT_MAX_NODES + 8)
#define RAFT_EVENTS_SIZE		32

typedef struct RaftPeer
{
	uint64_t	session;		/* accepted session, 0: none */
	uint64_t	last_heard_ns;	/* 0: never */
	uint64_t	round_trip_ns;	/* smoothed, 0: not measured */
	uint64_t	round_trip_deviation_ns;	/* mean deviation from it,
											 * smoothed */
	uint64_t	last_round_trip_ns; /* newest single one, 0: none */
	uint64_t	measured_ns;	/* when that was, 0: never */
	uint64_t	storage_ns;		/* its time to make state durable, smoothed */
	uint64_t	probe_sent_ns;	/* of the probe under way, 0: none */
	uint64_t	probe_nonce;	/* and its nonce, which the answer echoes */
	uint64_t	challenged_ns;	/* when a session of it that is not accepted
								 * was last challenged, 0: never */
	uint64_t	term;			/* last heard of; likewise the next */
	RaftRole	role;
	RaftStanding standing;
	int32_t		priority;		/* -1: never heard */
	int32_t		known_leader;
	uint64_t	known_leader_term;
	bool		abstains;
	bool		ranks_last;
	RaftDataState data_state;
	uint64_t	database;
	RaftPosition position;
	RaftPosition restored_position; /* told in place of that; see restore.c */
	uint64_t	probed_term;	/* failover: that it told in answer to a
								 * probe, however far ahead */
	uint16_t	advertised_port;
	uint8_t		proves_streams;
	uint32_t	replay_backlog; /* in its last ACK; likewise the next two */
	uint16_t	misfit;			/* a RaftMisfit */
	bool		streams;		/* its confirmed_lsn was not 0 */
	uint64_t	generation;		/* greatest ever seen of it, across its
								 * sessions and ours */
	uint64_t	former_generation;	/* greatest seen of it before its present
									 * session; 0: not known */

	/*
	 * Last heard of; and when this node's membership was last offered, 0:
	 * never.
	 */
	RaftStamp	stamp;
	uint64_t	incarnation;
	bool		is_witness;
	uint64_t	offered_ns;

	/* Answer to a TERM_QUERY of this session of ours, by its present one. */
	bool		reported;
	RaftStanding reported_standing;
	uint64_t	reported_term;
	RaftPosition reported_position;
	uint64_t	lost_generation;	/* of its present session's records, the
									 * newest that was an amnesiac's; 0: none */

	/* Answer to the latest candidacy. */
	RaftRefusal refusal;
	uint64_t	ask_again_ns;	/* refused as PROMISED or SILENT: that ends
								 * then */

	/* Leader's: sending time of the newest acknowledged round, ... */
	uint64_t	acknowledged_ns;
	uint64_t	promise_ns;		/* and for how long that promises; 0: none yet */
	int32_t		rank;			/* leader's: that it is told, or RAFT_NO_RANK */

	/* Primary's: where it has waited for more records, and since when. */
	RaftPosition still_at;
	uint64_t	still_since_ns;
	uint64_t	followed_ns;	/* when it was last seen to follow, */
	uint64_t	followed_session;	/* and in which session */
	bool		is_away;		/* it has been missed since */
	uint64_t	back_ns;		/* when its last absence ended */
	uint64_t	confirmed_lsn;	/* the most that its stream has reported */
	uint64_t	confirming_until_ns;	/* then it counts as silent */
} RaftPeer;

/* A leader's change of the membership. */
typedef struct RaftChange
{
	RaftChangePhase phase;
	bool		is_joint;		/* "other" counts too */
	bool		may_commit;		/* a membership was settled in this leadership */
	uint32_t	commit_epoch;
	uint64_t	lsn;			/* that the new membership has to have */
	uint64_t	give_up_ns;
	QuorumSet	acknowledged_by;	/* with the present stamp */
	RaftOutcome outcome;
	uint32_t	failures;		/* of its own changes, in a row */
	uint64_t	retry_ns;
	bool		enters_first;	/* alternates with each such failure */
	RaftMembership other;		/* the new one; once that is stored, the old */
} RaftChange;

struct RaftNode
{
	RaftConfig	config;

	/* Inputs of the present entry. */
	uint64_t	now_ns;			/* never goes back */
	uint64_t	draw;
	uint64_t	draws;			/* numbers derived from it so far */

	/* Durable state: what is on disk, and what ought to be. */
	RaftDurable durable;
	RaftDurable wanted;
	bool		persist_pending;	/* wanted waits for the caller */
	bool		storage_failed; /* the last write failed */
	uint64_t	storage_retry_ns;
	uint64_t	storage_ns;		/* smoothed duration of a write */
	uint64_t	write_began_ns; /* when the pending record was asked for */
	uint64_t	slow_write_ns;	/* see persistence_note_duration() */
	bool		is_keeping_alive;	/* within an entry of keep_alive.c */
	uint64_t	generation_loaded;	/* with which this incarnation began */
	uint64_t	generation_used;	/* greatest, also of failed writes */
	uint64_t	generation_reported;	/* greatest of our own that a peer
										 * told us of */
	uint64_t	renewal_generation; /* of the latest renewal begun; 0: none */
	uint64_t	renewal_began_ns;	/* when that was */
	uint64_t	renew_at_ns;	/* the next one begins no earlier */

	/* All. */
	RaftRole	role;
	RaftReason	role_reason;
	uint64_t	since_ns;
	RaftAmnesia amnesia;
	uint64_t	start_ns;
	bool		abstains;		/* no votes, no candidacy, until ... */
	uint64_t	abstains_until_ns;
	bool		awaits_successor;	/* resigned, and none leads since */
	uint64_t	ranks_last_until_ns;	/* after a lapse or a failed write:
										 * ranks last */
	int32_t		leader_id;
	uint64_t	leader_term;
	uint64_t	max_known_term; /* greatest that any peer told of */
	uint64_t	election_deadline_ns;	/* followers: no word by then, and the
										 * leader counts as lost */
	uint32_t	failed_candidacies; /* candidacies failed since a leader was
									 * heard */
	uint32_t	deferrals;		/* times a granted pre-vote put off our own
								 * candidacy since a leader was heard */
	uint64_t	probe_ns;		/* when to probe next */
	uint64_t	query_ns;		/* not a MEMBER: when to query next */
	uint64_t	forget_at_ns;	/* forget-state asked for; 0: not */

	/*
	 * Follower: the rank that the present leader gave it.  Leader: the epoch
	 * of the ranks that it gives.
	 */
	int32_t		rank;			/* RAFT_NO_RANK: none */
	uint32_t	rank_epoch;
	uint64_t	rank_delay_ns;	/* delta, as the leader measured it */

	/* Voter: promise to hear nobody but promise_leader. */
	int32_t		promise_leader; /* RAFT_NO_NODE: none */
	uint64_t	promise_term;
	uint64_t	promise_until_ns;
	uint64_t	promise_lower_ns;	/* max_promise_ns may be lowered then */

	/* Newest leadership known to have been released: the token. */
	int32_t		released_leader;	/* RAFT_NO_NODE: none */
	uint64_t	released_term;

	/* (Pre-)candidate. */
	uint64_t	nonce;			/* of the present candidacy */
	QuorumSet	granted_by;
	uint64_t	candidacy_deadline_ns;
	uint64_t	campaigned_ns;	/* candidate: when it entered its term */
	uint64_t	asked_ns;		/* and when its requests could leave */
	uint64_t	vote_wait_ns;	/* for how long from then on it waits for
								 * voters that are slow; 0: it has not
								 * campaigned since it knew a leader */
	uint64_t	patient_until_ns;	/* pre-candidate: for an answer of a
									 * primary that has fallen silent */
	uint64_t	resend_ns;

	/* Leader. */
	uint64_t	elected_ns;
	uint64_t	round;			/* of heartbeats, from 1 */
	uint64_t	sent_ns[RAFT_ROUND_HISTORY];	/* by round */
	uint64_t	expiry_ns[RAFT_MAX_NODES];	/* by voter: its promise lets us
											 * lead until then; 0: none */
	uint64_t	lease_end_ns;	/* 0: no lease (yet, or any more) */
	bool		lease_ended;	/* given up: never again in this term */
	bool		has_lapsed;		/* a primary's, that may begin again */
	uint64_t	heartbeat_ns;	/* when to send the next round */

	/* Former leader: resignations still to be repeated. */
	int32_t		resigns_left;
	uint64_t	resign_ns;
	uint64_t	resign_term;
	int32_t		resign_successor;

	/* Of a replicated database. */
	RaftData	data;			/* as told last */
	bool		asks_data;
	bool		is_data_fresh;	/* told in the present entry */
	bool		has_waiting;	/* this message waits for fresh data */
	RaftMessage waiting;
	uint64_t	writable_by_ns; /* leader: or it resigns */
	bool		was_in_transfer;	/* at either end, since it last heard a
									 * primary */
	bool		is_data_leaving;	/* marked in this life */
	int32_t		term_leader;	/* heard in this term, also if it is silent by
								 * now; or RAFT_NO_NODE */
	bool		is_cold;		/* see cold_start.c */
	uint64_t	cold_until_ns;	/* end of its wait; 0: none has begun */

	/* Either lets it campaign during a pause. */
	bool		is_named_successor;
	bool		is_resuming;
	uint64_t	resume_by_ns;	/* or a follower forgets that request */

	RaftChange	change;
	RaftPeer	peers[RAFT_MAX_NODES];
	RaftCounters counters;

	RaftMessage outbox[RAFT_OUTBOX_SIZE];
	int32_t		outbox_first;
	int32_t		outbox_count;
	int32_t		outbox_ahead;	/* the first so many do not wait for the write */
	RaftEvent	events[RAFT_EVENTS_SIZE];
	int32_t		events_first;
	int32_t		events_count;
};

/* raft.c */

/* Does the node wait for its caller?  Then whatever is due waits, too. */
extern bool raft_waits(const RaftNode *node);

/* Terms from there on are never entered. */
extern uint64_t raft_term_limit(const RaftNode *node);

/* Every step begins with these: time and chance, then what has expired. */
extern void raft_begin_entry(RaftNode *node, uint64_t now_ns, uint64_t draw);
extern void raft_expire(RaftNode *node);

/* A number of this step's draw; the second one below limit (> 0). */
extern uint64_t raft_random(RaftNode *node);
extern uint64_t raft_random_below(RaftNode *node, uint64_t limit);

/* Set the role, with event. */
extern void raft_set_role(RaftNode *node, RaftRole role, RaftReason reason);

/* Set the known leader (RAFT_NO_NODE, 0: none), with event and counter. */
extern void raft_set_leader(RaftNode *node, int32_t leader_id, uint64_t term,
							RaftReason reason);

/* persistence.c */

/*
 * Ask for node->wanted to be made durable, under a new generation.  Callers
 * change wanted first.
 */
extern void persistence_want(RaftNode *node);

/* What was asked for is on disk, after so long; or it may not be. */
extern void persistence_done(RaftNode *node, uint64_t storage_ns);
extern void persistence_failed(RaftNode *node);

/* Ask again after a failed write, or for a lower longest promise. */
extern void persistence_tick(RaftNode *node);
extern uint64_t persistence_deadline(const RaftNode *node);

/* A write, or a renewal, has taken so long. */
extern void persistence_note_duration(RaftNode *node, uint64_t took_ns);

/* keep_alive.c */

/* An input that comes during a write; RAFT_NOT_DRAINED if it has to wait. */
extern RaftResult keep_alive_step(RaftNode *node, const RaftInput *input);

/* The record that a message made now tells of, and the promise that it may make. */
extern const RaftDurable *keep_alive_told_record(const RaftNode *node);
extern uint64_t keep_alive_promise_ns(const RaftNode *node);

/* renewal.c */
extern RaftResult renewal_begin(RaftNode *node);
extern void renewal_done(RaftNode *node);

/* receive.c */
extern RaftResult receive_message(RaftNode *node, const RaftMessage *message);

/* Does the message count, and is its sender a member whose session the node knows? */
extern bool receive_is_from_known_peer(const RaftNode *node, const RaftMessage *message);

/* One that waited for the data, which is known now. */
extern void receive_waiting(RaftNode *node);

/* control.c */

/* Of a request, is its argument one that the node could ever take? */
extern bool control_is_valid(const RaftNode *node, const RaftInput *input);

extern RaftResult control_step_down(RaftNode *node, RaftReason reason);
extern RaftResult control_transfer(RaftNode *node, int32_t successor);
extern RaftResult control_switchover(RaftNode *node, const RaftSwitchover *switchover);
extern RaftResult control_forget_state(RaftNode *node);
extern void control_reconfigure(RaftNode *node, const RaftTimings *timings);

/* timings.c */

/* The step between two ranks (docs/internals/correctness.md, "Successors"). */
extern uint64_t timings_delta_ns(const RaftNode *node);
extern uint64_t timings_delta_cap_ns(const RaftNode *node);

/* For how long a node that lost its lease, or cannot write, ranks last. */
extern uint64_t timings_last_rank_ns(const RaftNode *node);

/* How often to repeat what is urgent to those who have not answered. */
extern uint64_t timings_resend_interval_ns(const RaftNode *node);

/* election.c */
extern void election_become_follower(RaftNode *node, RaftReason reason);
extern void election_adopt_term(RaftNode *node, uint64_t term,
								RaftReason reason);
extern void election_arm(RaftNode *node);
extern void election_arm_first(RaftNode *node);
extern void election_cap_deadline(RaftNode *node);
extern bool election_may_campaign(const RaftNode *node);
extern void election_expire(RaftNode *node);
extern void election_tick(RaftNode *node);
extern void election_campaign(RaftNode *node, RaftReason reason);
extern void election_own_vote_durable(RaftNode *node);

/* A vote has become durable after so long, which does not count against any timer. */
extern void election_note_vote_written(RaftNode *node, uint64_t took_ns);
extern uint64_t election_deadline(const RaftNode *node);
extern void election_receive_pre_vote(RaftNode *node, const RaftMessage *message);
extern void election_receive_pre_vote_reply(RaftNode *node, const RaftMessage *message);
extern void election_receive_vote(RaftNode *node, const RaftMessage *message);
extern void election_receive_vote_reply(RaftNode *node, const RaftMessage *message);

/* lease.c */
extern void lease_begin_leadership(RaftNode *node);
extern bool lease_is_valid(const RaftNode *node);
extern int32_t lease_acting_leader(const RaftNode *node);
extern void lease_expire(RaftNode *node);
extern void lease_tick(RaftNode *node);
extern void lease_cap_heartbeat(RaftNode *node);

/* A probe was answered: a lapsed leader that hears a majority again beats at once. */
extern void lease_note_answer(RaftNode *node);
extern uint64_t lease_deadline(const RaftNode *node);
extern void lease_acknowledge(RaftNode *node, const RaftMessage *message);
extern void lease_receive_heartbeat(RaftNode *node, const RaftMessage *message);
extern void lease_receive_heartbeat_ack(RaftNode *node, const RaftMessage *message);
extern void lease_receive_heartbeat_reject(RaftNode *node, const RaftMessage *message);

/* primary.c */

/*
 * Fresh data is needed: for that message, or (NULL) for what is due.  True: it
 * is there.  Else it is asked for, and the caller leaves all as it is.
 */
extern bool primary_has_data(RaftNode *node, const RaftMessage *message);

/* Does this node run as a primary, whether it leads or not? */
extern bool primary_runs(const RaftNode *node);

/* And has it lost leadership?  Then it does nothing but wait for its end. */
extern bool primary_must_stop(const RaftNode *node);

/* A higher term is known: a primary does not enter it, but gives up. */
extern void primary_meets_higher_term(RaftNode *node);

extern bool primary_may_campaign(const RaftNode *node);
extern RaftRefusal primary_refusal(RaftNode *node, const RaftMessage *message);
extern void primary_tell(const RaftNode *node, RaftMessage *message);
extern void primary_note_leader(RaftNode *node, const RaftMessage *heartbeat);
extern void primary_begin_leadership(RaftNode *node);
extern RaftResult primary_note_progress(RaftNode *node);
extern void primary_expire(RaftNode *node);
extern uint64_t primary_deadline(const RaftNode *node);
extern RaftAckTarget primary_ack_target(const RaftNode *node);
extern uint64_t primary_promote_to(const RaftNode *node);
extern int32_t primary_hand_over_to(const RaftNode *node);
extern void primary_learn_term(RaftNode *node);
extern RaftResult primary_take_data(RaftNode *node, const RaftData *data);
extern RaftResult primary_promote(RaftNode *node, const RaftData *data);
extern RaftResult primary_mark_data(RaftNode *node);

/* cold_start.c */

/* It is time to campaign.  True: not yet, and the timer is set again. */
extern bool cold_start_defers(RaftNode *node);

/* For whom the node waits, or RAFT_NO_NODE. */
extern int32_t cold_start_awaited(const RaftNode *node);

/* The cluster turns out to be running: wait for nobody in this life. */
extern void cold_start_end(RaftNode *node);

/* stall.c */

/* Leaders, before each round: note who has moved on, or has no need to. */
extern void stall_watch(RaftNode *node);

/* succession.c */

/* Has the peer all that this leader has?  Or nearly so, as a standby does? */
extern bool succession_has_all(const RaftNode *node, int32_t peer_id);
extern bool succession_is_in_step(const RaftNode *node, int32_t peer_id);
extern bool succession_is_eligible(const RaftNode *node, int32_t peer_id);
extern bool succession_is_fresh(const RaftNode *node, const RaftPeer *peer);
extern int32_t succession_first(const RaftNode *node);
extern void succession_begin(RaftNode *node);
extern void succession_rank_peers(RaftNode *node);
extern void succession_note_rank(RaftNode *node, const RaftMessage *heartbeat);
extern uint64_t succession_timeout_ns(RaftNode *node);
extern uint64_t succession_wait_after_resignation_ns(RaftNode *node);

/* handover.c */
extern void handover_resign(RaftNode *node, int32_t successor, RaftReason reason);
extern void handover_to_self(RaftNode *node, uint64_t higher_term);
extern void handover_tick(RaftNode *node);
extern uint64_t handover_deadline(const RaftNode *node);
extern void handover_receive_timeout_now(RaftNode *node, const RaftMessage *message);
extern void handover_receive_resign(RaftNode *node, const RaftMessage *message);

/* standing.c */

/* A member whose state can be written: the only kind that takes part. */
extern bool standing_takes_part(const RaftNode *node);

extern void standing_mark_lost(RaftNode *node);
extern void standing_become_amnesiac(RaftNode *node, RaftAmnesia amnesia);
extern void standing_become_member(RaftNode *node, uint64_t term);

/* A term past any that this node can have forgotten, or not heard of. */
extern uint64_t standing_term_past_all(const RaftNode *node);
extern void standing_tell_generation(const RaftNode *node, RaftMessage *message);
extern bool standing_is_rolled_back(const RaftNode *node, const RaftMessage *message);
extern void standing_note_peer(RaftNode *node, const RaftMessage *message);
extern void standing_advance(RaftNode *node);
extern uint64_t standing_recover_at_ns(const RaftNode *node);
extern bool standing_awaits(const RaftNode *node, int32_t peer_id);
extern void standing_tick(RaftNode *node);
extern uint64_t standing_deadline(const RaftNode *node);
extern void standing_receive_term_query(RaftNode *node, const RaftMessage *message);
extern void standing_receive_term_report(RaftNode *node, const RaftMessage *message);

/* membership_exchange.c */

/* The role of that node, or NONE if it is not the incarnation that the membership names. */
extern RaftNodeRole exchange_role(const RaftNode *node, int32_t node_id);

/* Does this node speak to that one unasked?  Not if either has been removed. */
extern bool exchange_is_peer(const RaftNode *node, int32_t node_id);

/* Are these nodes, as they were last heard of, a majority? */
extern bool exchange_is_majority(const RaftNode *node, const QuorumSet *nodes);
extern bool exchange_has_own_stamp(const RaftNode *node, const RaftStamp *stamp);
extern bool exchange_offer_is_due(const RaftNode *node, int32_t peer_id);
extern void exchange_set_membership(RaftNode *node, const RaftMembership *membership);

/* Take a newer stamp for the same contents.  False: the message waits for the data. */
extern bool exchange_note_stamp(RaftNode *node, const RaftMessage *message);
extern RaftResult exchange_take_membership(RaftNode *node, const RaftMembership *membership);
extern void exchange_reincarnate(RaftNode *node);
extern const char *exchange_birth_objection(const RaftNode *node, const RaftRequest *request);

/* Neither lead nor campaign in the present cluster any longer. */
extern void exchange_leave_cluster(RaftNode *node);
extern void exchange_found(RaftNode *node, uint64_t address, uint64_t term, bool is_forced);

/* force.c */

/* Does that peer run?  It need not hear this node. */
extern bool force_hears(const RaftNode *node, int32_t node_id);

extern const char *force_objection(const RaftNode *node);
extern void force_begin(RaftNode *node, uint64_t address);

/* Found the new cluster once the survivors have given up the former one. */
extern void force_tick(RaftNode *node);
extern uint64_t force_deadline(const RaftNode *node);

/* restore.c */

/* Does this node tell where its WAL ends, although it has no position to vote by? */
extern bool restore_tells_position(const RaftNode *node);

/* Is that node restored?  False for one that is not heard. */
extern bool restore_applies_to(const RaftNode *node, int32_t node_id);

/* Of this node or a peer, restored or not; all zero: not known. */
extern RaftPosition restore_end_of_wal(const RaftNode *node, int32_t node_id);

/* See RaftView.newest_node. */
extern int32_t restore_newest_node(const RaftNode *node);

/* Complete the last membership of the present cluster, and the first of the new one. */
extern void restore_mark_followers(const RaftNode *node, RaftMembership *last);
extern void restore_add_followers(const RaftNode *node, RaftMembership *first);

/* membership_change.c */

/* Until when a majority's promises reach, of each membership that counts. */
extern uint64_t change_promised_until(const RaftNode *node);
extern void change_stamp(RaftNode *node);
extern void change_begin_leadership(RaftNode *node);
extern void change_end_leadership(RaftNode *node);
extern bool change_is_promoted(const RaftNode *node);
extern bool change_may_begin(const RaftNode *node);

/* Towards change.other.  False: not before the promotion. */
extern bool change_begin(RaftNode *node);
extern void change_note_data(RaftNode *node);
extern void change_note_ack(RaftNode *node, const RaftMessage *ack);
extern void change_advance(RaftNode *node);
extern bool change_is_urgent(const RaftNode *node);

/* membership_plan.c */
extern void plan_begin_leadership(RaftNode *node);
extern void plan_note_ack(RaftNode *node, const RaftMessage *ack);

/* Fill in the membership that the leader wants next; false: none. */
extern bool plan_next(const RaftNode *node, RaftMembership *next);
extern bool plan_is_valid(const RaftRequest *request);
extern RaftResult plan_request(RaftNode *node, const RaftRequest *request);

/* probe.c */
extern void probe_note_peer(RaftNode *node, const RaftMessage *message);
extern void probe_note_round_trip(RaftNode *node, int32_t peer_id,
								  uint64_t round_trip_ns);
extern void probe_tick(RaftNode *node);
extern void probe_peer(RaftNode *node, int32_t peer_id);

/* Has the peer said something of late, and heard what this node says? */
extern bool probe_is_in_touch(const RaftNode *node, const RaftPeer *peer);

/* Does this node hear a majority, that hears it?  If not, ask. */
extern bool probe_is_alive(RaftNode *node, int32_t peer_id);
extern bool probe_has_majority(const RaftNode *node);
extern void probe_again(RaftNode *node);
extern void probe_receive(RaftNode *node, const RaftMessage *message);
extern void probe_receive_reply(RaftNode *node, const RaftMessage *message);
extern void probe_reported_leader(const RaftNode *node, int32_t *leader_id,
								  uint64_t *term);

/* outbox.c */

/*
 * Start a message of that type: everything that all messages carry is filled
 * in, the rest is zero or "none".
 */
extern void outbox_prepare(const RaftNode *node, RaftMessage *message,
						   RaftMessageType type, int32_t to);

/* Put it into the outbox; silently not, if the peer's session is not known. */
extern void outbox_send(RaftNode *node, const RaftMessage *message);

/* Append an event; the fields that all events carry are filled in. */
extern void outbox_event(RaftNode *node, const RaftEvent *event);

#endif							/* RAFT_NODE_H */
