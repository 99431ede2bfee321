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
 * How to drive it.  After raft_init() and after each raft_step() the caller
 * drains the node, in this order:
 *
 *	1. raft_view(): if the lease or "confirms" ended, publish that first; so
 *	   too raft_commit_rule(), if a leader's commit_epoch is new;
 *	2. raft_asks_data(): if it does, read how far the data has come, feed that,
 *	   and begin again at 1;
 *	3. raft_ready(): if something must be made durable, do so, feed what became
 *	   of it, and begin again at 1;
 *	4. raft_view(): publish it, raise the lease, let the standby confirm;
 *	5. raft_next_event() and raft_next_message() until they return false.
 *
 * While data is asked for, or something waits to be made durable,
 * raft_next_message() returns nothing and every other input is refused with
 * RAFT_NOT_DRAINED: a message that is sent before its state is durable cannot
 * be written with this interface.  The one exception is raft_keeps_alive().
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
 * Values of RaftDurable.vote beside a node id.  A spoiled vote: no vote may
 * be cast in this term, as the node cannot know whether it has cast one
 * already.
 */
#define RAFT_VOTE_NONE				(-1)
#define RAFT_VOTE_SPOILED			(-2)

/* Cap of the promises of all nodes. */
#define RAFT_MAX_PROMISE_NS			(UINT64_C(60) * 1000000000)

/* Terms at or above this one are never adopted. */
#define RAFT_TERM_LIMIT				(UINT64_C(1) << 63)

/* A term further ahead than this is taken for a forgery or a bit error. */
#define RAFT_TERM_JUMP_LIMIT		(UINT64_C(1) << 40)

/* How far raft_forget_state() jumps past every term that it has heard of. */
#define RAFT_FORGET_TERM_JUMP		1000

/*
 * The same with RaftConfig.failover, where terms are timelines: these have 32
 * bits, and each that is left out costs a history file on every node.
 */
#define RAFT_TIMELINE_LIMIT			(UINT64_C(1) << 32)
#define RAFT_TIMELINE_JUMP_LIMIT	1000
#define RAFT_FORGET_TIMELINE_JUMP	100

/* Rounds of heartbeats whose sending times the leader remembers. */
#define RAFT_ROUND_HISTORY			64

/* RaftMessage.rank of an addressee that has none. */
#define RAFT_NO_RANK				(-1)

/* Acknowledgements older than this many heartbeats do not make a successor. */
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
 * How far a node belongs to the cluster; durable.  All nodes take the first four
 * in lockstep (docs/internals/correctness.md, "Bootstrap"); only a MEMBER votes,
 * campaigns or acknowledges.  Values are part of the wire and file formats.
 */
