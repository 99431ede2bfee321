/*-------------------------------------------------------------------------
 *
 * raft_node.h
 *		The state of a node, and the functions internal to the core.  No
 *		file outside the core includes this header.
 *
 * These files may change the following fields:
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
 * An "entry" is one call of raft_init() or raft_step().  Within an entry, the
 * node's term is wanted.term.  No message leaves until the caller has made
 * that term durable, so outside the core only durable.term is visible.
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
 * A node also probes a peer that it does hear, when the last round trip to
 * that peer was measured this long ago, give or take one
 * RAFT_PROBE_INTERVAL_NS.
 */
#define RAFT_MEASURE_INTERVAL_NS	(5 * RAFT_PROBE_INTERVAL_NS)

/* An unaccepted session of a peer is challenged at most this often. */
#define RAFT_CHALLENGE_INTERVAL_NS	(10 * RAFT_NS_PER_MS)

/* A resignation is repeated this many times, at this interval, since any datagram may be lost. */
#define RAFT_RESIGN_REPEATS		2
#define RAFT_RESIGN_INTERVAL_NS (5 * RAFT_NS_PER_MS)

/* Least interval between repeated (pre-)vote requests of one candidacy. */
#define RAFT_RESEND_MIN_NS		(5 * RAFT_NS_PER_MS)

/* Delta, the step between two nodes' timers, is at least this. */
#define RAFT_DELTA_MIN_NS		(10 * RAFT_NS_PER_MS)

/*
 * A standby that lacks less WAL than this counts as "in step".  It is one WAL
 * segment, about what a busy primary writes between two heartbeats.
 */
#define RAFT_IN_STEP_BYTES		(UINT64_C(16) << 20)

/* The outbox has room for two broadcasts from one entry, and for some replies. */
#define RAFT_OUTBOX_SIZE		(2 * RAFT_MAX_NODES + 8)
#define RAFT_EVENTS_SIZE		32

typedef struct RaftPeer
{
	uint64_t	session;		/* accepted session, 0: none */
	uint64_t	last_heard_ns;	/* 0: never */
	uint64_t	round_trip_ns;	/* smoothed, 0: not measured */
	uint64_t	round_trip_deviation_ns;	/* smoothed mean deviation of the
											 * round trip */
	uint64_t	last_round_trip_ns; /* latest single measurement, 0: none */
	uint64_t	measured_ns;	/* time of that measurement, 0: never */
	uint64_t	storage_ns;		/* smoothed time that the peer needs to make
								 * state durable */
	uint64_t	probe_sent_ns;	/* time of the last unanswered probe, 0: none */
	uint64_t	probe_nonce;	/* nonce of that probe, which the answer
								 * echoes */
	uint64_t	challenged_ns;	/* when an unaccepted session of the peer was
								 * last challenged, 0: never */
	uint64_t	term;			/* as last reported by the peer; likewise the
								 * following fields */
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
	RaftPosition restored_position; /* reported by a restored peer instead of
									 * "position"; see restore.c */
	uint64_t	probed_term;	/* failover: the term in the peer's last
								 * answer to a probe, however far ahead */
	uint16_t	advertised_port;
	uint8_t		proves_streams;
	uint32_t	replay_backlog; /* from the peer's last ACK; likewise the next
								 * two */
	uint16_t	misfit;			/* a RaftMisfit */
	bool		streams;		/* the ACK's confirmed_lsn was not 0 */
	uint64_t	generation;		/* greatest generation ever seen of the peer's
								 * record, in any session */
	uint64_t	former_generation;	/* greatest generation seen before the
									 * peer's present session; 0: not known */

	/*
	 * The peer's membership as it last reported it, and the time at which
	 * this node last offered it its own (0: never).
	 */
	RaftStamp	stamp;
	uint64_t	incarnation;
	bool		is_witness;
	uint64_t	offered_ns;

	/*
	 * The answer of the peer's present session to a TERM_QUERY of our present
	 * session.
	 */
	bool		reported;
	RaftStanding reported_standing;
	uint64_t	reported_term;
	RaftPosition reported_position;
	uint64_t	lost_generation;	/* newest generation that the peer's
									 * present session sent while amnesiac, or
									 * 0 */

	/* The peer's answer to our latest candidacy. */
	RaftRefusal refusal;
	uint64_t	ask_again_ns;	/* when the promise or abstention that caused
								 * the refusal ends */

	/*
	 * On a leader: when the newest round that the peer acknowledged was sent.
	 */
	uint64_t	acknowledged_ns;
	uint64_t	promise_ns;		/* length of the promise in that
								 * acknowledgement; 0: none yet */
	int32_t		rank;			/* on a leader: the rank sent to the peer, or
								 * RAFT_NO_RANK */

	/*
	 * On a primary: the position at which the peer has been waiting for more
	 * WAL, and since when; see stall.c.
	 */
	RaftPosition still_at;
	uint64_t	still_since_ns;
	uint32_t	least_backlog;	/* the least replay_backlog during that wait */
	uint64_t	replayed_ns;	/* when that last fell */
	uint64_t	followed_ns;	/* when the peer was last seen to follow this
								 * primary */
	uint64_t	followed_session;	/* the peer's session at that time */
	bool		is_away;		/* the peer has stopped following since then */
	uint64_t	back_ns;		/* when the peer's last absence ended */
	uint64_t	confirmed_lsn;	/* greatest position that the peer's WAL
								 * stream has confirmed */
	uint64_t	confirming_until_ns;	/* after this time the peer counts as
										 * not confirming WAL */
} RaftPeer;

