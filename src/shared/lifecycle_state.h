/*-------------------------------------------------------------------------
 *
 * lifecycle_state.h
 *		The state of this server's life cycle, and the facts that its processes report to each other
 *		about it.
 *
 * SharedState.lock guards this data, which is reached through the functions of shared_state.h.
 * Only failover/server/transition.h changes the state.  Everything here is reset when the server
 * starts or restarts in place, because shared memory is then created anew.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LIFECYCLE_STATE_H
#define PG_LEADER_LIFECYCLE_STATE_H

#include "datatype/timestamp.h"
#include "shared/lifecycle_rules.h"
#include "shared/published_state.h"

/* Why a standby's data cannot follow the leader. */
typedef enum RejoinNeed
{
	REJOIN_NOT_NEEDED = 0,
	REJOIN_DIVERGED,			/* the standby has WAL that the leader lacks */
	REJOIN_TOO_OLD,				/* the leader lacks WAL that the standby needs */
	REJOIN_FOREIGN				/* the data was written outside the cluster */
} RejoinNeed;

/* The facts that the walreceiver reports to the other processes.  They stay after it has exited. */
typedef struct ReceiverReport
{
	pid_t		pid;			/* the walreceiver that has chosen a source;
								 * 0: none has */
	int32		source;			/* the node from which it streams */
	uint32		confirmed_timeline; /* the timeline whose WAL it confirms; 0:
									 * none */

	/*
	 * The process ID of a walreceiver that is waiting for a source, or 0.  A
	 * walreceiver waits only after all received WAL has been replayed.
	 */
	pid_t		idle_pid;

	RejoinNeed	rejoin_need;
	bool		awaits_abandoned;	/* recovery waits for a timeline that no
									 * leader continues */
	uint32		missed_timeline;	/* a timeline whose switch point recovery
									 * has already read past */

	/*
	 * The replay position plus 1 at the time when the leader was found to
	 * have removed WAL that this standby needs, or 0 if that never happened.
	 * The archive may still have that WAL.
	 */
	uint64		lacking_at;

	/*
	 * The term of the last leader that has made a clone necessary by removing
	 * WAL, and the times of its first and its last such answer.
	 */
	uint64		too_old_term;
	uint64		too_old_first_ns;
	uint64		too_old_last_ns;
} ReceiverReport;

/* How far a switchover is to proceed.  Each goal includes the previous ones. */
typedef enum SwitchoverGoal
{
	SWITCHOVER_NONE = 0,
	SWITCHOVER_CHECK,			/* only check, and change nothing */
	SWITCHOVER_PREPARE,			/* make a checkpoint, and let the standbys
								 * replay */
	SWITCHOVER_RESIGN
} SwitchoverGoal;

typedef enum SwitchoverVerdict
{
	SWITCHOVER_PENDING = 0,
	SWITCHOVER_READY,
	SWITCHOVER_REFUSED			/* NOTE_SWITCHOVER says why */
} SwitchoverVerdict;

/*
 * A switchover that the ticker has requested (pipeline/requests.h), and the failover worker's
 * answer.
 */
typedef struct Switchover
{
	uint64		number;			/* grows with each attempt */
	uint64		call_number;	/* number of the ControlCall; 0 if no session
								 * has asked */
	SwitchoverGoal goal;
	int32		successor;
	bool		may_change;		/* the caller has left the choice of the
								 * successor to the ticker */
	bool		gives_way;		/* the primary asks for it because of a
								 * trouble; see failover/health/give_way.h */
	pid_t		requester;		/* the session that awaits the answer; or 0 */

	SwitchoverVerdict verdict;
	bool		hurries_replay; /* heartbeats ask the standbys to hurry their
								 * replay */
	bool		needs_own_vote; /* the election needs this node's vote, which
								 * comes only after its restart */
} Switchover;

/*
 * This node's request for a grant, which is the primary's permission to restart.  See
 * failover/restart/restart_grant.c.
 */
typedef struct RestartRequest
{
	uint64		until_ns;		/* when the request lapses, unless a backend
								 * renews it */
	uint64		led_ns;			/* when its last caller began, or it was last
								 * renewed while there was a leader */
	uint8		number;			/* numbers the requests from 1; wraps around */
	bool		is_of_standby;	/* made as a standby, so it lapses if this
								 * node is elected */
	bool		is_for_stop;	/* the server will not return by itself */
	bool		is_in_turn;		/* that stop waits even if all nodes are to
								 * stop */
	int64		deadline;		/* when that stop goes ahead in any case, as a
								 * Unix time, or 0 */
	uint8		answer;			/* a RaftRestartAnswer, set by the ticker */
} RestartRequest;

