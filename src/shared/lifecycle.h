/*-------------------------------------------------------------------------
 *
 * lifecycle.h
 *		The state of this server's life cycle, and what its processes tell each other
 *		about it.
 *
 * Guarded by SharedState.lock, and reached through the functions below.
 * Only failover/server/transition.h changes the state.  All of
 * it belongs to one life of the server, as shared memory is new after each start.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LIFECYCLE_H
#define PG_LEADER_LIFECYCLE_H

#include "datatype/timestamp.h"
#include "shared/lifecycle_rules.h"
#include "shared/published_state.h"

/* Why a standby's data cannot follow the leader. */
typedef enum RejoinNeed
{
	REJOIN_NOT_NEEDED = 0,
	REJOIN_DIVERGED,			/* it has records that the leader lacks */
	REJOIN_TOO_OLD,				/* the leader lacks WAL that it needs */
	REJOIN_FOREIGN				/* something other than pg_leader wrote it */
} RejoinNeed;

/* What walreceivers report.  It may outlive the process. */
typedef struct ReceiverReport
{
	pid_t		pid;			/* which has chosen a source; 0: none has */
	int32		source;			/* a node ID */
	uint32		confirmed_timeline; /* of which it confirms WAL; 0: none */

	/*
	 * The walreceiver that waits for a source, which it does only when all
	 * received WAL is replayed; 0: none does.
	 */
	pid_t		idle_pid;

	RejoinNeed	rejoin_need;
	bool		awaits_abandoned;	/* a timeline that no leader continues */
	uint32		missed_timeline;	/* whose beginning recovery has read past */

	/*
	 * 1 + the replayed position when the leader had removed needed WAL; 0: it
	 * never had.  An archive may have it.
	 */
	uint64		lacking_at;
} ReceiverReport;

/* How far a switchover is to go; each includes those before. */
typedef enum SwitchoverGoal
{
	SWITCHOVER_NONE = 0,
	SWITCHOVER_CHECK,			/* changes nothing */
	SWITCHOVER_PREPARE,			/* a checkpoint, and the standbys' replay */
	SWITCHOVER_RESIGN
} SwitchoverGoal;

typedef enum SwitchoverVerdict
{
	SWITCHOVER_PENDING = 0,
	SWITCHOVER_READY,
	SWITCHOVER_REFUSED			/* NOTE_SWITCHOVER says why */
} SwitchoverVerdict;

/* The ticker asks (pipeline/requests.h), the failover worker answers. */
typedef struct Switchover
{
	uint64		number;			/* grows with each attempt */
	uint64		call_number;	/* of the ControlCall; 0: nobody has asked */
	SwitchoverGoal goal;
	int32		successor;
	bool		may_change;		/* the caller has left the choice to the
								 * ticker */
	pid_t		requester;		/* the session that awaits the answer; or 0 */

	SwitchoverVerdict verdict;
	bool		hurries_replay; /* heartbeats ask the standbys for that */
	bool		needs_own_vote; /* which this node has only after its restart */
} Switchover;

/* This node's request for a grant; see failover/restart/restart_grant.c. */
typedef struct RestartRequest
{
	uint64		until_ns;		/* when it lapses, unless a backend renews it */
	uint8		number;			/* from 1; wraps around */
	bool		is_of_standby;	/* so it lapses if this node is elected */
	bool		is_for_stop;	/* the server will not return by itself */
	uint8		answer;			/* the ticker's: a RaftRestartAnswer */
} RestartRequest;

/* The one grant of the cluster, as this node has given it or has heard of it.  The ticker's. */
typedef struct RestartGrant
{
	bool		is_held;		/* otherwise, the rest is zero */
	int32		holder;
	uint8		request;		/* that was granted; 0: none stands */
	bool		awaits_stream;	/* the holder is back only when it streams */
	bool		is_for_switchover;	/* the holder is the former primary */
	uint64		since_ns;
} RestartGrant;

/* What the others can expect of this node; see failover/restart/contact.c.  The ticker's. */
typedef struct ContactState
{
	bool		is_known;		/* to all nodes that are up */
	uint64		awaited_failover_ns;	/* when it last did; 0: never */
} ContactState;

/* The complete WAL segments that a primary has yet to archive. */
typedef struct ArchiveQueue
{
	uint64		segments;		/* from the oldest on */
	int64		oldest_s;		/* when that was last written, by the
								 * calendar; 0: there is none */
} ArchiveQueue;

typedef struct Lifecycle
{
	ServerState state;
	ServerEvent cause;
	TimestampTz since;
	uint64		since_ns;
	uint64		progress_ns;	/* when the state last made progress */
	uint64		streamed_ns;	/* the same when it last was SERVER_STREAMING;
								 * 0: it never was */

	/* Set by the postmaster, and then by the failover worker. */
	int			origin;			/* an Origin of failover/data/origin_rules.h */
	bool		is_copy;		/* so the ticker has to mark the data */
	RaftPosition cloned_at;		/* these two: see raft_mark_of_replaced() */
	RaftPosition confirmed_before;
	bool		has_successor;	/* another node has taken over, or could */

	/*
	 * The failover worker asks for promotion to this timeline.  The ticker
	 * sets FailoverState.granted_timeline or not, and then clears this.
	 */
	uint64		asked_timeline;

	/* Set by the ticker. */
	bool		is_marked;		/* durably, as GATE_MARK asks */
	uint64		replay_now_ns;	/* when a leader last hurried replay; 0: never */
	uint64		cancel_asked_ns;	/* likewise, a request to cancel queries */

	/*
	 * Set by the failover worker: 1 + who has all WAL of this stopping
	 * primary.
	 */
	int32		stop_successor;

	/* Set by the failover worker, for monitoring. */
	ArchiveQueue archive_queue;
	uint64		promotion_ns;	/* how long SERVER_PROMOTING has lasted */
	int64		config_version; /* the last shared one that it has applied or
								 * refused */

	/* Set by the failover worker; see failover/shared_config/config_start.h. */
	bool		is_start_judged;
	bool		has_start_failed;	/* so the server has to restart */

	/* Set by a backend that finds one in the database. */
	bool		has_shared_config;

	/* Set by pg_leader_restart(). */
	ServerEvent restart_request;

	RestartRequest restart;
	RestartGrant grant;
	ContactState contact;
	Switchover	switchover;
	ReceiverReport receiver;
} Lifecycle;

typedef enum WriteStatus
{
	WRITES_REFUSED,
	WRITES_DEFERRED,			/* until the first record is committed */
	WRITES_ENDING,				/* only of transactions that are running */
	WRITES_TAKEN
} WriteStatus;

/* Returns a copy. */
extern Lifecycle lifecycle_read(void);

/* Acquire the lock to change fields; shared_state_unlock() releases it. */
extern Lifecycle *lifecycle_lock(void);

#define LIFECYCLE_SET(field, value) \
	do { \
		lifecycle_lock()->field = (value); \
		shared_state_unlock(); \
	} while (0)

/* Is that gate open in the present state?  Lock-free, and async-signal-safe. */
extern bool lifecycle_has(uint32 gate);

/* The definition of "accepts writes", for commits, SQL and pg_leaderctl.  Lock-free. */
extern WriteStatus lifecycle_write_status(void);

#endif							/* PG_LEADER_LIFECYCLE_H */
