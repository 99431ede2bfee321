/*-------------------------------------------------------------------------
 *
 * replay.c
 *		Tells whether recovery advances, and wakes the processes on which its end depends.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/replay/replay.h"
#include "internals/summarizer.h"

uint64
replay_progress(void)
{
	return GetXLogReplayRecPtr(NULL) + summarizer_position();
}

void
replay_wake(void)
{
	WakeupRecovery();
	summarizer_wake();
}
