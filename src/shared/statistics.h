/*-------------------------------------------------------------------------
 *
 * statistics.h
 *		What the workers have counted since the statistics were last reset.
 *
 * The workers' counters only grow while the server runs, and a worker never waits for a process
 * that reads or resets them.  A reset saves their current values as a baseline, which readers
 * subtract, so no increment is lost.  Only the maxima are really set to 0.  Any backend may call
 * these functions.
 *
 * The baseline's lock is taken shared to read, and exclusively to reset.  SharedState.lock is
 * acquired while it is held.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATISTICS_H
#define PG_LEADER_STATISTICS_H

#include "shared/counters.h"

typedef struct Statistics
{
	Totals		totals;			/* counted since reset_at */
	uint64		inbox_max;		/* most messages in the inbox since reset_at */
	uint64		outbox_max;
	uint64		state_write_max_ns;
	uint64		late_max_ns;
	uint64		hook_run_max_ns;
	TimestampTz reset_at;		/* the last reset, or the server's start */
} Statistics;

/* Fills in what was counted since the last reset. */
extern void statistics_read(Statistics *statistics);

/* Makes all statistics begin again at zero. */
extern void statistics_reset(void);

#endif							/* PG_LEADER_STATISTICS_H */
