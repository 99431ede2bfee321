/*-------------------------------------------------------------------------
 *
 * change_count.h
 *		A sequence counter by which many processes read data in shared memory that one process
 *		writes.  The counter is odd while the data is being changed.
 *
 * This is the protocol of PostgreSQL's st_changecount (utils/backend_status.h).  There is one
 * writer at a time, and it never waits for readers, so neither a stopped backend nor thousands of
 * busy ones can delay an election.  A reader copies the data, and tries again if the counter has
 * changed meanwhile.  That costs it a memcpy() and two loads.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHANGE_COUNT_H
#define PG_LEADER_CHANGE_COUNT_H

#include "miscadmin.h"
#include "port/atomics.h"

/*
 * How often change_copy() tries, and how long it pauses in between.  A writer needs about a
 * microsecond unless it is descheduled.  If it has not finished after all attempts, it was stopped
 * in the middle of its write.
 */
#define CHANGE_READ_ATTEMPTS	5000
#define CHANGE_READ_PAUSE_US	100

typedef struct ChangeCount
{
	pg_atomic_uint64 value;		/* odd while the data are being written */
} ChangeCount;

static inline void
change_init(ChangeCount *count)
{
	pg_atomic_init_u64(&count->value, 0);
}

/* Begins a write of the protected data.  The writer calls change_end() when it is done. */
static inline void
change_begin(ChangeCount *count)
{
	pg_atomic_write_u64(&count->value, pg_atomic_read_u64(&count->value) + 1);
	pg_write_barrier();
}

/* Ends a write of the protected data, so that readers accept their copies again. */
static inline void
change_end(ChangeCount *count)
{
	pg_write_barrier();
	pg_atomic_write_u64(&count->value, pg_atomic_read_u64(&count->value) + 1);
}

/*
 * Makes one attempt to copy the protected data.  Returns false if a write was in progress, in which
 * case the copy may be torn.
 */
static inline bool
change_try_copy(ChangeCount *count, void *copy, const void *data, size_t size)
{
	uint64		before = pg_atomic_read_u64(&count->value);

	pg_read_barrier();
	memcpy(copy, data, size);
	pg_read_barrier();
	return before % 2 == 0 && pg_atomic_read_u64(&count->value) == before;
}

/*
 * Copies the protected data, and retries for a moment while a write is in progress.  Returns false
 * if the writer does not finish, because it was stopped in the middle.
 */
static inline bool
change_copy(ChangeCount *count, void *copy, const void *data, size_t size)
{
	for (int i = 0; i < CHANGE_READ_ATTEMPTS; i++)
	{
		if (change_try_copy(count, copy, data, size))
			return true;
		CHECK_FOR_INTERRUPTS();
		pg_usleep(CHANGE_READ_PAUSE_US);
	}
	return false;
}

#endif							/* PG_LEADER_CHANGE_COUNT_H */
