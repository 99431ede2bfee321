/*-------------------------------------------------------------------------
 *
 * lease_cell.h
 *		The lock-free cell in shared memory that says whether this node holds
 *		the leader's lease, right now.
 *
 * The cell has two parts.  Only the ticker writes the pair (lease_term, lease_end), and a sequence
 * counter lets readers get it consistently.  Any process may raise revoked_term, even in a signal
 * handler, and it is never lowered.  So a sender that resigns when it exits can end a lease
 * permanently, and a ticker that is still running cannot renew that lease.
 *
 * The lease is valid if lease_term > revoked_term and lease_end > clock.
 *
 * A reader loads the pair, then revoked_term, then the clock, in this order.  A valid result then
 * means that the node held the lease at the moment of the load.  Nothing is guaranteed after that
 * moment, so callers use the term as a fencing token.
 *
 * The cell outlives the process that wrote it.  A new ticker therefore begins with
 * lease_cell_clear().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LEASE_CELL_H
#define PG_LEADER_LEASE_CELL_H

#include "port/atomics.h"

typedef struct LeaseCell
{
	pg_atomic_uint64 sequence;	/* odd while the pair is being written */
	pg_atomic_uint64 lease_term;	/* 0: no lease */
	pg_atomic_uint64 lease_end_ns;	/* by clock.h; 0: no lease */
	pg_atomic_uint64 revoked_term;	/* leases of this and lesser terms are
									 * void */
} LeaseCell;

/* Initializes the cell when shared memory is created. */
extern void lease_cell_init(LeaseCell *cell);

/* Removes the lease.  All processes see that before the call returns.  Ticker only. */
extern void lease_cell_clear(LeaseCell *cell);

/* Publishes a lease of the given term that lasts until lease_end_ns.  Ticker only. */
extern void lease_cell_raise(LeaseCell *cell, uint64 lease_term,
							 uint64 lease_end_ns);

/*
 * Permanently voids the leases of the given term and of all lower terms.  Any process may call
 * this, and it is async-signal-safe.
 */
extern void lease_cell_revoke(LeaseCell *cell, uint64 term);

/*
 * Returns the term of the stored lease, even if that has expired or is revoked, or 0 if there is
 * none.  Any process may call this, and it is async-signal-safe.
 */
extern uint64 lease_cell_term(LeaseCell *cell);

/*
 * Returns the lease's term if the lease is valid at this moment, and otherwise 0.  Unless
 * remaining_ns is NULL, stores the time that is left there.  Any process may call this.
 */
extern uint64 lease_cell_valid_term(LeaseCell *cell, uint64 *remaining_ns);

#endif							/* PG_LEADER_LEASE_CELL_H */
