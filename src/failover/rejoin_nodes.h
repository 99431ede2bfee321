/*-------------------------------------------------------------------------
 *
 * rejoin_nodes.h
 *		The nodes from which a planned rejoin can take its data.
 *
 * The postmaster carries out a rejoin before any process has loaded the membership.
 * So a stored one is copied to the file "rejoin_nodes" in the state directory, in the
 * layout of member_list.h.  Without that file, pg_leader.cluster names the nodes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_NODES_H
#define PG_LEADER_REJOIN_NODES_H

#include "member_list.h"

/* Failover worker, before it writes a plan.  Durable, or ereport(ERROR)s. */
extern void rejoin_nodes_save(const MemberList *list);

/* Failover worker, when the plan is gone. */
extern void rejoin_nodes_remove(void);

/* Postmaster.  The result is valid until the next call. */
extern const MemberList *rejoin_nodes_load(void);

#endif							/* PG_LEADER_REJOIN_NODES_H */
