/*-------------------------------------------------------------------------
 *
 * addresses.h
 *		Where the nodes are: their names, resolved and published.
 *
 * The launcher alone uses this, and the others find in shared memory what it
 * has found out: an address for each node, and one to listen on.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ADDRESSES_H
#define PG_LEADER_ADDRESSES_H

#include "port.h"

/*
 * Start of the launcher: take the names from the membership.  ereport(ERROR)s if
 * an address literal is none of this system's.
 */
extern void addresses_begin(void);

/* Its end. */
extern void addresses_end(void);

/*
 * Follow the membership, resolve what is due, look at the ways to the peers now
 * and then, and publish what is new; waits for nothing.  Returns whether the address to listen
 * on has changed, or without pg_leader.port this node's own: then the workers
 * that run have to restart.
 */
extern bool addresses_advance(uint64 now_ns, bool is_running);

/*
 * After a reload: the operator may have mended names or network, so do at once
 * what else is done now and then.
 */
extern void addresses_look_again(void);

/* Is there what receiver and sender bind to? */
extern bool addresses_ready(void);

/*
 * Can they, now?  If not, this says so in the log, once and then rarely.  Only
 * while none of them runs.
 */
extern bool addresses_can_listen(uint64 now_ns);

/* When to call addresses_advance() again. */
extern uint64 addresses_next_deadline(void);

/* Or as soon as this is readable; PGINVALID_SOCKET: nothing is awaited. */
extern pgsocket addresses_socket(void);

#endif							/* PG_LEADER_ADDRESSES_H */