typedef enum RaftStanding
{
	RAFT_NEW = 0,				/* declared new, knows nobody */
	RAFT_MET,					/* every other node is at least NEW */
	RAFT_READY,					/* every other node is at least MET */
	RAFT_MEMBER,
	RAFT_AMNESIAC				/* lost its state; counts as a dead node */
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
	RAFT_REFUSAL_PROMISED,		/* promised to hear nobody but its leader */
	RAFT_REFUSAL_LEADER,		/* is a leader with a valid lease */
	RAFT_REFUSAL_SILENT,		/* restarted not long ago */
	RAFT_REFUSAL_STORAGE,		/* cannot write its state */
	RAFT_REFUSAL_POSITION,		/* is further with the data */
	RAFT_REFUSAL_DATA,			/* does not know how far its data has come */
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
#define RAFT_FLAG_RANKS_LAST		0x10	/* sender has lost a lease, or
											 * resigned as its disk failed,
											 * not long ago; or its data is
											 * marked or foreign */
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
	uint64_t	to_session;		/* echo of the addressee's session; 0: not
								 * known to the sender yet */
	bool		stranger;		/* not on the wire: set by the receiver on a
								 * PROBE whose session it has not accepted */
	uint64_t	challenge;		/* not on the wire: with stranger, the nonce
								 * that a PROBE back to it must carry */

	uint64_t	term;			/* sender's durable term */
	uint64_t	subject_term;	/* the term that this is about: PRE_VOTE and
								 * its reply, the proposed one; VOTE and its
								 * reply, the one voted in; HEARTBEAT, ACK,
								 * REJECT, the heartbeat's; TIMEOUT_NOW,
								 * RESIGN, the one that ends */
	uint64_t	nonce;			/* PRE_VOTE, VOTE and replies: the candidacy;
								 * PROBE and reply: the challenge; TERM_QUERY
								 * and report: the query */
	uint64_t	round;			/* HEARTBEAT, ACK: round of heartbeats, from 1 */
	uint64_t	promise_ns;		/* ACK: for how long after processing the
								 * heartbeat its sender grants nobody else;
								 * HEARTBEAT: the leader's own promise, for
								 * information; refusals: what is left of the
								 * promise, or of the silence, that forbids
								 * the vote */
	int32_t		rank;			/* HEARTBEAT: addressee's rank as successor,
								 * from 0, or RAFT_NO_RANK */
	uint32_t	rank_epoch;		/* HEARTBEAT: grows whenever ranks change */
	uint64_t	rank_delay_ns;	/* HEARTBEAT: delta, from rank to rank */
	int32_t		token_leader;	/* PRE_VOTE, VOTE with RAFT_FLAG_HAS_TOKEN:
								 * the leader that has released its voters */
	uint64_t	token_term;		/* and the term in which it led */
	int32_t		successor;		/* RESIGN, TIMEOUT_NOW: who is to campaign;
								 * HEARTBEAT: who would, were the leader to
								 * resign now; or RAFT_NO_NODE */
	int32_t		known_leader;	/* leader that the sender knows of, or none */
	uint64_t	known_leader_term;	/* and its term, or 0 */
	uint64_t	generation;		/* sender's durable generation */
	uint64_t	generation_seen;	/* the greatest generation that the sender
									 * has seen of the addressee's */
	uint64_t	former_generation_seen; /* likewise, as far as it was seen of
										 * sessions before the addressee's
										 * present one, or 0 */
	RaftStanding standing;		/* sender's */
	RaftRole	role;			/* sender's, for information */
	uint8_t		flags;			/* RAFT_FLAG_... */
	RaftRefusal refusal;		/* PRE_VOTE_REPLY, VOTE_REPLY */
	uint64_t	storage_ns;		/* sender's smoothed time to make state
								 * durable, for information */
	int32_t		priority;		/* sender's, 0 ... 1000; 0: never leads */
	RaftDataState data_state;	/* sender's; STANDBY: it could lead.  NONE:
								 * its RaftConfig.failover is off */
	RaftPosition position;		/* a candidate's or primary's last record; by
								 * what others vote; all zero: not known */
	uint16_t	advertised_port;	/* sender's PostgreSQL port; carried, not
									 * interpreted */
	uint8_t		proves_streams; /* sender's; likewise */
	uint64_t	database;		/* sender's, RaftConfig.database */
	uint32_t	replay_backlog; /* ACK, set by the caller: bytes before
								 * "position" that are not replayed yet, up to
								 * UINT32_MAX; 0 from older versions */

	/*
	 * Of the sender's membership.  Zero, but for the cluster, unless it is
	 * stored.
	 */
	uint64_t	cluster_id;
	RaftStamp	stamp;
	uint64_t	incarnation;	/* sender's own, whatever the membership says */
	uint64_t	to_incarnation; /* addressee's by the membership; the
								 * generations seen are of that one */
	bool		is_witness;		/* sender's RaftConfig.is_witness */
	bool		is_restored;	/* "position" is where its WAL ends, and it
								 * does not vote by that */
	bool		offers_membership;	/* not on the wire: the caller sends
									 * raft_membership() ahead of this message */
	uint64_t	confirmed_lsn;	/* not on the wire: set by the caller on an
								 * ACK that it feeds, to what the stream of
								 * that incarnation has reported; 0: nothing */

	/* The caller's: the core sends them as zero, and does not read them. */
	uint32_t	commit_distance;	/* HEARTBEAT: 1 + the bytes by which the
									 * commit position is behind "position";
									 * 0: not known */
	uint32_t	wal_digest;		/* TERM_REPORT: of the WAL before "position";
								 * 0: none.  See pipeline/bootstrap.h */
	uint8_t		wal_origin;		/* TERM_REPORT: a WalOrigin */
	uint8_t		conflict;		/* TERM_REPORT: a WalConflict */
	uint8_t		conflict_node;	/* with which node the sender has it */
	uint8_t		conditions;		/* all but TERM_REPORT: CONDITION_... */
	uint8_t		refused_by;		/* likewise: 1 + a node at which the sender
								 * cannot log in; 0: none */
	uint8_t		login_round;	/* HEARTBEAT, ACK: of a login check; 0: none */
	RaftLeaderReport of_leader; /* HEARTBEAT, RESIGN, TIMEOUT_NOW */
	RaftFollowerReport of_follower; /* ACK */
	RaftRestartReport restart;	/* those four */
} RaftMessage;

