/*-------------------------------------------------------------------------
 *
 * health.h
 *		Finds out whether a server makes progress for its clients.
 *
 * Elections need neither the disk nor the postmaster, so a leader keeps its lease when these fail.
 * The server is therefore judged by the steps that a client's work takes: it starts a session, logs,
 * and writes to the server's volumes.  A step that makes no progress at all is a *trouble*.
 *
 * Slowness is no trouble, because load can cause any amount of it; slowness.h only reports it.  In
 * turn, a step counts as making progress only by what it completes itself.  Other work that it may be
 * waiting for is an *excuse*, and each excuse has an end.
 *
 * This file says which trouble a server has, and for how long.  give_way.h decides what follows from
 * it.
 *
 * This code is pure: health_watch.h collects the measurements.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_H
#define PG_LEADER_HEALTH_H

/*
 * The steps of a client's work that can fail on a server.  Of equally severe troubles, the first in
 * this list is reported, as it may be the cause of the later ones.  The values are part of the wire
 * format, in which version 0.5 uses the numbers between them.
 */
typedef enum HealthTrouble
{
	TROUBLE_NONE = 0,
	TROUBLE_ROOM = 1,			/* there is no disk space for what clients
								 * write */
	TROUBLE_DISK = 2,			/* the writes to a volume fail or hang */
	TROUBLE_LOG = 4,			/* no session can write a line to the server
								 * log */
	TROUBLE_SESSIONS = 6,		/* no session starts */
	TROUBLE_STOPPING = 7,		/* no session can start, because a shutdown
								 * has begun and makes no progress */
	TROUBLE_TARGET = 9,			/* no session of one database or role starts */
	TROUBLE_EXHAUSTED = 13		/* no session starts, because other sessions
								 * have used up a resource */
} HealthTrouble;

/*
 * The severities by which nodes compare their troubles; a higher number is worse.  They are part of
 * the wire format.  0 means that every step succeeds, however slowly.  A number below 1000 is the count
 * of tablespaces that accept no writes.
 */
#define HEALTH_SEVERITY_TARGET				1
#define HEALTH_SEVERITY_TABLESPACE_HANGS	1000
#define HEALTH_SEVERITY_SERVER				1001

/* The result of the latest attempts to connect to this node's own server. */
typedef enum HealthConnection
{
	HEALTH_CONNECTION_UNTRIED = 0,
	HEALTH_CONNECTION_ACCEPTED, /* a backend has started for the connection */
	HEALTH_CONNECTION_UNREACHED,	/* no TCP connection is established yet */
	HEALTH_CONNECTION_REFUSED,	/* no process listens on the port */
	HEALTH_CONNECTION_IGNORED,	/* connected, but the postmaster has not
								 * reacted yet */
	HEALTH_CONNECTION_NO_PROCESS	/* the postmaster could not fork a backend */
} HealthConnection;

/*
 * The state or result of the latest canary session, a background worker that tests whether sessions can
 * start and log; see session_probe.h.
 */
typedef enum HealthCanary
{
	HEALTH_CANARY_WORKS = 0,	/* it has succeeded, or no canary was needed */
	HEALTH_CANARY_STARTING,		/* it is still starting */
	HEALTH_CANARY_STARTS_SLOWLY,
	HEALTH_CANARY_LOGGING,		/* it has started, and is writing to the log */
	HEALTH_CANARY_LOGS_SLOWLY,
	HEALTH_CANARY_FAILS,
	HEALTH_CANARY_EXHAUSTED,	/* it has failed for lack of a resource that
								 * sessions share */
	HEALTH_CANARY_VOID			/* it has failed because of what a user has
								 * done, and so says nothing about the host */
} HealthCanary;

/*
 * The writes that can be waiting at the same time, each on a volume of its own: a test write of each
 * of the disk probe's children, and last the WAL that the server's processes wait for.
 */
#define HEALTH_TEST_WRITES	4
#define HEALTH_WAL_WRITE	HEALTH_TEST_WRITES
#define HEALTH_WRITES		(HEALTH_TEST_WRITES + 1)
#define HEALTH_NO_WRITE		(-1)

/* A write that may be waiting, and what its volume has completed so far. */
typedef struct HealthWrite
{
	bool		is_waiting;
	bool		is_in_tablespace;
	bool		is_overtaken;	/* test writes to that volume end at once, so
								 * it has no queue */
	uint64		steps;			/* changes whenever this write is seen to end */
	uint64		flushed;		/* the end of the flushed WAL, if that is on
								 * the same volume */
	uint64		device_bytes;	/* written by the volume's device, for
								 * anybody; 0: not known */
} HealthWrite;

