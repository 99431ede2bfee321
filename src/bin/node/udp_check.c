/*-------------------------------------------------------------------------
 *
 * udp_check.c
 *		Checks for a join that datagrams pass between this host and the primary, in both directions, and
 *		for a new cluster that none come from a cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "bin/output/hint.h"
#include "bin/server/primary.h"
#include "common/udp_probe.h"

#define DROPS_QUERY \
"SELECT sum(dropped) AS dropped FROM pg_stat_leader_drops WHERE reason IN ('length', 'magic')"

#define DATAGRAM_LIMIT_US	INT64CONST(15000000)

/*
 * How long a first node listens.  Even a single surviving node is noticed if one of its messages is lost, and the next
 * is late by half an interval.  A leader sends far more often.
 */
#define LISTENING_US		(2 * UDP_SILENCE_MAX_US + UDP_SILENCE_MAX_US / 2)

/* More datagrams than a socket's queue holds, so that a flood of them cannot keep the command. */
#define QUEUE_MAX			1000

void
ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	const char *address = ctl_sql_text(ctl_sql(primary->connection, "SELECT address FROM pg_leader_nodes WHERE is_self",
											   NULL), "address");
	const char *before = ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped");
	CtlWait		wait = ctl_wait_begin(DATAGRAM_LIMIT_US);

	wait.detail = psprintf("None has reached its UDP port %s, which may be closed.", address);
	do
	{
		ctl_address_send(fd, address, UDP_PROBE);
		if (!ctl_wait_for(&wait, "a datagram of this host to arrive at the primary"))
			ctl_fail(psprintf("UDP port %s of the primary is closed", address),
					 "Datagrams from this host do not arrive there.", ctl_hint(HINT_OPEN_UDP_PORTS));
	} while (strcmp(before, ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped")) == 0);
}

void
ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	struct pollfd awaited = {.fd = fd,.events = POLLIN};
	CtlWait		wait = ctl_wait_begin(DATAGRAM_LIMIT_US);

	wait.detail = psprintf("None has reached UDP port %d of this host, which may be closed.", setup->udp_port);
	while (poll(&awaited, 1, 0) == 0)
	{
		if (!ctl_wait_for(&wait, "a datagram of the primary"))
			ctl_fail(psprintf("UDP port %s of this host is closed", ctl_address_join(setup->host, setup->udp_port)),
					 psprintf("No datagram of server %s arrives here.", primary->name),
					 ctl_hint(HINT_OPEN_UDP_PORTS_OR_READDRESS));
	}
}

bool
ctl_udp_check_is_of_node(const char *bytes, ssize_t size)
{
	return (size == UDP_MESSAGE_1_SIZE && memcmp(bytes, UDP_MESSAGE_1_START, strlen(UDP_MESSAGE_1_START)) == 0) ||
		(size == UDP_MESSAGE_2_SIZE && memcmp(bytes, UDP_MESSAGE_2_START, strlen(UDP_MESSAGE_2_START)) == 0);
}

CtlWait
ctl_udp_check_begin_listening(void)
{
	return ctl_wait_begin_fixed(LISTENING_US);
}

/* Reads one datagram, and fails if a node has sent it.  Returns false if there is none. */
static bool
check_datagram(const CtlSetup *setup, int fd)
{
	char		bytes[UDP_MESSAGE_2_SIZE + 1];
	char		sender[NI_MAXHOST] = "another host";
	struct sockaddr_storage source;
	socklen_t	length = sizeof(source);
	ssize_t		size = recvfrom(fd, bytes, sizeof(bytes), MSG_DONTWAIT, (struct sockaddr *) &source, &length);

	if (!ctl_udp_check_is_of_node(bytes, size))
		return size >= 0;
	(void) getnameinfo((struct sockaddr *) &source, length, sender, sizeof(sender), NULL, 0, NI_NUMERICHOST);
	ctl_fail(psprintf("a running cluster has a member at %s", ctl_address_join(setup->host, setup->udp_port)),
			 psprintf("Its node at %s sends to that port.  Clients would take a new primary here for that cluster's.",
					  sender), ctl_hint(HINT_TAKE_PLACE_OF_MEMBER));
}

void
ctl_udp_check_unaddressed(const CtlSetup *setup, int fd, CtlWait *listening)
{
	do
	{
		for (int count = 0; count < QUEUE_MAX && check_datagram(setup, fd); count++)
			;
	} while (ctl_wait_for(listening, NULL));
}
