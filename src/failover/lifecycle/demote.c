/*-------------------------------------------------------------------------
 *
 * demote.c
 *		The actions by which a server begins its next life, as a standby.
 *
 * PostgreSQL cannot turn a primary into a standby, or replace its data, while it runs.  So
 * this process exits with status 2.  The postmaster then ends all others, and starts anew.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/lifecycle/switchover.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/lifecycle/shutdown.h"
#include "failover/lifecycle/transition.h"
#include "failover/lifecycle/demote.h"
#include "failover/lifecycle/promote.h"
#include "shared/members.h"
#include "storage/ipc.h"

/* Only foreign data is without a position by the time of a rejoin. */
static RejoinNeed
find_need(const Turn *turn)
{
	return lifecycle_has(GATE_POSITION) ? turn->life.receiver.rejoin_need : REJOIN_FOREIGN;
}

bool
demote_may_rejoin(const Turn *turn)
{
	uint64		term = turn->published.raft.leader_term;
	RejoinNeed	need = find_need(turn);

	if (need == REJOIN_NOT_NEEDED || turn->leader_id == RAFT_NO_NODE)
		return false;

	/*
	 * Until it is promoted, the leader is no source, and may need this node
	 * for its lease.
	 */
	if (turn->published.peers[turn->leader_id].position.timeline != term)
		return false;

	/* The cluster may have been paused while this node was away. */
	if (!membership_same_contents(&turn->published.peers[turn->leader_id].stamp, &members_current()->membership.stamp))
		return false;
	return rejoin_may_begin(term);
}

/* The node confirms nothing more in this life, so it restarts even without a plan. */
long
demote_await_mark(const Turn *turn)
{
	if (!turn->life.is_marked)
		return TURN_WATCH_MS;
	if (turn->life.cause == ON_MAY_REJOIN && demote_may_rejoin(turn))
		rejoin_plan(find_need(turn), turn->leader_id, turn->published.raft.leader_term);
	(void) transition_make(SET_OF(ON_MARKED));
	return 0;
}

/*
 * A shutdown does as much as a restart, and may be the very reason why the node has
 * resigned.  Status 2 would make a crash of it, which service managers report as a failure.
 */
long
demote_restart(const Turn *turn)
{
	promote_await_end();
	if (shutdown_is_under_way())
	{
		LIFECYCLE_SET(has_successor, true);
		switchover_at_shutdown();
		proc_exit(1);
	}
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("%s", lifecycle_events[turn->life.cause])));
	proc_exit(2);
}
