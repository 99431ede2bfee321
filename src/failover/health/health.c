/*-------------------------------------------------------------------------
 *
 * health.c
 *		Judges a server by what its clients get.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/health.h"
#include "port/clock.h"

/*
 * A longer gap between two samples counts as this much.  If the whole host was
 * paused, disk and postmaster had no time to answer either.
 */
#define LONGEST_STEP_NS		(1500 * CLOCK_NS_PER_MS)

/* Short sessions can finish.  Also, a fast shutdown looks alike at first. */
#define SMART_SHUTDOWN_NS	CLOCK_NS_PER_S

/* The time of a commit is an average over about this long. */
#define COMMIT_MEMORY_NS	CLOCK_NS_PER_S

/*
 * Updates the time of a commit.  By Little's law it is the time that all sessions have spent waiting, divided by the
 * number of commits.  So commits that never end count too, and no session has to read a clock.  Between the commits of
 * a quiet database the figure is kept, but for no longer than limit_ns.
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
 * Over a lossy link, long waits alternate with bursts of quick commits, so a slow moment counts for half of the limit.
 * The average includes commits that have shared another one's sync, so the threshold is lower than the host's.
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

static bool
takes_no_connections(const Health *health, const HealthSample *sample)
{
	switch (sample->connection)
	{
		case HEALTH_CONNECTION_UNTRIED:
		case HEALTH_CONNECTION_ACCEPTED:
			break;

			/* In a storm of connections the probe may not get its turn. */
		case HEALTH_CONNECTION_IGNORED:
		case HEALTH_CONNECTION_NO_PROCESS:
			return !sample->has_new_session;
		case HEALTH_CONNECTION_UNREACHED:
			return !sample->has_new_session && health->has_connected;

			/* Behind a proxy, the server may never listen at this address. */
		case HEALTH_CONNECTION_REFUSED:
			return health->has_connected;
	}
	return false;
}

/* Has the disk probe's write not succeeded since the last sample: in a tablespace, or else in another directory? */
static bool
write_fails(const HealthSample *last, const HealthSample *sample, bool in_tablespace)
{
	/*
	 * A disk that takes WAL, or the sessions' data, works, even if the probe
	 * has to wait.
	 */
	bool		works = sample->disk_is_busy || (sample->is_wal_disk && sample->flushed != last->flushed);

	if (sample->disk_fails && last->disk_fails && (sample->failed_tablespaces > 0) == in_tablespace)
		return true;
	return sample->awaits_disk && last->awaits_disk && sample->disk_steps == last->disk_steps &&
		sample->is_tablespace == in_tablespace && !works;
}

/* Has one and the same trial session been at that step in both samples? */
static bool
trial_waits(const HealthSample *last, const HealthSample *sample, HealthTrial step)
{
	return sample->trial == step && last->trial == step && sample->trials == last->trials;
}

/* Has the server had that trouble all the time since the last sample, for all that is known? */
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
			 * A shutdown's checkpoint may take long, and ends in a
			 * switchover.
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
 * A step that succeeds once ends its trouble.  Slowness is different, as a lossy link has good moments: these are
 * subtracted from the time that it has lasted, which in turn does not grow far beyond the limit.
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
	 * The least, or a database that fails on all nodes would hide other
	 * troubles.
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

/* A smart shutdown does not pass by itself, so it counts after a second. */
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