/* A leader's change of the membership. */
typedef struct RaftChange
{
	RaftChangePhase phase;
	bool		is_joint;		/* both memberships count, the wanted one and
								 * "other" */
	bool		may_commit;		/* a membership was settled in this leadership */
	uint32_t	commit_epoch;
	uint64_t	lsn;			/* WAL position that the new membership's
								 * voters must reach */
	uint64_t	give_up_ns;
	QuorumSet	acknowledged_by;	/* nodes that have acknowledged the
									 * present stamp */
	RaftOutcome outcome;
	uint32_t	failures;		/* consecutive failures of changes that the
								 * leader began by itself */
	uint64_t	retry_ns;
	bool		enters_first;	/* try a new incarnation before raising roles;
								 * flips with each failure */
	RaftMembership other;		/* the new membership; once that is stored,
								 * the old one */
} RaftChange;

struct RaftNode
{
	RaftConfig	config;

	/* Inputs of the present entry, that is, call of raft_step(). */
	uint64_t	now_ns;			/* never goes back */
	uint64_t	draw;
	uint64_t	draws;			/* how many random numbers were derived from
								 * "draw" */

	/* Durable state: what is on disk, and what ought to be. */
	RaftDurable durable;
	RaftDurable wanted;
	bool		persist_pending;	/* "wanted" has yet to be written by the
									 * caller */
	bool		storage_failed; /* the last write failed */
	uint64_t	storage_retry_ns;
	uint64_t	storage_ns;		/* smoothed duration of a write */
	uint64_t	write_began_ns; /* when the pending record was asked for */
	uint64_t	slow_write_ns;	/* see persistence_observe_duration() */
	bool		is_keeping_alive;	/* the present entry is handled by
									 * keep_alive.c */
	uint64_t	generation_loaded;	/* generation at the start, or when the
									 * node last became a member */
	uint64_t	generation_used;	/* greatest generation used, including
									 * failed writes */
	uint64_t	generation_reported;	/* greatest generation of our record
										 * that a peer has reported */
	uint64_t	renewal_generation; /* generation of the latest renewal begun;
									 * 0: none */
	uint64_t	renewal_began_ns;	/* when that renewal began */
	uint64_t	renew_at_ns;	/* earliest time for the next renewal */

