/*-------------------------------------------------------------------------
 *
 * load.h
 *		Tells a disk or link that is slow from one that is merely busy.
 *
 * A probe has to wait behind the server's own work, and that work would follow a failover.  So a long wait counts
 * against the host only while little data moves.  WAL does not count as such work, as the standbys write the same
 * amount while they are measured.
 *
 * Pure: the probes read the kernel's counters.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOAD_H
#define PG_LEADER_LOAD_H

/* Bytes since the server's start. */
typedef struct LoadCounters
{
	uint64		at_ns;			/* 0: they could not be read */
	uint64		read;			/* by sessions, from a disk and not the cache */
	uint64		written;		/* by sessions, to any file */
	uint64		wal;			/* the position of the WAL */
	uint32		commits;		/* their number, which wraps around */
} LoadCounters;

/* All zero at first. */
typedef struct DiskLoad
{
	LoadCounters last;
	uint64		busy_until_ns;
	uint64		written_until_ns;	/* when a modest disk would have written
									 * all that the kernel has taken */
} DiskLoad;

/* Counters that are not newer than the last ones are ignored. */
extern void load_count_disk(DiskLoad *load, const LoadCounters *counters);

extern bool load_disk_is_busy(const DiskLoad *load, uint64 now_ns);

/* Is a network interface busy that sends and receives so many bytes a second? */
extern bool load_link_is_busy(uint64 rate);

/* The mean of the latest times of a probe.  All zero at first. */
#define PROBE_TIMES_MAX		24

typedef struct ProbeTimes
{
	uint64		count;
	uint64		times_ns[PROBE_TIMES_MAX];
} ProbeTimes;

extern void probe_times_add(ProbeTimes *times, uint64 time_ns);

/* Returns the mean of up to "latest" times, in milliseconds and at least 1; 0 if there are fewer than "least". */
extern uint32 probe_times_mean_ms(const ProbeTimes *times, int least, int latest);

#endif							/* PG_LEADER_LOAD_H */
