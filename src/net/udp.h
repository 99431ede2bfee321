/*-------------------------------------------------------------------------
 *
 * udp.h
 *		Opens UDP sockets, and asks the kernel about routes and source addresses.
 *
 * These functions keep no state.  None of them blocks or sends a datagram.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UDP_H
#define PG_LEADER_UDP_H

#include "members/peers.h"

/*
 * Returns a non-blocking, close-on-exec UDP socket that is bound to the address.  With port 0, the
 * system chooses the port.  Raises an error on failure.
 */
extern int	udp_open(const PeerAddress *address, uint16 port);

/* Returns true if a UDP socket could be bound to that address and port now.  If not, errno says why. */
extern bool udp_can_open(const PeerAddress *address, uint16 port);

/*
 * Stores in *source the address, without a port, from which this host would send to "to" by an unbound
 * socket.  Returns false and sets errno if there is no route.  If "to" is an address of this host, the
 * source is that same address.
 */
extern bool udp_find_source(const PeerAddress *to, PeerAddress *source);

/* Returns true if a socket that is bound to "from" has a route to "to".  If not, errno says why. */
extern bool udp_has_way(const PeerAddress *from, const PeerAddress *to);

#endif							/* PG_LEADER_UDP_H */
