/*-------------------------------------------------------------------------
 *
 * room_rules.c
 *		Decides from measurements whether a volume, and a node, has enough free space and inodes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/room/room_rules.h"

#define MEGABYTE			(UINT64CONST(1) << 20)

/* A file system may refuse to extend a file while it still counts about this much as free. */
#define UNUSABLE_BYTES		MEGABYTE

/*
 * The thresholds for a volume's free bytes or inodes: below "low" they count as low, and below "none"
 * as used up.
 */
typedef struct SupplyLimits
{
	uint64		low;
	uint64		none;
} SupplyLimits;

/*
 * Computes the thresholds below which a volume's free bytes or inodes count as "low" and as used up
 * ("none"), from their total.  Each is the smaller of a fraction of the total and a fixed amount, and
 * "none" is at least "least".
 *
 * A fraction alone would call a large volume low while it has room for months, and an amount alone
 * would never accept a small volume.  So the fraction applies to small volumes, and the amount to
 * large ones.  On large volumes the warning comes 1% earlier, since they also fill faster.
 */
static SupplyLimits
limits_of(const Supply *supply, uint64 low_amount, uint64 none_amount, uint64 least)
{
	SupplyLimits limits;

	limits.none = Max(Min(supply->total / 50, none_amount), least);
	limits.low = Max(Min(supply->total / 10, low_amount + supply->total / 100), 2 * limits.none);
	return limits;
}

/*
 * Returns the thresholds for a volume's free bytes.  The volume of pg_wal needs room for at least one
 * segment, because a server that cannot create its next WAL segment crashes.
 */
static SupplyLimits
byte_limits(const Volume *volume, uint64 segment_size)
{
	return limits_of(&volume->bytes, 2048 * MEGABYTE, 16 * MEGABYTE, (volume->uses & VOLUME_WAL) ? segment_size : 1);
}

static SupplyLimits
inode_limits(const Volume *volume)
{
	return limits_of(&volume->inodes, 10000, 16, 1);
}

/*
 * Returns whether a volume's free bytes or inodes count as used up.  If they were used up before, it
 * takes half as much again to leave that level, so that the level does not come and go with one file.
 */
static bool
is_gone(uint64 amount, SupplyLimits limits, const SupplyPast *past)
{
	return amount < limits.none + (past->level == RAFT_ROOM_NONE ? limits.none / 2 : 0);
}

/*
 * Returns whether a volume's free bytes or inodes count as low.  If they were low before, it takes a
 * quarter more to leave that level.
 */
static bool
is_low(uint64 amount, SupplyLimits limits, const SupplyPast *past)
{
	return amount < limits.low + (past->level >= RAFT_ROOM_LOW ? limits.low / 4 : 0);
}

static bool
is_short(const Supply *supply, SupplyLimits limits, const SupplyPast *past)
{
	return supply->total != 0 && is_gone(supply->free, limits, past);
}

bool
room_rules_is_short(const Volume *volume, const VolumePast *past, uint64 segment_size)
{
	return is_short(&volume->bytes, byte_limits(volume, segment_size), &past->bytes) ||
		is_short(&volume->inodes, inode_limits(volume), &past->inodes);
}

/*
 * Returns whether the files of the server's own sessions have caused a volume's lack of space or
 * inodes, that is, whether there would be room without them.  Many servers always have some unlogged
 * tables and some log, and these must not hide what else has filled the volume.  So these two kinds
 * count only if the volume would not even be low without the sessions' files.
 */
static bool
is_taken(const Supply *supply, SupplyLimits limits, const SupplyPast *past)
{
	uint64		lasting = supply->taken[SESSION_UNLOGGED_TABLES] + supply->taken[SESSION_SERVER_LOG];
	uint64		without_sessions = supply->free;

	for (int kind = 0; kind < SESSION_FILE_KINDS; kind++)
		without_sessions += supply->taken[kind];
	return without_sessions >= limits.low || !is_gone(without_sessions - lasting, limits, past);
}

/*
 * Returns how short a volume is of bytes or inodes, as a level, and updates *past.
 *
 * A sample is not taken at one instant.  A session can fill the volume, remove its files before they
 * are counted, and fill it again; and some file systems free the space of a removed file only after
 * seconds.  So it takes several samples to blame the host with RAFT_ROOM_NONE, and more if sessions
 * have just held the space.  Until then the level is RAFT_ROOM_TAKEN: the node has no room, but is not
 * at fault.
 */
