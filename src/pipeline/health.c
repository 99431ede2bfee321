/*-------------------------------------------------------------------------
 *
 * health.c
 *		Decides from observations whether a server can serve clients.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "pipeline/health.h"

/*
 * A longer gap between two samples counts as this much.  If the whole host was
 * paused, disk and postmaster had no time to answer either.
 */
#define LONGEST_STEP_NS		(1500 * CLOCK_NS_PER_MS)

/* Short sessions can finish.  Also, a fast shutdown looks alike at first. */
#define SMART_SHUTDOWN_NS	CLOCK_NS_PER_S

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

/* Was it so all the time since the last sample, for all that is known? */
static bool
persists(const Health *health, const HealthSample *sample, HealthFault fault)
{
	const HealthSample *last = &health->last;
	bool		wal_moves = sample->flushed != last->flushed;

	switch (fault)
	{
		case HEALTH_OK:
			break;
		case HEALTH_DISK_FAILS:
			return sample->disk_fails && last->disk_fails;
		case HEALTH_DISK_HANGS:
			return sample->awaits_disk && last->awaits_disk &&
				sample->disk_steps == last->disk_steps && !(sample->is_wal_disk && wal_moves);
		case HEALTH_WAL_HANGS:
			return sample->awaits_wal && last->awaits_wal && !wal_moves &&
				sample->wal_io == last->wal_io;
		case HEALTH_NO_CONNECTIONS:
			return takes_no_connections(health, sample) && takes_no_connections(health, last);
		case HEALTH_SESSIONS_FAIL:
			return sample->sessions_fail && last->sessions_fail;
		case HEALTH_TARGET_FAILS:
			return sample->target_fails && last->target_fails;
		case HEALTH_SHUTDOWN_HANGS:
			return last->is_stopping && sample->ends_sessions && sample->checkpointer_is_idle;
		case HEALTH_SMART_SHUTDOWN:
			return last->is_stopping && !sample->ends_sessions;
	}
	return false;
}

void
health_observe(Health *health, const HealthSample *sample)
{
	uint64		step_ns = Min(sample->now_ns - health->last.now_ns, LONGEST_STEP_NS);

	for (int fault = 0; fault < HEALTH_FAULTS; fault++)
	{
		if (persists(health, sample, (HealthFault) fault))
			health->lasted_ns[fault] += step_ns;
		else
			health->lasted_ns[fault] = 0;
	}
	if (sample->connection == HEALTH_CONNECTION_ACCEPTED ||
		sample->connection == HEALTH_CONNECTION_IGNORED)
		health->has_connected = true;
	health->last = *sample;
}

int
health_severity(const Health *health, HealthFault fault)
{
	if (fault == HEALTH_OK)
		return 0;

	/*
	 * The least, or a database that fails on all nodes would hide other
	 * faults.
	 */
	if (fault == HEALTH_TARGET_FAILS)
		return HEALTH_SEVERITY_TARGET;
	if (fault == HEALTH_DISK_FAILS && health->last.failed_tablespaces > 0)
		return Min(health->last.failed_tablespaces, HEALTH_SEVERITY_TABLESPACE_HANGS - 1);
	if (fault == HEALTH_DISK_HANGS && health->last.is_tablespace)
		return HEALTH_SEVERITY_TABLESPACE_HANGS;
	return HEALTH_SEVERITY_SERVER;
}

HealthFault
health_fault(const Health *health, uint64 limit_ns)
{
	HealthFault worst = HEALTH_OK;

	for (int fault = HEALTH_OK + 1; fault < HEALTH_FAULTS; fault++)
	{
		if (health->lasted_ns[fault] >= (fault == HEALTH_SMART_SHUTDOWN ? SMART_SHUTDOWN_NS : limit_ns) &&
			health_severity(health, (HealthFault) fault) > health_severity(health, worst))
			worst = (HealthFault) fault;
	}
	return worst;
}
