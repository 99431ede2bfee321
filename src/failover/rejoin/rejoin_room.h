/*-------------------------------------------------------------------------
 *
 * rejoin_room.h
 *		Checks that the volumes of this server have room for a clone, beside the old data.
 *
 * Postmaster only, in the data directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_ROOM_H
#define PG_LEADER_REJOIN_ROOM_H

#include "common/clone_rules.h"
#include "failover/rejoin/rejoin_source.h"

/*
 * Returns whether a volume is too full for a clone of the source, and if so fills in *shortage.  The source
 * must have been through rejoin_source_survey().  If that has found no sizes, the result is false.
 */
extern bool rejoin_room_is_short(const RejoinSource *source, CloneShortage *shortage);

#endif							/* PG_LEADER_REJOIN_ROOM_H */
