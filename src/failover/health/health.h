/*-------------------------------------------------------------------------
 *
 * health.h
 *		Judges a server's health by the service that its clients get.
 *
 * Elections need neither the disk nor the postmaster, so a leader keeps its lease when these fail.
 * The server is therefore judged by the steps that a client's work takes: it connects, starts a
 * session, logs, writes, and has its commit confirmed.  Each step has a measured outcome, and a step
 * that does not succeed is a *trouble*. The cause of a trouble plays no part here; health_words.c
 * looks at that, to explain the finding.
 *
 * This file says which trouble a server has, and for how long. give_way.h decides what follows from
 * it.
 *
 * This code is pure: health_watch.h collects the measurements.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_H
#define PG_LEADER_HEALTH_H

/*
 * The steps of a client's work that can fail or be slow on a server.  Of equally severe troubles, the
 * first in this list is reported, as it may be the cause of the later ones.  The values are part of
 * the wire format.
 */
typedef enum HealthTrouble
{
	TROUBLE_NONE = 0,
	TROUBLE_ROOM,				/* there is no disk space for what clients
								 * write */
	TROUBLE_DISK,				/* a write to a disk does not succeed */
	TROUBLE_WAL,				/* the WAL that sessions wait for is not
								 * written */
	TROUBLE_LOG,				/* a session cannot write a line to the server
								 * log */
	TROUBLE_CONNECT,			/* a connection is not accepted */
	TROUBLE_START,				/* a session does not start in time */
	TROUBLE_STOPPING,			/* no session can start, because a shutdown
								 * has begun and makes no progress */
	TROUBLE_TABLESPACE,			/* like TROUBLE_DISK, but only in tablespaces */
	TROUBLE_TARGET,				/* like TROUBLE_START, but only for one
								 * database or role */
	TROUBLE_SLOW_DISK,			/* commits are slow, and so is the WAL's disk */
	TROUBLE_SLOW_LINK,			/* commits are slow, and so is the network to
								 * the standbys */
	TROUBLE_SLOW_STANDBYS,		/* commits are slow, and so are the standbys'
								 * disks */
	TROUBLE_EXHAUSTED			/* a session does not start, because other
								 * sessions have used up a resource */
} HealthTrouble;

#define HEALTH_TROUBLES		(TROUBLE_EXHAUSTED + 1)

/*
 * The severities by which nodes compare their troubles; a higher number is worse.  They are part of
 * the wire format. 0 means that every step succeeds, however slowly.  A number below 1000 is the count
 * of tablespaces that accept no writes.
 */
#define HEALTH_SEVERITY_TARGET				1
#define HEALTH_SEVERITY_TABLESPACE_HANGS	1000
#define HEALTH_SEVERITY_SERVER				1001

/*
 * A sync counts as slow from this duration on, as does a round trip that exceeds its usual time by
 * this much.  No healthy disk needs as long.
 */
#define HEALTH_SLOW_MS		50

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
 * The state or result of the latest trial session, a background worker that tests whether sessions can
 * start and log; see session_probe.h.
 */
typedef enum HealthTrial
{
	HEALTH_TRIAL_WORKS = 0,		/* it has succeeded, or no trial was needed */
	HEALTH_TRIAL_STARTING,		/* it is still starting */
	HEALTH_TRIAL_STARTS_SLOWLY,
	HEALTH_TRIAL_LOGGING,		/* it has started, and is writing to the log */
	HEALTH_TRIAL_LOGS_SLOWLY,
	HEALTH_TRIAL_FAILS,
	HEALTH_TRIAL_EXHAUSTED,		/* it has failed for lack of a resource that
								 * sessions share */
	HEALTH_TRIAL_VOID			/* it has failed because of what a user has
								 * done, and so says nothing about the host */
} HealthTrial;

