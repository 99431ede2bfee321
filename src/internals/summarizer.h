/*-------------------------------------------------------------------------
 *
 * summarizer.h
 *		The WAL summarizer, for which the end of recovery waits.
 *
 * PostgreSQL has that process from version 17 on.  In older versions it counts as turned off.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SUMMARIZER_H
#define PG_LEADER_SUMMARIZER_H

#include "access/xlogdefs.h"

/* Returns the value of summarize_wal. */
extern bool summarizer_is_on(void);

/* Returns whether it is on, and is of a version that gets stuck unless each timeline has its own file of a segment. */
extern bool summarizer_needs_each_timeline(void);

/* Returns how far the summarizer has read the WAL, or 0 in a version without one. */
extern XLogRecPtr summarizer_position(void);

/* Wakes the summarizer, so that it looks for new WAL at once. */
extern void summarizer_wake(void);

/* Turns summarize_wal off in the calling process alone.  The startup process then ends recovery without the wait. */
extern void summarizer_ignore(void);

#endif							/* PG_LEADER_SUMMARIZER_H */
