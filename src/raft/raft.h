/*-------------------------------------------------------------------------
 *
 * raft.h
 *		The core's whole interface: Raft's election rules as a state machine
 *		that is fed with messages and time, and then drained.
 *
 * The core includes nothing of PostgreSQL, does no I/O, allocates nothing and
 * reads neither a clock nor a random source: the present time and one random
 * number ("draw") are part of every input, so that a run is a function of its
 * inputs.  A node is one block of memory without pointers into
 * itself: a byte copy of it is a copy of the node.
 *
 * After raft_init() and after each raft_step() the caller drains the node, in
 * this order:
 *
 *	1. raft_view(): if the lease or "confirms" ended, publish that first, and
 *	   also raft_commit_rule() if a leader's commit_epoch is new;
 *	2. raft_asks_data(): if true, read the WAL position, feed it as DATA,
 *	   and begin again at 1;
 *	3. raft_ready(): if something must be made durable, do so, feed the result
 *	   of the write, and begin again at 1;
 *	4. raft_view(): publish it, raise the lease, let the standby confirm;
 *	5. raft_next_event() and raft_next_message() until they return false.
 *
 * While the core waits for the WAL position, or for a record to be made
 * durable, raft_next_message() returns nothing and every other input is
 * refused with RAFT_NOT_DRAINED.  So this interface makes it impossible to
 * send a message before the state behind it is durable.  The one exception is
 * raft_keeps_alive().
 *
 * The node is not safe for use by several threads or processes; it has one
 * owner (in the extension: the ticker).
 *
 * Times are in nanoseconds of a clock that never goes back and counts
 * suspension; 0 stands for "never" or "none" where a field says so.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_H
#define RAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "data.h"
#include "server_report.h"

/*
 * Values of RaftDurable.vote other than a node ID.  A "spoiled" vote means
 * that the node must not vote in this term, because it cannot know whether it
 * has already done so.
 */
#define RAFT_VOTE_NONE				(-1)
#define RAFT_VOTE_SPOILED			(-2)

/*
 * Upper limit of any node's promise, the time for which it assures its leader
 * to vote for no other.
 */
#define RAFT_MAX_PROMISE_NS			(UINT64_C(60) * 1000000000)

/* Terms at or above this one are never adopted. */
#define RAFT_TERM_LIMIT				(UINT64_C(1) << 63)

/* A term further ahead than this is taken for a forgery or a bit error. */
#define RAFT_TERM_JUMP_LIMIT		(UINT64_C(1) << 40)

/* How far RAFT_INPUT_FORGET_STATE jumps past every term that the node has heard of. */
#define RAFT_FORGET_TERM_JUMP		1000

/*
 * The same three limits with RaftConfig.failover, where terms are timelines.
 * They are lower because a timeline ID has 32 bits, and each skipped timeline
 * costs a history file on every node.
 */
#define RAFT_TIMELINE_LIMIT			(UINT64_C(1) << 32)
#define RAFT_TIMELINE_JUMP_LIMIT	1000
#define RAFT_FORGET_TIMELINE_JUMP	100

/* Number of heartbeat rounds whose sending times the leader remembers. */
#define RAFT_ROUND_HISTORY			64

/* RaftMessage.rank of an addressee that has none. */
#define RAFT_NO_RANK				(-1)

/* A node whose last acknowledgement is older than this many heartbeats cannot be the successor. */
#define RAFT_FRESH_HEARTBEATS		3

/* election_timeout_min must be at least this many heartbeat intervals. */
#define RAFT_MIN_HEARTBEATS_PER_TIMEOUT 5

typedef enum RaftRole
{
	RAFT_FOLLOWER = 0,
	RAFT_PRE_CANDIDATE,			/* asks whether a candidacy could succeed */
	RAFT_CANDIDATE,
	RAFT_LEADER
} RaftRole;

/*
 * The "standing" says how far a node has been admitted to the cluster, and is
 * durable.  All nodes of a new cluster pass through the first four values in
 * lockstep (docs/internals/correctness.md, "Bootstrap").  Only a MEMBER votes,
 * campaigns or acknowledges.  The values are part of the wire and file
 * formats.
 */
typedef enum RaftStanding
{
	RAFT_NEW = 0,				/* declared new, and has not heard all other
								 * nodes yet */
	RAFT_MET,					/* every other node is at least NEW */
	RAFT_READY,					/* every other node is at least MET */
	RAFT_MEMBER,
	RAFT_AMNESIAC				/* has lost its state file; counts as a dead
								 * node */
} RaftStanding;

/* Message types; values are part of the wire format. */
typedef enum RaftMessageType
{
	RAFT_MESSAGE_PRE_VOTE = 1,
	RAFT_MESSAGE_PRE_VOTE_REPLY,
	RAFT_MESSAGE_VOTE,
	RAFT_MESSAGE_VOTE_REPLY,
	RAFT_MESSAGE_HEARTBEAT,
	RAFT_MESSAGE_HEARTBEAT_ACK,
	RAFT_MESSAGE_HEARTBEAT_REJECT,
	RAFT_MESSAGE_TIMEOUT_NOW,
	RAFT_MESSAGE_RESIGN,
	RAFT_MESSAGE_PROBE,
	RAFT_MESSAGE_PROBE_REPLY,
	RAFT_MESSAGE_TERM_QUERY,
	RAFT_MESSAGE_TERM_REPORT
} RaftMessageType;

#define RAFT_MESSAGE_TYPE_FIRST		RAFT_MESSAGE_PRE_VOTE
#define RAFT_MESSAGE_TYPE_LAST		RAFT_MESSAGE_TERM_REPORT

