/*-------------------------------------------------------------------------
 *
 * disk_probe.h
 *		Finds out whether the server's disks accept writes, without waiting for them.
 *
 * In each *round*, a child of the ticker writes and syncs a few bytes in pg_wal, the data directory,
 * the state directory and each tablespace.  It unlinks its files as soon as they are open, so backups
 * and rewinds never see them.  The child also reads postmaster.pid, which the ticker must not wait for
 * either, and the kernel's counts of what the server's sessions read and write.
 *
 * Only the ticker calls these functions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DISK_PROBE_H
#define PG_LEADER_DISK_PROBE_H

#include "failover/health/kernel_counters.h"

/* The progress of the disk probe's child, and the results of its last round of test writes. */
typedef struct DiskProbe
{
	uint64		steps;			/* increases whenever the child makes progress */
	bool		is_under_way;	/* a round is running; the next three fields
								 * describe its current directory */
	char		directory[MAXPGPATH];
	bool		is_wal_disk;	/* the directory is on the file system of
								 * pg_wal */
	bool		is_tablespace;

	uint64		rounds;			/* number of completed rounds */
	int			error;			/* first errno of the last completed round, or
								 * 0 */
	char		failed_directory[MAXPGPATH];
	int			failed_tablespaces; /* number of tablespaces whose write
									 * failed; 0 if another directory has
									 * failed too */
	uint64		sync_ns;		/* duration of the last round's write in
								 * pg_wal; 0: that write has failed */
	LoadCounters counters;		/* the kernel's I/O counters at the end of the
								 * last round */
	bool		is_stopping;	/* the postmaster has begun a shutdown */
} DiskProbe;

/*
 * Takes the reports of the probe's child, and returns the latest one.  With "begin", it starts a round
 * of test writes unless one is under way.  That round also reads the I/O counters of the given
 * processes.
 */
extern const DiskProbe *disk_probe_poll(bool begin, const CountedProcess *processes, int process_count);

/*
 * Has the probe's child close its files, because open files would keep a volume from being unmounted.
 */
extern void disk_probe_rest(void);

#endif							/* PG_LEADER_DISK_PROBE_H */
