/*-------------------------------------------------------------------------
 *
 * replay_progress.h
 *		Tells whether a server that accepts no connections yet gets on with its recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REPLAY_PROGRESS_H
#define CTL_REPLAY_PROGRESS_H

#include "bin/server/local.h"

typedef struct ReplayProgress
{
	const char *segment;		/* that is read or awaited; empty if unknown */
	const char *traffic;		/* a text that changes whenever the startup
								 * process or the checkpointer reads or writes */
} ReplayProgress;

extern ReplayProgress ctl_replay_progress_read(const CtlLocal *local);

#endif							/* CTL_REPLAY_PROGRESS_H */
