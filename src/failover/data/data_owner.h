/*-------------------------------------------------------------------------
 *
 * data_owner.h
 *		Finds out whether the data directory and the state directory belong together.
 *
 * The two can be on different volumes.  With a stored membership, each gets a marker file (marker_file.h)
 * whose number is the cluster ID.  The marker in the state directory also has the database's system
 * identifier.  It is written last, and both markers count only if it names the present cluster.  So neither
 * a forced new cluster nor a crash between the two writes makes the data look like another node's.
 *
 * The marker in the data directory continues with the IDs of the clusters that the data has belonged to
 * before, the latest first.  By these, "pg_leaderctl setup" recognizes a node of the earlier cluster after a
 * new one was forced.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATA_OWNER_H
#define PG_LEADER_DATA_OWNER_H

#include "raft/raft.h"

typedef enum DataOwner
{
	OWNER_UNDISPUTED,
	OWNER_OTHER_DATABASE,		/* not the database that this node has had in
								 * this cluster */
	OWNER_OTHER_CLUSTER			/* a member of another cluster has run on the
								 * data */
} DataOwner;

/* Compares the two markers with the present cluster and database. */
extern DataOwner data_owner_judge(const RaftView *view);

/*
 * Writes both markers for the present cluster, unless that is done already.  Call this regularly once the data
 * is accepted.  A failure is only logged.
 */
extern void data_owner_record(const RaftView *view);

#endif							/* PG_LEADER_DATA_OWNER_H */