/* Why a vote or pre-vote was refused; values are part of the wire format. */
typedef enum RaftRefusal
{
	RAFT_REFUSAL_NONE = 0,		/* not refused */
	RAFT_REFUSAL_TERM,			/* the term asked for is in the past */
	RAFT_REFUSAL_VOTED,			/* voted for another in this term */
	RAFT_REFUSAL_SPOILED,		/* may not vote in this term */
	RAFT_REFUSAL_PROMISED,		/* has promised its leader to vote for no
								 * other node */
	RAFT_REFUSAL_LEADER,		/* is a leader with a valid lease */
	RAFT_REFUSAL_SILENT,		/* restarted recently, and still abstains */
	RAFT_REFUSAL_STORAGE,		/* cannot write its state file */
	RAFT_REFUSAL_POSITION,		/* has more WAL than the candidate */
	RAFT_REFUSAL_DATA,			/* does not know yet where its own WAL ends */
	RAFT_REFUSAL_PRIMARY,		/* runs as a primary */
	RAFT_REFUSAL_MEMBERSHIP,	/* has another membership, or the candidate is
								 * no voter */
	RAFT_REFUSAL_LAST = RAFT_REFUSAL_MEMBERSHIP
} RaftRefusal;

/* Bits of RaftMessage.flags; values are part of the wire format. */
#define RAFT_FLAG_GRANTED			0x01	/* replies: the vote is granted */
#define RAFT_FLAG_ABSTAINS			0x02	/* sender has restarted: no votes
											 * yet */
#define RAFT_FLAG_LEADER			0x04	/* sender leads with a lease */
#define RAFT_FLAG_HAS_TOKEN			0x08	/* token_leader, token_term are
											 * set */
#define RAFT_FLAG_RANKS_LAST		0x10	/* The sender recently lost a
											 * lease or resigned because of
											 * its disk, or its data is marked
											 * or foreign. It is to rank last
											 * as a successor. */
#define RAFT_FLAGS_ALL				0x1f

/*
 * One message between two nodes.  Every field travels in every message; one
 * that a type does not use is zero (ids: RAFT_NO_NODE; rank: RAFT_NO_RANK).
 */
typedef struct RaftMessage
{
	RaftMessageType type;
	int32_t		from;			/* sender's id */
	int32_t		to;				/* addressee's id */
	uint64_t	from_session;	/* sender's session, random per start, not 0 */
	uint64_t	to_session;		/* echo of the addressee's session; 0 if the
								 * sender does not know it */

	/*
	 * Not on the wire.  The receiver sets this on a PROBE from a session that
	 * it has not accepted.
	 */
	bool		stranger;

	uint64_t	challenge;		/* not on the wire; with "stranger", the nonce
								 * for a PROBE in return */

	uint64_t	term;			/* sender's durable term */

	/*
	 * The term that the message is about.  For PRE_VOTE and its reply, that
	 * is the proposed term; for VOTE and its reply, the term of the vote; for
	 * HEARTBEAT, ACK and REJECT, the heartbeat's term; for TIMEOUT_NOW and
	 * RESIGN, the term that ends.
	 */
	uint64_t	subject_term;

	/*
	 * Matches a reply to its request.  It identifies the candidacy in
	 * PRE_VOTE and VOTE, the challenge in PROBE, and the query in TERM_QUERY.
	 */
	uint64_t	nonce;

	uint64_t	round;			/* HEARTBEAT, ACK: round of heartbeats, from 1 */

	/*
	 * In an ACK, for how long after processing the heartbeat the sender will
	 * vote for no other node.  In a HEARTBEAT, the leader's own promise, for
	 * information.  In a refusal, the time left of the promise or the
	 * abstention that forbids the vote.
	 */
	uint64_t	promise_ns;

	int32_t		rank;			/* HEARTBEAT: addressee's rank as successor,
								 * from 0, or RAFT_NO_RANK */
	uint32_t	rank_epoch;		/* HEARTBEAT: grows whenever ranks change */
	uint64_t	rank_delay_ns;	/* HEARTBEAT: delay between the timers of two
								 * consecutive ranks */
	int32_t		token_leader;	/* PRE_VOTE, VOTE with RAFT_FLAG_HAS_TOKEN:
								 * the leader that has released its voters */
	uint64_t	token_term;		/* the term in which token_leader led */

	/*
	 * In RESIGN and TIMEOUT_NOW, the node that is to campaign; in a
	 * HEARTBEAT, the node that would if the leader resigned now.  May be
	 * RAFT_NO_NODE.
	 */
	int32_t		successor;

	int32_t		known_leader;	/* leader that the sender knows of, or none */
	uint64_t	known_leader_term;	/* the term of known_leader, or 0 */
	uint64_t	generation;		/* sender's durable generation */
	uint64_t	generation_seen;	/* greatest generation of the addressee's
									 * record that the sender has seen */

	/*
	 * Like generation_seen, but counting only what was seen before the
	 * addressee's present session; 0 if nothing was.
	 */
	uint64_t	former_generation_seen;

	RaftStanding standing;		/* sender's standing */
	RaftRole	role;			/* sender's role, for information */
	uint8_t		flags;			/* RAFT_FLAG_... */
	RaftRefusal refusal;		/* PRE_VOTE_REPLY, VOTE_REPLY */
	uint64_t	storage_ns;		/* sender's smoothed time to make state
								 * durable, for information */
	int32_t		priority;		/* sender's priority, 0 ... 1000; 0: never
								 * leads */

	/*
	 * The state of the sender's data.  STANDBY means that the sender could
	 * lead, and NONE that its RaftConfig.failover is off.
	 */
	RaftDataState data_state;

	/*
	 * For a candidate or a primary, the end of its WAL; for other nodes, the
	 * position by which they vote.  All zero if not known.
	 */
	RaftPosition position;

	uint16_t	advertised_port;	/* sender's PostgreSQL port; carried, not
									 * interpreted */
	uint8_t		proves_streams; /* sender's RaftConfig.proves_streams;
								 * carried, not interpreted */
	uint64_t	database;		/* sender's RaftConfig.database */

	/*
	 * In an ACK, the bytes before "position" that are not replayed yet, up to
	 * UINT32_MAX.  The caller sets this; older versions send 0.
	 */
	uint32_t	replay_backlog;

	/*
	 * The cluster ID and the stamp of the sender's membership.  Unless that
	 * is stored, stamps and incarnations are zero.
	 */
	uint64_t	cluster_id;
	RaftStamp	stamp;
	uint64_t	incarnation;	/* sender's own incarnation, whatever the
								 * membership says */

	/*
	 * The addressee's incarnation according to the sender's membership.  The
	 * generations seen refer to this incarnation.
	 */
	uint64_t	to_incarnation;

	bool		is_witness;		/* sender's RaftConfig.is_witness */
	bool		is_restored;	/* "position" is the end of the sender's WAL,
								 * but it does not vote by that */
	bool		offers_membership;	/* not on the wire; the caller is to send
									 * raft_membership() first */

	/*
	 * Not on the wire.  Before it feeds an ACK, the caller sets this to the
	 * position that the sender's incarnation has confirmed through its WAL
	 * stream, or 0.
	 */
	uint64_t	confirmed_lsn;

	/*
	 * The remaining fields belong to the caller.  The core sends them as
	 * zero, and reads only of_follower.misfit.
	 */
	uint32_t	commit_distance;	/* HEARTBEAT: 1 + the bytes by which the
									 * commit position is behind "position";
									 * 0: not known */
	uint32_t	wal_digest;		/* TERM_REPORT: digest of the WAL before
								 * "position", or 0; see pipeline/bootstrap.h */
	uint8_t		wal_origin;		/* TERM_REPORT: a WalOrigin */
	uint8_t		conflict;		/* TERM_REPORT: a WalConflict */
	uint8_t		conflict_node;	/* the node with which the sender has that
								 * conflict */
	uint8_t		conditions;		/* all but TERM_REPORT: CONDITION_... */
	uint8_t		refused_by;		/* all but TERM_REPORT: 1 + a node at which
								 * the sender cannot log in, or 0 */
	bool		reads_reports;	/* all but HEARTBEAT; see wire/value_report.h */
	uint8_t		login_round;	/* HEARTBEAT, ACK: number of a login check; 0:
								 * none */
	RaftLeaderReport of_leader; /* HEARTBEAT, RESIGN, TIMEOUT_NOW */
	RaftFollowerReport of_follower; /* ACK */
	RaftRestartReport restart;	/* HEARTBEAT, RESIGN, TIMEOUT_NOW, ACK */
} RaftMessage;

