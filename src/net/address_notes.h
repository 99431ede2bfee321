/*-------------------------------------------------------------------------
 *
 * address_notes.h
 *		What the log and the column "note" say about the nodes' addresses.
 *
 * Only addresses.c calls these functions.  A problem is logged when it begins, and rarely while it lasts.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ADDRESS_NOTES_H
#define PG_LEADER_ADDRESS_NOTES_H

#include "members/peers.h"

/*
 * Reports that this node's address is a loopback address, although the peer "outside" is on another
 * host.
 */
extern void address_notes_loopback(int outside, uint64 now_ns);

/*
 * Reports that this node's name resolves to a loopback address, and that no route to a peer shows a
 * better one.
 */
extern void address_notes_no_way(uint64 now_ns);

/*
 * Logs that this node uses the source address of the route to its peers, because its name resolves to
 * loopback.
 */
extern void address_notes_learnt(const PeerAddress *own);

/* Clears the problem that this node's address is unknown, or cannot be reached by other hosts. */
extern void address_notes_end_own_trouble(void);

/* Reports that no socket can be bound to that address.  The caller leaves the reason in errno. */
extern void address_notes_socket(const PeerAddress *address, uint64 now_ns);

/*
 * Clears the problem that the address could not be bound, and logs its end.  Does nothing if there was
 * no such problem.
 */
extern void address_notes_end_socket_trouble(const PeerAddress *listen, uint64 now_ns);

/* Returns whether the last attempt to bind a socket to the address has failed. */
extern bool address_notes_has_socket_trouble(void);

/*
 * Finds the peers that were never heard and whose names resolve to a loopback address, and warns once
 * about each.  That usually means a wrong entry in /etc/hosts.
 */
extern void address_notes_look_for_misled(uint64 now_ns);

/* Forgets which peers' names resolve to this host.  To be called when the names have changed. */
extern void address_notes_forget_peers(uint64 now_ns);

/*
 * Returns a palloc'd description of all problems with addresses, for the column "note"; it is empty if
 * there are none.  "own" is the address that this node uses.
 */
extern char *address_notes_describe(const PeerAddress *own);

#endif							/* PG_LEADER_ADDRESS_NOTES_H */
