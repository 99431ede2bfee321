/*-------------------------------------------------------------------------
 *
 * data_check.h
 *		Checks what the election rules assume of this node's data.
 *
 * For the failover worker.  data_check.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATA_CHECK_H
#define PG_LEADER_DATA_CHECK_H

#include "shared/published_state.h"

typedef enum DataVerdict
{
	DATA_UNCHECKED,				/* not known yet */
	DATA_SOUND,
	DATA_INCOMPLETE,			/* mark it, and restart to fetch the rest */
	DATA_FOREIGN				/* clone the leader's */
} DataVerdict;

/* Called in each turn.  Tells the log and "note" what it finds. */
extern DataVerdict data_check(const PublishedState *published);

/* In each turn, on a primary too: keep the file of progress.h up to date. */
extern void data_check_record_progress(const PublishedState *published);

#endif							/* PG_LEADER_DATA_CHECK_H */