/* What must survive every crash; written as one atomic record. */
typedef struct RaftDurable
{
	uint64_t	term;			/* never goes back */
	int32_t		vote;			/* in this term: node id, RAFT_VOTE_NONE or
								 * RAFT_VOTE_SPOILED */
	uint64_t	max_promise_ns; /* longest promise that may be in force */
	uint64_t	generation;		/* of the record: grows with each one */
	RaftStanding standing;
	uint64_t	peer_generation[RAFT_MAX_NODES];	/* greatest that was seen
													 * of each other node's
													 * records, as of this
													 * write; 0: none */
	RaftDataMark data_mark;
	uint64_t	incarnation;	/* 0 until a node with a stored membership
								 * starts over */
	RaftMembership membership;	/* unless it is stored, raft_init() takes only
								 * cluster ID and addresses from it */
} RaftDurable;

/* Settings that may change while the node runs. */
typedef struct RaftTimings
{
	uint64_t	heartbeat_interval_ns;	/* >= 1 ms */
	uint64_t	election_timeout_min_ns;	/* >= 5 heartbeats, less 1.5
											 * heartbeats at most the cap of a
											 * promise */
	uint64_t	election_timeout_max_ns;	/* > election_timeout_min_ns */
	uint32_t	max_clock_drift_ppm;	/* bound on the clocks' rate error, 0
										 * ... 200000 */
	int32_t		priority;		/* 0 ... 1000; 0: never leads, still votes */
} RaftTimings;

typedef struct RaftConfig
{
	int32_t		node_id;		/* below node_count, if that counts */
	int32_t		node_count;		/* of the setting, up to RAFT_MAX_NODES; 0:
								 * the node waits for a membership, and is
								 * amnesiac.  A stored membership overrides it */
	uint64_t	session;		/* of this incarnation: random, not 0 */
	uint16_t	advertised_port;	/* sent with each message */
	RaftTimings timings;
	bool		failover;		/* the leader is the primary of a replicated
								 * database.  Nodes that differ in this do not
								 * elect each other */
	uint64_t	promotion_timeout_ns;	/* failover: a leader that accepts no
										 * writes yet resigns after so long
										 * without progress, > 0 */
	uint64_t	database;		/* failover: which it is a copy of.  Nodes of
								 * two databases do not elect each other */
	uint8_t		proves_streams; /* failover: 1: who follows this server has to
								 * prove which node it is, and can do so
								 * itself.  Sent with each message */

	/* With failover.  Zero in the logs of versions without these rules. */
	bool		waits_for_standbys; /* a promoted leader that lacks only
									 * standbys does not resign unless it has
									 * a successor */
	uint64_t	cold_start_wait_ns; /* how long a node that has just started
									 * waits for one with newer data */
	bool		is_witness;		/* has no data, and is never asked for any */

	/*
	 * The rules for slow disks and lossy links
	 * (docs/internals/correctness.md, "Slow disks and links").  False only in
	 * the logs of versions without them.
	 */
	bool		tolerates_delays;
} RaftConfig;

/* Result of an entry or a control call. */
typedef enum RaftResult
{
	RAFT_OK = 0,
	RAFT_DROPPED,				/* MESSAGE: it was refused; see
								 * RaftCounters.dropped */
	RAFT_NOT_DRAINED,			/* state waits to be made durable: drain first */
	RAFT_INVALID,				/* arguments out of range; nothing was changed */
	RAFT_NOT_LEADER,			/* step down, transfer, promote: this node
								 * does not lead, or not with a lease */
	RAFT_NOT_AMNESIAC,			/* forget state: this node has not lost it */
	RAFT_NOT_ELIGIBLE,			/* transfer: the node asked for cannot follow
								 * now: no fresh acknowledgement of it, it is
								 * silent, its priority is 0, or it lacks
								 * records */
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
	RAFT_REASON_STEP_DOWN,		/* an operator asked for it */
	RAFT_REASON_SHUTDOWN,		/* the server stops */
	RAFT_REASON_STORAGE,		/* state could not be made durable */
	RAFT_REASON_AMNESIA,		/* the node's state is lost */
	RAFT_REASON_INVARIANT,		/* another leader in one's own term */
	RAFT_REASON_TRANSFER,		/* an operator named another leader */
	RAFT_REASON_TAKES_PART,		/* its state is known, or can be written,
								 * again */
	RAFT_REASON_NOT_WRITABLE,	/* elected, but accepted no writes in time */
	RAFT_REASON_DATA,			/* its data is not fit to lead any more */
	RAFT_REASON_STALLED,		/* see raft_is_stalled() */
	RAFT_REASON_UNHEALTHY,		/* its server cannot serve clients */
	RAFT_REASON_MEMBERSHIP,		/* it has got another membership */
	RAFT_REASON_LAST = RAFT_REASON_MEMBERSHIP
} RaftReason;

