/*-------------------------------------------------------------------------
 *
 * own_locks.h
 *		The locks that the calling process holds.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OWN_LOCKS_H
#define PG_LEADER_OWN_LOCKS_H

#include "nodes/pg_list.h"

/*
 * Returns the OIDs of the relations of its database on which this process holds RowExclusiveLock.  One may be listed
 * twice.  The cost does not depend on the locks of other processes.
 */
extern List *own_locks_for_writing(void);

#endif							/* PG_LEADER_OWN_LOCKS_H */
