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
	DATA_UNCHECKED,				/* the check has to wait for something */
	DATA_SOUND,
	DATA_INCOMPLETE,			/* WAL is lost: record that, and restart to
								 * fetch it */
	DATA_FOREIGN				/* not the cluster's data: clone the leader */
} DataVerdict;

/*
 * Checks the data, first once after a start, and then continually while the node follows a leader.  Reports
 * what it finds in the log and in the node's note.  The failover worker calls this in each iteration of its
 * loop.
 */
extern DataVerdict data_check(const PublishedState *published);

/*
 * Records how far WAL is confirmed and committed, in the file of progress.h.  The failover worker calls this
 * in each iteration of its loop, on a primary too.
 */
extern void data_check_record_progress(const PublishedState *published);

#endif							/* PG_LEADER_DATA_CHECK_H */
