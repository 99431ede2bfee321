/*-------------------------------------------------------------------------
 *
 * kernel_counters.h
 *		Reads the kernel's statistics on the processor time and the I/O of the server's processes.
 *
 * The probes need these figures to tell a host that is slow from one that is merely busy.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_KERNEL_COUNTERS_H
#define PG_LEADER_KERNEL_COUNTERS_H

#include "failover/health/load.h"

/*
 * A server process whose I/O is to be counted.  Reads are counted for every process, since background
 * processes read on behalf of sessions too.  Writes are counted only for sessions, since the other
 * processes write only data that the standbys write as well.
 */
typedef struct CountedProcess
{
	pid_t		pid;
	bool		is_session;
} CountedProcess;

/*
 * The times that a process has accumulated since its start.  Both are 0 if the kernel does not provide
 * them.
 */
typedef struct ProcessorTimes
{
	uint64		used_ns;
	uint64		waited_ns;		/* spent waiting for a processor */
} ProcessorTimes;

/* Returns the times of the calling process. */
extern ProcessorTimes kernel_counters_processor(void);

/*
 * Returns the bytes read and written by the postmaster, by the children that it has reaped, and by the
 * given processes.
 */
extern LoadCounters kernel_counters_load(const CountedProcess *processes, int process_count);

#endif							/* PG_LEADER_KERNEL_COUNTERS_H */
