/*-------------------------------------------------------------------------
 *
 * standby_sessions.c
 *		Lets a standby find out whether sessions start on its server, which affects whether it may
 *		take over.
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

/*
 * Canary sessions are repeated after RETRY_NS while they fail or are slow.  Clients' failed sessions
 * cause a canary only every INTERVAL_NS, because a monitoring tool's logins may fail all the time.
 */
#define RETRY_NS		(2 * CLOCK_NS_PER_S)
#define INTERVAL_NS		(10 * CLOCK_NS_PER_S)

/* A canary session that has not finished starting within this time counts as failed. */
#define HANG_NS			(5 * CLOCK_NS_PER_S)

#define STATUS_TABLE	(&shared_state->failover.status_table)

/*
 * The last login check that a switchover has requested, and whether that check is about this node and
 * still awaits its answer.
 */
static LoginCheck known_check = 0;
static bool is_asked = false;

/*
 * Publishes whether sessions start here, if a switchover has asked that of this node, its target, and
 * still awaits the answer.
 */
static void
answer(bool works)
{
	if (is_asked)
		peer_status_answer(STATUS_TABLE, guc_node_id, known_check, works ? ANSWER_WORKS : ANSWER_FAILS);
	is_asked = false;
}

/*
 * Looks for a new login check, by which a switchover asks whether sessions start on its target, and
 * returns whether a switchover has just chosen this node as its target.  The node's answer is then
 * cleared, because the numbers of checks are reused, and an old answer could pass for the new one.
 */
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

/*
 * Publishes the result of a test of whether sessions start on this standby, logs it if it has changed,
 * and answers a switchover that has asked for that test.
 */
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

	/*
	 * Only a promotion clears this node's report that its sessions start
	 * slowly or not at all.  A standby that is merely elected keeps it, since
	 * it may yet hand over to a better node.
	 */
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

	/*
	 * Publish the result if the canary session, which tests whether sessions
	 * start, has ended or hangs.  If none runs, as when no worker slot is
	 * free, nothing can be found out, and a switchover that has asked is told
	 * that they do.
	 */
	if (result.has_ended)
		conclude(result.outcome == HEALTH_CANARY_STARTS_SLOWLY, result.outcome == HEALTH_CANARY_FAILS);
	else if (result.starting_since_ns != 0 && clock_elapsed_ns(result.starting_since_ns, now_ns) >= HANG_NS)
		conclude(true, true);
	else if (result.starting_since_ns == 0)
		answer(true);
}
