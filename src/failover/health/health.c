/*-------------------------------------------------------------------------
 *
 * health.c
 *		Finds out whether a server makes progress for its clients.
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

/*
 * A write that waits while its device writes this many bytes a second is only waiting for its turn.  The
 * figure is far below what the slowest volume manages under load, and above what an idle server
 * writes by itself, which must not hide a single write that is stuck.
 *
 * The figure doubles with each pg_leader.stall_timeout for which the write has been excused.  A long wait
 * takes a long queue, and a device that writes little more likely has none, and has lost the request.
 */
#define WORKING_DEVICE_RATE	(100 * 1024)

/*
 * No excuse lasts for more than this many times pg_leader.stall_timeout.  The trouble then counts after
 * one more, which by default makes the two minutes after which Linux reports a task as hung.
 */
#define EXCUSE_LIMITS		11

/* Commits that stand still are reported after this time. */
#define STANDSTILL_NS		(3 * CLOCK_NS_PER_S)

/* All troubles, in the order of their precedence. */
static const HealthTrouble troubles[] = {
	TROUBLE_ROOM, TROUBLE_DISK, TROUBLE_LOG, TROUBLE_SESSIONS, TROUBLE_STOPPING, TROUBLE_TARGET, TROUBLE_EXHAUSTED
};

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
 * Returns whether one and the same canary session, a background worker that tests whether sessions can
 * start and log, has been at that step in both samples.
 */
static bool
canary_waits(const HealthSample *last, const HealthSample *sample, HealthCanary step)
{
	return sample->canary == step && last->canary == step && sample->canaries == last->canaries;
}

/* Returns whether no session has started since the last sample, although one has tried. */
static bool
starts_no_sessions(const Health *health, const HealthSample *sample)
{
	const HealthSample *last = &health->last;

	if (health->takes_no_connections)
		return true;
	return !sample->is_stopping && sample->starts == last->starts &&
		(canary_waits(last, sample, HEALTH_CANARY_STARTING) || sample->canary == HEALTH_CANARY_FAILS);
}

/*
 * Returns whether the server has had that trouble all the time since the last sample, as far as the
 * samples show.  Writes that hang are timed apart, by watch_write().
 */
static bool
persists(const Health *health, const HealthSample *sample, HealthTrouble trouble, uint64 limit_ns)
{
	const HealthSample *last = &health->last;

	switch (trouble)
	{
		case TROUBLE_NONE:
			break;
		case TROUBLE_ROOM:
			return sample->lacks_room && last->lacks_room;
		case TROUBLE_DISK:
			return sample->disk_fails && last->disk_fails &&
				(sample->failed_tablespaces > 0) == (last->failed_tablespaces > 0);
		case TROUBLE_LOG:

			/*
			 * In a flood of lines the canary's may never get its turn.  The
			 * log works if it has taken a line that began later.
			 */
			return canary_waits(last, sample, HEALTH_CANARY_LOGGING) &&
				(sample->logged_ns == last->logged_ns || sample->logged_ns < health->logging_ns);
		case TROUBLE_SESSIONS:
			return starts_no_sessions(health, sample);
		case TROUBLE_TARGET:
			return sample->target_fails && last->target_fails;
		case TROUBLE_STOPPING:

			/*
			 * A shutdown is excused while a checkpoint is written.  That may
			 * take long, and ends in a switchover.  To resign while the
			 * standbys receive the last commits would lose those.
			 */
			return last->is_stopping && sample->ends_sessions == last->ends_sessions && !sample->awaits_last_commits &&
				(!sample->ends_sessions || sample->checkpointer_is_idle ||
				 health->stopping_ns > EXCUSE_LIMITS * limit_ns);
		case TROUBLE_EXHAUSTED:

			/* A postmaster that is stopping starts no canary. */
			return sample->canary == HEALTH_CANARY_EXHAUSTED && !sample->is_stopping;
	}
	return false;
}

/* Returns whether the volume of a waiting write has done enough other work to explain the wait so far. */
static bool
awaits_its_turn(const HealthStall *stall, const HealthWrite *last, const HealthWrite *write, uint64 limit_ns)
{
	uint64		limits = stall->excused_ns / limit_ns;
	uint64		working_bytes = WORKING_DEVICE_RATE * (limit_ns / CLOCK_NS_PER_MS) / 1000;

	if (write->is_overtaken || limits >= EXCUSE_LIMITS)
		return false;
	return write->flushed != last->flushed || write->device_bytes - stall->device_bytes >= working_bytes << limits;
}

/* Updates for how long one write has waited, with and without an excuse. */
static void
watch_write(HealthStall *stall, const HealthWrite *last, const HealthWrite *write, uint64 step_ns, uint64 limit_ns)
{
	if (stall->device_bytes == 0 || write->device_bytes < stall->device_bytes)
		stall->device_bytes = write->device_bytes;
	stall->lasted_ns += step_ns;
	if (!write->is_waiting || !last->is_waiting || write->steps != last->steps)
		stall->excused_ns = 0;
	else if (awaits_its_turn(stall, last, write, limit_ns))
		stall->excused_ns += Min(stall->lasted_ns, limit_ns);
	else
		return;
	stall->lasted_ns = 0;
	stall->device_bytes = write->device_bytes;
}

