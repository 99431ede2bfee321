/*-------------------------------------------------------------------------
 *
 * dismissal.c
 *		Disconnects ("dismisses") the clients of a primary that may have been replaced, so that they look
 *		for the new one.
 *
 * A client looks for the primary only when it connects.  A former primary that the client can still reach
 * answers its keepalives, lets its commits wait, and refuses the writes of new sessions with an error that no
 * connection pool takes as a reason to reconnect.  So the server has to end these connections.
 *
 * A primary that is cut off cannot learn whether it has a successor.  It assumes one when it has lacked the
 * lease for longer than a brief failure of the network would explain; see dismissal_is_due().  Only sessions
 * are ended then.  The node stays the leader of its term, and goes on if the lease returns.  The sessions
 * that are ended are those that were enlisted as needing the primary, and those that are stuck.  Other sessions
 * only ask about the server, or know that it is read-only, and may stay.
 *
 * A session is dismissed in two steps:
 *
 * 1. It gets SIGTERM, as from pg_terminate_backend().  If its commit is waiting, commits.c then tells the
 *    client that the outcome is unknown, and the commit stays invisible.
 * 2. If the client is still connected a moment later, its socket is shut down.  The process may be
 *    blocked on the server log or on a lock, so its signal handler does that.  A process that waits
 *    for a disk runs no handler, so the watcher also does it from outside, if the kernel allows.
 *
 * Neither step can acknowledge a commit or make one visible, so no guarantee rests on this file.
 *
 * The watch has to work while the log or a disk hangs.  So it runs in the handler of a timer, takes no lock,
 * logs nothing and opens no file.  Two processes, the "watchers", run it: the receiver, which does not depend
 * on a disk, and the launcher, which runs when the receiver cannot.  Each step can safely be repeated.  The
 * process table, the life cycle and the published state are read without their locks.  A slightly stale value
 * at worst delays a dismissal until the next check, or costs a client its connection.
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

/* Clients are dismissed when the lease has been missing for pg_leader.election_timeout_min plus this time. */
#define PATIENCE_NS			(5 * CLOCK_NS_PER_S)

/*
 * A primary that knows that it was deposed normally restarts within this time.  If not, it dismisses its
 * clients.
 */
#define RESTART_NS			CLOCK_NS_PER_S

/*
 * A session that is not enlisted counts as stuck if it is found waiting in a transaction that has been seen for
 * this long.
 */
#define STUCK_NS			(500 * CLOCK_NS_PER_MS)

/* How long a dismissed session has to send its client the error, before its socket is shut down. */
#define FAREWELL_NS			CLOCK_NS_PER_S

/* The interval between two checks of the watch: while a primary lacks the lease, and at all other times. */
#define LAPSE_LOOK_US		250000
#define IDLE_LOOK_US		999999

#define DISMISSAL_MESSAGE	"terminating connection because this server does not hold the lease"
#define DISMISSAL_DETAIL	"Another node may have become the primary."
#define DISMISSAL_HINT		"Connect to the server that accepts writes, and repeat the transaction."

/* The client connection of the process that has the same index in PostgreSQL's process table. */
typedef struct ClientConnection
{
	/* Written by the process that owns the connection; it sets "pid" last. */
	pg_atomic_uint32 pid;		/* 0: there is no connection */
	int			socket;
	pg_atomic_uint32 is_enlisted;

	/* The remaining fields are written by the processes that run the watch. */
	pg_atomic_uint32 transaction;	/* the session's last seen local XID */
	pg_atomic_uint64 seen_ns;	/* when that ID was first seen */

	/* When the session was first sent SIGTERM, or 0 if it has not been. */
	pg_atomic_uint64 told_ns;
	pg_atomic_uint32 is_cut;	/* 1: the socket is to be shut down */
} ClientConnection;

typedef struct Dismissal
{
	/*
	 * When this primary was first seen without its lease; 0 if it has the
	 * lease, or if this server is no primary.
	 */
	pg_atomic_uint64 lapsed_ns;

	/* One entry for each of the MaxBackends processes. */
	ClientConnection connections[FLEXIBLE_ARRAY_MEMBER];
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
		pg_atomic_init_u32(&connection->is_enlisted, 0);
		pg_atomic_init_u32(&connection->transaction, InvalidLocalTransactionId);
		pg_atomic_init_u64(&connection->seen_ns, 0);
		pg_atomic_init_u64(&connection->told_ns, 0);
		pg_atomic_init_u32(&connection->is_cut, 0);
	}
}

