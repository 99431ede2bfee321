/*-------------------------------------------------------------------------
 *
 * rejoin_room.c
 *		Finds out, without a restart, whether a clone that has lacked room would fit by now.
 *
 * Runs in the failover worker, and in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/rejoin/rejoin_plan.h"
#include "failover/rejoin/rejoin_room.h"
#include "failover/rejoin/rejoin_tools.h"
#include "port/clock.h"
#include "process/periodic.h"
#include "shared/members.h"

/* The leader has to list all of its files for an answer, so it is asked less and less often. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(600 * CLOCK_NS_PER_S)

/* The child's input. */
static RejoinPlan plan;
static RejoinSource leader;

/* The main function of the child.  It reports whether the clone is known to fit. */
static void
measure(int socket, const void *argument)
{
	RejoinCopy	copy = {.source = &leader};
	bool		fits = false;

	if (rejoin_source_identify(&leader) == NULL)
	{
		rejoin_source_inspect(&leader);
		fits = leader.sizes.count > 0 && rejoin_tools_prepare_copy(&copy, &plan.shortage);
	}
	(void) child_process_send(socket, &fits, sizeof(fits));
}

static bool
prepare(const void *context)
{
	const Turn *turn = context;
	bool		needs_rejoin = turn->life.state == SERVER_DIVERGED || turn->life.state == SERVER_FOREIGN;

	if (!needs_rejoin || turn->leader_id == RAFT_NO_NODE || !rejoin_plan_read(&plan) ||
		plan.step != STEP_FAILED || plan.obstacle != OBSTACLE_NO_ROOM)
		return false;
	memset(&leader, 0, sizeof(leader));
	leader.node_id = turn->leader_id;
	leader.name = *members_address(turn->leader_id);
	leader.port = turn->published.peers[turn->leader_id].advertised_port;
	leader.timeouts = &plan.timeouts;
	return leader.port != 0;
}

static uint64
take_answer(const void *fits, const void *context)
{
	rejoin_plan_observe_room(*(const bool *) fits);
	return PERIODIC_RETRY;
}

void
rejoin_room_watch(const Turn *turn)
{
	static Periodic task = {
		.plan = {.title = "clone size",.end = CHILD_ENDS_AT_ONCE,.run = measure},
		.report_size = sizeof(bool),
		.stall_ns = LONGEST_PAUSE_NS,
		.first_pause_ns = FIRST_PAUSE_NS,
		.longest_pause_ns = LONGEST_PAUSE_NS,
		.prepare = prepare,
		.take = take_answer
	};

	(void) periodic_advance(&task, turn);
}