/* The "record": the state that must survive every crash, which is written atomically. */
typedef struct RaftDurable
{
	uint64_t	term;			/* never goes back */
	int32_t		vote;			/* in this term: node id, RAFT_VOTE_NONE or
								 * RAFT_VOTE_SPOILED */
	uint64_t	max_promise_ns; /* longest promise that may be in force */
	uint64_t	generation;		/* grows with each record that is written */
	RaftStanding standing;

	/*
	 * For each other node, the greatest generation of its record that this
	 * node had seen at the time of this write, or 0.
	 */
	uint64_t	peer_generation[RAFT_MAX_NODES];

	RaftDataMark data_mark;
	uint64_t	incarnation;	/* 0 until the node starts afresh under a
								 * stored membership */

	/*
	 * If the membership is not a stored one, raft_init() takes only the
	 * cluster ID and the addresses from it.
	 */
	RaftMembership membership;
} RaftDurable;

/* Settings that may change while the node runs. */
typedef struct RaftTimings
{
	uint64_t	heartbeat_interval_ns;	/* >= 1 ms */

	/*
	 * At least 5 heartbeat intervals.  The promise, which is 1.5 intervals
	 * shorter, must not exceed RAFT_MAX_PROMISE_NS.
	 */
	uint64_t	election_timeout_min_ns;

	uint64_t	election_timeout_max_ns;	/* > election_timeout_min_ns */
	uint32_t	max_clock_drift_ppm;	/* bound on the clocks' rate error, 0
										 * ... 200000 */
	int32_t		priority;		/* 0 ... 1000; 0: never leads, still votes */
} RaftTimings;

typedef struct RaftConfig
{
	int32_t		node_id;		/* below node_count, if the membership comes
								 * from the setting */

	/*
	 * Number of nodes in pg_leader.cluster, up to RAFT_MAX_NODES.  With 0,
	 * the node is amnesiac and waits for a membership.  A stored membership
	 * overrides this.
	 */
	int32_t		node_count;

	uint64_t	session;		/* identifies this start of the node: random,
								 * not 0 */
	uint16_t	advertised_port;	/* sent with each message */
	RaftTimings timings;

	/*
	 * True if the leader is the primary of a replicated database.  Nodes that
	 * differ in this do not elect each other.
	 */
	bool		failover;

	/*
	 * With failover, a leader that accepts no writes yet resigns after this
	 * time without progress.  Must be greater than 0.
	 */
	uint64_t	promotion_timeout_ns;

	/*
	 * With failover, identifies the database of which this node has a copy.
	 * Nodes of different databases do not elect each other.
	 */
	uint64_t	database;

	/*
	 * Nonzero if a standby of this server has to prove which node it is, and
	 * if this server can give such a proof itself.  Sent with each message.
	 */
	uint8_t		proves_streams;

	/*
	 * The next three apply with failover.  They are zero when the algorithm
	 * log of a version without these rules is replayed.
	 */

	/*
	 * A promoted leader that only lacks standbys does not resign unless it
	 * has a successor.
	 */
	bool		waits_for_standbys;

	/*
	 * Nor does it resign if the others could not elect that successor, or if
	 * the previous promotion has failed too.
	 */
	bool		limits_promotions;

	uint64_t	cold_start_wait_ns; /* how long a node that has just started
									 * waits for one with newer data */

	/*
	 * If the node resigned for a stall before this start, the time until
	 * which it does not campaign while the others could elect a leader
	 * without it; otherwise 0.
	 */
	uint64_t	yields_until_ns;

	bool		is_witness;		/* the node has no data, and the core never
								 * asks for its position */

	/*
	 * Enables the rules for slow disks and lossy links
	 * (docs/internals/correctness.md, "Slow disks and links").  False only
	 * when the algorithm log of a version without these rules is replayed.
	 */
	bool		tolerates_delays;

	/*
	 * The answer to a probe counts although the probe has been repeated.
	 * False only when the algorithm log of version 0.5 or older is replayed.
	 */
	bool		accepts_late_answers;
} RaftConfig;