	/* State that is used in every role. */
	RaftRole	role;
	RaftReason	role_reason;
	uint64_t	since_ns;
	RaftAmnesia amnesia;
	uint64_t	start_ns;
	bool		abstains;		/* neither votes nor campaigns until
								 * abstains_until_ns */
	uint64_t	abstains_until_ns;
	bool		awaits_successor;	/* has resigned, and no node has led since */
	uint64_t	ranks_last_until_ns;	/* set after a lost lease or a failed
										 * write */
	int32_t		leader_id;
	uint64_t	leader_term;
	uint64_t	max_known_term; /* greatest term that any peer has reported */
	uint64_t	election_deadline_ns;	/* followers: the leader counts as
										 * lost unless it is heard by then */
	uint32_t	failed_candidacies; /* candidacies failed since a leader was
									 * heard */
	uint32_t	deferrals;		/* times a granted pre-vote put off our own
								 * candidacy since a leader was heard */
	uint64_t	probe_ns;		/* when to probe next */
	uint64_t	query_ns;		/* not a MEMBER: when to query next */
	uint64_t	forget_at_ns;	/* when a requested FORGET_STATE takes effect;
								 * 0: none */

	/*
	 * On a follower, the rank that the present leader gave it.  On a leader,
	 * only rank_epoch is used, for the ranks that it gives.
	 */
	int32_t		rank;			/* RAFT_NO_RANK: none */
	uint32_t	rank_epoch;
	uint64_t	rank_delay_ns;	/* delta, as the leader measured it */

	/*
	 * The peers whose answer this node's force awaits even if they are
	 * silent, and when it could first ask them.
	 */
	QuorumSet	force_awaited;
	uint64_t	force_stored_ns;

	/* The last peer that has answered from a new cluster, and when (0: none). */
	int32_t		departed_id;
	uint64_t	departed_ns;

	/* The promise to vote for no node other than promise_leader. */
	int32_t		promise_leader; /* RAFT_NO_NODE: none */
	uint64_t	promise_term;
	uint64_t	promise_until_ns;
	uint64_t	promise_lower_ns;	/* max_promise_ns may be lowered then */

	/* The release token: the newest leader and term known to have resigned. */
	int32_t		released_leader;	/* RAFT_NO_NODE: none */
	uint64_t	released_term;

	/* State of a candidate or pre-candidate. */
	uint64_t	nonce;			/* identifies the present candidacy */
	QuorumSet	granted_by;
	uint64_t	candidacy_deadline_ns;
	uint64_t	campaigned_ns;	/* candidate: when it entered its term */
	uint64_t	asked_ns;		/* when its vote requests could first be sent */

	/*
	 * How long after asked_ns a candidate waits for slow voters; 0 if the
	 * node has not campaigned since it last knew a leader.
	 */
	uint64_t	vote_wait_ns;

	uint64_t	patient_until_ns;	/* pre-candidate: end of the wait for an
									 * answer from a silent primary */
	uint64_t	resend_ns;

	/* State of a leader. */
	uint64_t	elected_ns;
	uint64_t	round;			/* number of the latest round of heartbeats,
								 * from 1 */
	uint64_t	sent_ns[RAFT_ROUND_HISTORY];	/* when each recent round was
												 * sent */
	uint64_t	expiry_ns[RAFT_MAX_NODES];	/* by node: until when the leader
											 * may rely on its promise; 0:
											 * none */
	uint64_t	lease_end_ns;	/* 0: no lease (yet, or any more) */
	bool		lease_ended;	/* the lease was given up, and cannot begin
								 * again in this term */
	bool		has_lapsed;		/* a primary's lease ran out, and may begin
								 * again */
	uint64_t	heartbeat_ns;	/* when to send the next round */

	/*
	 * On a node that has resigned: the resignation that is still to be
	 * repeated.
	 */
	int32_t		resigns_left;
	uint64_t	resign_ns;
	uint64_t	resign_term;
	int32_t		resign_successor;

