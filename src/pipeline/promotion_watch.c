/*-------------------------------------------------------------------------
 *
 * promotion_watch.c
 *		Tells the core when a leader that accepts no writes yet makes progress, or should
 *		hand over to another node.
 *
 * Runs in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/readiness.h"
#include "failover/fit/collations.h"
#include "failover/peer/rejoin_logins.h"
#include "failover/server/availability_facts.h"
#include "failover/server/walsenders.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "pipeline/promotion_watch.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "shared/shared_state.h"

#define PROMOTION_TIMEOUT_S		60

/* This environment variable shortens the timeout, so that tests need not wait for minutes. */
#define TEST_TIMEOUT_VARIABLE	"PG_LEADER_TEST_PROMOTION_TIMEOUT"

#define LOOK_INTERVAL_NS		CLOCK_NS_PER_S

/*
 * Replay counts as stuck after this time without progress.  By then, any
 * queries that held it up have been terminated.
 */
#define STUCK_NS				(2 * CLOCK_NS_PER_S)

/*
 * If a node that fits better receives no WAL for this long, the elected node
 * stops waiting for it and is promoted.
 */
#define FITTER_PATIENCE_NS		(3 * CLOCK_NS_PER_S)

/*
 * A rejoin counts as progress only if its connection is at least this old,
 * which that of a rejoin that fails over and over never is.
 */
#define LEAST_REJOIN_AGE_NS		(2 * CLOCK_NS_PER_S)

/* The progress of the promotion in one term. */
typedef struct Promotion
{
	uint64		term;
	uint64		looked_ns;
	uint64		progress_ns;	/* latest Lifecycle.progress_ns seen */
	uint64		advanced_ns;	/* when anything last moved */
	uint64		refusing_ns;	/* since when the standbys cannot log in here,
								 * or 0 */
	XLogRecPtr	goal;			/* WAL position that standbys must reach; 0:
								 * not promoted yet */
	XLogRecPtr	sent[RAFT_MAX_NODES];
	XLogRecPtr	sending[RAFT_MAX_NODES];	/* like "sent", but it can fall */
	XLogRecPtr	reported[RAFT_MAX_NODES];
	uint64		replayed_ns[RAFT_MAX_NODES];
} Promotion;

static Promotion promotion;

/* An elected node's wait for one that fits better. */
typedef struct FitterWait
{
	uint64		term;
	uint64		began_ns;
	uint64		advanced_ns;	/* when that node last received WAL */
	XLogRecPtr	received;
	bool		is_under_way;
	bool		is_given_up;
} FitterWait;

uint64
promotion_watch_timeout_ns(void)
{
	const char *text = getenv(TEST_TIMEOUT_VARIABLE);
	long		seconds = text != NULL ? strtol(text, NULL, 10) : 0;

	return (seconds > 0 && seconds < PROMOTION_TIMEOUT_S ? seconds : PROMOTION_TIMEOUT_S) * CLOCK_NS_PER_S;
}

/*
 * Raises *furthest to "position", and returns true if that is an advance.
 * Comparing with the furthest position means that a standby which gets the
 * same WAL over and over makes no progress.
 */
static bool
advances(uint64 *furthest, uint64 position)
{
	if (position <= *furthest)
		return false;
	*furthest = position;
	return true;
}

/*
 * Has any node that is meant to be a voter come closer to promotion.goal, the end of this server's
 * WAL just after its promotion, since the last call?  The WAL sent to it counts as well as the
 * position that it reports, since a standby whose data is marked as possibly incomplete reports a
 * fixed position.  WAL beyond the goal does not count, as checkpoints or vacuum can add to it
 * forever.  Replay counts too, as a standby has to finish that before it asks for the new timeline.
 */