/* Result of raft_init() and raft_step(). */
typedef enum RaftResult
{
	RAFT_OK = 0,
	RAFT_DROPPED,				/* the message or membership was refused; see
								 * RaftCounters.dropped */
	RAFT_NOT_DRAINED,			/* state waits to be made durable: drain first */
	RAFT_INVALID,				/* arguments out of range; nothing was changed */
	RAFT_NOT_LEADER,			/* step down, transfer, promote: this node
								 * does not lead, or not with a lease */
	RAFT_NOT_AMNESIAC,			/* forget state: this node has not lost its
								 * state */

	/*
	 * Transfer: the requested node cannot take over now, because it has not
	 * acknowledged a recent heartbeat, abstains, has priority 0, or lacks
	 * WAL.
	 */
	RAFT_NOT_ELIGIBLE,

	RAFT_BUSY,					/* request: not now; ask again */
	RAFT_REFUSED				/* request: raft_objection() says why */
} RaftResult;

/* Why a role or the known leader changed. */
typedef enum RaftReason
{
	RAFT_REASON_NONE = 0,
	RAFT_REASON_START,			/* the node started */
	RAFT_REASON_ELECTED,		/* a majority voted for this node */
	RAFT_REASON_HEARTBEAT,		/* a leader's heartbeat was heard */
	RAFT_REASON_ELECTION_TIMEOUT,	/* nothing was heard of the leader */
	RAFT_REASON_RESIGNED,		/* the leader resigned */
	RAFT_REASON_QUORUM_LOST,	/* the leader's lease ran out */
	RAFT_REASON_NO_LEASE,		/* elected, but no majority acknowledged */
	RAFT_REASON_HIGHER_TERM,	/* a higher term was met */
	RAFT_REASON_ROUND_FAILED,	/* no majority answered in time */
	RAFT_REASON_STEP_DOWN,		/* an operator asked the leader to step down */
	RAFT_REASON_SHUTDOWN,		/* the server stops */
	RAFT_REASON_STORAGE,		/* state could not be made durable */
	RAFT_REASON_AMNESIA,		/* the node's state is lost */
	RAFT_REASON_INVARIANT,		/* another node claims to lead in the same
								 * term */
	RAFT_REASON_TRANSFER,		/* an operator named another leader */
	RAFT_REASON_TAKES_PART,		/* the node's state is known, or can be
								 * written, again */
	RAFT_REASON_NOT_WRITABLE,	/* elected, but accepted no writes in time */
	RAFT_REASON_DATA,			/* the node's data no longer allows it to lead */
	RAFT_REASON_STALLED,		/* see raft_is_stalled() */
	RAFT_REASON_UNHEALTHY,		/* the node's server cannot serve clients */
	RAFT_REASON_MEMBERSHIP,		/* the node has taken another membership */
	RAFT_REASON_LAST = RAFT_REASON_MEMBERSHIP
} RaftReason;

/* Why a node became amnesiac. */
typedef enum RaftAmnesia
{
	RAFT_AMNESIA_NONE = 0,
	RAFT_AMNESIA_RECORD,		/* the record handed to raft_init says so */
	RAFT_AMNESIA_ROLLED_BACK,	/* a peer has seen a greater generation */
	RAFT_AMNESIA_LEFT_BEHIND	/* a peer is two or more steps ahead in the
								 * bootstrap */
} RaftAmnesia;

typedef enum RaftEventType
{
	RAFT_EVENT_ROLE = 1,		/* role changed */
	RAFT_EVENT_LEADER,			/* known leader changed */
	RAFT_EVENT_LEASE_BEGUN,		/* this leader's lease began */
	RAFT_EVENT_STANDING,		/* standing changed */
	RAFT_EVENT_SILENCE_ENDED,	/* the restarted node no longer abstains */
	RAFT_EVENT_VOTE,			/* this node voted for another */
	RAFT_EVENT_INVARIANT,		/* another node claims to lead in our term */
	RAFT_EVENT_STORAGE_FAILED,	/* state could not be made durable */
	RAFT_EVENT_STORAGE_BACK,	/* state can be made durable again */
	RAFT_EVENT_LEASE_LAPSED		/* A primary's lease ran out. The node remains
								 * the leader, and LEASE_BEGUN follows when it
								 * has a lease again. */
} RaftEventType;

/* A change that is worth logging.  Events are returned in the order in which they happened. */
typedef struct RaftEvent
{
	RaftEventType type;
	uint64_t	at_ns;
	uint64_t	term;			/* the node's term, which is durable or about
								 * to be */
	RaftRole	old_role;		/* ROLE: the role before the change */
	RaftRole	role;			/* ROLE: the new role; otherwise the present
								 * role */
	int32_t		old_leader;		/* LEADER: the leader before the change */
	int32_t		leader;			/* LEADER: the new leader; otherwise the
								 * present leader */
	int32_t		acting_leader;	/* the present RaftView.acting_leader */
	int32_t		other;			/* VOTE: the candidate; INVARIANT: the other
								 * leader; else RAFT_NO_NODE */
	RaftStanding standing;
	RaftReason	reason;
	RaftAmnesia amnesia;		/* STANDING: the reason, if the node became
								 * amnesiac */
} RaftEvent;

/* Statistics since raft_init(). */
typedef struct RaftCounters
{
	uint64_t	pre_votes_begun;
	uint64_t	elections_begun;
	uint64_t	elections_won;

	/*
	 * Candidacies that ended without a win.  Those lost, those won and the
	 * one under way add up to those begun.
	 */
	uint64_t	elections_lost;

	uint64_t	candidacies_failed; /* candidacies and pre-candidacies without
									 * a majority in time */
	uint64_t	votes_granted;
	uint64_t	votes_refused;	/* for whatever reason; likewise
								 * pre_votes_refused */
	uint64_t	votes_refused_for[RAFT_REFUSAL_LAST + 1];	/* by RaftRefusal */
	uint64_t	pre_votes_granted;
	uint64_t	pre_votes_refused;
	uint64_t	pre_votes_refused_for[RAFT_REFUSAL_LAST + 1];
	uint64_t	heartbeats_sent;
	uint64_t	heartbeats_acknowledged;	/* acknowledgements counted */
	uint64_t	lease_lapses;
	uint64_t	leader_changes; /* changes of the known leader */
	uint64_t	dropped;		/* messages refused */
	uint64_t	outbox_full;	/* messages lost as the outbox was full */
	uint64_t	events_lost;	/* events lost because the caller did not
								 * fetch them */
	uint64_t	clock_went_back;
	uint64_t	invariants_broken;
	uint64_t	persist_failures;
} RaftCounters;