	/* State for a replicated database (RaftConfig.failover). */
	RaftData	data;			/* as last fed by the caller */
	bool		asks_data;
	uint64_t	flushing_since_ns;	/* when data.flushing_lsn last changed */
	bool		is_data_fresh;	/* "data" was fed in the present entry */
	bool		has_waiting;	/* the message in "waiting" needs a fresh WAL
								 * position */
	RaftMessage waiting;
	uint64_t	writable_by_ns; /* a leader resigns unless it accepts writes
								 * by then */
	bool		has_only_waited;	/* that time was last extended for lack of
									 * standbys */
	uint64_t	promotion_term; /* the last term whose leader was heard while
								 * it was promoted */
	uint64_t	promotion_heard_ns; /* when it was first heard so */
	bool		saw_vain_promotion; /* a promoted leader has long accepted no
									 * writes, and none has since */
	bool		was_in_transfer;	/* has made or received a transfer since
									 * it last heard a primary */
	bool		is_data_leaving;	/* MARK_DATA was fed since raft_init() */
	int32_t		term_leader;	/* leader heard in this term, even if silent
								 * by now; or RAFT_NO_NODE */
	bool		has_heard_successor;	/* another node has led since the
										 * start */
	bool		is_cold;		/* see cold_start.c */
	uint64_t	cold_until_ns;	/* end of the wait after a cold start; 0: none
								 * has begun */

	/*
	 * Either of these flags lets the node campaign while the cluster is
	 * paused.
	 */
	bool		is_named_successor;
	bool		is_resuming;
	uint64_t	resume_by_ns;	/* a follower drops the request to resume at
								 * this time */

	RaftChange	change;
	RaftPeer	peers[RAFT_MAX_NODES];
	RaftCounters counters;

	RaftMessage outbox[RAFT_OUTBOX_SIZE];
	int32_t		outbox_first;
	int32_t		outbox_count;
	int32_t		outbox_ahead;	/* this many messages at the front do not wait
								 * for the write */
	RaftEvent	events[RAFT_EVENTS_SIZE];
	int32_t		events_first;
	int32_t		events_count;
};

/* raft.c */

/*
 * Is the node waiting for its caller to write the record or to feed DATA?  If
 * so, timers wait too.
 */
extern bool raft_waits(const RaftNode *node);

/* Returns the lowest term that the node must never enter. */
extern uint64_t raft_term_limit(const RaftNode *node);

/*
 * Every step begins with these two.  The first takes the input's time and
 * random number, and the second ends whatever has expired by that time.
 */
extern void raft_begin_entry(RaftNode *node, uint64_t now_ns, uint64_t draw);
extern void raft_expire(RaftNode *node);

/*
 * Return a random number derived from this step's draw.  raft_random_below()
 * returns one below "limit", which must be greater than 0.
 */
extern uint64_t raft_random(RaftNode *node);
extern uint64_t raft_random_below(RaftNode *node, uint64_t limit);

/* Sets the role, and queues an event if it has changed. */
extern void raft_set_role(RaftNode *node, RaftRole role, RaftReason reason);

/*
 * Sets the known leader and its term, or RAFT_NO_NODE and 0, and queues an
 * event if they have changed.
 */
extern void raft_set_leader(RaftNode *node, int32_t leader_id, uint64_t term,
							RaftReason reason);

/* persistence.c */

/*
 * Asks the caller to make node->wanted durable, under a new generation.
 * Change node->wanted before calling this.
 */
extern void persistence_want(RaftNode *node);

/*
 * Handle the result of the requested write: it is durable and took storage_ns,
 * or it has failed and may or may not be on disk.
 */
extern void persistence_done(RaftNode *node, uint64_t storage_ns);
extern void persistence_failed(RaftNode *node);

/* Asks for a write that is due: a retry after a failure, or one that lowers max_promise_ns. */
extern void persistence_tick(RaftNode *node);
extern uint64_t persistence_deadline(const RaftNode *node);

/* Records how long a write or a renewal has taken. */
extern void persistence_observe_duration(RaftNode *node, uint64_t took_ns);

/* keep_alive.c */

/*
 * Handles an input that arrives during a write.  Returns RAFT_NOT_DRAINED if
 * the input has to wait.
 */
extern RaftResult keep_alive_step(RaftNode *node, const RaftInput *input);

/*
 * Return the record whose contents a message made now may report, and the
 * promise that it may make.
 */
extern const RaftDurable *keep_alive_told_record(const RaftNode *node);
extern uint64_t keep_alive_promise_ns(const RaftNode *node);

/* renewal.c */
extern RaftResult renewal_begin(RaftNode *node);
extern void renewal_done(RaftNode *node);

/* receive.c */
extern RaftResult receive_message(RaftNode *node, const RaftMessage *message);

