/*-------------------------------------------------------------------------
 *
 * other_nodes.h
 *		What the membership means for this node's data.
 *
 * For any process but the postmaster.  Takes no lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OTHER_NODES_H
#define PG_LEADER_OTHER_NODES_H

#include "shared/members.h"
#include "shared/published_state.h"

/* Is members_current() the membership of that view?  They are published one by one. */
extern bool other_nodes_are_known(const RaftView *view);

/* Is this node sure to be its cluster's only member? */
extern bool other_nodes_are_none(const RaftView *view);

/* Is that another member with a copy of the database, whatever its role? */
extern bool other_node_has_data(const PublishedState *published, int32 node_id);

/* How many voters besides the primary must confirm a commit. */
extern int	other_nodes_needed(void);

#endif							/* PG_LEADER_OTHER_NODES_H */
