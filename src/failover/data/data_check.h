/*-------------------------------------------------------------------------
 *
 * data_check.h
 *		Checks what the election rules assume of this node's data.
 *
 * After a start, the node has no position, and receives no WAL, until its data is
 * known to be the cluster's (origin.h) and to be either complete (progress.h) or
 * marked.  Foreign data never gets a position, so it is not elected, and its
 * timeline is not taken for a term.
 *
 * Runs in the failover worker, on a standby.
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