/* Is the message valid, and from a member whose session this node knows? */
extern bool receive_is_from_known_peer(const RaftNode *node, const RaftMessage *message);

/* Handles the message that was waiting for the WAL position, now that this has been fed. */
extern void receive_waiting(RaftNode *node);

/* control.c */

/* Is the input's argument valid, and its type allowed by the node's configuration? */
extern bool control_is_valid(const RaftNode *node, const RaftInput *input);

extern RaftResult control_step_down(RaftNode *node, RaftReason reason);
extern RaftResult control_transfer(RaftNode *node, int32_t successor);
extern RaftResult control_switchover(RaftNode *node, const RaftSwitchover *switchover);
extern RaftResult control_forget_state(RaftNode *node);
extern void control_reconfigure(RaftNode *node, const RaftTimings *timings);

/* timings.c */

/*
 * Return "delta", the delay between two ranks (docs/internals/correctness.md,
 * "Successors"), and its limit.
 */
extern uint64_t timings_delta_ns(const RaftNode *node);
extern uint64_t timings_delta_cap_ns(const RaftNode *node);

/* Returns for how long a node ranks last after it has lost its lease or failed to write. */
extern uint64_t timings_last_rank_ns(const RaftNode *node);

/* Returns the interval at which urgent messages are repeated to peers that have not answered. */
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

/*
 * Restarts the election timers after a vote was written slowly, so that the
 * write does not count against them.
 */
extern void election_observe_vote_written(RaftNode *node, uint64_t took_ns);
extern uint64_t election_deadline(const RaftNode *node);
extern void election_receive_heartbeat_reject(RaftNode *node, const RaftMessage *message);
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

/*
 * Called when a probe was answered.  A leader whose lease has lapsed sends a
 * heartbeat at once if it hears a majority again.
 */
extern void lease_observe_answer(RaftNode *node);
extern uint64_t lease_deadline(const RaftNode *node);
extern void lease_acknowledge(RaftNode *node, const RaftMessage *message);
extern void lease_receive_heartbeat(RaftNode *node, const RaftMessage *message);
extern void lease_receive_heartbeat_ack(RaftNode *node, const RaftMessage *message);

/* primary.c */

/*
 * Returns true if the WAL position is fresh, or is not needed.  Otherwise asks
 * the caller of the core for it and returns false, after which the calling
 * function must change nothing.  The core will then handle "message" again, or
 * repeat the tick if that is NULL.
 */
extern bool primary_demand_data(RaftNode *node, const RaftMessage *message);

/* Does the server run as a primary, whether or not this node leads? */
extern bool primary_runs(const RaftNode *node);

/*
 * Is this a primary that has lost its leadership?  Such a node only waits for
 * its server to stop.
 */
extern bool primary_must_stop(const RaftNode *node);

/* Makes a primary resign because a higher term exists.  It does not enter that term. */
extern void primary_meets_higher_term(RaftNode *node);

extern bool primary_may_campaign(const RaftNode *node);
extern RaftRefusal primary_refusal(RaftNode *node, const RaftMessage *message);
extern void primary_tell(const RaftNode *node, RaftMessage *message);
extern void primary_observe_leader(RaftNode *node, const RaftMessage *heartbeat);
extern void primary_begin_leadership(RaftNode *node);
extern RaftResult primary_observe_progress(RaftNode *node);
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

/*
 * Called when it is time to campaign.  Returns true, and sets the timer again,
 * if the node should wait for a peer that may have newer data.
 */
extern bool cold_start_defers(RaftNode *node);

/* Returns the peer for which the node delays its campaign, or RAFT_NO_NODE. */
extern int32_t cold_start_awaited(const RaftNode *node);

/* Ends that wait until the next start, because the cluster turns out to be running. */
extern void cold_start_end(RaftNode *node);

/* stall.c */

/* Records which standbys have received WAL or need none.  A leader calls this before each round. */
extern void stall_watch(RaftNode *node);

/*
 * Starts the time of a stall again when a promoted leader begins to accept writes.  Its WAL has
 * arrived then, although no acknowledgement of a heartbeat may show that yet.
 */
