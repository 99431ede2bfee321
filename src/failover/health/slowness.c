/*-------------------------------------------------------------------------
 *
 * slowness.c
 *		Finds out what is slow on a primary, so that it can be reported.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/slowness.h"
#include "port/clock.h"

/* A directory is steadily slow after so many slow writes in a row, or when fewer have taken this long. */
#define STEADY_WRITES		3
#define STEADY_NS			(5 * CLOCK_NS_PER_S)

/* A volume is reported by itself only from this duration on, which a busy hard disk stays below. */
#define NOTABLE_MS			(2 * SLOWNESS_MS)

/* A directory that has had no test write for this long is forgotten, as a tablespace may have been dropped. */
#define FORGOTTEN_NS		(30 * CLOCK_NS_PER_S)

/* A link loses datagrams if this share of at least LEAST_HEARTBEATS recent ones has had no answer. */
#define LOST_SHARE			0.2
#define LEAST_HEARTBEATS	10
#define LINK_MEMORY_NS		(10 * CLOCK_NS_PER_S)

/* The duration of a commit is averaged over about this long. */
#define COMMIT_MEMORY_NS	CLOCK_NS_PER_S

/* A longer gap between two samples, as when the host was paused, counts as only this long. */
#define LONGEST_STEP_NS		(1500 * CLOCK_NS_PER_MS)

/* Returns the share of a decaying sum that is left after step_ns. */
static double
kept_share(uint64 memory_ns, uint64 step_ns)
{
	return (double) memory_ns / (double) (memory_ns + step_ns);
}

/* ----------
 * Volumes
 * ----------
 */

static bool
is_in_use(const SlowDirectory *directory, uint64 now_ns)
{
	return directory->count > 0 && now_ns - directory->observed_ns < FORGOTTEN_NS;
}

void
slowness_observe_write(SlowVolumes *volumes, const char *path, uint64 device, uint64 took_ns, uint64 now_ns)
{
	SlowDirectory *entry = NULL;

	for (int i = 0; i < SLOW_DIRECTORIES_MAX; i++)
	{
		SlowDirectory *directory = &volumes->directories[i];

		if (!is_in_use(directory, now_ns))
			directory->count = 0;
		if (directory->count > 0 ? strcmp(directory->path, path) == 0 : entry == NULL)
			entry = directory;
	}
	if (entry == NULL)
		return;
	if (took_ns < SLOWNESS_NS)
	{
		entry->count = 0;
		return;
	}
	if (entry->count == 0)
	{
		strlcpy(entry->path, path, sizeof(entry->path));
		entry->spent_ns = 0;
		entry->took_ns[0] = took_ns;
	}
	entry->device = device;
	entry->count = Min(entry->count + 1, STEADY_WRITES);
	entry->spent_ns += took_ns;
	entry->took_ns[1] = entry->took_ns[0];
	entry->took_ns[0] = took_ns;
	entry->observed_ns = now_ns;
}

/* Returns the shorter of a directory's latest two writes, in milliseconds, if it is steadily slow; otherwise 0. */
static uint32
steady_ms(const SlowDirectory *directory, uint64 now_ns)
{
	if (!is_in_use(directory, now_ns) || (directory->count < STEADY_WRITES && directory->spent_ns < STEADY_NS))
		return 0;
	return (uint32) (Min(directory->took_ns[0], directory->took_ns[1]) / CLOCK_NS_PER_MS);
}

uint32
slowness_write_ms(const SlowVolumes *volumes, const char *path, uint64 now_ns)
{
	for (int i = 0; i < SLOW_DIRECTORIES_MAX; i++)
	{
		if (volumes->directories[i].count > 0 && strcmp(volumes->directories[i].path, path) == 0)
			return steady_ms(&volumes->directories[i], now_ns);
	}
	return 0;
}

bool
slowness_is_notable(const SlowVolumes *volumes, int index, uint64 now_ns)
{
	const SlowDirectory *directory = &volumes->directories[index];

	for (const SlowDirectory *other = volumes->directories; other < directory; other++)
	{
		if (other->device == directory->device && steady_ms(other, now_ns) >= NOTABLE_MS)
			return false;
	}
	return steady_ms(directory, now_ns) >= NOTABLE_MS;
}