/* Why a node became amnesiac. */
typedef enum RaftAmnesia
{
	RAFT_AMNESIA_NONE = 0,
	RAFT_AMNESIA_RECORD,		/* the record handed to raft_init says so */
	RAFT_AMNESIA_ROLLED_BACK,	/* a peer has seen a greater generation */
	RAFT_AMNESIA_LEFT_BEHIND	/* a peer's standing is two or more above */
} RaftAmnesia;

typedef enum RaftEventType
{
	RAFT_EVENT_ROLE = 1,		/* role changed */
	RAFT_EVENT_LEADER,			/* known leader changed */
	RAFT_EVENT_LEASE_BEGUN,		/* this leader's lease began */
	RAFT_EVENT_STANDING,		/* standing changed */
	RAFT_EVENT_SILENCE_ENDED,	/* the restarted voter takes part again */
	RAFT_EVENT_VOTE,			/* this node voted for another */
	RAFT_EVENT_INVARIANT,		/* another node claims to lead in our term */
	RAFT_EVENT_STORAGE_FAILED,	/* state could not be made durable */
	RAFT_EVENT_STORAGE_BACK,	/* and now it can again */
	RAFT_EVENT_LEASE_LAPSED		/* a primary's lease ran out; it leads on, and
								 * LEASE_BEGUN tells when it has one again */
} RaftEventType;

/* Something worth a line in the log, in the order in which it happened. */
typedef struct RaftEvent
{
	RaftEventType type;
	uint64_t	at_ns;
	uint64_t	term;			/* durable or about to be so */
	RaftRole	old_role;		/* ROLE */
	RaftRole	role;			/* ROLE, and the present one otherwise */
	int32_t		old_leader;		/* LEADER */
	int32_t		leader;			/* LEADER, and the present one otherwise */
	int32_t		acting_leader;	/* the present one, as in RaftView */
	int32_t		other;			/* VOTE: for whom; INVARIANT: the other
								 * leader; else RAFT_NO_NODE */
	RaftStanding standing;
	RaftReason	reason;
	RaftAmnesia amnesia;		/* STANDING: if it is RAFT_AMNESIAC */
} RaftEvent;

/* Counted since raft_init. */
typedef struct RaftCounters
{
	uint64_t	pre_votes_begun;
	uint64_t	elections_begun;
	uint64_t	elections_won;
	uint64_t	elections_lost; /* candidacies that ended without winning;
								 * with those won, and one under way, they are
								 * those begun */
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
	uint64_t	events_lost;	/* events lost as nobody fetched them */
	uint64_t	clock_went_back;
	uint64_t	invariants_broken;
	uint64_t	persist_failures;
} RaftCounters;

/* How far a leader has come with a membership; see membership_change.c. */
typedef enum RaftChangePhase
{
	RAFT_CHANGE_NONE = 0,
	RAFT_CHANGE_READS_WAL,
	RAFT_CHANGE_CATCHES_UP,
	RAFT_CHANGE_SETTLES
} RaftChangePhase;

/* What became of the last request to a leader that was answered with RAFT_OK. */
typedef enum RaftOutcome
{
	RAFT_OUTCOME_NONE = 0,
	RAFT_OUTCOME_PENDING,
	RAFT_OUTCOME_DONE,			/* settled: it stays */
	RAFT_OUTCOME_FAILED,		/* given up: it will not happen */
	RAFT_OUTCOME_UNKNOWN		/* stored, but the leadership has ended */
} RaftOutcome;

