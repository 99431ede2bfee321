/*-------------------------------------------------------------------------
 *
 * rejoin_room.h
 *		Finds out, without a restart, whether a clone that has lacked room would fit by now.
 *
 * That the volume has more free space is seen at once (rejoin_plan.h).  But the database may also shrink, and only
 * the leader knows its size.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_ROOM_H
#define PG_LEADER_REJOIN_ROOM_H

#include "failover/server/turn.h"

/* Has a child measure the need at growing intervals.  The failover worker calls this in each turn. */
extern void rejoin_room_watch(const Turn *turn);

#endif							/* PG_LEADER_REJOIN_ROOM_H */