/* The phase of a leader's change of the membership; see membership_change.c. */
typedef enum RaftChangePhase
{
	RAFT_CHANGE_NONE = 0,
	RAFT_CHANGE_READS_WAL,
	RAFT_CHANGE_CATCHES_UP,
	RAFT_CHANGE_SETTLES
} RaftChangePhase;

/* The outcome of the last request that a leader has accepted with RAFT_OK. */
typedef enum RaftOutcome
{
	RAFT_OUTCOME_NONE = 0,
	RAFT_OUTCOME_PENDING,
	RAFT_OUTCOME_DONE,			/* the new membership is settled, and will
								 * stay */
	RAFT_OUTCOME_FAILED,		/* the change was abandoned, and will not
								 * happen */
	RAFT_OUTCOME_UNKNOWN		/* the membership was stored, but the
								 * leadership ended before it settled */
} RaftOutcome;

/* A snapshot of the node's own state. */
typedef struct RaftView
{
	RaftRole	role;
	RaftReason	role_reason;	/* reason for the last change of role or
								 * leader */
	uint64_t	since_ns;		/* time of the last change of role or leader */
	uint64_t	term;			/* durable */
	int32_t		vote;			/* durable */
	uint64_t	generation;		/* durable */
	uint64_t	max_promise_ns; /* durable */
	RaftStanding standing;		/* durable */
	RaftAmnesia amnesia;
	int32_t		leader_id;		/* leader that this node follows, or itself
								 * when it leads, else RAFT_NO_NODE */

	/*
	 * The term of leader_id, or 0 if there is no leader.  It equals "term"
	 * except on a node that is not a MEMBER.
	 */
	uint64_t	leader_term;

	int32_t		acting_leader;	/* same as leader_id, except that this node
								 * counts only while it holds a lease */
	int32_t		reported_leader_id; /* the leader that peers report while this
									 * node hears none, or RAFT_NO_NODE */
	uint64_t	reported_leader_term;
	uint64_t	lease_term;		/* term of lease_end_ns, 0: no lease */

	/*
	 * The end of the lease, or 0 if there is none.  A time in the past means
	 * that a primary's lease has lapsed, and may begin again.
	 */
	uint64_t	lease_end_ns;

	bool		abstains;		/* restarted: neither votes nor campaigns */
	uint64_t	abstains_until_ns;
	bool		awaits_successor;	/* has resigned, and waits for another
									 * node to lead */
	bool		storage_failed;
	uint64_t	forget_at_ns;	/* when a requested FORGET_STATE will be
								 * carried out; 0 if none is requested */
	int32_t		quorum;			/* a majority of voters and witnesses */
	int32_t		granted_count;	/* candidates: grants so far, with its own */

	/*
	 * The earliest time at which an amnesiac node can be readmitted by asking
	 * its peers; 0 if it is not amnesiac, or if asking cannot help (N = 1).
	 */
	uint64_t	recover_at_ns;

	int32_t		rank;			/* followers: place in the order of
								 * successors, from 0, or RAFT_NO_RANK */
	uint64_t	rank_delay_ns;	/* from one rank's timer to the next one's */
	int32_t		successor;		/* leaders: the node that would take over, or
								 * RAFT_NO_NODE */

	/*
	 * How long a candidacy waits for slow voters; 0 if the node has not
	 * campaigned since it last knew a leader.
	 */
	uint64_t	vote_wait_ns;

	uint64_t	slow_write_ns;	/* time that a leader adds to its waits for
								 * standbys; 0 unless its disk is slow */
	RaftTimings timings;		/* the settings in force */
	uint64_t	promise_ns;		/* length of the promise that this node makes
								 * with each ACK */
	uint64_t	promised_until_ns;	/* 0: no promise in force */
	int32_t		promised_to;	/* the leader to which that promise was made,
								 * or RAFT_NO_NODE */

	/*
	 * These fields describe the durable membership, which raft_membership()
	 * returns.
	 */
	uint64_t	cluster_id;
	RaftStamp	stamp;
	int32_t		node_count;
	bool		is_paused;
	uint64_t	incarnation;	/* this node's own incarnation */
	RaftNodeRole node_role;		/* NONE also while the membership names
								 * another incarnation */
	RaftChangePhase change;		/* leaders: phase of the change under way */
	RaftOutcome outcome;
	uint32_t	commit_epoch;	/* changes with raft_commit_rule() */

	/* The remaining fields apply only with RaftConfig.failover. */
	RaftData	data;			/* as last fed to the core */
	RaftDataMark data_mark;		/* durable */
	bool		is_restored;	/* the node's state or data is a copy; see
								 * restore.c */

	/*
	 * While there is no leader, the running node that an operator should
	 * force, or RAFT_NO_NODE if some running node has no final position.
	 */
	int32_t		newest_node;

	RaftAckTarget confirms;		/* the leader whose records this standby may
								 * confirm */

	/*
	 * The timeline to which this leader is to be promoted, or 0 if it must
	 * not be promoted now.  The caller has to feed PROMOTE first.
	 */
	uint64_t	promote_to;

	bool		must_stop;		/* the server runs as a primary, but the node
								 * no longer leads */

	/*
	 * If this node leads only until another one can, the node that is now
	 * ready to take over; otherwise RAFT_NO_NODE.
	 */
	int32_t		hand_over_to;

	/*
	 * The node for which this one delays its campaign, or RAFT_NO_NODE. After
	 * a cold start, it is one that may have newer data.  After a resignation
	 * for a stall, it is a standby without newer data.
	 */
	int32_t		defers_to;

	uint64_t	defers_until_ns;	/* the latest end of that delay */
} RaftView;

