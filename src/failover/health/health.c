/*-------------------------------------------------------------------------
 *
 * health.c
 *		Judges a server's health by the service that its clients get.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/health.h"
#include "port/clock.h"

/*
 * A longer gap between two samples counts as only this long.  The whole host may have been paused, and
 * then the disk and the postmaster had no time to respond either.
 */
#define LONGEST_STEP_NS		(1500 * CLOCK_NS_PER_MS)

/*
 * A smart shutdown counts as a trouble after this time.  The delay lets short sessions finish, and a
 * fast shutdown looks the same at first.
 */
#define SMART_SHUTDOWN_NS	CLOCK_NS_PER_S

/* The duration of a commit is averaged over about this long. */
#define COMMIT_MEMORY_NS	CLOCK_NS_PER_S

/*
 * Updates the sums from which the mean duration of a commit is computed.  By Little's law, that
 * duration is the time that all sessions have spent waiting, divided by the number of commits.  So
 * commits that never end count too, and no session has to read a clock.  Between the commits of a
 * quiet database the sums are kept, but for no longer than limit_ns.
 */
static void
time_commits(Health *health, const HealthSample *sample, uint64 step_ns, uint64 limit_ns)
{
	uint32		ended = health->last.now_ns == 0 ? 0 : sample->commits - health->last.commits;
	double		kept = (double) COMMIT_MEMORY_NS / (double) (COMMIT_MEMORY_NS + step_ns);

	if (ended == 0 && sample->committing == 0)
	{
		health->idle_ns += step_ns;
		if (health->idle_ns >= limit_ns)
			health->waited_ns = health->commits = 0;
		return;
	}
	health->idle_ns = 0;
	health->waited_ns = health->waited_ns * kept + (double) step_ns * sample->committing;
	health->commits = health->commits * kept + ended;
}

uint32
health_commit_ms(const Health *health)
{
	return (uint32) (health->waited_ns / Max(health->commits, 1) / CLOCK_NS_PER_MS);
}

/*
 * Updates for how much longer commits count as slow.  Over a lossy link, long waits alternate with
 * bursts of quick commits, so one slow moment counts for half of limit_ns.  The threshold is half of
 * that for a slow sync, because the mean includes commits that have shared another commit's sync, and
 * so have waited less.
 */
static void
note_slow_commits(Health *health, uint64 step_ns, uint64 limit_ns)
{
	if (health_commit_ms(health) >= HEALTH_SLOW_MS / 2)
		health->slow_left_ns = limit_ns / 2;
	else
		health->slow_left_ns -= Min(health->slow_left_ns, step_ns);
}

bool
health_commits_are_slow(const Health *health)
{
	return health->slow_left_ns > 0;
}

bool
health_commits_are_quick(const Health *health)
{
	return health->commits >= 1 && health->idle_ns < COMMIT_MEMORY_NS && health_commit_ms(health) < HEALTH_SLOW_MS;
}

/*
 * Returns whether the result of the test connection in the sample shows that the server does not
 * accept connections.
 */
static bool
takes_no_connections(const Health *health, const HealthSample *sample)
{
	switch (sample->connection)
	{
		case HEALTH_CONNECTION_UNTRIED:
		case HEALTH_CONNECTION_ACCEPTED:
			break;

			/*
			 * In a storm of connections the test connection may not be
			 * served. If a new session has begun, the server works.
			 */
		case HEALTH_CONNECTION_IGNORED:
		case HEALTH_CONNECTION_NO_PROCESS:
			return !sample->has_new_session;
		case HEALTH_CONNECTION_UNREACHED:
			return !sample->has_new_session && health->has_connected;

			/*
			 * A refusal counts only if a test connection has succeeded
			 * before. Behind a proxy, the server may never listen at this
			 * address.
			 */
		case HEALTH_CONNECTION_REFUSED:
			return health->has_connected;
	}
	return false;
}

/*
 * Returns whether the test write to the disks has been failing or hanging in both samples.
 * "in_tablespace" selects whether this is asked of the tablespaces or of the other directories.
 */
static bool
write_fails(const HealthSample *last, const HealthSample *sample, bool in_tablespace)
{
	/*
	 * A disk that is writing WAL, or is busy with the sessions' data, works
	 * even if the test write has to wait.
	 */
	bool		works = sample->disk_is_busy || (sample->is_wal_disk && sample->flushed != last->flushed);

	if (sample->disk_fails && last->disk_fails && (sample->failed_tablespaces > 0) == in_tablespace)
		return true;
	return sample->awaits_disk && last->awaits_disk && sample->disk_steps == last->disk_steps &&
		sample->is_tablespace == in_tablespace && !works;
}

/*
 * Returns whether one and the same trial session, a background worker that tests whether sessions can
 * start and log, has been at that step in both samples.
 */
static bool
trial_waits(const HealthSample *last, const HealthSample *sample, HealthTrial step)
{
	return sample->trial == step && last->trial == step && sample->trials == last->trials;
}

/*
 * Returns whether the server has had that kind of trouble (a failure or a slowness) all the time since
 * the last sample, as far as the samples show.
 */