extern void stall_observe_first_commit(RaftNode *node);

/* Returns the peer to which this node leaves the election, as it has resigned for a stall, or RAFT_NO_NODE. */
extern int32_t stall_yields_to(const RaftNode *node);

/* succession.c */

/*
 * Does the peer have all of this leader's WAL?  Is it "in step", that is,
 * within RAFT_IN_STEP_BYTES of that?
 */
extern bool succession_has_all(const RaftNode *node, int32_t peer_id);
extern bool succession_is_in_step(const RaftNode *node, int32_t peer_id);
extern bool succession_is_eligible(const RaftNode *node, int32_t peer_id);
extern bool succession_is_fresh(const RaftNode *node, const RaftPeer *peer);
extern int32_t succession_first(const RaftNode *node);
extern void succession_begin(RaftNode *node);
extern void succession_rank_peers(RaftNode *node);
extern void succession_observe_rank(RaftNode *node, const RaftMessage *heartbeat);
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

/*
 * May this node vote, campaign and acknowledge?  It must be a member that can
 * write its state file, and not a primary that has to stop.
 */
extern bool standing_takes_part(const RaftNode *node);

extern void standing_mark_lost(RaftNode *node);
extern void standing_become_amnesiac(RaftNode *node, RaftAmnesia amnesia);
extern void standing_become_member(RaftNode *node, uint64_t term);

/* Returns a term well above any that this node can have forgotten or missed. */
extern uint64_t standing_term_past_all(const RaftNode *node);
extern void standing_tell_generation(const RaftNode *node, RaftMessage *message);
extern bool standing_is_rolled_back(const RaftNode *node, const RaftMessage *message);
extern void standing_observe_peer(RaftNode *node, const RaftMessage *message);
extern void standing_advance(RaftNode *node);
extern uint64_t standing_recover_at_ns(const RaftNode *node);
extern bool standing_awaits(const RaftNode *node, int32_t peer_id);
extern void standing_tick(RaftNode *node);
extern uint64_t standing_deadline(const RaftNode *node);
extern void standing_receive_term_query(RaftNode *node, const RaftMessage *message);
extern void standing_receive_term_report(RaftNode *node, const RaftMessage *message);

/* membership_exchange.c */

/*
 * Returns a node's role, or RAFT_NODE_NONE if it is not the incarnation that
 * the membership names.
 */
extern RaftNodeRole exchange_role(const RaftNode *node, int32_t node_id);

/* Does this node send to the given one unasked?  It does not if either of them has been removed. */
extern bool exchange_is_peer(const RaftNode *node, int32_t node_id);

/* Do these nodes make a majority?  A node last heard with the wrong incarnation does not count. */
extern bool exchange_is_majority(const RaftNode *node, const QuorumSet *nodes);
extern bool exchange_has_own_stamp(const RaftNode *node, const RaftStamp *stamp);
extern bool exchange_offer_is_due(const RaftNode *node, int32_t peer_id);
extern void exchange_set_membership(RaftNode *node, const RaftMembership *membership);

/*
 * Adopts the message's stamp if that is newer and stands for the same
 * contents.  Returns false if the message has to wait for the WAL position.
 */
extern bool exchange_observe_stamp(RaftNode *node, const RaftMessage *message);
extern RaftResult exchange_take_membership(RaftNode *node, const RaftMembership *membership);
extern void exchange_reincarnate(RaftNode *node);
extern void exchange_end_force(RaftNode *node);
extern const char *exchange_birth_objection(const RaftNode *node, const RaftRequest *request);

/* Stops leading or campaigning in the present cluster. */
extern void exchange_leave_cluster(RaftNode *node);
extern void exchange_found(RaftNode *node, uint64_t address, uint64_t term, bool is_forced);

/* force.c */

/* Was that peer heard recently enough to count as running?  It need not hear this node. */
extern bool force_hears(const RaftNode *node, int32_t node_id);

extern const char *force_objection(const RaftNode *node);
extern void force_begin(RaftNode *node, uint64_t address);
extern void force_observe_departure(RaftNode *node, int32_t peer_id);

/* Called when a write has succeeded, before "wanted" becomes "durable". */
extern void force_observe_written(RaftNode *node);

