/*-------------------------------------------------------------------------
 *
 * shutdown.c
 *		Finds out how far a shutdown has come, and sends the resignation of a primary that has stopped.
 *
 * The first part runs in any process; the second, in the sender and the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <unistd.h>

#include "failover/server/shutdown.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/atomics.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/shmem.h"
#include "utils/pidfile.h"

/* A postmaster that shuts down has signaled all of its processes within this time. */
#define ALL_ARE_TOLD_NS			CLOCK_NS_PER_S

/* ----------
 * How far the shutdown has come
 * ----------
 */

bool
shutdown_is_deferred(void)
{
	return guc_failover && lifecycle_has(GATE_OPEN);
}

bool
shutdown_has_closed(void)
{
	return shutdown_is_deferred() && lifecycle_has(GATE_CLOSED);
}

/*
 * Returns whether a worker that has received SIGTERM may exit.  Whether the server is shutting down has to be
 * checked, because pg_leader's launcher process also sends SIGTERM, when it restarts its workers, and then waits
 * for them.
 */
bool
shutdown_may_exit(void)
{
	return !shutdown_is_deferred() || shutdown_has_closed() ||
		shared_state_worker_pid(WORKER_FAILOVER) == 0 || !shutdown_has_begun();
}

/*
 * Returns whether the status line of postmaster.pid says "stopping".  The postmaster writes that before it
 * signals the first of its processes.
 */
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
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 1,
						 PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	return ShutdownRequestPending;
}

/* ----------
 * The resignation that the postmaster sends when a primary has stopped
 *
 * A primary that stops sends its standbys all of its WAL, and the last record only after its workers have
 * ended.  If the workers resigned, a standby would be elected before it has that record, and the former
 * primary would have to be rewound.  So the sender leaves its resignation (exit_resignation.h) in shared
 * memory, and the postmaster sends it when it exits.
 *
 * No lock is needed: the sender writes once, and the postmaster reads only after the sender has ended.
 * Failures are ignored, since without the resignation the other nodes merely wait for their election timeout.
 * ----------
 */

typedef struct ShutdownNotice
{
	PeerAddress source;
	int			count;			/* of completely written datagrams */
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

/*
 * Sends the stopped primary's resignation, whose datagrams pg_leader's sender process has left in shared memory.
 * This is an exit callback, which acts only in the postmaster, when all other processes have ended.
 */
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