/* A snapshot of what the node knows about one peer. */
typedef struct RaftPeerView
{
	uint64_t	session;		/* the peer's accepted session; 0: none yet */
	uint64_t	last_heard_ns;	/* 0: not heard since this node started */
	uint64_t	round_trip_ns;	/* smoothed; 0: not measured */

	/*
	 * The latest single measurement of the round trip to the peer, by a probe
	 * or a heartbeat; 0 if there is none.
	 */
	uint64_t	last_round_trip_ns;

	/*
	 * When the answer to that measurement came, which proves that the peer
	 * heard this node shortly before; 0 if none has come since this node
	 * started.
	 */
	uint64_t	measured_ns;

	uint64_t	term;			/* as last reported by the peer */
	RaftRole	role;			/* as last reported by the peer */
	RaftStanding standing;		/* as last reported by the peer */
	int32_t		priority;		/* as last reported by the peer; -1: never
								 * heard */
	int32_t		known_leader;	/* as last reported by the peer, or
								 * RAFT_NO_NODE */
	uint64_t	known_leader_term;
	bool		abstains;		/* as last reported by the peer */
	bool		ranks_last;		/* as last reported by the peer */
	uint64_t	acknowledged_ns;	/* leaders: when the newest acknowledged
									 * round was sent; 0: none */
	uint64_t	expiry_ns;		/* leaders: end of this voter's share of the
								 * lease; 0: none */
	RaftRefusal refusal;		/* the peer's answer to the latest candidacy */
	bool		granted;		/* the peer granted the latest candidacy */
	uint64_t	generation;		/* greatest generation seen of the peer's
								 * record; 0: none */
	uint16_t	advertised_port;	/* 0: never heard */
	uint8_t		proves_streams; /* as last reported by the peer */
	bool		awaited;		/* this node is bootstrapping or amnesiac, and
								 * waits for the peer's report */
	int32_t		rank;			/* leaders: the rank last sent to the peer, or
								 * RAFT_NO_RANK */
	bool		is_eligible;	/* leaders: the peer could take over now, even
								 * if it has no rank yet */
	RaftDataState data_state;	/* as last reported by the peer */
	RaftPosition position;		/* as last reported by the peer */
	uint32_t	replay_backlog; /* from the peer's last ACK */
	uint64_t	still_since_ns; /* primaries: when the peer last received WAL,
								 * or had all of it */
	uint64_t	replayed_ns;	/* primaries: when the peer last replayed WAL
								 * while it received none; 0: never */
	bool		differs;		/* the peer was heard, and its
								 * RaftConfig.failover differs */
	bool		is_other_database;	/* the peer was heard, and its
									 * RaftConfig.database differs */
	RaftNodeRole node_role;		/* NONE also if the peer's incarnation is not
								 * the one in the membership */
	RaftStamp	stamp;			/* as last reported by the peer; likewise the
								 * next two */
	uint64_t	incarnation;
	bool		is_witness;
	bool		is_restored;	/* as in RaftView; false unless the peer is
								 * heard */
} RaftPeerView;

/* What can be fed into a node. */
typedef enum RaftInputType
{
	RAFT_INPUT_MESSAGE = 0,		/* authenticated, and of an accepted session;
								 * or a PROBE */
	RAFT_INPUT_TICK,			/* time has passed; extra ticks do no harm */

	/*
	 * The result of the write that raft_ready() asked for.  RAFT_INVALID is
	 * returned if no write was asked for.
	 */
	RAFT_INPUT_PERSISTED,
	RAFT_INPUT_PERSIST_FAILED,

	/*
	 * Ends the lease permanently, releases the voters from their promises,
	 * and names a successor (docs/internals/correctness.md, "Resignation and
	 * transfer").
	 */
	RAFT_INPUT_STEP_DOWN,

	/*
	 * Hands leadership over to the given node (Raft thesis, 3.10).  This is
	 * like STEP_DOWN, except that the caller chooses the successor.
	 * RAFT_NOT_ELIGIBLE changes nothing.  Once begun, a transfer cannot be
	 * undone: if the successor fails, some node, perhaps this one, wins a
	 * later term.
	 */
	RAFT_INPUT_TRANSFER,

	/*
	 * Readmits an amnesiac node at the request of an operator, who accepts
	 * the risk that the lost state mattered (docs/internals/correctness.md,
	 * "Lost state").  This takes effect when RAFT_MAX_PROMISE_NS has passed
	 * since the start, at RaftView.forget_at_ns.
	 */
	RAFT_INPUT_FORGET_STATE,

	/* Changes the settings.  RAFT_INVALID changes nothing. */
	RAFT_INPUT_RECONFIGURE,

	/*
	 * With RaftConfig.failover (docs/internals/correctness.md, "Data"):
	 * reports the state and the WAL position of the server's data.  The
	 * caller feeds this whenever the state changes, and when raft_asks_data()
	 * is true.
	 */
	RAFT_INPUT_DATA,

	/*
	 * Asks whether the server may be promoted.  The server requests promotion
	 * after RAFT_OK, and remains a standby after RAFT_NOT_LEADER.  It must
	 * have stopped receiving WAL, and passes its final position; otherwise a
	 * record of a later leader could end up below the records of this one.
	 */
	RAFT_INPUT_PROMOTE,

	/*
	 * Marks the data, because it is about to be rewound or replaced, or was
	 * found to be lost or old.  No byte of the data may change until
	 * RaftView.data_mark is set, which means that the mark is durable.  If
	 * the write fails, the caller feeds this again.  RAFT_INVALID is returned
	 * on a primary.
	 */
	RAFT_INPUT_MARK_DATA,

	/*
	 * RENEW begins a renewal of the record, and is RAFT_INVALID unless
	 * raft_wants_renewal().  RENEWED reports that the latest renewal is
	 * durable.  Nothing is fed for a renewal that has failed.
	 */
	RAFT_INPUT_RENEW,
	RAFT_INPUT_RENEWED,

	/*
	 * Reports that a leader that accepts no writes yet has made progress,
	 * which restarts RaftConfig.promotion_timeout_ns.
	 */
	RAFT_INPUT_PROGRESS,

	/*
	 * Makes a primary that has stopped writing WAL resign in favor of the
	 * given node.  This is like TRANSFER, except that the caller gives the
	 * reason.  If the successor has yet to report the last record, the result
	 * is RAFT_NOT_ELIGIBLE, and a heartbeat asks for that report at once.
	 */
	RAFT_INPUT_SWITCHOVER,

	/*
	 * Offers a stored membership that was received whole and authenticated;
	 * its sender needs no accepted session.  RAFT_DROPPED means that the
	 * membership is not newer, or is not meant for this node.
	 */
	RAFT_INPUT_MEMBERSHIP,

	/*
	 * An operator's request to change the membership.  After RAFT_OK, a new
	 * cluster is written at once, unless a force first waits for the
	 * surviving nodes.  For all other requests, RaftView.outcome gives the
	 * outcome.
	 */
	RAFT_INPUT_REQUEST,

	/*
	 * Reports that a peer has answered an offer of the membership from a
	 * cluster that has replaced this one; see force.c.
	 */
	RAFT_INPUT_DEPARTURE,

	/*
	 * Reports that time has passed during a write; allowed only if
	 * raft_keeps_alive().  With failover, a leader also passes its current
	 * WAL position.
	 */
	RAFT_INPUT_KEEP_ALIVE
} RaftInputType;

