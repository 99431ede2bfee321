/*-------------------------------------------------------------------------
 *
 * standby_sessions.c
 *		A standby finds out whether sessions start on its server, for the verdict on it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/health/session_probe.h"
#include "failover/health/standby_sessions.h"
#include "guc_values.h"
#include "port/clock.h"
#include "shared/shared_state.h"

/* Between trials that fail, and between those for clients.  A monitor's logins may fail all the time. */
#define RETRY_NS		(2 * CLOCK_NS_PER_S)
#define INTERVAL_NS		(10 * CLOCK_NS_PER_S)

/* A trial that has not started by then counts as one that has failed. */
#define HANG_NS			(5 * CLOCK_NS_PER_S)

#define STATUS_TABLE	(&shared_state->failover.status_table)

/* The last check of which this node was the target, and whether that awaits the answer. */
static LoginCheck known_check = 0;
static bool is_asked = false;

static void
answer(bool works)
{
	if (is_asked)
		peer_status_answer(STATUS_TABLE, guc_node_id, known_check, works ? ANSWER_WORKS : ANSWER_FAILS);
	is_asked = false;
}

/* Returns whether a switchover has just chosen this node.  Round numbers are used again. */
static bool
take_question(void)
{
	LoginCheck	check = peer_status_check(STATUS_TABLE);

	if (check == known_check)
		return false;
	known_check = check;
	is_asked = check != 0 && peer_status_target(check) == guc_node_id;
	if (is_asked)
		peer_status_answer(STATUS_TABLE, guc_node_id, check, ANSWER_NONE);
	return is_asked;
}

static void
conclude(bool is_slow, bool fails)
{
	if (peer_status_set_slow_sessions(STATUS_TABLE, guc_node_id, is_slow || fails))
		ereport(LOG,
				(fails ? errmsg("sessions do not start on this standby") :
				 is_slow ? errmsg("sessions start slowly on this standby") :
				 errmsg("sessions start in time on this standby again")));
	answer(!fails);
}

void
standby_sessions_watch(const RaftView *view, bool is_probe_busy, uint64 now_ns)
{
	static uint64 polled_ns = 0;
	bool		is_new = take_question();
	bool		is_unfit = (peer_status_misfit(STATUS_TABLE, guc_node_id) & RAFT_MISFIT_SESSIONS) != 0;
	bool		begin = is_new || now_ns - polled_ns >= (is_unfit ? RETRY_NS : INTERVAL_NS);
	StartProbeResult result;

	/* An elected standby keeps its misfit, as it may yet hand over. */
	if (view->data.state == RAFT_DATA_PRIMARY)
		(void) peer_status_set_slow_sessions(STATUS_TABLE, guc_node_id, false);
	if (is_probe_busy || view->data.state != RAFT_DATA_STANDBY || !HotStandbyActive())
	{
		answer(true);
		return;
	}
	if (begin)
		polled_ns = now_ns;
	result = session_probe_poll_start(begin, is_new || is_unfit);

	/* Without a worker slot, nothing can be found out. */
	if (result.has_ended)
		conclude(result.outcome == HEALTH_TRIAL_STARTS_SLOWLY, result.outcome == HEALTH_TRIAL_FAILS);
	else if (result.starting_since_ns != 0 && clock_elapsed_ns(result.starting_since_ns, now_ns) >= HANG_NS)
		conclude(true, true);
	else if (result.starting_since_ns == 0)
		answer(true);
}