/* Returns whether this server has been granted a promotion, and so counts as a primary, but has no valid lease. */
static bool
is_lapsed(void)
{
	return pg_atomic_read_u64(&shared_state->failover.granted_timeline) != 0 &&
		lease_cell_valid_term(&shared_state->lease, NULL) == 0;
}

/* Returns for how long the watch has seen this primary without its lease, or 0. */
static uint64
lapse_ns(void)
{
	uint64		lapsed_ns = pg_atomic_read_u64(&dismissal->lapsed_ns);

	return lapsed_ns != 0 && is_lapsed() ? clock_elapsed_ns(lapsed_ns, clock_now_ns()) : 0;
}

/* Returns the longest lapse of the lease that a brief failure of the network explains. */
static uint64
brief_lapse_ns(void)
{
	return shared_state->published.raft.timings.election_timeout_min_ns + PATIENCE_NS;
}

bool
dismissal_lapse_is_brief(void)
{
	const volatile RaftView *view = &shared_state->published.raft;

	return (lifecycle_has(GATE_OPENING) || lifecycle_has(GATE_WRITE)) && !view->must_stop &&
		lapse_ns() < brief_lapse_ns();
}

/*
 * Returns whether the lease has been missing for long enough to disconnect ("dismiss") clients.  The wait is
 * short if the primary knows that it was deposed.  While the cluster is paused, no other node can be elected, so
 * clients are best off waiting, and are not dismissed.
 */
bool
dismissal_is_due(void)
{
	const volatile RaftView *view = &shared_state->published.raft;

	if (view->must_stop)
		return lapse_ns() >= RESTART_NS;
	return !view->is_paused && lapse_ns() >= brief_lapse_ns();
}

/* ----------
 * The side of the session that may be dismissed
 * ----------
 */

/* This process's entry in the array of connections, or NULL if it has none. */
static ClientConnection *own = NULL;

/*
 * Handles SIGTERM before PostgreSQL's own handler does.  Shuts the client's socket down if another process has
 * asked for that, because a primary without its lease is disconnecting this client, and an earlier SIGTERM has
 * not ended the session.
 */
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

/*
 * Unregisters the connection when the process exits.  This runs before another process can take the same
 * index in the process table, and thus the same entry.
 */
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
	pg_atomic_write_u32(&own->is_enlisted, 0);
	pg_atomic_write_u32(&own->transaction, InvalidLocalTransactionId);
	pg_atomic_write_u64(&own->told_ns, 0);
	pg_atomic_write_u32(&own->is_cut, 0);
	on_shmem_exit(forget_at_exit, (Datum) 0);

	signal_hook_filter(SIGTERM, handle_termination);

	pg_write_barrier();
	pg_atomic_write_u32(&own->pid, MyProcPid);
}

int
dismissal_count_other_clients(void)
{
	int			count = 0;

	for (int i = 0; i < MaxConnections; i++)
		count += &dismissal->connections[i] != own && pg_atomic_read_u32(&dismissal->connections[i].pid) != 0;
	return count;
}

void
dismissal_enlist(void)
{
	if (own != NULL && pg_atomic_read_u32(&own->is_enlisted) == 0)
		pg_atomic_write_u32(&own->is_enlisted, 1);
}

bool
dismissal_is_enlisted(void)
{
	return own != NULL && pg_atomic_read_u32(&own->is_enlisted) != 0;
}

void
dismissal_end_session(void)
{
	ereport(FATAL,
			(errcode(ERRCODE_ADMIN_SHUTDOWN),
			 errmsg(DISMISSAL_MESSAGE),
			 errdetail(DISMISSAL_DETAIL),
			 errhint(DISMISSAL_HINT)));
}

void
dismissal_check_write(void)
{
	dismissal_enlist();
	if (own != NULL && dismissal_is_due())
		dismissal_end_session();
}

/*
 * Replaces the code and the texts of an error by those of a dismissal, the disconnection of a client by a
 * primary that has lost its lease.  The texts are copied, because PostgreSQL frees them.
 */
static void
explain_dismissal(ErrorData *message)
{
	message->sqlerrcode = ERRCODE_ADMIN_SHUTDOWN;
	message->message = pstrdup(DISMISSAL_MESSAGE);
	message->detail = pstrdup(DISMISSAL_DETAIL);
	message->hint = pstrdup(DISMISSAL_HINT);
}