/* ----------
 * Links
 * ----------
 */

bool
slowness_judge_link(SlowLink *link, uint64 round_trip_ns, bool is_silent, uint64 step_ns)
{
	double		kept = is_silent ? 0 : kept_share(LINK_MEMORY_NS, step_ns);

	link->sent *= kept;
	link->answered *= kept;
	if (is_silent || round_trip_ns == 0)
		return false;
	if (link->usual_ns == 0 || round_trip_ns < link->usual_ns)
		link->usual_ns = round_trip_ns;
	return round_trip_ns - link->usual_ns >= SLOWNESS_NS ||
		(link->sent >= LEAST_HEARTBEATS && link->answered <= (1 - LOST_SHARE) * link->sent);
}

/* ----------
 * Commits and sessions
 * ----------
 */

/*
 * Updates the sums from which the mean duration of a commit is computed.  By Little's law, that
 * duration is the time that all sessions have spent waiting, divided by the number of commits.  So
 * commits that never end count too, and no session has to read a clock.  Between the commits of a
 * quiet database the sums are kept, but for no longer than limit_ns.
 */
static void
time_commits(Slowness *slowness, const SlownessSample *sample, uint64 step_ns, uint64 limit_ns)
{
	uint32		ended = slowness->last.now_ns == 0 ? 0 : sample->commits - slowness->last.commits;
	double		kept = kept_share(COMMIT_MEMORY_NS, step_ns);

	if (ended == 0 && sample->committing == 0)
	{
		slowness->idle_ns += step_ns;
		if (slowness->idle_ns >= limit_ns)
			slowness->waited_ns = slowness->commits = 0;
		return;
	}
	slowness->idle_ns = 0;
	slowness->waited_ns = slowness->waited_ns * kept + (double) step_ns * sample->committing;
	slowness->commits = slowness->commits * kept + ended;
}

uint32
slowness_commit_ms(const Slowness *slowness)
{
	return (uint32) (slowness->waited_ns / Max(slowness->commits, 1) / CLOCK_NS_PER_MS);
}

/*
 * Updates for how much longer commits count as slow.  Over a lossy link, long waits alternate with
 * bursts of quick commits, so one slow moment counts for half of limit_ns.  The threshold is half of
 * that for a slow sync, because the mean includes commits that have shared another commit's sync, and
 * so have waited less.
 */
static void
observe_slow_commits(Slowness *slowness, uint64 step_ns, uint64 limit_ns)
{
	if (slowness_commit_ms(slowness) >= SLOWNESS_MS / 2)
		slowness->slow_left_ns = limit_ns / 2;
	else
		slowness->slow_left_ns -= Min(slowness->slow_left_ns, step_ns);
}

/*
 * A lossy link has good moments.  So these do not reset the time for which a cause has lasted, but are
 * only subtracted from it, and that time in turn is capped.
 */
SlowCause
slowness_observe(Slowness *slowness, const SlownessSample *sample, uint64 limit_ns)
{
	uint64		step_ns = slowness->last.now_ns == 0 ? 0 : Min(sample->now_ns - slowness->last.now_ns, LONGEST_STEP_NS);
	SlowCause	found = SLOW_NOTHING;

	time_commits(slowness, sample, step_ns, limit_ns);
	observe_slow_commits(slowness, step_ns, limit_ns);
	slowness->last = *sample;
	for (int cause = SLOW_CAUSES - 1; cause > SLOW_NOTHING; cause--)
	{
		uint64	   *lasted_ns = &slowness->lasted_ns[cause];

		if (sample->is_slow[cause] && (cause >= SLOW_STARTS || slowness->slow_left_ns > 0))
			*lasted_ns = Min(*lasted_ns + step_ns, limit_ns * 3 / 4);
		else
			*lasted_ns -= Min(*lasted_ns, step_ns);
		if (*lasted_ns >= limit_ns / 2)
			found = (SlowCause) cause;
	}
	return found;
}
