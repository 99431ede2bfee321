/*-------------------------------------------------------------------------
 *
 * shared_state.h
 *		The state that the processes of pg_leader share in the server's main shared memory, and the
 *		rules for access to it.
 *
 * Locks:
 *
 *	field				written by		under			read under
 *	published			ticker			lock, exclusive	lock, shared
 *	addresses			launcher		lock, exclusive	lock, shared
 *	lifecycle, failover_notes	see lifecycle_state.h: lock, exclusive; shared
 *	fit					see fit_state.h: lock, exclusive; shared
 *	run_memo			backends		lock, exclusive	lock, shared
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
 *	stale_checks		the worker of each check, atomics
 *	leaving_cluster, departed_peer	ticker and receiver, atomics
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
#include "shared/failover_state.h"
#include "shared/fit_state.h"
#include "shared/history.h"
#include "shared/lease_cell.h"
#include "shared/lifecycle_state.h"
#include "shared/members.h"
#include "shared/note_state.h"
#include "shared/published_state.h"
#include "shared/renewal_state.h"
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

/*
 * The pipeline's workers, which are the receiver, ticker and sender, have the kinds from
 * PIPELINE_FIRST up to but not including PIPELINE_END.
 */
#define PIPELINE_FIRST			WORKER_RECEIVER
#define PIPELINE_END			WORKER_HOOK_RUNNER

typedef struct WorkerSlot
{
	pg_atomic_uint32 pid;		/* 0: the worker is not running */
	pg_atomic_uint64 starts;	/* how often it has started since the server
								 * did */

	/*
	 * The worker's latch, or NULL if it has never run.  The pointer is one
	 * word, so it may be read while it is written.  If it is stale, it wakes
	 * an unrelated process, which does no harm.
	 */
	struct Latch *latch;
} WorkerSlot;

/*
 * Signs of whether sessions can start and work.  Sessions write them, and the ticker reads them;
 * see failover/health/session_probe.h.  The counters wrap around.
 */
typedef struct SessionSigns
{
	/* These fields are about the sessions of clients. */
	pg_atomic_uint32 started;	/* sessions that have started in time */
	pg_atomic_uint32 late;		/* those that have started late */
	pg_atomic_uint32 failed;	/* those that failed to start in time, for any
								 * reason */
	pg_atomic_uint32 commits;	/* commits of transactions that have written */
	pg_atomic_uint64 failed_target; /* database and role of the last failure */
	pg_atomic_uint64 line_ns;	/* when a session last began to write a log
								 * line */
	pg_atomic_uint64 finished_line_ns;	/* when the newest line began that is
										 * known to be written */

	/*
	 * When a session that has no PGPROC slot yet began to write a log line.
	 * Reset to 0 when any session starts, or exits without having started.
	 */
	pg_atomic_uint64 early_line_ns;

	/*
	 * These fields are about canary sessions, which pg_leader starts itself
	 * to test the server.
	 */
	pg_atomic_uint32 canary_database;	/* counts the canaries that reached no
										 * database, to choose the next one */
	pg_atomic_uint32 canary_outcome;	/* a HealthCanary, for a canary in any
										 * database */
	pg_atomic_uint32 target_outcome;	/* a HealthCanary, for a canary with a
										 * given database and role */
} SessionSigns;

/* The copy of the nodes' names that messages use.  See report/node_names.h. */
typedef struct SharedNames
{
	ChangeCount changes;		/* 0: no copy has been published */
	NodeNames	copy;
	pg_atomic_uint32 renames;	/* counts the renames that this server has
								 * committed */
} SharedNames;

#define RUN_MEMO_SIZE	2048

/* The memo that one run of pg_leaderctl leaves for the next.  See sql/sql_run_memo.c. */
typedef struct RunMemo
{
	uint64		until_ns;		/* when the note expires; 0: there is none */
	char		words[RUN_MEMO_SIZE];
} RunMemo;

typedef struct SharedState
{
	LeaseCell	lease;
	WorkerSlot	workers[WORKER_KINDS];

	LWLock	   *lock;			/* see the table at the top of this file */
	pg_atomic_uint32 waiting_writers;	/* a bit for each WorkerKind */

	/*
	 * Counts the changes of "addresses", so that the receiver and the sender
	 * can skip the lock while their copies are current.
	 */
	pg_atomic_uint64 addresses_changes;
	KnownAddresses addresses;

	ConditionVariable changed;	/* see shared_state_announce_change() */
	PublishedState published;
	SharedMembers members;
	SharedNames names;
	RunMemo		run_memo;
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
	RenewalState renewal;
	SessionSigns session_signs;
	pg_atomic_uint32 stale_checks;	/* see process/periodic.h */

	/* See pipeline/former_cluster.h. */
	pg_atomic_uint64 leaving_cluster;	/* the cluster that the ticker's
										 * latest write replaces, or 0 */
	pg_atomic_uint32 departed_peer; /* 1 + the ID of a peer whose echo the
									 * ticker has yet to take, or 0 */
} SharedState;

