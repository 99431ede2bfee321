/*-------------------------------------------------------------------------
 *
 * slowness.h
 *		Finds out what is slow on a primary, so that it can be reported.
 *
 * Nothing acts on these results.  A backup, a checkpoint or a bulk load slows down a healthy host as
 * much as a fault does, and would do the same on the next primary.  Only an administrator can tell the
 * two apart.
 *
 * This code is pure: health_watch.h collects the measurements.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOWNESS_H
#define PG_LEADER_SLOWNESS_H

#include "port/clock.h"

/*
 * A sync counts as slow from this duration on, as does a round trip that exceeds its usual time by
 * this much.  No healthy disk needs as long.
 */
#define SLOWNESS_MS			50
#define SLOWNESS_NS			(SLOWNESS_MS * CLOCK_NS_PER_MS)

/* ----------
 * Volumes
 * ----------
 */

#define SLOW_DIRECTORIES_MAX	16

/* A directory whose latest test writes have all been slow. */
typedef struct SlowDirectory
{
	char		path[MAXPGPATH];
	uint64		device;
	int			count;			/* of those writes; 0: the entry is free */
	uint64		spent_ns;		/* their total duration */
	uint64		took_ns[2];		/* the duration of the latest two */
	uint64		observed_ns;
} SlowDirectory;

/* Initialize this to zero. */
typedef struct SlowVolumes
{
	SlowDirectory directories[SLOW_DIRECTORIES_MAX];
} SlowVolumes;

/* Records that a test write in a directory has taken, or has already waited for, took_ns. */
extern void slowness_observe_write(SlowVolumes *volumes, const char *path, uint64 device, uint64 took_ns,
								   uint64 now_ns);

/* Returns how many milliseconds a write in that directory takes if it is steadily slow, and otherwise 0. */
extern uint32 slowness_write_ms(const SlowVolumes *volumes, const char *path, uint64 now_ns);

/*
 * Returns whether the entry at that index is worth reporting by itself, whether or not commits suffer.  Of
 * the directories on one volume, only one is.
 */
extern bool slowness_is_notable(const SlowVolumes *volumes, int index, uint64 now_ns);

/* ----------
 * Links
 * ----------
 */

/* What the heartbeats show of the network to one standby.  Initialize it to zero. */
typedef struct SlowLink
{
	uint64		usual_ns;		/* the shortest round trip that was seen */
	double		sent;			/* recent heartbeats; the caller adds to this */
	double		answered;		/* and to this */
} SlowLink;

/*
 * Returns whether a link loses or delays datagrams, given its present round trip, and lets its counts age by
 * step_ns.  A standby that "is_silent" may be down, which says nothing about the network.
 */
extern bool slowness_judge_link(SlowLink *link, uint64 round_trip_ns, bool is_silent, uint64 step_ns);

/* ----------
 * Commits and sessions
 * ----------
 */

/* What makes clients wait, in the order in which it is reported. */
typedef enum SlowCause
{
	SLOW_NOTHING = 0,
	SLOW_WAL_DISK,				/* commits are slow, and so is the WAL's disk */
	SLOW_LINKS,					/* commits are slow, and so is the network */
	SLOW_STANDBYS,				/* commits are slow, and so are the standbys'
								 * disks */
	SLOW_STARTS,				/* sessions start slowly */
	SLOW_LOG					/* lines of the log are written slowly */
} SlowCause;

#define SLOW_CAUSES			(SLOW_LOG + 1)

typedef struct SlownessSample
{
	uint64		now_ns;
	int			committing;		/* number of sessions that wait for WAL or for
								 * standbys */
	uint32		commits;		/* number of finished commits; wraps around */
	bool		is_slow[SLOW_CAUSES];	/* whether commits are slow or not */
} SlownessSample;

/* What is remembered from sample to sample.  Initialize it to zero. */
typedef struct Slowness
{
	SlownessSample last;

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

	uint64		lasted_ns[SLOW_CAUSES];
} Slowness;

/* Takes a new sample, and returns a cause that has lasted for half of limit_ns, or SLOW_NOTHING. */
extern SlowCause slowness_observe(Slowness *slowness, const SlownessSample *sample, uint64 limit_ns);

/* Returns the mean duration of the recent commits in milliseconds, or 0 if there were none. */
extern uint32 slowness_commit_ms(const Slowness *slowness);

#endif							/* PG_LEADER_SLOWNESS_H */
