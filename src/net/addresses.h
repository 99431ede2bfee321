/*-------------------------------------------------------------------------
 *
 * addresses.h
 *		Determines the nodes' addresses from their names, and publishes them.
 *
 * Only the launcher calls these functions.  The other processes find the results in shared memory: an
 * address for each node, and one to listen on.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ADDRESSES_H
#define PG_LEADER_ADDRESSES_H

#include "port.h"

/*
 * Takes the names from the membership when the launcher starts.  Raises an error if this system cannot
 * convert an address literal.
 */
extern void addresses_begin(void);

/* Stops the resolver when the launcher exits. */
extern void addresses_end(void);

/*
 * Follows the membership, resolves the names that are due, periodically checks the routes to the peers,
 * and publishes what has changed.  Never waits for the network.  "is_running" says that the workers are
 * running.  Returns true if they have to restart, because the address to listen on has changed, this
 * node's own address has changed while pg_leader.port is not set, or the own address has newly become
 * one of this host's.
 */
extern bool addresses_advance(uint64 now_ns, bool is_running);

/*
 * Makes the next addresses_advance() resolve all names and check the routes.  To be called after a
 * reload, because the operator may have corrected names or the network.
 */
extern void addresses_look_again(void);

/* Returns true if the addresses are known that the receiver and the sender need to start. */
extern bool addresses_ready(void);

/*
 * Returns true if the address to listen on can be bound now.  If not, logs the reason, at once and then
 * rarely.  To be called only while the receiver is not running, as its socket would be in the way.
 */
extern bool addresses_can_listen(uint64 now_ns);

/* Returns the time at which addresses_advance() should be called again. */
extern uint64 addresses_next_deadline(void);

/*
 * Returns a socket that becomes readable when addresses_advance() has answers of the resolver to take,
 * or PGINVALID_SOCKET if no answers are expected.
 */
extern pgsocket addresses_socket(void);

#endif							/* PG_LEADER_ADDRESSES_H */
