/*-------------------------------------------------------------------------
 *
 * udp.h
 *		UDP sockets, and what the kernel knows of ways and addresses.
 *
 * Pure helpers without state of their own; none of them blocks, or sends
 * anything but what their callers send.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UDP_H
#define PG_LEADER_UDP_H

#include "members/peers.h"

/*
 * A non-blocking, close-on-exec UDP socket bound to the address; port 0
 * leaves the port to the system.  ereport(ERROR)s on failure.
 */
extern int	udp_open(const PeerAddress *address, uint16 port);

/* Could it be opened now?  If not, errno says why. */
extern bool udp_can_open(const PeerAddress *address, uint16 port);

/*
 * The address from which this host sends to that one, unless a socket is bound
 * to another; without a port.  False, with errno, if there is no way.  To an
 * address of its own a host sends from that same address.
 */
extern bool udp_find_source(const PeerAddress *to, PeerAddress *source);

/* Has a socket that is bound to "from" a way to "to"?  If not, see errno. */
extern bool udp_has_way(const PeerAddress *from, const PeerAddress *to);

#endif							/* PG_LEADER_UDP_H */
