/*-------------------------------------------------------------------------
 *
 * room_rules.h
 *		Decides from measurements whether a volume, and a node, has room.
 *
 * Functions of their arguments alone.  docs/guide/monitoring.md has the limits for users.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_RULES_H
#define PG_LEADER_ROOM_RULES_H

#include "shared/room_report.h"

/* RAFT_ROOM_NONE takes so many samples in a row that sessions' files do not explain. */
#define ROOM_SAMPLES_FOR_NONE		3

/* And so many samples since those files last explained one. */
#define ROOM_SAMPLES_AFTER_TAKEN	10

/* What is remembered of one supply from sample to sample.  All zero at first. */
typedef struct SupplyPast
{
	RaftRoom	level;
	int			unexplained;	/* samples in a row */
	int			suspicion;		/* samples until RAFT_ROOM_NONE is possible */
} SupplyPast;

typedef struct VolumePast
{
	SupplyPast	bytes;
	SupplyPast	inodes;
} VolumePast;

/* Has the volume so little left that room_rules_judge() needs to know what sessions have taken? */
extern bool room_rules_is_short(const Volume *volume, const VolumePast *past, uint64 segment_size);

/* Sets the volume's two levels, and adds this sample to its past. */
extern void room_rules_judge(Volume *volume, VolumePast *past, uint64 segment_size);

/* The worse one of a volume's levels. */
extern RaftRoom room_rules_volume_level(const Volume *volume);

/* What the node tells its leader.  "has_reserve": its next member list has its room already. */
extern RaftRoom room_rules_node_level(const VolumeList *volumes, bool has_reserve);

/* Would a primary with these volumes and IDs refuse writes? */
extern bool room_rules_refuses_writes(const VolumeList *volumes, const IdsLeft *ids);

#endif							/* PG_LEADER_ROOM_RULES_H */
