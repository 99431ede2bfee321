/*-------------------------------------------------------------------------
 *
 * disk_probe.h
 *		Finds out whether the server's volumes accept writes, without waiting for them.
 *
 * In each *round*, a child of the ticker writes and syncs a few bytes in pg_wal, the data directory,
 * the state directory and the server's own directory in each tablespace.  Its files have no names, so
 * backups and rewinds never see them.  The child also reads postmaster.pid, which the ticker must not
 * wait for either.
 *
 * A slow volume must not hide one that hangs.  So if a child is still waiting when the next round is
 * due, another child makes that round, and leaves out the volumes that are being waited for.
 *
 * Only the ticker calls these functions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DISK_PROBE_H
#define PG_LEADER_DISK_PROBE_H

#include "failover/health/health.h"
#include "failover/health/slowness.h"

/* The test write that one child is making, or has made last. */
typedef struct DiskWrite
{
	char		directory[MAXPGPATH];
	uint64		device;			/* st_dev of the directory; 0: not known yet */
	bool		is_in_tablespace;
} DiskWrite;

/* The result of a round of test writes. */
typedef struct DiskRound
{
	uint64		began_ns;
	int			error;			/* the first errno that shows a fault, or 0 */
	char		failed_directory[MAXPGPATH];
	int			failed_tablespaces; /* number of tablespaces whose write
									 * failed; 0 if another directory has
									 * failed too */
} DiskRound;

/* The progress of one child. */
typedef struct DiskProgress
{
	bool		is_under_way;	/* it is in a round, and at "write" */
	DiskWrite	write;
	uint64		steps;			/* increases whenever it makes progress */
	uint64		stepped_ns;
} DiskProgress;

typedef struct DiskProbe
{
	DiskProgress children[HEALTH_TEST_WRITES];
	uint64		rounds;			/* number of completed rounds */
	DiskRound	round;			/* the last of these */
	uint64		wal_device;		/* st_dev of pg_wal; 0: not known yet */
	bool		is_wal_quick;	/* the last test write there was not slow, and
								 * none is waiting for that volume */
	bool		is_stopping;	/* the postmaster has begun a shutdown */
	SlowVolumes slow;
} DiskProbe;

/* Takes the reports of the probe's children, and returns their state.  With "begin", it starts a round. */
extern const DiskProbe *disk_probe_poll(bool begin);

/*
 * Forgets which volumes were slow, and has the probe's children close their files, because open files would
 * keep a volume from being unmounted.
 */
extern void disk_probe_rest(void);

#endif							/* PG_LEADER_DISK_PROBE_H */
