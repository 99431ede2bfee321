/*-------------------------------------------------------------------------
 *
 * shared_state.h
 *		What the processes of pg_leader share in the server's main shared memory, and who may
 *		touch it.
 *
 * Locks:
 *
 *	field				written by		under			read under
 *	published			ticker			lock, exclusive	lock, shared
 *	addresses			launcher		lock, exclusive	lock, shared
 *	lifecycle, failover_notes	see lifecycle.h: lock, exclusive; shared
 *	fit					see fit_state.h: lock, exclusive; shared
 *	run_note			backends		lock, exclusive	lock, shared
 *	ticker_latch		ticker			none			none: a pointer
 *	members				see members.h, lock-free
 *	lease				see lease_cell.h, lock-free
 *	workers				each its own	atomics			atomics
 *	receiver, ticker, sender	each worker its own, atomics; maxima are set to 0
 *						by whoever resets the statistics
 *	hook				hook runner		counters: atomics; the rest is its own
 *	baseline			backends		its lock, exclusive; shared (statistics.h)
 *	history				ticker; see history.h
 *	logger				ticker			atomics			atomics; untold: the ticker
 *	control				see control_slot.h
 *	failover			see failover_state.h, atomics
 *
 * Nothing but copying is done under "lock", and no other lock is acquired.  The
 * ticker, as the only writer of "published", reads that field without the lock.
 *
 * An LWLock admits new shared holders while a writer waits, so sessions that ask
 * for the leader in a loop, as any role may, could starve the ticker.  A writer
 * that finds the lock busy therefore sets its bit in "waiting_writers", and
 * backends and the HTTP worker hold back for a limited time.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHARED_STATE_H
#define PG_LEADER_SHARED_STATE_H

#include "common/named_text.h"
#include "shared/control_slot.h"
#include "shared/counters.h"
#include "shared/failover_note.h"
#include "shared/failover_state.h"
#include "shared/fit_state.h"
#include "shared/history.h"
#include "shared/lease_cell.h"
#include "shared/lifecycle.h"
#include "shared/members.h"
#include "shared/published_state.h"
#include "storage/lwlock.h"

/* The processes of pg_leader. */
typedef enum WorkerKind
{
	WORKER_LAUNCHER = 0,
	WORKER_RECEIVER,
	WORKER_TICKER,
	WORKER_SENDER,
	WORKER_HOOK_RUNNER,
	WORKER_FAILOVER,			/* with pg_leader.failover */
	WORKER_HTTP					/* with pg_leader.http_address */
} WorkerKind;

#define WORKER_KINDS			7

/* Receiver, ticker and sender: the kinds from the first to before the end. */
#define PIPELINE_FIRST			WORKER_RECEIVER
#define PIPELINE_END			WORKER_HOOK_RUNNER

typedef struct WorkerSlot
{
	pg_atomic_uint32 pid;		/* 0: does not run */
	pg_atomic_uint64 starts;	/* since the server's start */
} WorkerSlot;

/* Written by sessions, read by the ticker; see failover/health/session_probe.h.  Counts wrap around. */
typedef struct SessionSigns
{
	/* Of clients' sessions. */
	pg_atomic_uint32 started;
	pg_atomic_uint32 failed;	/* to start, for any reason */
	pg_atomic_uint32 commits;	/* of transactions that have written */
	pg_atomic_uint64 failed_target; /* database and role of the last failure */
	pg_atomic_uint64 logged_bytes;
	pg_atomic_uint64 line_ns;	/* when one last began a line of the log */
	pg_atomic_uint64 early_line_ns; /* when one without a slot did, unless one
									 * has started or ended since; or 0 */

	/* Of trial sessions. */
	pg_atomic_uint32 trial_database;	/* counts those that reached none */
	pg_atomic_uint32 trial_outcome; /* a HealthTrial */
	pg_atomic_uint32 target_outcome;	/* the same of one with a target */
} SessionSigns;

/* See report/node_names.h. */
typedef struct SharedNames
{
	ChangeCount changes;		/* 0: the launcher has published no copy */
	NodeNames	copy;
	pg_atomic_uint32 renames;	/* that this server has committed */
} SharedNames;

#define RUN_NOTE_SIZE	2048

/* See sql/sql_run_note.c. */
typedef struct RunNote
{
	uint64		until_ns;		/* when it is forgotten; 0: there is none */
	char		words[RUN_NOTE_SIZE];
} RunNote;

typedef struct SharedState
{
	LeaseCell	lease;
	WorkerSlot	workers[WORKER_KINDS];

	LWLock	   *lock;			/* see above */
	pg_atomic_uint32 waiting_writers;	/* a bit for each WorkerKind */

	/* Lets receiver and sender skip the lock while their copies are current. */
	pg_atomic_uint64 addresses_changes;
	KnownAddresses addresses;

	/*
	 * The ticker's latch, to wake it for a request; NULL: none runs.  It may
	 * be read as it is written, being one word; to wake a process that has
	 * its place since does no harm.
	 */
	struct Latch *ticker_latch;

	ConditionVariable changed;	/* broadcast when the published role, leader,
								 * term, standing or lease changes, or the
								 * life cycle's state */
	PublishedState published;
	SharedMembers members;
	SharedNames names;
	RunNote		run_note;
	ControlSlot control;

	ReceiverCounters receiver;
	TickerCounters ticker;
	SenderCounters sender;
	HookState	hook;
	Baseline	baseline;
	History		history;
	LoggerState logger;
	Lifecycle	lifecycle;
	StoredNote	failover_notes[NOTE_TOPICS];
	FailoverState failover;
	FitState	fit;
	SessionSigns session_signs;
} SharedState;

/* The one instance; NULL if the library was not preloaded or is off. */
extern SharedState *shared_state;

/* Postmaster, in _PG_init(): install the shared memory hooks. */
extern void shared_state_install_hooks(void);

/* This process no longer has the server's shared memory. */
extern void shared_state_forget(void);

/* A worker whose load depends on clients: from now on, hold back as backends do. */
extern void shared_state_serve_clients(void);

/* Acquire the lock to read.  Not in the postmaster, or in a worker's child. */
extern void shared_state_lock_shared(void);

/*
 * Acquire the lock to write.  Unless "wait" is set, returns false if it is busy;
 * the caller must then try again soon, because backends hold back until it
 * succeeds.
 */
extern bool shared_state_lock_exclusive(WorkerKind writer, bool wait);

extern void shared_state_unlock(void);

/*
 * Copy the published state, of "peers" as many as there are nodes; false if no
 * ticker has published since the server's start.  For three nodes these are
 * 2.5 kB, for 128 nodes 17 kB.
 */
extern bool shared_state_read(PublishedState *copy);

/* Process id of a worker; 0: it does not run. */
extern uint32 shared_state_worker_pid(WorkerKind kind);

/*
 * Is what was published still so: does the ticker that told it live, and tell
 * something from time to time?  If not, the node is down for everybody who
 * asks.
 */
extern bool shared_state_is_live(const PublishedState *state);

/*
 * The acting leader at this moment, if it leads in a term above that one, or
 * RAFT_NO_NODE: as the core has told (RaftView.acting_leader), unless its ticker
 * has gone, or this node's own lease has run out since.
 */
extern int32 shared_state_acting_leader(uint64 above_term);

/* Wake the ticker, if one runs. */
extern void shared_state_wake_ticker(void);

/*
 * Copy the addresses if they have changed since *changes, which begins with 0;
 * returns whether they have.
 */
extern bool shared_state_read_addresses(uint64 *changes, KnownAddresses *copy);

#endif							/* PG_LEADER_SHARED_STATE_H */
