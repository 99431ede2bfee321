/*-------------------------------------------------------------------------
 *
 * data_owner.h
 *		Finds out whether the data directory and the state directory belong together.
 *
 * They can be on different volumes.  With a stored membership, each gets a note
 * (marker_file.h) whose number is the cluster ID.  The one in the state directory also
 * has the system identifier.  It is written last, and both count only if it names the
 * present cluster: so neither force nor a crash between the two looks like other data.
 *
 * The note in the data directory goes on with the IDs of the clusters that the data has
 * belonged to before, the latest first.  By these "pg_leaderctl join" knows a former node
 * after a force.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATA_OWNER_H
#define PG_LEADER_DATA_OWNER_H

#include "raft/raft.h"

typedef enum DataOwner
{
	OWNER_UNDISPUTED,
	OWNER_OTHER_DATABASE,		/* than this node has had in this cluster */
	OWNER_OTHER_CLUSTER			/* a member of another one has run on it */
} DataOwner;

extern DataOwner data_owner_judge(const RaftView *view);

/* In each turn once the data is accepted.  A failure is only logged. */
extern void data_owner_record(const RaftView *view);

#endif							/* PG_LEADER_DATA_OWNER_H */
