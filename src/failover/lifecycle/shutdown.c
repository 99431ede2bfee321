/*-------------------------------------------------------------------------
 *
 * shutdown.c
 *		A primary whose server shuts down leads until its data is written.
 *
 * Runs in the failover worker; the three predicates, in all workers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "access/xlog.h"
#include "clock.h"
#include "config.h"
#include "failover/archive/archive.h"
#include "failover/data/origin.h"
#include "failover/lifecycle/checkpoint.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/shutdown.h"
#include "failover/lifecycle/switchover.h"
#include "failover/lifecycle/switchover_check.h"
#include "failover/lifecycle/transition.h"
#include "failover/slots/slots.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/atomics.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/shmem.h"
#include "utils/pidfile.h"

#define LAUNCHER_ENDS_NS		CLOCK_NS_PER_S

/* With few dirty buffers, it may still have to sync what the kernel holds. */
#define SHORT_CHECKPOINT_NS		CLOCK_NS_PER_S

/* A postmaster that stops has told all of its processes by then. */
#define ALL_ARE_TOLD_NS			CLOCK_NS_PER_S

/* ----------
 * How far the shutdown has come
 * ----------
 */

static void
wait_a_moment(void)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 1,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

bool
shutdown_is_deferred(void)
{
	return config_failover && lifecycle_has(GATE_OPEN);
}

bool
shutdown_has_closed(void)
{
	return shutdown_is_deferred() && lifecycle_has(GATE_CLOSED);
}

/* The launcher ends its workers with the same signal, and waits for them, to start them again. */
bool
shutdown_may_exit(void)
{
	return !shutdown_is_deferred() || shutdown_has_closed() ||
		shared_state_worker_pid(WORKER_FAILOVER) == 0 || !shutdown_has_begun();
}

/* The postmaster notes it before it tells the first of its processes. */
bool
shutdown_has_begun(void)
{
	FILE	   *file = AllocateFile("postmaster.pid", "r");
	char		line[MAXPGPATH + 1];
	int			number = 0;

	if (file == NULL)
		return false;
	while (number < LOCK_FILE_LINE_PM_STATUS && fgets(line, sizeof(line), file) != NULL)
		number++;
	(void) FreeFile(file);
	return number == LOCK_FILE_LINE_PM_STATUS && strcmp(line, PM_STATUS_STOPPING "\n") == 0;
}

bool
shutdown_is_under_way(void)
{
	uint64		deadline_ns = clock_now_ns() + ALL_ARE_TOLD_NS;

	if (!shutdown_has_begun())
		return false;
	while (!ShutdownRequestPending && clock_now_ns() < deadline_ns)
		wait_a_moment();
	return ShutdownRequestPending;
}

/*
 * Does the server stop?  The launcher ends at once then, and no other one comes;
 * otherwise only this process was told to end.
 */
static bool
is_stopping(void)
{
	uint64		deadline_ns = clock_now_ns() + LAUNCHER_ENDS_NS;

	while (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
	{
		if (clock_now_ns() > deadline_ns)
			return false;
		wait_a_moment();
	}
	return true;
}

void
shutdown_note_successor(const PublishedState *published)
{
	bool		has_successor;

	if (RecoveryInProgress())
		return;
	has_successor = switchover_check_others_remain(published);
	if (lifecycle_read().has_successor != has_successor)
		LIFECYCLE_SET(has_successor, has_successor);
}

/* False: it would take long, or does. */
static bool
make_short_checkpoint(void)
{
	uint64		deadline_ns = clock_now_ns() + SHORT_CHECKPOINT_NS;
	XLogRecPtr	request;

	if (checkpoint_would_be_long())
		return false;
	request = checkpoint_request();
	while (!checkpoint_is_done(request))
	{
		if (clock_now_ns() > deadline_ns)
			return false;
		wait_a_moment();
	}
	return true;
}

void
shutdown_close_primary(void)
{
	static const WorkerKind others[] = {WORKER_RECEIVER, WORKER_TICKER, WORKER_SENDER};

	origin_note_shutdown();
	if (!lifecycle_has(GATE_OPEN) || !is_stopping())
		return;
	while (sessions_signal(SESSIONS_ALL, 0) > 0)
	{
		if (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
			return;
		wait_a_moment();
	}
	slots_settle();
	(void) transition_make(SET_OF(ON_SHUTDOWN));
	if (!make_short_checkpoint())
	{
		switchover_at_shutdown();
		RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	}
	archive_report();
	(void) transition_make(SET_OF(ON_DATA_WRITTEN));

	/* They know that they are to end, and look again. */
	for (int i = 0; i < lengthof(others); i++)
	{
		pid_t		pid = (pid_t) shared_state_worker_pid(others[i]);

		if (pid != 0)
			(void) kill(pid, SIGTERM);
	}
}

/* ----------
 * What the postmaster tells the other nodes when a primary has stopped
 *
 * A primary that stops sends its standbys all of its WAL, the last record after
 * its workers have ended.  Had these resigned, a standby would have been elected
 * before it has that record, and the former primary would have to be rewound.  So
 * the sender leaves its resignation (exit_resignation.h) here, and the postmaster sends
 * it when it exits.
 *
 * Shared memory; the sender writes, once, and the postmaster reads when the sender
 * has ended.
 *
 * The sender prepares it, and the postmaster sends it.  Nothing here fails: without
 * the notice the others wait for their election timeout.
 * ----------
 */

typedef struct ShutdownNotice
{
	PeerAddress source;
	int			count;			/* complete ones */
	struct
	{
		PeerAddress address;
		uint8_t		datagram[WIRE_MAX_SIZE];
	}			datagrams[RAFT_MAX_NODES];
} ShutdownNotice;

static ShutdownNotice *notice = NULL;

Size
shutdown_notice_size(void)
{
	return sizeof(ShutdownNotice);
}

/* Postmaster: all other processes have ended. */
static void
send_notice(int code, Datum argument)
{
	int			udp_socket;

	if (MyProcPid != PostmasterPid || notice->count == 0)
		return;
	udp_socket = socket(notice->source.address.ss_family, SOCK_DGRAM, 0);
	if (udp_socket < 0)
		return;
	if (bind(udp_socket, (struct sockaddr *) &notice->source.address,
			 notice->source.length) == 0)
	{
		for (int i = 0; i < notice->count; i++)
			(void) sendto(udp_socket, notice->datagrams[i].datagram,
						  wire_length(notice->datagrams[i].datagram),
						  MSG_DONTWAIT | MSG_NOSIGNAL,
						  (struct sockaddr *) &notice->datagrams[i].address.address,
						  notice->datagrams[i].address.length);
	}
	close(udp_socket);
	notice->count = 0;
}

void
shutdown_notice_prepare(void)
{
	bool		found;

	notice = ShmemInitStruct("pg_leader shutdown notice", shutdown_notice_size(), &found);
	memset(notice, 0, shutdown_notice_size());
	on_shmem_exit(send_notice, (Datum) 0);
}

void
shutdown_notice_begin(const PeerAddress *source)
{
	notice->count = 0;
	notice->source = *source;
	peers_set_port(&notice->source, 0);
}

void
shutdown_notice_add(const PeerAddress *address, const uint8_t *datagram)
{
	if (notice->count >= RAFT_MAX_NODES)
		return;
	notice->datagrams[notice->count].address = *address;
	memcpy(notice->datagrams[notice->count].datagram, datagram, wire_length(datagram));
	pg_write_barrier();
	notice->count++;
}
