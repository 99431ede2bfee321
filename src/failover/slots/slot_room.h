/*-------------------------------------------------------------------------
 *
 * slot_room.h
 *		Gives up a standby's copy of a replication slot before its WAL fills the disk.
 *
 * A slot that nobody reads keeps the same WAL on every node, so all disks would fill together, and no failover
 * could help.  Such a copy is invalidated, and not dropped.  If the node is promoted all the same, the consumer
 * then gets an error, whereas it might create a missing slot anew, and never notice the changes that it lacks.
 * The primary's own slot is left alone.
 *
 * Nothing is stored.  Replay makes the copy valid again with a list of slots for which there is room, and
 * slot_wal.h then checks its files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_ROOM_H
#define PG_LEADER_SLOT_ROOM_H

#include "failover/slots/slot_list.h"

/* Invalidates each copy for whose WAL this standby has no room, and returns whether there was any. */
extern bool slot_room_give_up(void);

/* Returns whether this standby has the room to make an invalid copy valid again, as the primary has listed it. */
extern bool slot_room_can_take_back(const SlotEntry *listed);

#endif							/* PG_LEADER_SLOT_ROOM_H */
