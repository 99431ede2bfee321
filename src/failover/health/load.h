/*-------------------------------------------------------------------------
 *
 * load.h
 *		Tells a disk or link that is slow from one that is merely busy.
 *
 * A probe has to wait behind the server's own work, and that work would move to the new primary in a
 * failover.  So a long wait counts against the host only while little data moves.  WAL does not count
 * as such work, because the standbys write the same amount while they are measured.
 *
 * This code is pure: the probes read the kernel's counters.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOAD_H
#define PG_LEADER_LOAD_H

/* The server's I/O counters at one moment.  The amounts are in bytes since the server's start. */
typedef struct LoadCounters
{
	uint64		at_ns;			/* when they were read; 0: they could not be
								 * read */
	uint64		read;			/* read from a disk, and not from the cache */
	uint64		written;		/* written by sessions, to any file */
	uint64		wal;			/* the flush position of the WAL */
	uint32		commits;		/* number of commits; wraps around */
} LoadCounters;

/*
 * What is remembered to decide whether the server's own load keeps its disk busy.  Initialize it to
 * zero.
 */
typedef struct DiskLoad
{
	LoadCounters last;
	uint64		busy_until_ns;
	uint64		written_until_ns;	/* when a modest disk would have written
									 * back all data that the kernel has
									 * accepted */
} DiskLoad;

/*
 * Takes a new reading of the I/O counters, and updates until when the disk counts as busy.  A reading
 * less than a second after the last one is ignored.
 */
extern void load_count_disk(DiskLoad *load, const LoadCounters *counters);

/*
 * Returns whether the server's own reads and writes have recently been heavy enough to keep a disk
 * busy.
 */
extern bool load_disk_is_busy(const DiskLoad *load, uint64 now_ns);

/*
 * Returns whether a network interface counts as busy if it sends and receives "rate" bytes per second.
 */
extern bool load_link_is_busy(uint64 rate);

#endif							/* PG_LEADER_LOAD_H */
