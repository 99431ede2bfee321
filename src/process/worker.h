/*-------------------------------------------------------------------------
 *
 * worker.h
 *		What every worker of pg_leader does at its start and at its end, and the names by which the
 *		server finds the workers.
 *
 * None of these workers opens a database connection.  Each one calls worker_begin(), attaches to its
 * queues and sockets, loops until ShutdownRequestPending is set, and exits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WORKER_H
#define PG_LEADER_WORKER_H

#include "internals/compat.h"
#include "postmaster/bgworker.h"
#include "shared/shared_state.h"

/*
 * Initializes a worker, and has to be its first call.  It installs the signal handlers (SIGTERM asks
 * for an orderly exit, SIGHUP for a reload, and SIGUSR1 sets the latch), unblocks signals, creates a
 * resource owner, and enters the process in its slot in shared memory.  The slot is cleared at exit.
 * From then on, the receiver, the ticker and the sender do not wait for the server log (log_relay.h).
 */
extern void worker_begin(WorkerKind kind);

/* Fills in how this node encodes and verifies datagrams, from the settings and the secret file. */
extern void worker_set_up_wire(WireConfig *wire);

/* Sets the latch of that worker, if it is running. */
extern void worker_wake(WorkerKind kind);

/*
 * Returns the milliseconds from now_ns until deadline_ns, rounded up, as a timeout for WaitLatch().  A
 * deadline of UINT64_MAX means none, and gives -1.
 */
extern long worker_timeout_ms(uint64 now_ns, uint64 deadline_ns);

/* Returns how many workers pg_leader runs on this server, which depends on the settings. */
extern int	worker_count(void);

/* Returns the name of a worker for messages, such as "launcher" or "hook runner". */
extern const char *worker_name(WorkerKind kind);

/*
 * Fills in the BackgroundWorker for a worker of that kind, which the postmaster will not restart.  Its
 * name, which ps shows, includes the node's ID.
 */
extern void worker_describe(WorkerKind kind, BackgroundWorker *worker);

/*
 * Registers the workers that the postmaster starts, rather than the launcher.  To be called from
 * _PG_init().
 */
extern void worker_register_static(void);

/* Returns how many worker slots pg_leader and PostgreSQL's launcher of logical replication need. */
extern int	worker_count_least_slots(void);

/*
 * Returns how many worker slots are needed by the static workers of all libraries and by the workers
 * that the launcher starts.  For the postmaster, after it has loaded the libraries, and before it
 * creates shared memory.
 */
extern int	worker_count_needed_slots(void);

/*
 * Limits one kind of message to one a minute.  worker_may_log() returns whether the message may be
 * logged now, and if so sets *suppressed to the number that were left out since the last one.
 */
typedef struct LogLimit
{
	uint64		last_ns;		/* when the message was last logged; 0: never */
	uint64		suppressed;
} LogLimit;

extern bool worker_may_log(LogLimit *limit, uint64 now_ns, uint64 *suppressed);

/*
 * The workers' entry points.  The receiver, the ticker and the sender get the handle of the queues'
 * shared memory segment as their argument.
 */
pg_noreturn extern PGDLLEXPORT void pg_leader_launcher_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_receiver_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_ticker_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_sender_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_hook_runner_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_failover_main(Datum main_arg);
pg_noreturn extern PGDLLEXPORT void pg_leader_http_main(Datum main_arg);

#endif							/* PG_LEADER_WORKER_H */