/* What the node knows of itself; a snapshot. */
typedef struct RaftView
{
	RaftRole	role;
	RaftReason	role_reason;	/* of the last change of role or leader */
	uint64_t	since_ns;		/* of the last change of role or leader */
	uint64_t	term;			/* durable */
	int32_t		vote;			/* durable */
	uint64_t	generation;		/* durable */
	uint64_t	max_promise_ns; /* durable */
	RaftStanding standing;		/* durable */
	RaftAmnesia amnesia;
	int32_t		leader_id;		/* leader that this node follows, or itself
								 * when it leads, else RAFT_NO_NODE */
	uint64_t	leader_term;	/* its term; equals term, but on a node that
								 * is not a MEMBER; 0: no leader */
	int32_t		acting_leader;	/* the leader that counts: leader_id, but this
								 * node itself only while it holds a lease */
	int32_t		reported_leader_id; /* leader that peers tell of while this
									 * node hears none, or RAFT_NO_NODE */
	uint64_t	reported_leader_term;
	uint64_t	lease_term;		/* term of lease_end_ns, 0: no lease */
	uint64_t	lease_end_ns;	/* 0: no lease; in the past: a primary's, that
								 * may begin again */
	bool		abstains;		/* restarted: neither votes nor campaigns */
	uint64_t	abstains_until_ns;
	bool		awaits_successor;	/* resigned: waits for another to lead */
	bool		storage_failed;
	uint64_t	forget_at_ns;	/* forget-state was asked for and will be
								 * carried out then; 0: was not */
	int32_t		quorum;			/* a majority of voters and witnesses */
	int32_t		granted_count;	/* candidates: grants so far, with its own */
	uint64_t	recover_at_ns;	/* amnesiacs: not before then can asking the
								 * others bring the node back; 0: is none, or
								 * asking cannot help (N = 1) */
	int32_t		rank;			/* followers: as the leader's successor, from
								 * 0, or RAFT_NO_RANK */
	uint64_t	rank_delay_ns;	/* from one rank's timer to the next one's */
	int32_t		successor;		/* leaders: who would follow, or none */
	uint64_t	vote_wait_ns;	/* how long a candidacy waits for slow voters;
								 * 0: none since a leader was known */
	uint64_t	slow_write_ns;	/* that a leader adds to its waits for
								 * standbys; 0: its disk is not slow */
	RaftTimings timings;		/* in force */
	uint64_t	promise_ns;		/* that this node makes with each ack */
	uint64_t	promised_until_ns;	/* 0: no promise in force */
	int32_t		promised_to;	/* or RAFT_NO_NODE */

	/* Of the durable membership, raft_membership(). */
	uint64_t	cluster_id;
	RaftStamp	stamp;
	int32_t		node_count;
	bool		is_paused;
	uint64_t	incarnation;	/* this node's own */
	RaftNodeRole node_role;		/* NONE also while the membership names
								 * another incarnation */
	RaftChangePhase change;		/* leaders */
	RaftOutcome outcome;
	uint32_t	commit_epoch;	/* changes with raft_commit_rule() */

	/* With RaftConfig.failover; else all zero. */
	RaftData	data;			/* as the node was told last */
	RaftDataMark data_mark;		/* durable */
	bool		is_restored;	/* only a leader can make it count again */
	int32_t		newest_node;	/* without a leader: which of the running
								 * nodes to force, or RAFT_NO_NODE if one of
								 * them has no final position */
	RaftAckTarget confirms;		/* a standby: the records of that leader */
	uint64_t	promote_to;		/* the timeline to which this leader is to be
								 * promoted, PROMOTE first; 0: not now */
	bool		must_stop;		/* it runs as a primary, and does not lead */
	int32_t		hand_over_to;	/* it leads only until that node can, which it
								 * can now; or RAFT_NO_NODE */
	int32_t		defers_to;		/* after a cold start: it does not campaign,
								 * as that node may have newer data; or
								 * RAFT_NO_NODE */
	uint64_t	defers_until_ns;	/* but no longer than this */
} RaftView;