static RaftRoom
judge_supply(Supply *supply, SupplyLimits limits, SupplyPast *past)
{
	supply->is_unsure = false;
	past->suspicion = Max(past->suspicion - 1, 0);
	if (!is_short(supply, limits, past))
	{
		past->unexplained = 0;
		return supply->total != 0 && is_low(supply->free, limits, past) ? RAFT_ROOM_LOW : RAFT_ROOM_ENOUGH;
	}

	if (is_taken(supply, limits, past))
	{
		past->unexplained = 0;
		past->suspicion = ROOM_SAMPLES_AFTER_TAKEN;
		return RAFT_ROOM_TAKEN;
	}

	past->unexplained = Min(past->unexplained + 1, ROOM_SAMPLES_FOR_NONE);
	supply->is_unsure = past->unexplained < ROOM_SAMPLES_FOR_NONE || past->suspicion > 0;
	return supply->is_unsure ? RAFT_ROOM_TAKEN : RAFT_ROOM_NONE;
}

void
room_rules_judge(Volume *volume, VolumePast *past, uint64 segment_size)
{
	volume->bytes.level = judge_supply(&volume->bytes, byte_limits(volume, segment_size), &past->bytes);
	past->bytes.level = volume->bytes.level;
	volume->inodes.level = judge_supply(&volume->inodes, inode_limits(volume), &past->inodes);
	past->inodes.level = volume->inodes.level;
}

RaftRoom
room_rules_volume_level(const Volume *volume)
{
	return Max(volume->bytes.level, volume->inodes.level);
}

/*
 * Returns how short the node is of disk space, which is the worst level of its volumes, with two
 * exceptions.
 *
 * The Raft state file is overwritten in place, and the space for the next member list is reserved.  So
 * a volume that holds only the state directory hinders neither clients nor a failover while that
 * reserve exists, and counts as low at worst.
 *
 * Datasets of ZFS and subvolumes of btrfs share their free space.  So if sessions have filled one
 * volume, they may have filled the others too, and the result is RAFT_ROOM_TAKEN, which blames the
 * sessions and not the host.
 */
RaftRoom
room_rules_node_level(const VolumeList *volumes, bool has_reserve)
{
	RaftRoom	worst = RAFT_ROOM_UNTOLD;
	bool		one_is_taken = false;

	for (const Volume *volume = volumes->items; volume < volumes->items + volumes->count; volume++)
	{
		RaftRoom	level = room_rules_volume_level(volume);

		if (volume->uses == VOLUME_STATE && has_reserve)
			level = Min(level, RAFT_ROOM_LOW);
		worst = Max(worst, level);
		one_is_taken |= level == RAFT_ROOM_TAKEN;
	}
	return one_is_taken ? RAFT_ROOM_TAKEN : worst;
}

static bool
is_used_up(const Supply *supply, uint64 unusable)
{
	return supply->total != 0 && supply->free <= Min(unusable, supply->total / 100);
}

/*
 * Returns whether PostgreSQL would refuse writes: a volume with tables is full, or no transaction or
 * multixact IDs are left.  A full volume of pg_wal does not count, because PostgreSQL then refuses
 * nothing: it reuses its segments, and then crashes.
 */
bool
room_rules_refuses_writes(const VolumeList *volumes, const IdsLeft *ids)
{
	for (const Volume *volume = volumes->items; volume < volumes->items + volumes->count; volume++)
	{
		if ((volume->uses & (VOLUME_DATA | VOLUME_TABLESPACE)) != 0 &&
			(is_used_up(&volume->bytes, UNUSABLE_BYTES) || is_used_up(&volume->inodes, 0)))
			return true;
	}
	return ids->is_known && (ids->transactions == 0 || ids->multixacts == 0);
}

/*
 * WAL is removed only at the end of a restartpoint, and up to max_wal_size more arrives until then.  So a copy is
 * given up while the volume can still take that much without becoming low.
 *
 * But the copy has to be the cause.  It stays if it keeps less than is free, or very little, since a consumer
 * must not lose its slot because something else has filled the volume.  Older WAL counts as free: either it is
 * about to be removed, or whatever keeps it also keeps the copy's.
 *
 * A copy that was given up needs twice the room, after its WAL has been fetched, so that it does not come and go.
 */
bool
room_rules_can_keep_copy(const Volume *volume, const SlotWal *wal, uint64 segment_size, uint64 max_wal_bytes,
						 bool is_given_up)
{
	uint64		low = byte_limits(volume, segment_size).low;
	uint64		kept = wal->present;
	uint64		left = volume->bytes.free + wal->older;

	if (is_given_up)
	{
		kept += wal->missing;
		left = (left - Min(left, wal->missing)) / 2;
	}
	return volume->bytes.total == 0 || left >= low + max_wal_bytes || kept < left || kept < Min(low, max_wal_bytes);
}
