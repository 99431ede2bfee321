/*-------------------------------------------------------------------------
 *
 * disk_probe.h
 *		Finds out whether the server's disks accept writes, without waiting for them.
 *
 * A child of the ticker writes and syncs a few bytes in pg_wal, the data
 * directory, the state directory and each tablespace.  Its files have no names,
 * so backups and rewinds do not meet them.  It also reads postmaster.pid, which
 * the ticker must not wait for either, and the kernel's counts of what the server's
 * sessions read and write.
 *
 * For the ticker alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DISK_PROBE_H
#define PG_LEADER_DISK_PROBE_H

#include "failover/health/kernel_counters.h"

typedef struct DiskProbe
{
	uint64		steps;			/* grows whenever the child gets further */
	bool		is_under_way;	/* a round is, and has come to: */
	char		directory[MAXPGPATH];
	bool		is_wal_disk;	/* on the file system of pg_wal */
	bool		is_tablespace;

	uint64		rounds;			/* that are complete */
	int			error;			/* errno of the last whole round, or 0 */
	char		failed_directory[MAXPGPATH];
	int			failed_tablespaces; /* 0 if another directory has failed */
	uint64		sync_ns;		/* of its write in pg_wal; 0: that has failed */
	LoadCounters counters;		/* at its end: the kernel's */
	bool		is_stopping;	/* the postmaster has begun a shutdown */
} DiskProbe;

/*
 * Take the child's reports; with "begin", start a round unless one is under way.  It counts the reads and writes
 * of these processes.
 */
extern const DiskProbe *disk_probe_poll(bool begin, const CountedProcess *processes, int process_count);

/* Have the child close its files, which would keep a volume from being unmounted. */
extern void disk_probe_rest(void);

#endif							/* PG_LEADER_DISK_PROBE_H */