/* What the node knows of one peer; a snapshot. */
typedef struct RaftPeerView
{
	uint64_t	session;		/* accepted; 0: none yet */
	uint64_t	last_heard_ns;	/* 0: never in this incarnation */
	uint64_t	round_trip_ns;	/* smoothed; 0: not measured */
	uint64_t	last_round_trip_ns; /* newest single measurement, from this
									 * node to the peer and back, by a probe
									 * or a heartbeat; 0: none */
	uint64_t	measured_ns;	/* when its answer came: it has heard us not
								 * long before; 0: never in this incarnation */
	uint64_t	term;			/* last heard of */
	RaftRole	role;			/* last heard of */
	RaftStanding standing;		/* last heard of */
	int32_t		priority;		/* last heard of; -1: never heard */
	int32_t		known_leader;	/* last heard of, or RAFT_NO_NODE */
	uint64_t	known_leader_term;
	bool		abstains;		/* last heard of */
	bool		ranks_last;		/* last heard of */
	uint64_t	acknowledged_ns;	/* leaders: when the newest acknowledged
									 * round was sent; 0: none */
	uint64_t	expiry_ns;		/* leaders: end of this voter's share of the
								 * lease; 0: none */
	RaftRefusal refusal;		/* its answer to the latest candidacy */
	bool		granted;		/* it granted the latest candidacy */
	uint64_t	generation;		/* greatest seen of it; 0: none */
	uint16_t	advertised_port;	/* 0: never heard */
	uint8_t		proves_streams; /* last heard of */
	bool		awaited;		/* this node, not yet a MEMBER or amnesiac,
								 * waits for its report */
	int32_t		rank;			/* leaders: that was told to it, or
								 * RAFT_NO_RANK */
	bool		is_eligible;	/* leaders: it could take over now; its rank
								 * comes with the next heartbeat */
	RaftDataState data_state;	/* last heard of */
	RaftPosition position;		/* last heard of */
	uint32_t	replay_backlog; /* in its last ACK */
	uint64_t	still_since_ns; /* primaries: when it last advanced, or lacked
								 * nothing */
	bool		differs;		/* heard, and RaftConfig.failover is not the
								 * same */
	bool		is_other_database;	/* heard, and RaftConfig.database is not */
	RaftNodeRole node_role;		/* NONE also if it was last heard of with
								 * another incarnation than the membership's */
	RaftStamp	stamp;			/* last heard of; likewise the next two */
	uint64_t	incarnation;
	bool		is_witness;
	bool		is_restored;	/* as in RaftView; false unless it is heard */
} RaftPeerView;

/* What can be fed into a node. */
typedef enum RaftInputType
{
	RAFT_INPUT_MESSAGE = 0,		/* authenticated, and of an accepted session;
								 * or a PROBE */
	RAFT_INPUT_TICK,			/* time has passed; more often than due does
								 * no harm */

	/* Answers to raft_ready(); RAFT_INVALID: it has not asked. */
	RAFT_INPUT_PERSISTED,
	RAFT_INPUT_PERSIST_FAILED,

	/*
	 * To end the lease permanently, release the voters and name a successor
	 * (docs/internals/correctness.md, "Resignation and transfer").
	 */
	RAFT_INPUT_STEP_DOWN,

	/*
	 * To hand leadership over to that node (Raft thesis, 3.10): as stepping
	 * down, with a successor of one's own choice.  RAFT_NOT_ELIGIBLE changes
	 * nothing.  Once it has begun there is no way back: if the successor
	 * fails, another node, perhaps this one, wins a later term.
	 */
	RAFT_INPUT_TRANSFER,

	/*
	 * An operator accepts the risk that the state which an amnesiac node lost
	 * mattered (docs/internals/correctness.md, "Lost state").  Carried out
	 * when RAFT_MAX_PROMISE_NS have passed since the start;
	 * RaftView.forget_at_ns tells when that is.
	 */
	RAFT_INPUT_FORGET_STATE,

	/* To change the settings; RAFT_INVALID changes nothing. */
	RAFT_INPUT_RECONFIGURE,

	/*
	 * With RaftConfig.failover (docs/internals/correctness.md, "Data"). DATA:
	 * what the server's data is good for, and how far it has come.  Fed
	 * whenever the state changes, and when raft_asks_data() says so.
	 */
	RAFT_INPUT_DATA,

	/*
	 * The server is about to ask for promotion, and does so after RAFT_OK, or
	 * goes on as a standby after RAFT_NOT_LEADER.  It receives no WAL any
	 * more, and says where it ends: a record of a later leader would come to
	 * lie below those of this one.
	 */
	RAFT_INPUT_PROMOTE,

	/*
	 * The data is about to be rewound or replaced, or was found lost or old.
	 * Not a byte of it may change before RaftView.data_mark is set, which is
	 * durable then; if the write failed, ask again.  RAFT_INVALID while the
	 * data is a primary's.
	 */
	RAFT_INPUT_MARK_DATA,

	/*
	 * A renewal of the record begins (RAFT_INVALID unless
	 * raft_wants_renewal()), and the latest one is durable.  Nothing is fed
	 * for one that has failed.
	 */
	RAFT_INPUT_RENEW,
	RAFT_INPUT_RENEWED,

	/*
	 * A leader that accepts no writes yet has come closer to that, so
	 * RaftConfig.promotion_timeout_ns starts again.
	 */
	RAFT_INPUT_PROGRESS,

	/*
	 * A primary that writes no more WAL resigns in favor of that node: as
	 * TRANSFER, for a reason of its choice.  If only the successor's report
	 * of the last record is missing, the answer is RAFT_NOT_ELIGIBLE, and a
	 * heartbeat asks for it at once.
	 */
	RAFT_INPUT_SWITCHOVER,

	/*
	 * A stored membership that some node has sent, whole and authenticated.
	 * It needs no session.  RAFT_DROPPED: it is not newer, or not for this
	 * node.
	 */
	RAFT_INPUT_MEMBERSHIP,

	/*
	 * An operator asks for another membership.  After RAFT_OK a birth is
	 * written at once, unless a forced one waits for the survivors; of all
	 * else, RaftView.outcome tells.
	 */
	RAFT_INPUT_REQUEST,

	/*
	 * Time has passed during a write; only if raft_keeps_alive().  With
	 * failover a leader is told how far its data has come by now.
	 */
	RAFT_INPUT_KEEP_ALIVE
} RaftInputType;