/* The shared state; NULL if the library was not preloaded, or pg_leader is disabled. */
extern SharedState *shared_state;

/*
 * Installs the hooks that request and create the shared state.  The postmaster calls this in
 * _PG_init().
 */
extern void shared_state_install_hooks(void);

/* Sets shared_state to NULL, in a process that no longer has the server's shared memory. */
extern void shared_state_forget(void);

/*
 * Makes this worker yield to waiting writers of SharedState.lock, as backends do.  For a worker
 * whose load depends on clients.
 */
extern void shared_state_serve_clients(void);

/*
 * Acquires SharedState.lock for reading.  Must not be called in the postmaster, or in a worker's
 * child.
 */
extern void shared_state_lock_shared(void);

/*
 * Acquires SharedState.lock for writing.  Unless "wait" is set, returns false if the lock is busy.
 * The caller must then try again soon, because backends delay their reads until it succeeds.
 */
extern bool shared_state_lock_exclusive(WorkerKind writer, bool wait);

extern void shared_state_unlock(void);

/*
 * Copies the published state.  Returns false if no ticker has published since the server's start.
 * Only the elements of "peers" that are in use are copied under the lock, which makes 2.5 kB in all
 * for three nodes, and 17 kB for 128.
 */
extern bool shared_state_read(PublishedState *copy);

/* Returns the process ID of a worker, or 0 if it is not running. */
extern uint32 shared_state_worker_pid(WorkerKind kind);

/*
 * Returns whether a copy of the published state is current: the ticker that published it still
 * runs, and has published recently.  If not, the node has to be reported as down.
 */
extern bool shared_state_is_live(const PublishedState *state);

/*
 * Returns the acting leader (RaftView.acting_leader) if its term is above "above_term", and
 * otherwise RAFT_NO_NODE.  The result is also RAFT_NO_NODE if the ticker is down, or if this node
 * is that leader and its lease has expired since the state was published.
 */
extern int32 shared_state_acting_leader(uint64 above_term);

/* Wakes the ticker, if one is running. */
extern void shared_state_wake_ticker(void);

/*
 * Wakes all other processes that wait for a change of the published role, leader, term, standing or lease, or of
 * the life cycle.  Backends and the walreceiver sleep on the condition variable "changed" for that.
 *
 * The failover worker and the hook runner have their latches set instead.  They also wait for other events, and so
 * would have to join the condition variable's wait list anew in each turn.  On PostgreSQL 15, that passes a received
 * wakeup on to the next waiter, and the two would wake each other without end.
 */
extern void shared_state_announce_change(void);

/*
 * Copies the nodes' addresses if they have changed since the caller's last copy, and returns
 * whether it did. *changes keeps track of that, and must be 0 for the first call.
 */
extern bool shared_state_read_addresses(uint64 *changes, KnownAddresses *copy);

/* ----------
 * Access to the life cycle (lifecycle.c)
 * ----------
 */

/* Returns a copy of the life cycle's state and facts. */
extern Lifecycle lifecycle_read(void);

/*
 * Acquires SharedState.lock exclusively, and returns the life cycle for the caller to change.
 * shared_state_unlock() releases the lock.
 */
extern Lifecycle *lifecycle_lock(void);

/* Sets one field of the life cycle under the lock. */
#define LIFECYCLE_SET(field, value) \
	do { \
		lifecycle_lock()->field = (value); \
		shared_state_unlock(); \
	} while (0)

/*
 * Returns whether the current state permits what the given GATE_ bit stands for.  Lock-free, and
 * async-signal-safe.
 */
extern bool lifecycle_has(uint32 gate);

/*
 * Returns whether this server accepts writes, judging by its state and its lease.  Commits, the SQL
 * functions and pg_leaderctl all use this one definition.  Lock-free.
 */
extern WriteStatus lifecycle_write_status(void);

/* ----------
 * Findings that a process posts (failover_note.c)
 * ----------
 */

/* Replaces the topic's finding.  An empty text removes it. */
extern void failover_note_post(NoteTopic topic, PostedNote note);

/* Returns a copy of the topic's finding, whose sentence is empty if there is none. */
extern StoredNote failover_note_read(NoteTopic topic);

/*
 * Replaces the topic's finding with a sentence that has the topic's usual code and no detail, so
 * the HTTP endpoint shows all of it to any client.  An empty sentence removes the finding.
 */
extern void failover_note_set(NoteTopic topic, const char *sentence);

/* Copies the sentence of the topic's finding, which is empty if there is none. */
extern void failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE]);

#endif							/* PG_LEADER_SHARED_STATE_H */
