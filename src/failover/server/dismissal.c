/*-------------------------------------------------------------------------
 *
 * dismissal.c
 *		Clients leave a primary that may have been replaced.
 *
 * A client looks for the primary only when it connects.  A former primary that it can still reach
 * answers its keepalives, lets its commits wait, and refuses its writes with an error that no pool
 * takes for a reason to reconnect.  So the server has to end these connections.
 *
 * A primary that is cut off cannot learn whether it has a successor.  It assumes one when it has
 * lacked the lease for longer than a brief failure of the network would explain; see
 * dismissal_is_due().  That ends sessions only.  The node stays the leader of its term, and goes on
 * if the lease returns.  Sessions that only read stay too, unless they are stuck.
 *
 * A session is dismissed in two steps:
 *
 * 1. It gets SIGTERM, as from pg_terminate_backend().  So commits.c abandons a commit that waits:
 *	  the client is told that the outcome is unknown, and the commit stays invisible.
 * 2. If the client is still connected a moment later, its socket is shut down.  The process may be
 *	  blocked on the server log or on a lock, so its signal handler does that.  A process that waits
 *	  for a disk runs no handler, so the watcher also does it from outside, if the kernel allows.
 *
 * Neither step can acknowledge a commit or make one visible, so no guarantee rests on this file.
 *
 * The watch has to work when the log or a disk hangs.  It runs in the handler of a timer, takes no
 * lock, logs nothing and opens no file.  Two processes keep it: the receiver, which does not depend
 * on a disk, and the launcher, which runs when the receiver cannot.  Each step can be repeated.
 * The process table, the life cycle and the published state are read without their locks; a value
 * that is a moment old delays a dismissal by one look, or costs a client its connection.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include "access/xlog.h"
#include "failover/server/dismissal.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "internals/process_table.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/shmem.h"
#include "utils/wait_event.h"

/* A lapse of the lease may outlast pg_leader.election_timeout_min by so much, and cost no connection. */
#define PATIENCE_NS			(5 * CLOCK_NS_PER_S)

/* A primary that knows that it was deposed has normally restarted by then. */
#define RESTART_NS			CLOCK_NS_PER_S

/* An unmarked session is stuck if its transaction is found waiting after so long. */
#define STUCK_NS			(500 * CLOCK_NS_PER_MS)

/* The time that a session has to tell its client. */
#define FAREWELL_NS			CLOCK_NS_PER_S

/* The watch looks this often while a primary lacks the lease, and otherwise. */
#define LAPSE_LOOK_US		250000
#define IDLE_LOOK_US		999999

#define DISMISSAL_MESSAGE	"terminating connection because this server does not hold the lease"
#define DISMISSAL_DETAIL	"Another node may have become the primary."
#define DISMISSAL_HINT		"Connect to the server that accepts writes, and repeat the transaction."

/* The connection of the process that has the same index in the process table. */
typedef struct ClientConnection
{
	/* Written by that process, which sets "pid" last. */
	pg_atomic_uint32 pid;		/* 0: there is no connection */
	int			socket;
	pg_atomic_uint32 is_marked;

	/* Written by the watchers. */
	pg_atomic_uint32 transaction;	/* the local ID that was seen last */
	pg_atomic_uint64 seen_ns;	/* when that was first seen */
	pg_atomic_uint64 told_ns;	/* when step 1 was taken; 0: it was not */
	pg_atomic_uint32 is_cut;	/* step 2 was taken */
} ClientConnection;

typedef struct Dismissal
{
	/*
	 * When this primary was first seen without its lease; 0: it has one, or
	 * is no primary.
	 */
	pg_atomic_uint64 lapsed_ns;
	ClientConnection connections[FLEXIBLE_ARRAY_MEMBER];	/* MaxBackends */
} Dismissal;

static Dismissal *dismissal = NULL;

Size
dismissal_size(void)
{
	return offsetof(Dismissal, connections) + MaxBackends * sizeof(ClientConnection);
}

void
dismissal_prepare(void)
{
	bool		found;

	dismissal = ShmemInitStruct("pg_leader dismissal", dismissal_size(), &found);
	pg_atomic_init_u64(&dismissal->lapsed_ns, 0);
	for (int i = 0; i < MaxBackends; i++)
	{
		ClientConnection *connection = &dismissal->connections[i];

		pg_atomic_init_u32(&connection->pid, 0);
		pg_atomic_init_u32(&connection->is_marked, 0);
		pg_atomic_init_u32(&connection->transaction, InvalidLocalTransactionId);
		pg_atomic_init_u64(&connection->seen_ns, 0);
		pg_atomic_init_u64(&connection->told_ns, 0);
		pg_atomic_init_u32(&connection->is_cut, 0);
	}
}

static bool
is_lapsed(void)
{
	return pg_atomic_read_u64(&shared_state->failover.granted_timeline) != 0 &&
		lease_cell_valid_term(&shared_state->lease, NULL) == 0;
}