typedef enum RaftRequestKind
{
	RAFT_REQUEST_FOUND = 0,		/* create a cluster of this node alone, at
								 * "address" */
	RAFT_REQUEST_FORCE,			/* the same, giving up the node's present
								 * cluster */

	/* The remaining requests go to the leader. */
	RAFT_REQUEST_STORE,			/* store the membership of pg_leader.cluster
								 * permanently */
	RAFT_REQUEST_ADD,			/* add "node_id", from membership_free_id(),
								 * with "address" and "role" */
	RAFT_REQUEST_ALTER,			/* change "node_id"; address 0 keeps the
								 * address, role NONE removes the node */
	RAFT_REQUEST_MIN_COPIES,
	RAFT_REQUEST_PAUSE,
	RAFT_REQUEST_RESUME			/* This may also go to a voter that has no
								 * leader. That voter returns RAFT_BUSY,
								 * campaigns, and ends the pause if it wins. */
} RaftRequestKind;

typedef struct RaftRequest
{
	RaftRequestKind kind;
	int32_t		node_id;
	uint64_t	address;
	RaftNodeRole role;
	int32_t		min_copies;
} RaftRequest;

/*
 * For a force, a node counts as running if it was heard within this time,
 * which covers three probes.
 */
#define RAFT_LISTENING_NS	UINT64_C(3000000000)

/* Why RAFT_REQUEST_FORCE is unnecessary, or would lose more data than it has to. */
typedef enum RaftForceObstacle
{
	RAFT_FORCE_FREE = 0,
	RAFT_FORCE_LEADER,
	RAFT_FORCE_MAJORITY,		/* the running nodes can elect a leader */
	RAFT_FORCE_UNKNOWN_DATA,	/* this and the next two concern the data of
								 * another running node */
	RAFT_FORCE_OTHER_DATABASE,
	RAFT_FORCE_NEWER_DATA,
	RAFT_FORCE_OTHER_FORCE,		/* a running node is about to create a cluster */
	RAFT_FORCE_REPLACED			/* a running node has left for a new cluster */
} RaftForceObstacle;

typedef struct RaftSwitchover
{
	int32_t		successor;
	RaftReason	reason;			/* TRANSFER, STEP_DOWN, UNHEALTHY or SHUTDOWN */
} RaftSwitchover;

typedef struct RaftInput
{
	RaftInputType type;
	uint64_t	now_ns;
	uint64_t	draw;			/* a random number */
	union
	{
		RaftMessage message;	/* MESSAGE */
		uint64_t	storage_ns; /* PERSISTED: how long the write took */
		RaftReason	reason;		/* STEP_DOWN: STEP_DOWN, SHUTDOWN, STORAGE,
								 * STALLED or UNHEALTHY */
		int32_t		successor;	/* TRANSFER */
		RaftSwitchover switchover;	/* SWITCHOVER */
		RaftTimings timings;	/* RECONFIGURE */
		RaftData	data;		/* DATA, KEEP_ALIVE; PROMOTE: a standby's */
		const RaftMembership *membership;	/* MEMBERSHIP */
		RaftRequest request;	/* REQUEST */
		int32_t		departed;	/* DEPARTURE: the peer */
	}			of;
} RaftInput;

typedef struct RaftNode RaftNode;

/* Returns the number of bytes that the caller must provide for a RaftNode, aligned for uint64_t. */
extern size_t raft_node_size(void);

/*
 * Returns NULL if the settings are valid, or else a constant English phrase
 * that names the rule they break.
 */
extern const char *raft_check_timings(const RaftTimings *timings);

/* Returns the length of the promise that a node with these settings makes. */
extern uint64_t raft_promise_ns(const RaftTimings *timings);

/*
 * Returns the part of a promise on which a leader may rely: its length less
 * the drift and the granularity of the two clocks
 * (docs/internals/correctness.md, "The lease").
 */
extern uint64_t raft_usable_promise_ns(uint64_t promise_ns,
									   uint32_t max_clock_drift_ppm);

/*
 * Initializes a node from its durable state.  "confirmed" says that this state
 * is what is on disk.  If false, it is the first record of a new or amnesiac
 * node, and raft_ready() asks for it to be written before anything else.
 * Returns RAFT_INVALID if the configuration or the state is out of range.
 */
extern RaftResult raft_init(RaftNode *node, const RaftConfig *config,
							const RaftDurable *durable, bool confirmed,
							uint64_t now_ns, uint64_t draw);

/*
 * Feeds one input to the node, such as a message, a tick, an operator's
 * request or the result of a write.  All input goes through this function.
 */
extern RaftResult raft_step(RaftNode *node, const RaftInput *input);