static bool
standbys_advance(const Drive *drive)
{
	bool		any = false;

	for (int32 id = 0; id < members_count(); id++)
	{
		RaftPeerView peer;

		/*
		 * Look only at nodes that are meant to be voters, since no commit
		 * will ever depend on other nodes.
		 */
		if (id == guc_node_id || members_current()->membership.members[id].wanted != RAFT_NODE_VOTER ||
			!raft_peer_view(drive->node, id, &peer))
			continue;
		if (advances(&promotion.sent[id], Min(walsenders_sent_to(id), promotion.goal)))
			any = true;
		if (advances(&promotion.reported[id], Min(peer.position.lsn, promotion.goal)))
			any = true;
		if (peer.position.lsn < promotion.goal && advances(&promotion.replayed_ns[id], peer.replayed_ns))
			any = true;
	}
	return any;
}

/*
 * Has this leader come closer to accepting writes since the last call?  Replay
 * counts before the promotion, and after it a standby that catches up or
 * rejoins.
 */
static bool
has_progressed(const Drive *drive)
{
	if (RecoveryInProgress())
		return advances(&promotion.progress_ns, lifecycle_read().progress_ns);
	if (promotion.goal == InvalidXLogRecPtr)
	{
		promotion.goal = GetFlushRecPtr(NULL);
		return true;
	}
	return standbys_advance(drive) || rejoin_logins_any_has_lasted(LEAST_REJOIN_AGE_NS);
}

/*
 * Do the voters that cannot log in here make a majority with the witnesses,
 * and can enough of them log in at each other?  The second condition matters
 * because if a password is wrong everywhere, another leader would only add a
 * rewind to the trouble.
 */
static bool
alone_refuses_standbys(const Drive *drive, uint64 now_ns)
{
	int32		refused = 0;
	int32		witnesses = 0;
	int32		admitted_elsewhere = 0;

	for (int32 id = 0; id < members_count(); id++)
	{
		PeerStatus	status = peer_status_read(&shared_state->failover.status_table, id);
		RaftPeerView peer;

		if (id == guc_node_id || !raft_peer_view(drive->node, id, &peer) ||
			!diagnosis_reachable(&drive->view, &peer, now_ns) || peer.known_leader_term != drive->view.term)
			continue;
		witnesses += peer.node_role == RAFT_NODE_WITNESS;
		if (peer.node_role != RAFT_NODE_VOTER ||
			(status.conditions & (CONDITION_NO_STREAM | CONDITION_STOPPING)) != CONDITION_NO_STREAM)
			continue;
		refused++;
		if ((status.conditions & CONDITION_LOGS_IN) != 0)
			admitted_elsewhere++;
	}
	return refused > 0 && refused + witnesses >= drive->view.quorum &&
		admitted_elsewhere >= members_confirmations_needed();
}

/*
 * Should this promoted leader resign, because its standbys have been unable to
 * log in for pg_leader.stall_timeout?  If two nodes refuse them, the second one
 * stays: each of the two has a later timeline than all others, so they would be
 * promoted in turn for ever.
 */
static bool
must_give_way(const Drive *drive, uint64 now_ns)
{
	if (guc_stall_timeout_ms == 0 || RecoveryInProgress() || !alone_refuses_standbys(drive, now_ns))
	{
		promotion.refusing_ns = 0;
		return false;
	}
	if (promotion.refusing_ns == 0)
		promotion.refusing_ns = now_ns;
	return now_ns - promotion.refusing_ns >= database_stall_timeout_ns(&drive->view) &&
		raft_is_worth_another_promotion(drive->node);
}

/*
 * Should this promoted leader resign, because the WAL that it sends does not arrive?  A standby that has
 * not asked for more WAL may be busy with its change of timeline, so it counts only if it can log in
 * elsewhere but not here.
 *
 * The stream of a new timeline starts at the beginning of a segment.  So a walsender can also be stuck, or
 * be advancing, behind the position of its standby.
 */
