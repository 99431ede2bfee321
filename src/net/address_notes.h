/*-------------------------------------------------------------------------
 *
 * address_notes.h
 *		What the log and the column "note" say about the nodes' addresses.
 *
 * For addresses.c.  Trouble is logged when it begins, and rarely while it lasts.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ADDRESS_NOTES_H
#define PG_LEADER_ADDRESS_NOTES_H

#include "peers.h"

/* The own address is on loopback, although that node is on another host. */
extern void address_notes_loopback(int outside, uint64 now_ns);

/* The own name leads to loopback, and no route tells of a better address. */
extern void address_notes_no_way(uint64 now_ns);

/* A route has told of one. */
extern void address_notes_learnt(const PeerAddress *own);

extern void address_notes_end_own_trouble(void);

/* No socket can be bound to that address; the reason is in errno. */
extern void address_notes_socket(const PeerAddress *address, uint64 now_ns);
extern void address_notes_end_socket_trouble(const PeerAddress *listen, uint64 now_ns);
extern bool address_notes_has_socket_trouble(void);

/* Which peers were never heard, and have a name that leads to this host? */
extern void address_notes_look_for_misled(uint64 now_ns);

/* What was found out about the peers was for former names. */
extern void address_notes_forget_peers(uint64 now_ns);

/* What is wrong, in a few words; palloc'd.  "own" is the address that is in use. */
extern char *address_notes_describe(const PeerAddress *own);

#endif							/* PG_LEADER_ADDRESS_NOTES_H */
