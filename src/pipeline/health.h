/*-------------------------------------------------------------------------
 *
 * health.h
 *		Decides from observations whether a server can serve clients.
 *
 * Elections need neither the disk nor the postmaster, so a leader keeps its
 * lease when these fail.  A failover is expensive, though, and does not help
 * against load.  So a fault counts only while nothing at all moves.
 *
 * Pure: health_watch.h collects the observations.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_H
#define PG_LEADER_HEALTH_H

/* Of equally severe faults the first is reported, as it may cause the later ones. */
typedef enum HealthFault
{
	HEALTH_OK = 0,
	HEALTH_DISK_FAILS,
	HEALTH_DISK_HANGS,
	HEALTH_WAL_HANGS,
	HEALTH_NO_CONNECTIONS,
	HEALTH_SESSIONS_FAIL,
	HEALTH_TARGET_FAILS,
	HEALTH_SHUTDOWN_HANGS,
	HEALTH_SMART_SHUTDOWN
} HealthFault;

#define HEALTH_FAULTS	(HEALTH_SMART_SHUTDOWN + 1)

/*
 * Severities, by which nodes compare their faults; part of the wire format.  0 is no fault,
 * and the numbers below 1000 count the tablespaces that accept no writes.
 */
#define HEALTH_SEVERITY_TARGET				1
#define HEALTH_SEVERITY_TABLESPACE_HANGS	1000
#define HEALTH_SEVERITY_SERVER				1001

/* What became of the latest attempts to connect to the own server. */
typedef enum HealthConnection
{
	HEALTH_CONNECTION_UNTRIED = 0,
	HEALTH_CONNECTION_ACCEPTED, /* a backend has started for it */
	HEALTH_CONNECTION_UNREACHED,	/* no TCP connection came about so far */
	HEALTH_CONNECTION_REFUSED,	/* nobody listens */
	HEALTH_CONNECTION_IGNORED,	/* the postmaster has not taken it so far */
	HEALTH_CONNECTION_NO_PROCESS	/* it could not start a backend */
} HealthConnection;

typedef struct HealthSample
{
	uint64		now_ns;

	uint64		flushed;		/* WAL position */
	bool		awaits_wal;		/* a process waits for WAL to be written */
	uint64		wal_io;			/* changes with the I/O calls under way on WAL */

	uint64		disk_steps;		/* completed by the disk probe */
	bool		awaits_disk;	/* one is under way, */
	bool		is_wal_disk;	/* on the file system of pg_wal */
	bool		is_tablespace;	/* in a tablespace */
	bool		disk_fails;		/* the last round met an error, */
	int			failed_tablespaces; /* in so many; 0: also elsewhere */

	HealthConnection connection;
	bool		has_new_session;	/* since the last sample */
	bool		sessions_fail;	/* by no fault of their clients */
	bool		target_fails;	/* so do those of one database or role */

	bool		is_stopping;	/* the postmaster says so */
	bool		ends_sessions;	/* and has told its processes to end */
	bool		checkpointer_is_idle;
} HealthSample;

/* All zero at first. */
typedef struct Health
{
	HealthSample last;
	bool		has_connected;	/* the server does listen at the probed
								 * address */
	uint64		lasted_ns[HEALTH_FAULTS];
} Health;

extern void health_observe(Health *health, const HealthSample *sample);

/*
 * Which fault has lasted for limit_ns, if any?  A smart shutdown does not pass,
 * so it counts after a second.
 */
extern HealthFault health_fault(const Health *health, uint64 limit_ns);

/* The severity of that fault. */
extern int	health_severity(const Health *health, HealthFault fault);

#endif							/* PG_LEADER_HEALTH_H */