static bool
sends_in_vain(const Drive *drive, uint64 now_ns)
{
	const uint8 refused = CONDITION_NO_STREAM | CONDITION_LOGS_IN;
	uint64		timeout_ns = database_stall_timeout_ns(&drive->view);
	QuorumSet	excused = {{0}};
	bool		has_sent = false;

	if (guc_stall_timeout_ms == 0 || !guc_commit_quorum)
		return false;
	for (int32 id = 0; id < members_count(); id++)
	{
		XLogRecPtr	sending = Min(walsenders_sent_to(id), promotion.goal);
		RaftPeerView peer;

		if (members_role(id) != RAFT_NODE_VOTER || !raft_peer_view(drive->node, id, &peer))
			continue;
		if (sending != InvalidXLogRecPtr && sending != promotion.sending[id])
		{
			promotion.sending[id] = sending;
			promotion.advanced_ns = now_ns;
		}
		if (promotion.sending[id] != InvalidXLogRecPtr && promotion.sending[id] != peer.position.lsn)
			has_sent = true;
		else if ((peer_status_read(&shared_state->failover.status_table, id).conditions & refused) != refused)
			quorum_set_add(&excused, id);
	}
	return has_sent && now_ns - promotion.advanced_ns >= timeout_ns &&
		raft_is_promotion_stalled(drive->node, timeout_ns, &excused);
}

/* Resigns because the standbys cannot log in. */
static void
give_way(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN,.of.reason = RAFT_REASON_UNHEALTHY};

	LIFECYCLE_SET(stalled_ns, clock_now_ns());
	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d resigns because its standbys cannot log in", guc_node_id),
				 errdetail("A majority of the nodes has failed to connect to it for longer than "
						   "pg_leader.stall_timeout."),
				 errhint("Check pg_hba.conf on this server.  The logs of the standbys have the error.")));
	carry_out();
}

/*
 * Returns a phrase that says in what way this node is less fit to be the primary than the
 * successor, such as a library that its host lacks.
 */
static const char *
describe_fault(RaftMisfit own_misfit, int32 successor)
{
	RaftMisfit	other = peer_status_misfit(&shared_state->failover.status_table, successor);

	return readiness_misfit_phrase(readiness_misfit_beyond(own_misfit, other < own_misfit ? other : RAFT_MISFIT_NONE));
}

/*
 * Should the promotion go on waiting for that node, which is fitter to be the primary and could
 * take over once it has all WAL?  The wait lasts while that node keeps receiving WAL, but for at
 * most half of the time within which a leader has to accept writes, to leave the other half for the
 * promotion itself.
 */
static bool
is_worth_waiting(FitterWait *wait, const Drive *drive, int32 successor)
{
	const RaftView *view = &drive->view;
	uint64		patience_ns = FITTER_PATIENCE_NS + 4 * view->slow_write_ns + 2 * view->timings.heartbeat_interval_ns;
	uint64		now_ns = clock_now_ns();
	RaftPeerView peer;

	if (wait->began_ns == 0)
		wait->began_ns = wait->advanced_ns = now_ns;
	if (raft_peer_view(drive->node, successor, &peer) && advances(&wait->received, peer.position.lsn))
		wait->advanced_ns = now_ns;
	return now_ns - wait->advanced_ns < patience_ns && now_ns - wait->began_ns < promotion_watch_timeout_ns() / 2;
}

/* Could that node be elected with all of this leader's WAL, and would it be promoted? */
static bool
could_relieve(const Drive *drive, int32 id)
{
	RaftPeerView peer;

	return id != RAFT_NO_NODE && id != guc_node_id && raft_peer_view(drive->node, id, &peer) && peer.is_eligible &&
		raft_compare_positions(&peer.position, &drive->view.data.position) >= 0 &&
		availability_facts_peer_misfit(&drive->view, id) < RAFT_MISFIT_ORDER;
}

/*
 * If the promotion of this elected node is withheld because of its collations, returns a node that can take over now.
 * Otherwise returns RAFT_NO_NODE.  Unlike for a lesser misfit, no limit applies to the wait or to the number of
 * attempts, since this node is no last resort.
 */
static int32
find_relief(const Drive *drive)
{
	const RaftView *view = &drive->view;

	if (view->promote_to == 0 || view->promote_to != collations_withheld_term() || view->is_paused)
		return RAFT_NO_NODE;
	if (could_relieve(drive, view->successor))
		return view->successor;
	for (int32 id = 0; id < members_count(); id++)
	{
		if (could_relieve(drive, id))
			return id;
	}
	return RAFT_NO_NODE;
}