/* A paused cluster elects no other node, so there its clients are best off waiting. */
bool
dismissal_is_due(void)
{
	const volatile RaftView *view = &shared_state->published.raft;
	uint64		lapsed_ns = pg_atomic_read_u64(&dismissal->lapsed_ns);
	uint64		lapse_ns;

	if (lapsed_ns == 0 || !is_lapsed())
		return false;
	lapse_ns = clock_elapsed_ns(lapsed_ns, clock_now_ns());
	if (view->must_stop)
		return lapse_ns >= RESTART_NS;
	return !view->is_paused && lapse_ns >= view->timings.election_timeout_min_ns + PATIENCE_NS;
}

/* ----------
 * A session's own side
 * ----------
 */

static ClientConnection *own = NULL;

/* On SIGTERM: shuts the socket down if step 2 was taken.  PostgreSQL's handler runs afterwards. */
static bool
handle_termination(int signal_number)
{
	if (own != NULL && pg_atomic_read_u32(&own->is_cut) != 0)
		(void) shutdown(own->socket, SHUT_RDWR);
	return true;
}

void
dismissal_forget(void)
{
	if (own != NULL)
		pg_atomic_write_u32(&own->pid, 0);
}

/* This runs before the place in the process table is free for another process. */
static void
forget_at_exit(int code, Datum argument)
{
	dismissal_forget();
	own = NULL;
}

void
dismissal_admit(void)
{
	own = &dismissal->connections[process_table_own_index()];
	own->socket = client_port_socket();
	pg_atomic_write_u32(&own->is_marked, 0);
	pg_atomic_write_u32(&own->transaction, InvalidLocalTransactionId);
	pg_atomic_write_u64(&own->told_ns, 0);
	pg_atomic_write_u32(&own->is_cut, 0);
	on_shmem_exit(forget_at_exit, (Datum) 0);

	signal_hook_filter(SIGTERM, handle_termination);

	pg_write_barrier();
	pg_atomic_write_u32(&own->pid, MyProcPid);
}

void
dismissal_mark(void)
{
	if (own != NULL && pg_atomic_read_u32(&own->is_marked) == 0)
		pg_atomic_write_u32(&own->is_marked, 1);
}

void
dismissal_check_write(void)
{
	dismissal_mark();
	if (own != NULL && dismissal_is_due())
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg(DISMISSAL_MESSAGE),
				 errdetail(DISMISSAL_DETAIL),
				 errhint(DISMISSAL_HINT)));
}

/* PostgreSQL frees these strings. */
static void
explain_dismissal(ErrorData *message)
{
	message->sqlerrcode = ERRCODE_ADMIN_SHUTDOWN;
	message->message = pstrdup(DISMISSAL_MESSAGE);
	message->detail = pstrdup(DISMISSAL_DETAIL);
	message->hint = pstrdup(DISMISSAL_HINT);
}

/*
 * A write that no statement announces, such as nextval() or COMMIT PREPARED, shows by its refusal.
 * The message for SIGTERM would blame an administrator.
 */
static bool
handle_message(ErrorData *message)
{
	if (own != NULL && message->elevel == ERROR && message->sqlerrcode == ERRCODE_READ_ONLY_SQL_TRANSACTION &&
		is_lapsed())
	{
		dismissal_mark();
		if (dismissal_is_due())
			explain_dismissal(message);
	}
	else if (own != NULL && message->elevel == FATAL && message->sqlerrcode == ERRCODE_ADMIN_SHUTDOWN &&
			 pg_atomic_read_u64(&own->told_ns) != 0)
		explain_dismissal(message);
	return true;
}

void
dismissal_install(void)
{
	log_hook_add_filter(handle_message);
}

/* ----------
 * The watch; all of it is async-signal-safe
 * ----------
 */

/* Step 1. */
static void
tell(ClientConnection *connection, pid_t pid)
{
	uint64		never = 0;

	if (pg_atomic_compare_exchange_u64(&connection->told_ns, &never, clock_now_ns()))
		(void) kill(pid, SIGTERM);
}

/*
 * This takes Linux 5.6, and the permission to trace the process, which Yama's ptrace_scope can
 * withhold.  A filter of system calls, as in a container, might kill the caller.
 */
static void
shut_down_from_outside(ClientConnection *connection, pid_t pid)
{
#ifdef SYS_pidfd_getfd
	int			process = prctl(PR_GET_SECCOMP) == 0 ? (int) syscall(SYS_pidfd_open, pid, 0) : -1;
	int			copy;

	if (process < 0)
		return;
	copy = (int) syscall(SYS_pidfd_getfd, process, connection->socket, 0);
	if (copy >= 0)
	{
		/*
		 * Otherwise the process ID, or the socket's number, may be another's
		 * by now.
		 */
		if ((pid_t) pg_atomic_read_u32(&connection->pid) == pid)
			(void) shutdown(copy, SHUT_RDWR);
		close(copy);
	}
	close(process);
#endif
}

/* Step 2. */
static void
cut(ClientConnection *connection, pid_t pid)
{
	pg_atomic_write_u32(&connection->is_cut, 1);
	(void) kill(pid, SIGTERM);
	shut_down_from_outside(connection, pid);
}

