/*-------------------------------------------------------------------------
 *
 * atomics.h
 *		Shared memory of one thread: the simulator's hosts take turns.
 *
 * A process may be stopped before any of its readings of shared memory;
 * server_on_read() lets it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SIM_ATOMICS_H
#define SIM_ATOMICS_H

typedef struct pg_atomic_uint64
{
	uint64		value;
} pg_atomic_uint64;

#define pg_read_barrier()		((void) 0)
#define pg_write_barrier()		((void) 0)
#define pg_memory_barrier()		((void) 0)
#define pg_compiler_barrier()	((void) 0)

/* server.c */
extern void server_on_read(void);

static inline void
pg_atomic_init_u64(pg_atomic_uint64 *atomic, uint64 value)
{
	atomic->value = value;
}

static inline uint64
pg_atomic_read_u64(pg_atomic_uint64 *atomic)
{
	server_on_read();
	return atomic->value;
}

static inline void
pg_atomic_write_u64(pg_atomic_uint64 *atomic, uint64 value)
{
	atomic->value = value;
}

static inline bool
pg_atomic_compare_exchange_u64(pg_atomic_uint64 *atomic, uint64 *expected,
							   uint64 value)
{
	if (atomic->value != *expected)
	{
		*expected = atomic->value;
		return false;
	}
	atomic->value = value;
	return true;
}

#endif							/* SIM_ATOMICS_H */
