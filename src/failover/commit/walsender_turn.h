/*-------------------------------------------------------------------------
 *
 * walsender_turn.h
 *		What a member's walsender does in each turn of its loop.
 *
 * It releases the commits that its standby's report has made safe (commit_queue.h), and
 * ends when the membership no longer names its standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WALSENDER_TURN_H
#define PG_LEADER_WALSENDER_TURN_H

/* Once, when the walsender has been admitted for that node. */
extern void walsender_turn_install(int32 node_id, uint64 incarnation);

#endif							/* PG_LEADER_WALSENDER_TURN_H */
