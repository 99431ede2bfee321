/*-------------------------------------------------------------------------
 *
 * room_rules.h
 *		Decides from measurements whether a volume, and a node, has enough free space and inodes.
 *
 * The functions depend on their arguments alone. docs/reference/findings.md lists the limits for users.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_RULES_H
#define PG_LEADER_ROOM_RULES_H

#include "shared/room_report.h"

/*
 * A full volume gets the level RAFT_ROOM_NONE only after this many samples in a row in which the
 * sessions' files do not explain the lack.
 */
#define ROOM_SAMPLES_FOR_NONE		3

/* RAFT_ROOM_NONE also requires this many samples since the sessions' files last explained a lack. */
#define ROOM_SAMPLES_AFTER_TAKEN	10

/*
 * What is remembered from sample to sample of one supply, that is, of a volume's bytes or of its
 * inodes.  Initialize it to zero.
 */
typedef struct SupplyPast
{
	RaftRoom	level;
	int			unexplained;	/* samples in a row with a lack that sessions'
								 * files do not explain */
	int			suspicion;		/* samples that have to pass until
								 * RAFT_ROOM_NONE is possible */
} SupplyPast;

typedef struct VolumePast
{
	SupplyPast	bytes;
	SupplyPast	inodes;
} VolumePast;

/*
 * Returns whether the volume is so full that the sessions' files on it have to be counted before
 * room_rules_judge() is called.
 */
extern bool room_rules_is_short(const Volume *volume, const VolumePast *past, uint64 segment_size);

/* Sets the volume's levels for bytes and for inodes, and records this sample in *past. */
extern void room_rules_judge(Volume *volume, VolumePast *past, uint64 segment_size);

/* Returns the worse of the volume's levels for bytes and for inodes. */
extern RaftRoom room_rules_volume_level(const Volume *volume);

/*
 * Returns the level that a node with these volumes reports to its leader.  "has_reserve" says that the
 * space for its next member list is already allocated.
 */
extern RaftRoom room_rules_node_level(const VolumeList *volumes, bool has_reserve);

/*
 * Returns whether a primary with these volumes and remaining transaction and multixact IDs would
 * refuse writes.
 */
extern bool room_rules_refuses_writes(const VolumeList *volumes, const IdsLeft *ids);

/* The WAL that concerns a standby's copy of a replication slot, in bytes. */
typedef struct SlotWal
{
	uint64		present;		/* in pg_wal, and kept only for slots */
	uint64		missing;		/* needed by the copy, but not in pg_wal */
	uint64		older;			/* in pg_wal, and older than the copy */
} SlotWal;

/*
 * Returns whether a standby has room for the copy of a slot.  "volume" is that of pg_wal, and "max_wal_bytes" is
 * max_wal_size.  "is_given_up" says that the copy is invalid, and would be made valid again.
 */
extern bool room_rules_can_keep_copy(const Volume *volume, const SlotWal *wal, uint64 segment_size,
									 uint64 max_wal_bytes, bool is_given_up);

#endif							/* PG_LEADER_ROOM_RULES_H */
