/*-------------------------------------------------------------------------
 *
 * lease_cell.c
 *		The lock-free lease: a pair behind a sequence counter, and the term up
 *		to which leases are void.
 *
 * The ticker writes the pair, and any process may read it or raise revoked_term.  There are no
 * locks.  What must stay true:
 *	1. The counter is odd whenever the pair may be half written, so that a reader never combines
 *	   the term of one lease with the end of another.
 *	2. A reader loads the pair, then revoked_term, then the clock, so that a lease that it finds
 *	   valid was valid when it loaded the pair.
 *	3. A lease that is cleared or revoked is gone for all processes before the call returns,
 *	   because the caller goes on to announce that to other nodes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "port/clock.h"
#include "shared/lease_cell.h"

/*
 * Where 64-bit atomics are made of spinlocks, a signal handler that revokes a
 * lease could wait for the process that it interrupted.
 */
#ifdef PG_HAVE_ATOMIC_U64_SIMULATION
#error "pg_leader needs lock-free 64-bit atomic operations"
#endif

/*
 * How often a reader tries to load the pair.  Writing it takes nanoseconds, so a reader that fails
 * this often has met a writer that was stopped in the middle.
 */
#define READ_ATTEMPTS	1000

/*
 * A lease counts as expired this much before its end, to allow for two errors in reading clocks.
 * The reader's clock may be behind that of the ticker, which computed the end.  And a voter's
 * reading of its own clock may have been behind, which shortens its promise.
 */
#define CLOCK_ALLOWANCE_NS	(2 * CLOCK_ERROR_NS)

void
lease_cell_init(LeaseCell *cell)
{
	pg_atomic_init_u64(&cell->sequence, 0);
	pg_atomic_init_u64(&cell->lease_term, 0);
	pg_atomic_init_u64(&cell->lease_end_ns, 0);
	pg_atomic_init_u64(&cell->revoked_term, 0);
}

/*
 * Stores the lease's term and end while the sequence counter is odd.  A writing process that dies
 * in the middle leaves the counter odd, so this function does not assume that it is even.
 */
static void
write_pair(LeaseCell *cell, uint64 lease_term, uint64 lease_end_ns)
{
	uint64		odd = (pg_atomic_read_u64(&cell->sequence) + 1) | 1;

	pg_atomic_write_u64(&cell->sequence, odd);
	pg_write_barrier();
	pg_atomic_write_u64(&cell->lease_term, lease_term);
	pg_atomic_write_u64(&cell->lease_end_ns, lease_end_ns);
	pg_write_barrier();
	pg_atomic_write_u64(&cell->sequence, odd + 1);
}

/* Loads the lease's term and end.  Returns false if no consistent pair could be read. */
static bool
read_pair(LeaseCell *cell, uint64 *lease_term, uint64 *lease_end_ns)
{
	for (int i = 0; i < READ_ATTEMPTS; i++)
	{
		uint64		before = pg_atomic_read_u64(&cell->sequence);
		uint64		after;

		pg_read_barrier();
		*lease_term = pg_atomic_read_u64(&cell->lease_term);
		*lease_end_ns = pg_atomic_read_u64(&cell->lease_end_ns);
		pg_read_barrier();
		after = pg_atomic_read_u64(&cell->sequence);

		if (before == after && (before & 1) == 0)
			return true;
	}
	return false;
}

void
lease_cell_clear(LeaseCell *cell)
{
	write_pair(cell, 0, 0);
	pg_memory_barrier();
}

void
lease_cell_raise(LeaseCell *cell, uint64 lease_term, uint64 lease_end_ns)
{
	write_pair(cell, lease_term, lease_end_ns);
}

void
lease_cell_revoke(LeaseCell *cell, uint64 term)
{
	uint64		revoked = pg_atomic_read_u64(&cell->revoked_term);

	/*
	 * A failed exchange updates "revoked" to the current value, for the next
	 * attempt.
	 */
	while (revoked < term &&
		   !pg_atomic_compare_exchange_u64(&cell->revoked_term, &revoked, term))
		;
	pg_memory_barrier();
}

uint64
lease_cell_term(LeaseCell *cell)
{
	return pg_atomic_read_u64(&cell->lease_term);
}

uint64
lease_cell_valid_term(LeaseCell *cell, uint64 *remaining_ns)
{
	uint64		lease_term;
	uint64		lease_end_ns;
	uint64		revoked_term;
	uint64		now_ns;

	if (remaining_ns != NULL)
		*remaining_ns = 0;

	/*
	 * If the lease's term and end cannot be read consistently, assume that
	 * there is no lease.
	 */
	if (!read_pair(cell, &lease_term, &lease_end_ns))
		return 0;

	revoked_term = pg_atomic_read_u64(&cell->revoked_term);
	if (lease_term <= revoked_term)
		return 0;
	pg_memory_barrier();
	now_ns = clock_now_ns() + CLOCK_ALLOWANCE_NS;

	if (lease_end_ns <= now_ns)
		return 0;
	if (remaining_ns != NULL)
		*remaining_ns = lease_end_ns - now_ns;
	return lease_term;
}