/* The results of all probes of the server at one moment. */
typedef struct HealthSample
{
	uint64		now_ns;

	/* Starting a session, and logging */
	HealthConnection connection;
	bool		has_new_session;	/* a client's backend has appeared since
									 * the last sample */
	uint32		starts;			/* number of clients' sessions that have
								 * started, however late; wraps around */
	HealthCanary canary;
	uint32		canaries;		/* number of finished canary sessions; wraps
								 * around */
	uint64		logged_ns;		/* when the newest line began that a session
								 * is known to have finished */
	bool		target_fails;

	bool		is_stopping;	/* the postmaster has begun a shutdown */
	bool		ends_sessions;	/* the postmaster has also told its processes
								 * to exit */
	bool		awaits_last_commits;	/* it waits for standbys that advance */
	bool		checkpointer_is_idle;

	/* Writing */
	bool		lacks_room;		/* a disk is full, and not because of the
								 * sessions' own files */
	bool		disk_fails;		/* the probe's last round has met an error */
	int			failed_tablespaces; /* number of tablespaces with an error; 0
									 * if another directory has failed too */
	HealthWrite writes[HEALTH_WRITES];
	uint32		commits;		/* number of finished commits; wraps around */
	bool		awaits_standbys;	/* a client's commit waits for them */
	bool		awaits_lwlock;	/* a client's session has waited for an LWLock
								 * ever since the last sample */
} HealthSample;

/* For how long a write has waited while its volume has completed next to nothing. */
typedef struct HealthStall
{
	uint64		lasted_ns;
	uint64		device_bytes;	/* when that time began */
	uint64		excused_ns;		/* its earlier wait, while the volume worked */
} HealthStall;

/* What sessions wait for while nothing commits. */
typedef enum HealthStandstill
{
	STANDSTILL_NONE = 0,
	STANDSTILL_WAL,
	STANDSTILL_STANDBYS,
	STANDSTILL_LWLOCK
} HealthStandstill;

/* What is remembered of a server's health from sample to sample.  Initialize it to zero. */
typedef struct Health
{
	HealthSample last;
	bool		has_connected;	/* the probe has connected once, so the server
								 * does listen at the probed address */

	/*
	 * The test connection has failed in the last two samples.  One is no
	 * evidence, because every connection is unanswered for a moment.
	 */
	bool		takes_no_connections;
	uint64		committed_ns;	/* when a commit was last seen; 0: never */
	uint64		logging_ns;		/* when the present canary was first seen
								 * writing to the log */
	uint64		stopping_ns;	/* for how long a shutdown has ended sessions */
	uint64		standstill_ns;	/* for how long sessions have waited for
								 * standbys or LWLocks without any commit */

	/*
	 * By trouble.  For TROUBLE_DISK, this is the time for which writes have
	 * failed.
	 */
	uint64		lasted_ns[TROUBLE_EXHAUSTED + 1];
	HealthStall stalls[HEALTH_WRITES];
} Health;

/* A trouble of a server. */
typedef struct HealthFault
{
	HealthTrouble trouble;
	int			severity;		/* see the HEALTH_SEVERITY constants */
	int			hung_write;		/* with TROUBLE_DISK, an index of
								 * HealthSample.writes, or HEALTH_NO_WRITE if
								 * writes fail instead */
} HealthFault;

/*
 * Takes a new sample, and updates for how long each trouble has lasted.  limit_ns is
 * pg_leader.stall_timeout.
 */
extern void health_observe(Health *health, const HealthSample *sample, uint64 limit_ns);

/* Returns the most severe trouble that has lasted for at least lasted_ns, which may be TROUBLE_NONE. */
extern HealthFault health_fault(const Health *health, uint64 lasted_ns);

/*
 * Returns what has kept all commits waiting for a few seconds, whatever the excuse or pg_leader.stall_timeout
 * is.  Load can cause this, so it is only reported.
 */
extern HealthStandstill health_standstill(const Health *health);

/* Returns whether a commit has finished within that time before the last sample. */
extern bool health_has_committed(const Health *health, uint64 within_ns);

/*
 * The same for limit_ns, but false if no WAL could be written for that long.  The commits that still finish
 * then are those that store nothing.
 */
extern bool health_still_commits(const Health *health, uint64 limit_ns);

/*
 * Returns whether the server is in a smart shutdown, which refuses new sessions for as long as the old
 * ones last.
 */
extern bool health_is_in_smart_shutdown(const Health *health);

#endif							/* PG_LEADER_HEALTH_H */