static bool
ticker_hangs(void)
{
	return shared_state_worker_pid(WORKER_TICKER) != 0 && !shared_state_is_live(&shared_state->published);
}

/* The restart after a switchover waits for this session, which is to hear of the successor. */
static bool
is_requester(pid_t pid)
{
	return shared_state->published.raft.must_stop && shared_state->lifecycle.switchover.requester == pid;
}

/*
 * Does an unmarked session wait for something that may never come?  The commits that nobody confirms
 * keep their locks.  On a server that could not restart, or whose ticker hangs, anything may block
 * a statement before it is known to write: the log, for one, gets it first.
 */
static bool
is_stuck(ClientConnection *connection, ServerProcess process, uint64 now_ns)
{
	LocalTransactionId transaction = process.transaction;
	uint32		event = process.wait_event;

	if (transaction != pg_atomic_read_u32(&connection->transaction))
	{
		pg_atomic_write_u64(&connection->seen_ns, now_ns);
		pg_write_barrier();
		pg_atomic_write_u32(&connection->transaction, transaction);
	}
	pg_read_barrier();
	if (!LocalTransactionIdIsValid(transaction) ||
		clock_elapsed_ns(pg_atomic_read_u64(&connection->seen_ns), now_ns) < STUCK_NS)
		return false;
	if (shared_state->published.raft.must_stop || ticker_hangs())
		return event != WAIT_EVENT_CLIENT_READ;
	return event == WAIT_EVENT_SYNC_REP || wait_event_class(event) == PG_WAIT_LOCK;
}

/* A dismissal that has begun is completed, even if the lease has returned. */
static void
look_at_connections(bool is_due, uint64 now_ns)
{
	for (int i = 0; i < MaxBackends; i++)
	{
		ClientConnection *connection = &dismissal->connections[i];
		pid_t		pid = (pid_t) pg_atomic_read_u32(&connection->pid);
		uint64		told_ns;

		if (pid == 0 || is_requester(pid))
			continue;
		pg_read_barrier();
		told_ns = pg_atomic_read_u64(&connection->told_ns);
		if (told_ns == 0)
		{
			if (is_due && (pg_atomic_read_u32(&connection->is_marked) != 0 ||
						   is_stuck(connection, process_table_read(i), now_ns)))
				tell(connection, pid);
		}
		else if (clock_elapsed_ns(told_ns, now_ns) >= FAREWELL_NS && pg_atomic_read_u32(&connection->is_cut) == 0)
			cut(connection, pid);
	}
}

/*
 * The lapse counts from this look, not from the end of the lease.  So a host that was suspended has
 * the time to renew its lease.
 */
static void
look(SIGNAL_ARGS)
{
	int			saved_errno = errno;
	uint64		now_ns = clock_now_ns();
	struct itimerval next = {.it_value.tv_usec = IDLE_LOOK_US};

	if (is_lapsed())
	{
		uint64		never = 0;

		(void) pg_atomic_compare_exchange_u64(&dismissal->lapsed_ns, &never, now_ns);
		next.it_value.tv_usec = LAPSE_LOOK_US;
	}
	else if (pg_atomic_read_u64(&dismissal->lapsed_ns) != 0)
		pg_atomic_write_u64(&dismissal->lapsed_ns, 0);
	look_at_connections(dismissal_is_due(), now_ns);
	(void) setitimer(ITIMER_REAL, &next, NULL);
	errno = saved_errno;
}

void
dismissal_watch(void)
{
	pqsignal(SIGALRM, look);
	(void) raise(SIGALRM);
}

/* ----------
 * Before a restart
 * ----------
 */

/* Tells the commits that wait.  Returns whether a session has yet to tell its client. */
static bool
tell_waiting_commits(void)
{
	bool		is_telling = false;

	for (int i = 0; i < MaxBackends; i++)
	{
		ClientConnection *connection = &dismissal->connections[i];
		pid_t		pid = (pid_t) pg_atomic_read_u32(&connection->pid);

		if (pid == 0)
			continue;
		if (process_table_read(i).wait_event == WAIT_EVENT_SYNC_REP)
			tell(connection, pid);
		is_telling = is_telling || pg_atomic_read_u64(&connection->told_ns) != 0;
	}
	return is_telling;
}

/* The restart ends all processes but those that wait for a disk, which need not report that wait. */
void
dismissal_finish(void)
{
	uint64		end_ns = clock_now_ns() + FAREWELL_NS;

	while (tell_waiting_commits() && clock_now_ns() < end_ns)
		pg_usleep(1000L);
	for (int i = 0; i < MaxBackends; i++)
	{
		ClientConnection *connection = &dismissal->connections[i];
		pid_t		pid = (pid_t) pg_atomic_read_u32(&connection->pid);
		uint32		event = process_table_read(i).wait_event;

		if (pid != 0 && !is_requester(pid) && (event == 0 || wait_event_class(event) == PG_WAIT_IO))
			shut_down_from_outside(connection, pid);
	}
}