/*
 * A filter of log messages that rewords two errors, so that they tell the client to look for the primary.
 *
 * The first is the refusal of a write while the lease is missing.  It reveals a write that could not be seen
 * from the statement, such as nextval() or COMMIT PREPARED, so the session is also enlisted as one that needs the
 * primary.  The second is the error after the SIGTERM by which a primary without its lease ends a session.  That
 * error would otherwise blame an administrator.
 */
static bool
handle_message(ErrorData *message)
{
	if (own != NULL && message->elevel == ERROR && message->sqlerrcode == ERRCODE_READ_ONLY_SQL_TRANSACTION &&
		is_lapsed())
	{
		dismissal_enlist();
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
 * The watch, all of which is async-signal-safe
 * ----------
 */

/*
 * Takes the first step of disconnecting a client from a primary without its lease: sends the session SIGTERM,
 * unless it has been sent already.
 */
static void
tell(ClientConnection *connection, pid_t pid)
{
	uint64		never = 0;

	if (pg_atomic_compare_exchange_u64(&connection->told_ns, &never, clock_now_ns()))
		(void) kill(pid, SIGTERM);
}

/*
 * Shuts down the client socket of another process, through a copy of its descriptor.  Does nothing if that is
 * not possible: it needs Linux 5.6, and the permission to trace the process, which Yama's ptrace_scope can
 * withhold.  It is not even tried under a filter of system calls, as in a container, since the filter might
 * kill the caller.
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
		 * Check that the connection is still registered.  If it is not, the
		 * process ID or the descriptor's number may have been reused.
		 */
		if ((pid_t) pg_atomic_read_u32(&connection->pid) == pid)
			(void) shutdown(copy, SHUT_RDWR);
		close(copy);
	}
	close(process);
#endif
}

/*
 * Takes the second step of disconnecting a client from a primary without its lease, after SIGTERM has not been
 * enough: has the session's signal handler shut its socket down, and also tries to do so from outside, in case
 * the process cannot run the handler.
 */
static void
cut(ClientConnection *connection, pid_t pid)
{
	pg_atomic_write_u32(&connection->is_cut, 1);
	(void) kill(pid, SIGTERM);
	shut_down_from_outside(connection, pid);
}

/* Returns whether the ticker, the process that runs Raft, is running, but has not published its state recently. */
static bool
ticker_hangs(void)
{
	return shared_state_worker_pid(WORKER_TICKER) != 0 && !shared_state_is_live(&shared_state->published);
}

/*
 * Returns whether the process is the session that has requested the switchover by which this primary has
 * resigned.  That session is not disconnected like the others: it still has to report the successor to its
 * client, and the restart waits for that.
 */
static bool
is_requester(pid_t pid)
{
	return shared_state->published.raft.must_stop && shared_state->lifecycle.switchover.requester == pid;
}

/*
 * Returns whether a session that is not enlisted as a writer waits for something that may never come, and so
 * should be disconnected too, now that this primary has lost its lease.  It must have been in the same
 * transaction for STUCK_NS.
 *
 * Normally only waits for a lock or for the standbys count, because commits that no standby confirms keep their
 * locks.  On a server that has failed to restart, or whose ticker process hangs, every state counts except
 * waiting for the client.  There, anything may block a statement before it is known to write; it is written to
 * the log first, for example.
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

/*
 * Takes the next step of dismissal, the disconnection of clients by a primary without its lease, for each
 * connection that needs it.  New dismissals begin only if "is_due".  A dismissal that has begun is completed,
 * even if the lease has returned.
 */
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
			if (is_due && (pg_atomic_read_u32(&connection->is_enlisted) != 0 ||
						   is_stuck(connection, process_table_read(i), now_ns)))
				tell(connection, pid);
		}
		else if (clock_elapsed_ns(told_ns, now_ns) >= FAREWELL_NS && pg_atomic_read_u32(&connection->is_cut) == 0)
			cut(connection, pid);
	}
}

/*
 * The handler of SIGALRM: notes when the lease has lapsed, disconnects clients if that has lasted too long, and
 * sets the timer again.
 *
 * A lapse counts from the first check that sees it, not from the end of the lease.  That gives a host that was
 * suspended the time to renew its lease.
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

/*
 * Sends SIGTERM to each session whose commit waits for the standbys, so that it tells its client that the
 * outcome is unknown.  Returns whether any session that was sent SIGTERM is still connected.
 */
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

/*
 * Gives the sessions whose commits wait a moment to tell their clients that the outcome is unknown.  Then
 * disconnects the clients of all processes that may be waiting for a disk, because the coming restart of this
 * deposed primary cannot end those.  A process without a wait event counts too, since not every wait for a disk
 * is reported.
 */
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