static bool
persists(const Health *health, const HealthSample *sample, HealthTrouble trouble)
{
	const HealthSample *last = &health->last;

	switch (trouble)
	{
		case TROUBLE_NONE:
			break;
		case TROUBLE_ROOM:
			return sample->lacks_room && last->lacks_room;
		case TROUBLE_DISK:
			return write_fails(last, sample, false);
		case TROUBLE_TABLESPACE:
			return write_fails(last, sample, true);
		case TROUBLE_WAL:
			return sample->awaits_wal && last->awaits_wal && sample->flushed == last->flushed &&
				sample->wal_io == last->wal_io && !sample->disk_is_busy;
		case TROUBLE_LOG:
			return trial_waits(last, sample, HEALTH_TRIAL_LOGGING) ||
				(sample->trial == HEALTH_TRIAL_LOGS_SLOWLY && !sample->disk_is_busy);
		case TROUBLE_CONNECT:
			return takes_no_connections(health, sample) && takes_no_connections(health, last);
		case TROUBLE_START:
			return !sample->is_stopping &&
				(trial_waits(last, sample, HEALTH_TRIAL_STARTING) || sample->trial == HEALTH_TRIAL_FAILS ||
				 (sample->trial == HEALTH_TRIAL_STARTS_SLOWLY && !sample->disk_is_busy));
		case TROUBLE_TARGET:
			return sample->target_fails && last->target_fails;
		case TROUBLE_STOPPING:

			/*
			 * A shutdown is no trouble while it writes its checkpoint.  That
			 * may take long, and ends in a switchover.
			 */
			return last->is_stopping && sample->ends_sessions == last->ends_sessions &&
				(!sample->ends_sessions || sample->checkpointer_is_idle);
		case TROUBLE_SLOW_DISK:
			return health_commits_are_slow(health) && sample->sync_ms >= HEALTH_SLOW_MS;
		case TROUBLE_SLOW_LINK:
			return health_commits_are_slow(health) && sample->link_ms >= HEALTH_SLOW_MS;
		case TROUBLE_SLOW_STANDBYS:
			return health_commits_are_slow(health) && sample->standbys_are_slow;
		case TROUBLE_EXHAUSTED:
			return sample->trial == HEALTH_TRIAL_EXHAUSTED;
	}
	return false;
}

/*
 * Takes a new sample, and updates for how long each kind of trouble, such as a failing disk, has
 * lasted.  One sample without a failure resets that failure's time to 0.  Slowness is treated
 * differently, because a lossy link has good moments: these are only subtracted from the time, which
 * in turn is capped a little above limit_ns.
 */
void
health_observe(Health *health, const HealthSample *sample, uint64 limit_ns)
{
	uint64		step_ns = health->last.now_ns == 0 ? 0 : Min(sample->now_ns - health->last.now_ns, LONGEST_STEP_NS);

	time_commits(health, sample, step_ns, limit_ns);
	note_slow_commits(health, step_ns, limit_ns);
	for (int trouble = 0; trouble < HEALTH_TROUBLES; trouble++)
	{
		uint64	   *lasted_ns = &health->lasted_ns[trouble];
		bool		goes_on = persists(health, sample, (HealthTrouble) trouble);

		if (!health_is_slowness((HealthTrouble) trouble))
			*lasted_ns = goes_on ? *lasted_ns + step_ns : 0;
		else if (goes_on)
			*lasted_ns = Min(*lasted_ns + step_ns, limit_ns + limit_ns / 4);
		else
			*lasted_ns -= Min(*lasted_ns, step_ns);
	}
	if (sample->connection == HEALTH_CONNECTION_ACCEPTED || sample->connection == HEALTH_CONNECTION_IGNORED)
		health->has_connected = true;
	health->last = *sample;
}

int
health_severity(const Health *health, HealthTrouble trouble)
{
	if (trouble == TROUBLE_NONE || trouble == TROUBLE_EXHAUSTED || health_is_slowness(trouble))
		return 0;

	/*
	 * A failing database or role has the lowest severity.  Otherwise a
	 * database that fails on all nodes would hide their other troubles.
	 */
	if (trouble == TROUBLE_TARGET)
		return HEALTH_SEVERITY_TARGET;
	if (trouble == TROUBLE_TABLESPACE && health->last.failed_tablespaces > 0)
		return Min(health->last.failed_tablespaces, HEALTH_SEVERITY_TABLESPACE_HANGS - 1);
	return trouble == TROUBLE_TABLESPACE ? HEALTH_SEVERITY_TABLESPACE_HANGS : HEALTH_SEVERITY_SERVER;
}

bool
health_is_in_smart_shutdown(const Health *health)
{
	return health->last.is_stopping && !health->last.ends_sessions;
}

/*
 * Returns the most severe trouble, that is, failure or slowness of the server, that has lasted for
 * lasted_ns, or TROUBLE_NONE.  A smart shutdown is not a transient condition, so it already counts
 * after SMART_SHUTDOWN_NS.
 */
HealthTrouble
health_trouble(const Health *health, uint64 lasted_ns)
{
	HealthTrouble worst = TROUBLE_NONE;

	for (int i = TROUBLE_NONE + 1; i < HEALTH_TROUBLES; i++)
	{
		HealthTrouble trouble = (HealthTrouble) i;
		bool		is_smart = trouble == TROUBLE_STOPPING && health_is_in_smart_shutdown(health);

		if (health->lasted_ns[trouble] >= (is_smart ? SMART_SHUTDOWN_NS : lasted_ns) &&
			(worst == TROUBLE_NONE || health_severity(health, trouble) > health_severity(health, worst)))
			worst = trouble;
	}
	return worst;
}

HealthTrouble
health_slowness(const Health *health, uint64 lasted_ns)
{
	if (health->lasted_ns[TROUBLE_SLOW_DISK] >= lasted_ns)
		return TROUBLE_SLOW_DISK;
	return health->lasted_ns[TROUBLE_SLOW_LINK] >= lasted_ns ? TROUBLE_SLOW_LINK : TROUBLE_NONE;
}
