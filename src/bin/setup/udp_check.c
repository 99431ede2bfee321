/*-------------------------------------------------------------------------
 *
 * udp_check.c
 *		Checks for "join" that datagrams pass between this host and the primary, in both directions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>

#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/server/primary.h"
#include "bin/setup/setup.h"
#include "bin/setup/udp_check.h"
#include "common/udp_probe.h"

#define DROPS_QUERY \
"SELECT sum(dropped) AS dropped FROM pg_stat_leader_drops WHERE reason IN ('length', 'magic')"

#define DATAGRAM_LIMIT_US	INT64CONST(15000000)

void
ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	const char *address = ctl_sql_text(ctl_sql(primary->connection, "SELECT address FROM pg_leader_nodes WHERE is_self",
											   NULL), "address");
	const char *before = ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped");
	CtlWait		wait = ctl_wait_begin(DATAGRAM_LIMIT_US);

	do
	{
		ctl_address_send(fd, address, UDP_PROBE);
		if (!ctl_wait_for(&wait, "a datagram of this host to arrive at the primary"))
			ctl_fail(psprintf("UDP port %s of the primary is closed", address),
					 "Datagrams from this host do not arrive there.",
					 "Open the UDP ports of all nodes in the firewalls between them.");
	} while (strcmp(before, ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped")) == 0);
}

void
ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	struct pollfd awaited = {.fd = fd,.events = POLLIN};
	CtlWait		wait = ctl_wait_begin(DATAGRAM_LIMIT_US);

	while (poll(&awaited, 1, 0) == 0)
	{
		if (!ctl_wait_for(&wait, "a datagram of the primary"))
			ctl_fail(psprintf("UDP port %s of this host is closed", ctl_address_join(setup->host, setup->udp_port)),
					 psprintf("No datagram of server %s arrives here.", primary->name),
					 "Open the UDP ports of all nodes in the firewalls between them, or name another address with "
					 "--address.");
	}
}