typedef enum RaftRequestKind
{
	RAFT_REQUEST_FOUND = 0,		/* a cluster of this node alone, at "address" */
	RAFT_REQUEST_FORCE,			/* likewise, leaving its present cluster */

	/* To the leader. */
	RAFT_REQUEST_STORE,			/* the setting's membership, permanently */
	RAFT_REQUEST_ADD,			/* "node_id", from membership_free_id(), at
								 * "address", to have "role" */
	RAFT_REQUEST_ALTER,			/* likewise; address 0 keeps it, and role NONE
								 * removes the node */
	RAFT_REQUEST_MIN_COPIES,
	RAFT_REQUEST_PAUSE,
	RAFT_REQUEST_RESUME			/* or to a voter without a leader: that says
								 * RAFT_BUSY, campaigns, and resumes if it
								 * wins */
} RaftRequestKind;

typedef struct RaftRequest
{
	RaftRequestKind kind;
	int32_t		node_id;
	uint64_t	address;
	RaftNodeRole role;
	int32_t		min_copies;
} RaftRequest;

/* For a force, a node runs if it was heard within this time: three probes. */
#define RAFT_LISTENING_NS	UINT64_C(3000000000)

/* Why RAFT_REQUEST_FORCE is needless, or would lose more than it has to. */
typedef enum RaftForceObstacle
{
	RAFT_FORCE_FREE = 0,
	RAFT_FORCE_LEADER,
	RAFT_FORCE_MAJORITY,		/* the running nodes can elect one */
	RAFT_FORCE_UNKNOWN_DATA,	/* of a running node; likewise the next two */
	RAFT_FORCE_OTHER_DATABASE,
	RAFT_FORCE_NEWER_DATA,
	RAFT_FORCE_OTHER_FORCE		/* a running node is about to create a cluster */
} RaftForceObstacle;

typedef struct RaftSwitchover
{
	int32_t		successor;
	RaftReason	reason;			/* TRANSFER, STEP_DOWN or SHUTDOWN */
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
	}			of;
} RaftInput;

typedef struct RaftNode RaftNode;

/* Bytes that the caller must provide for a RaftNode, aligned for uint64_t. */
extern size_t raft_node_size(void);

/*
 * Check settings: NULL if they obey the rules, else a constant English
 * phrase that names the rule which they break.
 */
extern const char *raft_check_timings(const RaftTimings *timings);

/* The promise that a node with these settings makes. */
extern uint64_t raft_promise_ns(const RaftTimings *timings);

/*
 * What a leader may use of a promise of that length: promise less the drift
 * of two clocks and their granularity (docs/internals/correctness.md, "The lease").
 */
extern uint64_t raft_usable_promise_ns(uint64_t promise_ns,
									   uint32_t max_clock_drift_ppm);

/*
 * Bring a node to life from its durable state.  "confirmed" says that the
 * state is what is on disk; if false, it is what ought to be there (a new or
 * an amnesiac node's first record) and raft_ready() asks for it first.
 * RAFT_INVALID if config or state break their ranges.
 */
extern RaftResult raft_init(RaftNode *node, const RaftConfig *config,
							const RaftDurable *durable, bool confirmed,
							uint64_t now_ns, uint64_t draw);

/*
 * The one way in: a message, time, what an operator wants, what became of a
 * write.
 */
extern RaftResult raft_step(RaftNode *node, const RaftInput *input);

/* When a TICK is due; UINT64_MAX: never. */
extern uint64_t raft_next_deadline(const RaftNode *node);