bool
promotion_watch_awaits_fitter(Drive *drive, DatabaseCarryOut carry_out)
{
	static FitterWait wait;
	RaftMisfit	misfit = availability_facts_own_misfit(&drive->view);
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};
	bool		was_waiting = wait.is_under_way;
	bool		is_ready;
	int32		successor;

	if (misfit >= RAFT_MISFIT_ORDER)
	{
		successor = find_relief(drive);
		is_ready = successor != RAFT_NO_NODE;
	}
	else
		successor = raft_fitter_successor(drive->node, misfit, &is_ready);
	if (wait.term != drive->view.term)
		memset(&wait, 0, sizeof(wait));
	wait.term = drive->view.term;
	wait.is_under_way = false;
	if (is_ready)
	{
		input.of.successor = successor;
		if (drive_feed(drive, &input) == RAFT_OK)
			ereport(LOG,
					(errmsg("node %d hands over to node %d, which fits better", guc_node_id, successor),
					 errdetail("This node %s.", describe_fault(misfit, successor))));
		carry_out();
	}
	else if (successor != RAFT_NO_NODE && !wait.is_given_up)
	{
		wait.is_under_way = is_worth_waiting(&wait, drive, successor);
		wait.is_given_up = !wait.is_under_way;
		if (wait.is_given_up)
			ereport(LOG,
					(errmsg("node %d no longer waits for node %d to take over", guc_node_id, successor),
					 errdetail("That node has not caught up.  This node is promoted although it %s.",
							   describe_fault(misfit, successor))));
	}
	if (wait.is_under_way != was_waiting)
		failover_note_set(NOTE_SWITCHOVER, was_waiting ? "" :
						  psprintf("The promotion waits for node %d to catch up, as it may fit better.", successor));
	return wait.is_under_way;
}

/*
 * Transfers the leadership of this elected standby to a node that has much
 * less WAL left to replay, if there is one.
 */
static void
hand_over_if_slower(Drive *drive, DatabaseCarryOut carry_out)
{
	XLogRecPtr	end = drive->view.data.position.lsn;
	XLogRecPtr	replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), end);
	uint64		backlog = end - Min(replayed, end);
	Lifecycle	life = lifecycle_read();
	bool		is_stuck = life.state == SERVER_DRAINING &&
	clock_elapsed_ns(Max(life.since_ns, life.progress_ns), clock_now_ns()) > STUCK_NS;
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};

	/*
	 * Cap the amount of WAL that we have left to replay at what the other
	 * nodes can report, to keep the comparison fair.
	 */
	input.of.successor = raft_quicker_successor(drive->node, availability_facts_own_misfit(&drive->view),
												Min(backlog, PG_UINT32_MAX), is_stuck);
	if (input.of.successor == RAFT_NO_NODE)
		return;
	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d hands over to node %d, which can be promoted sooner", guc_node_id, input.of.successor),
				 errdetail("This node still has %llu bytes of WAL to replay.", (unsigned long long) backlog)));
	carry_out();
}

void
promotion_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	const RaftView *view = &drive->view;
	RaftInput	input = {RAFT_INPUT_PROGRESS};
	uint64		now_ns = clock_now_ns();

	if (view->promote_to != 0)
		hand_over_if_slower(drive, carry_out);
	if (view->role != RAFT_LEADER || view->data.state == RAFT_DATA_PRIMARY)
		return;
	if (promotion.term != view->term)
		promotion = (Promotion)
	{
		.term = view->term,.looked_ns = now_ns
	};
	if (now_ns - promotion.looked_ns < LOOK_INTERVAL_NS)
		return;
	promotion.looked_ns = now_ns;
	if (must_give_way(drive, now_ns))
		give_way(drive, carry_out);
	else if (has_progressed(drive))
	{
		promotion.advanced_ns = now_ns;
		(void) drive_feed(drive, &input);
		carry_out();
	}
	else if (sends_in_vain(drive, now_ns))
		database_resign_for_stall(drive, carry_out);
}
