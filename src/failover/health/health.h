/*-------------------------------------------------------------------------
 *
 * health.h
 *		Judges a server by what its clients get.
 *
 * Elections need neither the disk nor the postmaster, so a leader keeps its lease when these fail.  The server is
 * therefore judged by the steps that a client's work takes: it connects, starts a session, logs, writes, and has its
 * commit confirmed.  Each step has a measured outcome, and a step that does not succeed is a *trouble*.  Why it does
 * not succeed plays no part here; health_words.c looks at that, to explain the finding.
 *
 * This file says which trouble a server has, and for how long.  give_way.h decides what follows from it.
 *
 * Pure: health_watch.h collects the measurements.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_H
#define PG_LEADER_HEALTH_H

/*
 * Of equally severe troubles the first is reported, as it may cause the later ones.  The values are part of the wire
 * format.
 */
typedef enum HealthTrouble
{
	TROUBLE_NONE = 0,
	TROUBLE_ROOM,				/* there is no room for what clients write */
	TROUBLE_DISK,				/* a write to a disk does not succeed */
	TROUBLE_WAL,				/* the WAL that sessions wait for is not
								 * written */
	TROUBLE_LOG,				/* a session's line does not get into the log */
	TROUBLE_CONNECT,			/* a connection is not accepted */
	TROUBLE_START,				/* a session does not start in time */
	TROUBLE_STOPPING,			/* none can, as a shutdown does not get on */
	TROUBLE_TABLESPACE,			/* as TROUBLE_DISK, in tablespaces only */
	TROUBLE_TARGET,				/* as TROUBLE_START, for one database or role */
	TROUBLE_SLOW_DISK,			/* commits are slow, and so is the WAL's disk */
	TROUBLE_SLOW_LINK,			/* or so is the link to the standbys */
	TROUBLE_SLOW_STANDBYS,		/* or so are the standbys' disks */
	TROUBLE_EXHAUSTED			/* a session does not start, as the others
								 * have used up what it needs */
} HealthTrouble;

#define HEALTH_TROUBLES		(TROUBLE_EXHAUSTED + 1)

/*
 * Severities, by which nodes compare their troubles; part of the wire format.  0 means that every step succeeds,
 * however slowly.  The numbers below 1000 count the tablespaces that accept no writes.
 */
#define HEALTH_SEVERITY_TARGET				1
#define HEALTH_SEVERITY_TABLESPACE_HANGS	1000
#define HEALTH_SEVERITY_SERVER				1001

/* A sync, or the added time of a round trip, is slow from here on.  No healthy disk needs as long. */
#define HEALTH_SLOW_MS		50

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

/* What became of the latest trial session; see session_probe.h. */
typedef enum HealthTrial
{
	HEALTH_TRIAL_WORKS = 0,		/* or none was needed */
	HEALTH_TRIAL_STARTING,		/* it is under way */
	HEALTH_TRIAL_STARTS_SLOWLY,
	HEALTH_TRIAL_LOGGING,		/* it has started, and is writing to the log */
	HEALTH_TRIAL_LOGS_SLOWLY,
	HEALTH_TRIAL_FAILS,
	HEALTH_TRIAL_EXHAUSTED,		/* it has failed for lack of a resource that
								 * sessions share */
	HEALTH_TRIAL_VOID			/* it has failed by what a user has done */
} HealthTrial;

typedef struct HealthSample
{
	uint64		now_ns;

	/* Connecting, starting and logging */
	HealthConnection connection;
	bool		has_new_session;	/* since the last sample */
	HealthTrial trial;
	uint32		trials;			/* that have ended; wraps around */
	bool		target_fails;

	bool		is_stopping;	/* the postmaster says so */
	bool		ends_sessions;	/* and has told its processes to end */
	bool		checkpointer_is_idle;

	/* Writing, as the disk probe finds it */
	bool		lacks_room;		/* and not because of its sessions' files */
	uint64		disk_steps;		/* completed */
	bool		awaits_disk;	/* one is under way, */
	bool		is_wal_disk;	/* on the file system of pg_wal */
	bool		is_tablespace;	/* in a tablespace */
	bool		disk_fails;		/* the last round met an error, */
	int			failed_tablespaces; /* in so many; 0: also elsewhere */

	/* Writing and confirming, as the sessions find them */
	uint64		flushed;		/* WAL position */
	bool		awaits_wal;		/* a process waits for WAL to be written */
	uint64		wal_io;			/* changes with the I/O calls under way on WAL */
	int			committing;		/* sessions that wait for WAL or for standbys */
	uint32		commits;		/* that have ended; wraps around */

	/* How long the host takes for its share of a commit; 0: not known. */
	uint32		sync_ms;
	uint32		link_ms;		/* beyond the usual time of a round trip */
	bool		standbys_are_slow;	/* too few of them sync quickly */
	bool		disk_is_busy;	/* it is known to be; see load.h */
} HealthSample;

/* All zero at first. */
typedef struct Health
{
	HealthSample last;
	bool		has_connected;	/* the server does listen at the probed
								 * address */

	/* Sums in which the past fades.  Their ratio is the time of a commit. */
	double		waited_ns;
	double		commits;
	uint64		idle_ns;		/* since a commit was last seen */
	uint64		slow_left_ns;	/* for so long, commits still count as slow */

	uint64		lasted_ns[HEALTH_TROUBLES];
} Health;

/* limit_ns is pg_leader.stall_timeout. */
extern void health_observe(Health *health, const HealthSample *sample, uint64 limit_ns);

/* Returns the most severe trouble that has lasted for that time, if any. */
extern HealthTrouble health_trouble(const Health *health, uint64 lasted_ns);

/* Returns the slowness that has lasted for that time, if any, whatever other troubles there are. */
extern HealthTrouble health_slowness(const Health *health, uint64 lasted_ns);

extern int	health_severity(const Health *health, HealthTrouble trouble);

/* How long the clients' commits have recently taken on average; 0 if there were none. */
extern uint32 health_commit_ms(const Health *health);

/* Have commits recently taken so long that it is worth finding out whether the host is the reason? */
extern bool health_commits_are_slow(const Health *health);

/* Have clients committed just now, and in less than HEALTH_SLOW_MS? */
extern bool health_commits_are_quick(const Health *health);

/* Is the server in a smart shutdown, which refuses new sessions for as long as the old ones last? */
extern bool health_is_in_smart_shutdown(const Health *health);

static inline bool
health_is_slowness(HealthTrouble trouble)
{
	return trouble == TROUBLE_SLOW_DISK || trouble == TROUBLE_SLOW_LINK || trouble == TROUBLE_SLOW_STANDBYS;
}

#endif							/* PG_LEADER_HEALTH_H */