/* Creates the new cluster once the surviving nodes have given up the old one. */
extern void force_tick(RaftNode *node);
extern uint64_t force_deadline(const RaftNode *node);

/* restore.c */

/* Does this node report the end of its WAL, although it has no position to vote by? */
extern bool restore_tells_position(const RaftNode *node);

/*
 * Is that node "restored", that is, is its state or data a copy?  False for a
 * peer that is not heard.
 */
extern bool restore_applies_to(const RaftNode *node, int32_t node_id);

/*
 * Returns the end of the WAL of this node or a peer, restored or not; all zero
 * if it is not known.
 */
extern RaftPosition restore_end_of_wal(const RaftNode *node, int32_t node_id);

/* See RaftView.newest_node. */
extern int32_t restore_newest_node(const RaftNode *node);

/*
 * Add the nodes that a force takes along to the last membership of the old
 * cluster, and to the first membership of the new one.
 */
extern void restore_mark_followers(const RaftNode *node, RaftMembership *last);
extern void restore_add_followers(const RaftNode *node, RaftMembership *first);

/* membership_change.c */

/*
 * Returns the time up to which a majority has promised, in each membership
 * that counts at present.
 */
extern uint64_t change_promised_until(const RaftNode *node);
extern void change_stamp(RaftNode *node);
extern void change_begin_leadership(RaftNode *node);
extern void change_end_leadership(RaftNode *node);
extern bool change_is_promoted(const RaftNode *node);
extern bool change_may_begin(const RaftNode *node);

/*
 * Begins the change to node->change.other.  Returns false if the change has to
 * wait for the promotion.
 */
extern bool change_begin(RaftNode *node);
extern void change_observe_data(RaftNode *node);
extern void change_observe_ack(RaftNode *node, const RaftMessage *ack);
extern void change_advance(RaftNode *node);
extern bool change_is_urgent(const RaftNode *node);

/* membership_plan.c */
extern void plan_begin_leadership(RaftNode *node);
extern void plan_observe_ack(RaftNode *node, const RaftMessage *ack);

/* Fills in the membership that the leader wants next.  Returns false if it wants no change. */
extern bool plan_next(const RaftNode *node, RaftMembership *next);
extern bool plan_is_valid(const RaftRequest *request);
extern RaftResult plan_request(RaftNode *node, const RaftRequest *request);

/* probe.c */
extern void probe_observe_peer(RaftNode *node, const RaftMessage *message);
extern void probe_observe_round_trip(RaftNode *node, int32_t peer_id,
									 uint64_t round_trip_ns);
extern void probe_tick(RaftNode *node);
extern void probe_peer(RaftNode *node, int32_t peer_id);
extern bool probe_is_answer(const RaftNode *node, const RaftMessage *message);

/* Was the peer heard recently, and has it recently answered this node? */
extern bool probe_is_in_touch(const RaftNode *node, const RaftPeer *peer);

/*
 * Is that peer known to be alive?  Has a majority recently answered this node?
 * probe_again() probes all peers whose answer is not still expected.
 */
extern bool probe_is_alive(RaftNode *node, int32_t peer_id);
extern bool probe_has_majority(const RaftNode *node);
extern void probe_again(RaftNode *node);
extern void probe_receive(RaftNode *node, const RaftMessage *message);
extern void probe_receive_reply(RaftNode *node, const RaftMessage *message);
extern void probe_reported_leader(const RaftNode *node, int32_t *leader_id,
								  uint64_t *term);

/* outbox.c */

/*
 * Initializes a message of the given type.  The fields that all messages carry
 * are filled in, and the rest are zero or "none".
 */
extern void outbox_prepare(const RaftNode *node, RaftMessage *message,
						   RaftMessageType type, int32_t to);

/*
 * Puts a message into the outbox.  Unless it is a PROBE, it is silently
 * dropped if the peer's session is not known.
 */
extern void outbox_send(RaftNode *node, const RaftMessage *message);

/* Append an event; the fields that all events carry are filled in. */
extern void outbox_event(RaftNode *node, const RaftEvent *event);

#endif							/* RAFT_NODE_H */
