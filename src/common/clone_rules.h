/*-------------------------------------------------------------------------
 *
 * clone_rules.h
 *		The rules of a clone: whether it has room, when a failed one is repeated, and how long it will take.
 *
 * A clone is a base backup that becomes a node's data.  The server takes one in a rejoin
 * (failover/rejoin/rejoin.h), and pg_leaderctl in "setup", "run" and "upgrade".  The functions depend on their
 * arguments alone; clone_room.h measures the volumes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLONE_RULES_H
#define PG_LEADER_CLONE_RULES_H

/* The least and the greatest value that pg_basebackup accepts for --max-rate, in kB per second. */
#define CLONE_LEAST_RATE_KB		32
#define CLONE_MOST_RATE_KB		(1024 * 1024)

/* A failed copy that has taken at least this many seconds is never repeated without a pause. */
#define CLONE_COSTLY_S			10

/*
 * The end of the application_name of a clone's pg_basebackup, by which "pg_leaderctl list" tells from the
 * source's pg_stat_activity which node is being cloned.  The node's ID follows.
 */
#define CLONE_NAME_SUFFIX		" of node "

/* A directory that a clone will fill, and its volume. */
typedef struct ClonePlace
{
	const char *directory;
	uint64		bytes;			/* what the clone will write there */
	uint64		device;
	uint64		total_bytes;	/* the size of the volume; 0: not known */
	uint64		free_bytes;
} ClonePlace;

#define CLONE_DIRECTORY_SIZE	400

/* What a volume lacks for a clone. */
typedef struct CloneShortage
{
	uint64		needed_bytes;
	uint64		free_bytes;
	char		directory[CLONE_DIRECTORY_SIZE];	/* a directory on the
													 * volume */
} CloneShortage;

/* Returns whether an application_name is "name", with or without CLONE_NAME_SUFFIX and a node's ID. */
extern bool clone_rules_is_named(const char *application, const char *name);

/* Returns the ID that such an application_name ends with, or -1. */
extern int	clone_rules_named_node(const char *application, const char *name);

/*
 * Returns the least number of bytes that a clone writes into pg_wal.  It needs more if the primary writes much
 * meanwhile, which cannot be known beforehand.
 */
extern uint64 clone_rules_wal_bytes(uint64 segment_size);

/*
 * Returns whether a volume is too full for the places that are on it, and if so describes the first such
 * volume in *shortage.  A volume of unknown size is taken to have room.
 */
extern bool clone_rules_lacks_room(const ClonePlace *places, int count, CloneShortage *shortage);

/* Returns an allocated phrase that names the volume, the space that is needed there, and the free space. */
extern char *clone_rules_describe_shortage(const CloneShortage *shortage);

/*
 * Returns for how many seconds to leave the source alone after copies that have failed.  "wasted_s" is the
 * total time for which they have read from it.
 */
extern int	clone_rules_pause_s(int64 wasted_s);

/*
 * Returns that total after another copy has failed, which has read for "busy_s".  Each base backup costs its source a
 * WAL segment, however soon it fails.  So a brief one adds at least a quarter, and attempts become rare.
 */
extern int64 clone_rules_add_waste(int64 wasted_s, int64 busy_s);

/* Returns how many more seconds a copy will take at its average speed so far, or -1 if that is not known. */
extern int64 clone_rules_seconds_left(int64 copied_bytes, int64 total_bytes, int64 elapsed_s);

#endif							/* PG_LEADER_CLONE_RULES_H */