/*
 * The permission to restart, which only one node of the cluster holds at a time, as this node has
 * granted it or has heard of it.  The ticker writes this.
 */
typedef struct RestartGrant
{
	bool		is_taken;		/* if false, all other fields are zero */
	int32		holder;
	uint8		request;		/* number of the granted request; 0 if the
								 * holder no longer asks */
	bool		awaits_stream;	/* the holder counts as back only once it
								 * streams */
	bool		is_for_switchover;	/* the holder is the former primary */
	uint64		since_ns;
} RestartGrant;

/*
 * Whether the other nodes can count on this one at its current address; see
 * failover/restart/contact.c.  The ticker writes this.
 */
typedef struct ContactState
{
	bool		is_known;		/* this node has been in touch with all nodes
								 * that are up */
	uint64		awaited_failover_ns;	/* when this node last waited for a
										 * failover; 0: never */
} ContactState;

/* The complete WAL segments that a primary has yet to archive. */
typedef struct ArchiveQueue
{
	uint64		segments;		/* counted from the oldest unarchived segment */
	int64		oldest_s;		/* that segment's modification time, in
								 * seconds since 1970; 0: there is none */
} ArchiveQueue;

typedef struct Lifecycle
{
	ServerState state;
	ServerEvent cause;
	TimestampTz since;
	uint64		since_ns;
	uint64		progress_ns;	/* when the state last made progress */
	uint64		streamed_ns;	/* progress_ns when the state last was
								 * SERVER_STREAMING; 0: it never was */

	/*
	 * The origin of the data.  Set by the postmaster, and then by the
	 * failover worker.
	 */
	int			origin;			/* an Origin of failover/data/origin_rules.h */
	bool		is_copy;		/* the data is a copy, so the ticker has to
								 * mark it as not caught up */
	RaftPosition cloned_at;		/* this and the next field are for
								 * raft_mark_of_replaced() */
	RaftPosition confirmed_before;
	bool		has_successor;	/* another node has taken over, or could */

	/*
	 * The timeline to which the failover worker asks to promote the server.
	 * The ticker decides whether to set FailoverState.granted_timeline, and
	 * then clears this field.
	 */
	uint64		asked_timeline;

	/* Set by the ticker. */
	bool		is_marked;		/* the state file has the mark that GATE_MARK
								 * asks for */
	uint64		replay_now_ns;	/* when a leader last asked to hurry replay;
								 * 0: never */
	uint64		cancel_asked_ns;	/* when a leader last asked to cancel
									 * queries; 0: never */
	uint64		stalled_ns;		/* when this node resigned because its WAL
								 * reached no standbys; 0: it has not */

	/*
	 * On a primary that is shutting down, 1 plus the ID of a node that has
	 * received all its WAL.  Set by the failover worker.
	 */
	int32		stop_successor;

	/*
	 * True while such a primary waits for standbys that still receive its
	 * commits.  Set by the failover worker.
	 */
	bool		awaits_last_commits;

	/* Set by the failover worker, for monitoring. */
	ArchiveQueue archive_queue;
	uint64		promotion_ns;	/* how long SERVER_PROMOTING has lasted */
	int64		config_version; /* the last version of the shared
								 * configuration that was applied or refused */

	/*
	 * Whether a start with new shared settings has been judged yet, and with
	 * what result.  Set by the failover worker; see
	 * failover/shared_config/config_start.h.
	 */
	bool		is_start_judged;
	bool		has_start_failed;	/* if so, the server has to restart */
	bool		has_admitted_session;	/* a test login of that start has
										 * worked */

	/* Set by a backend that finds a shared configuration in the database. */
	bool		has_shared_config;

	/* The event by which pg_leader_restart() asks for a restart in place. */
	ServerEvent restart_request;

	RestartRequest restart;
	RestartGrant grant;
	ContactState contact;
	Switchover	switchover;
	bool		switchover_delays_writes;	/* by the last check, writes would
											 * wait for this node's restart */
	ReceiverReport receiver;
} Lifecycle;

/* Whether this server accepts writes. */
typedef enum WriteStatus
{
	WRITES_REFUSED,
	WRITES_DEFERRED,			/* writes wait until the timeline's first
								 * record is committed */
	WRITES_ENDING,				/* only running transactions may still write */
	WRITES_TAKEN
} WriteStatus;

#endif							/* PG_LEADER_LIFECYCLE_STATE_H */