/* The results of all probes of the server at one moment. */
typedef struct HealthSample
{
	uint64		now_ns;

	/* Connecting, starting and logging */
	HealthConnection connection;
	bool		has_new_session;	/* a client's session has begun since the
									 * last sample */
	HealthTrial trial;
	uint32		trials;			/* number of finished trial sessions; wraps
								 * around */
	bool		target_fails;

	bool		is_stopping;	/* the postmaster has begun a shutdown */
	bool		ends_sessions;	/* the postmaster has also told its processes
								 * to exit */
	bool		checkpointer_is_idle;

	/* Writing, as the disk probe finds it */
	bool		lacks_room;		/* a disk is full, and not because of the
								 * sessions' own files */
	uint64		disk_steps;		/* number of steps that the probe has
								 * completed */
	bool		awaits_disk;	/* the probe is waiting for a disk */
	bool		is_wal_disk;	/* that disk is the file system of pg_wal */
	bool		is_tablespace;	/* the awaited directory is a tablespace */
	bool		disk_fails;		/* the probe's last round has met an error */
	int			failed_tablespaces; /* number of tablespaces with an error; 0
									 * if another directory has failed too */

	/* Writing and confirming, as the sessions find them */
	uint64		flushed;		/* the position up to which WAL is flushed */
	bool		awaits_wal;		/* a process waits for WAL to be written */
	uint64		wal_io;			/* a value that changes whenever the I/O calls
								 * in progress on WAL do */
	int			committing;		/* number of sessions that wait for WAL or for
								 * standbys */
	uint32		commits;		/* number of finished commits; wraps around */

	/*
	 * The times, in milliseconds, that this host's disk and network add to a
	 * commit; 0: not known.
	 */
	uint32		sync_ms;
	uint32		link_ms;		/* by how much a round trip exceeds its usual
								 * time */
	bool		standbys_are_slow;	/* too few standbys sync quickly */
	bool		disk_is_busy;	/* the server's own load is known to keep the
								 * disk busy; see load.h */
} HealthSample;

/* What is remembered of a server's health from sample to sample.  Initialize it to zero. */
typedef struct Health
{
	HealthSample last;
	bool		has_connected;	/* the probe has connected once, so the server
								 * does listen at the probed address */

	/*
	 * Exponentially decaying sums of the time that sessions have waited for
	 * commits, and of the number of commits.  Their ratio is the mean
	 * duration of a commit.
	 */
	double		waited_ns;
	double		commits;
	uint64		idle_ns;		/* time since a commit was last seen */
	uint64		slow_left_ns;	/* remaining time for which commits still
								 * count as slow */

	uint64		lasted_ns[HEALTH_TROUBLES];
} Health;

/*
 * Takes a new sample, and updates for how long each trouble has lasted. limit_ns is
 * pg_leader.stall_timeout.
 */
extern void health_observe(Health *health, const HealthSample *sample, uint64 limit_ns);

/* Returns the most severe trouble that has lasted for at least lasted_ns, or TROUBLE_NONE. */
extern HealthTrouble health_trouble(const Health *health, uint64 lasted_ns);

/*
 * Returns TROUBLE_SLOW_DISK or TROUBLE_SLOW_LINK if it has lasted for at least lasted_ns, whatever
 * other troubles there are; otherwise TROUBLE_NONE.
 */
extern HealthTrouble health_slowness(const Health *health, uint64 lasted_ns);

/* Returns how severe a trouble of this server is, on the scale of the HEALTH_SEVERITY constants. */
extern int	health_severity(const Health *health, HealthTrouble trouble);

/* Returns the mean duration of the clients' recent commits in milliseconds, or 0 if there were none. */
extern uint32 health_commit_ms(const Health *health);

/*
 * Returns whether commits have recently taken so long that it is worth finding out whether the host is
 * the reason.
 */
extern bool health_commits_are_slow(const Health *health);

/*
 * Returns whether clients have committed within the last second, and in less than HEALTH_SLOW_MS on
 * average.
 */
extern bool health_commits_are_quick(const Health *health);

/*
 * Returns whether the server is in a smart shutdown, which refuses new sessions for as long as the old
 * ones last.
 */
extern bool health_is_in_smart_shutdown(const Health *health);

static inline bool
health_is_slowness(HealthTrouble trouble)
{
	return trouble == TROUBLE_SLOW_DISK || trouble == TROUBLE_SLOW_LINK || trouble == TROUBLE_SLOW_STANDBYS;
}

#endif							/* PG_LEADER_HEALTH_H */