/*
 * Does the next decision depend on the data?  The caller sees to it that
 * records are confirmed to nobody but RaftView.confirms any more, then reads how
 * far the data has come, and feeds DATA.  In this order: what is confirmed after
 * the reading would be missing in it.
 */
extern bool raft_asks_data(const RaftNode *node);

/*
 * Must something be made durable?  If so, fill in the record.  The caller
 * writes it, whole, and feeds PERSISTED or PERSIST_FAILED, with the time after
 * the write.
 */
extern bool raft_ready(const RaftNode *node, RaftDurable *durable);

/*
 * While that record is being written: can the lease be kept alive meanwhile?  If so, the caller
 * may feed KEEP_ALIVE, and messages for which raft_is_keep_alive() holds, and drains the node
 * after each with steps 1, 4 and 5.  Other messages have to wait for the end of the write.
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

/* Fetch the oldest message to be sent; false: none (or not durable yet). */
extern bool raft_next_message(RaftNode *node, RaftMessage *message);

/*
 * The resignation that follows this heartbeat of a leader, for the same peer:
 * "I shall not lead in that term any more".  Whoever sends heartbeats keeps it
 * ready, and sends it when the server ends, without asking the node, after the
 * lease was voided permanently.
 */
extern void raft_exit_resignation(const RaftMessage *heartbeat, RaftMessage *resign);

/* Fetch the oldest event; false: none. */
extern bool raft_next_event(RaftNode *node, RaftEvent *event);

extern void raft_view(const RaftNode *node, RaftView *view);

/* The durable membership; the pointer stays valid as long as the node does. */
extern const RaftMembership *raft_membership(const RaftNode *node);

/*
 * By which a leader's commits count.  When the leadership ends, the caller keeps the
 * last rule in force.
 */
extern void raft_commit_rule(const RaftNode *node, RaftCommitRule *rule);

/* Why a valid request is RAFT_REFUSED, as a constant sentence; NULL: it is not. */
extern const char *raft_objection(const RaftNode *node, const RaftRequest *request);

/* The first one, and the node that it concerns, or RAFT_NO_NODE. */
extern RaftForceObstacle raft_force_obstacle(const RaftNode *node, int32_t *node_id);

/* peer_id may be the node's own; false if it is out of range. */
extern bool raft_peer_view(const RaftNode *node, int32_t peer_id,
						   RaftPeerView *view);

/*
 * Is this a primary that can commit nothing, while the others could?  A majority
 * of all nodes answers it, but has received none of its records for timeout_ns.
 * Only those count that have come as far as "needed".  The caller then feeds
 * STEP_DOWN, for RAFT_REASON_STALLED.
 */
extern bool raft_is_stalled(const RaftNode *node, uint64_t timeout_ns,
							const RaftPosition *needed);

/*
 * Could the others elect one of themselves, without this leader's vote?  Only a
 * successor counts that has come as far as "needed".
 */
extern bool raft_is_replaceable(const RaftNode *node, const RaftPosition *needed);

/*
 * An elected standby still has so many bytes to replay.  To whom should it transfer its
 * leadership now, so that writes resume sooner?  RAFT_NO_NODE: to nobody.  "is_stuck":
 * its replay stands still, so that even a few bytes are too many.
 */
extern int32_t raft_quicker_successor(const RaftNode *node, RaftMisfit own_misfit, uint64_t own_backlog, bool is_stuck);

/*
 * For whom should an elected standby with that misfit delay its promotion?  RAFT_NO_NODE: for
 * nobody.  With "is_ready", it can transfer its leadership to that node now.  Otherwise that
 * node has yet to answer, or to receive the last WAL; the caller limits the wait.
 */
extern int32_t raft_fitter_successor(const RaftNode *node, RaftMisfit own_misfit, bool *is_ready);

extern const RaftCounters *raft_counters(const RaftNode *node);

/*
 * Check every invariant of the node's state that can be checked from within:
 * NULL, or a constant phrase that names the one which is broken.
 */
extern const char *raft_check(const RaftNode *node);

/* Words for logs and views: "follower", "quorum lost", ...; constant. */
extern const char *raft_role_name(RaftRole role);
extern const char *raft_standing_name(RaftStanding standing);
extern const char *raft_message_type_name(RaftMessageType type);
extern const char *raft_refusal_name(RaftRefusal refusal);
extern const char *raft_reason_name(RaftReason reason);
extern const char *raft_amnesia_name(RaftAmnesia amnesia);

#endif							/* RAFT_H */
