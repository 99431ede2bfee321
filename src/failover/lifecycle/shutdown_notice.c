/*-------------------------------------------------------------------------
 *
 * shutdown_notice.c
 *		What the postmaster tells the other nodes when a primary has stopped.
 *
 * The sender prepares it, and the postmaster sends it.  Nothing here fails: without
 * the notice the others wait for their election timeout.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <unistd.h>

#include "failover/lifecycle/shutdown_notice.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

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