/* Returns the time at which the next TICK is due, or UINT64_MAX if none is. */
extern uint64_t raft_next_deadline(const RaftNode *node);

/*
 * Does the next decision depend on the server's WAL position?  If so, the
 * caller first makes sure that the standby confirms WAL only to
 * RaftView.confirms, then reads the position, and feeds DATA.  The order
 * matters: WAL that was confirmed after the reading would be missing from the
 * position.
 */
extern bool raft_asks_data(const RaftNode *node);

/*
 * Returns true, and fills in the record, if state must be made durable.  The
 * caller writes the whole record, and feeds PERSISTED or PERSIST_FAILED with
 * the time after the write.
 */
extern bool raft_ready(const RaftNode *node, RaftDurable *durable);

/*
 * Can the lease be kept alive while the record of raft_ready() is being
 * written?  If so, the caller may feed KEEP_ALIVE, and any message for which
 * raft_is_keep_alive() is true.  After each it drains the node with steps 1, 4
 * and 5 at the top of this file.  Other messages have to wait for the end of
 * the write.
 */
extern bool raft_keeps_alive(const RaftNode *node);
extern bool raft_is_keep_alive(const RaftNode *node, const RaftMessage *message);

/*
 * Is it time to renew the record (docs/internals/correctness.md, "Restored snapshots")?  If
 * no renewal is under way, the caller then feeds RENEW, fetches the record with
 * raft_renewal() at once, and has it written while the node goes on.  A record
 * that raft_ready() asks for meanwhile must reach the disk after it.
 */
extern bool raft_wants_renewal(const RaftNode *node);
extern void raft_renewal(const RaftNode *node, RaftDurable *durable);

/*
 * Fetches the oldest message to be sent.  Returns false if there is none, or
 * if its state is not durable yet.
 */
extern bool raft_next_message(RaftNode *node, RaftMessage *message);

/*
 * Builds, from a leader's heartbeat, a resignation for the same peer and term.
 * The process that sends heartbeats keeps this message ready, and sends it
 * when the server exits.  It does so without consulting the core, after
 * revoking the lease permanently.
 */
extern void raft_exit_resignation(const RaftMessage *heartbeat, RaftMessage *resign);

/* Fetches the oldest event.  Returns false if there is none. */
extern bool raft_next_event(RaftNode *node, RaftEvent *event);

extern void raft_view(const RaftNode *node, RaftView *view);

/* Returns the durable membership.  The pointer stays valid as long as the node does. */
extern const RaftMembership *raft_membership(const RaftNode *node);

/*
 * Fills in the rule by which this leader's commits are counted.  When the
 * leadership ends, the caller keeps the last rule in force.
 */
extern void raft_commit_rule(const RaftNode *node, RaftCommitRule *rule);

/*
 * Returns a constant sentence that says why a well-formed request would be
 * RAFT_REFUSED, or NULL if it would not.
 */
extern const char *raft_objection(const RaftNode *node, const RaftRequest *request);

/*
 * Returns the first obstacle to a force, and sets *node_id to the node
 * concerned, or to RAFT_NO_NODE.
 */
extern RaftForceObstacle raft_force_obstacle(const RaftNode *node, int32_t *node_id);

/*
 * Fills in the view of a peer, or of this node itself.  Returns false if
 * peer_id is out of range.
 */
extern bool raft_peer_view(const RaftNode *node, int32_t peer_id,
						   RaftPeerView *view);

/*
 * Is this a primary that can commit nothing, while the other nodes could?
 * That is so if a majority of all nodes answers its heartbeats but has
 * neither received nor replayed any WAL for timeout_ns.  Only standbys that
 * have reached "needed" count.  The caller then feeds STEP_DOWN with
 * RAFT_REASON_STALLED, and sets RaftConfig.yields_until_ns for the next start.
 */
extern bool raft_is_stalled(const RaftNode *node, uint64_t timeout_ns,
							const RaftPosition *needed);

/*
 * Likewise for a promoted leader that accepts no writes yet, if another one
 * might fare better.  "excused" has the standbys that do not count, because
 * their change of timeline may be what takes the time.
 */
extern bool raft_is_promotion_stalled(const RaftNode *node, uint64_t timeout_ns, const QuorumSet *excused);

/*
 * Could the other nodes elect a leader without this leader's vote?  Only a
 * successor that has reached "needed" counts.
 */
extern bool raft_is_replaceable(const RaftNode *node, const RaftPosition *needed);

/*
 * Might another leader find the standbys that this promoted one lacks?  If not, it must not resign for their
 * lack, however it has learned of that.
 */
extern bool raft_is_worth_another_promotion(const RaftNode *node);

/*
 * For an elected standby that still has own_backlog bytes to replay, returns
 * the node to which it should transfer leadership now so that writes resume
 * sooner, or RAFT_NO_NODE.  "is_stuck" means that its replay has stopped, so
 * that even a small backlog is too much.
 */
extern int32_t raft_quicker_successor(const RaftNode *node, RaftMisfit own_misfit, uint64_t own_backlog, bool is_stuck);

/*
 * For an elected standby with the given misfit, returns a better fitting node
 * for which it should delay its promotion, or RAFT_NO_NODE.  *is_ready is set
 * if leadership can be transferred to that node now.  Otherwise that node has
 * yet to answer or to receive the last WAL, and the caller must limit the
 * wait.
 */
extern int32_t raft_fitter_successor(const RaftNode *node, RaftMisfit own_misfit, bool *is_ready);

extern const RaftCounters *raft_counters(const RaftNode *node);

/*
 * Checks the invariants of the node's state.  Returns NULL, or a constant
 * phrase that names the broken one.
 */
extern const char *raft_check(const RaftNode *node);

/* These return constant words for logs and views, such as "follower" or "quorum lost". */
extern const char *raft_role_name(RaftRole role);
extern const char *raft_standing_name(RaftStanding standing);
extern const char *raft_message_type_name(RaftMessageType type);
extern const char *raft_refusal_name(RaftRefusal refusal);
extern const char *raft_reason_name(RaftReason reason);
extern const char *raft_amnesia_name(RaftAmnesia amnesia);

#endif							/* RAFT_H */
