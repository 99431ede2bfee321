/*-------------------------------------------------------------------------
 *
 * kernel_counters.h
 *		Reads what the kernel has counted of the server's processes.
 *
 * The probes need these figures to tell a host that is slow from one that is merely busy.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_KERNEL_COUNTERS_H
#define PG_LEADER_KERNEL_COUNTERS_H

#include "failover/health/load.h"

/* A process of the server.  The others read on behalf of sessions too, but they write only what is replicated. */
typedef struct CountedProcess
{
	pid_t		pid;
	bool		is_session;
} CountedProcess;

/* Since the start of a process.  Both are 0 if the kernel does not tell them. */
typedef struct ProcessorTimes
{
	uint64		used_ns;
	uint64		waited_ns;		/* for a processor */
} ProcessorTimes;

/* Returns the times of the calling process. */
extern ProcessorTimes kernel_counters_processor(void);

/* Returns what the postmaster, the children that it has reaped and these processes have read and written. */
extern LoadCounters kernel_counters_load(const CountedProcess *processes, int process_count);

#endif							/* PG_LEADER_KERNEL_COUNTERS_H */