/*
 * Returns whether sessions wait in vain for standbys or an LWLock.  While WAL is being written, a wait for
 * an LWLock may be that of a bulk load, which has nothing to commit yet.
 */
static bool
commits_stand_still(const HealthSample *last, const HealthSample *sample)
{
	bool		writes_wal = sample->writes[HEALTH_WAL_WRITE].steps != last->writes[HEALTH_WAL_WRITE].steps;

	return sample->commits == last->commits && (sample->awaits_standbys || (sample->awaits_lwlock && !writes_wal));
}

void
health_observe(Health *health, const HealthSample *sample, uint64 limit_ns)
{
	const HealthSample *last = &health->last;
	uint64		step_ns = last->now_ns == 0 ? 0 : Min(sample->now_ns - last->now_ns, LONGEST_STEP_NS);

	health->takes_no_connections = takes_no_connections(health, sample) && takes_no_connections(health, last);
	if (!canary_waits(last, sample, HEALTH_CANARY_LOGGING))
		health->logging_ns = sample->now_ns;
	health->stopping_ns = sample->ends_sessions && !sample->awaits_last_commits ? health->stopping_ns + step_ns : 0;
	health->standstill_ns = commits_stand_still(last, sample) ? health->standstill_ns + step_ns : 0;
	for (int i = 0; i < lengthof(troubles); i++)
	{
		uint64	   *lasted_ns = &health->lasted_ns[troubles[i]];

		*lasted_ns = persists(health, sample, troubles[i], limit_ns) ? *lasted_ns + step_ns : 0;
	}
	for (int i = 0; i < HEALTH_WRITES; i++)
		watch_write(&health->stalls[i], &last->writes[i], &sample->writes[i], step_ns, limit_ns);
	if (last->now_ns != 0 && sample->commits != last->commits)
		health->committed_ns = sample->now_ns;
	if (sample->connection == HEALTH_CONNECTION_ACCEPTED || sample->connection == HEALTH_CONNECTION_IGNORED)
		health->has_connected = true;
	health->last = *sample;
}

HealthStandstill
health_standstill(const Health *health)
{
	const HealthStall *wal = &health->stalls[HEALTH_WAL_WRITE];

	if (wal->excused_ns + wal->lasted_ns >= STANDSTILL_NS)
		return STANDSTILL_WAL;
	if (health->standstill_ns < STANDSTILL_NS)
		return STANDSTILL_NONE;
	return health->last.awaits_standbys ? STANDSTILL_STANDBYS : STANDSTILL_LWLOCK;
}

bool
health_has_committed(const Health *health, uint64 within_ns)
{
	return health->committed_ns != 0 && health->last.now_ns - health->committed_ns < within_ns;
}

bool
health_still_commits(const Health *health, uint64 limit_ns)
{
	return health_has_committed(health, limit_ns) && health->stalls[HEALTH_WAL_WRITE].lasted_ns < limit_ns;
}

bool
health_is_in_smart_shutdown(const Health *health)
{
	return health->last.is_stopping && !health->last.ends_sessions;
}

/*
 * Returns how severe a trouble other than a hanging write is.  A failing database or role ranks lowest.
 * Otherwise a database that fails on all nodes would hide their other troubles.
 */
static int
severity_of(const Health *health, HealthTrouble trouble)
{
	if (trouble == TROUBLE_EXHAUSTED)
		return 0;
	if (trouble == TROUBLE_TARGET)
		return HEALTH_SEVERITY_TARGET;
	if (trouble == TROUBLE_DISK && health->last.failed_tablespaces > 0)
		return Min(health->last.failed_tablespaces, HEALTH_SEVERITY_TABLESPACE_HANGS - 1);
	return HEALTH_SEVERITY_SERVER;
}

static void
keep_worse(HealthFault *worst, HealthTrouble trouble, int severity, int hung_write)
{
	HealthFault fault = {trouble, severity, hung_write};

	if (worst->trouble == TROUBLE_NONE || severity > worst->severity ||
		(severity == worst->severity && trouble < worst->trouble))
		*worst = fault;
}

/* A smart shutdown is not a transient condition, so it already counts after SMART_SHUTDOWN_NS. */
HealthFault
health_fault(const Health *health, uint64 lasted_ns)
{
	HealthFault worst = {TROUBLE_NONE, 0, HEALTH_NO_WRITE};

	for (int i = 0; i < lengthof(troubles); i++)
	{
		bool		is_smart = troubles[i] == TROUBLE_STOPPING && health_is_in_smart_shutdown(health);

		if (health->lasted_ns[troubles[i]] >= (is_smart ? SMART_SHUTDOWN_NS : lasted_ns))
			keep_worse(&worst, troubles[i], severity_of(health, troubles[i]), HEALTH_NO_WRITE);
	}
	for (int i = 0; i < HEALTH_WRITES; i++)
	{
		if (health->stalls[i].lasted_ns >= lasted_ns)
			keep_worse(&worst, TROUBLE_DISK, health->last.writes[i].is_in_tablespace ?
					   HEALTH_SEVERITY_TABLESPACE_HANGS : HEALTH_SEVERITY_SERVER, i);
	}
	return worst;
}
