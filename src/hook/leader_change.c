/*-------------------------------------------------------------------------
 *
 * leader_change.c
 *		Delivers changes of the leader to a worker: only the newest change, at least once, and never
 *		out of order.
 *
 * Changes are found by comparing snapshots of the published state, not from events.  A change that
 * is superseded between two snapshots is counted, but not delivered.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "hook/leader_change.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "shared/shared_state.h"

/*
 * The ticker publishes the end of every leadership, unless it hangs or has died.  In that case the
 * listener notices by itself that the lease has expired, or that the ticker is down, and treats
 * that as a change after these grace periods.  They are long enough for a shutdown of the server,
 * or a restart of the workers, not to cause a change.
 */
#define LEASE_GRACE_NS		(250 * CLOCK_NS_PER_MS)
#define DOWN_GRACE_NS		(1 * CLOCK_NS_PER_S)

/*
 * How often to check that the ticker is alive while a leader is known.  The same interval serves to
 * notice that a silent ticker is back, because the ticker does not broadcast that.
 */
#define CHECK_INTERVAL_NS	(1 * CLOCK_NS_PER_S)

#define NEVER				UINT64_MAX

/* What this node knows of the leader at one moment. */
typedef struct Known
{
	int32		leader_id;
	int32		leader_port;
	uint64		term;
	uint64		leader_changes; /* as in PublishedState */
	const char *role;
	const char *reason;

	/*
	 * How long this state has to last before it counts as a change; 0 if the
	 * ticker itself has published it.
	 */
	uint64		believe_after_ns;
	bool		is_shutdown;	/* the leadership ended because the server or
								 * its ticker is stopping */
} Known;

void
leader_change_listen(LeaderWatch *watch, LeaderListener *listener)
{
	memset(watch, 0, sizeof(*watch));
	watch->listener = listener;
	watch->told_sequence = listener->finished_sequence;
}

/* Returns this node's role as the word that the command of pg_leader.on_leader_change gets. */
static const char *
role_word(const RaftView *view)
{
	if (view->acting_leader == guc_node_id)
		return history_role_word(HISTORY_LEADER);

	/* A leader that does not hold the lease is reported as a candidate. */
	return history_role_word(view->role == RAFT_FOLLOWER ? HISTORY_FOLLOWER : HISTORY_CANDIDATE);
}

/*
 * Fills *known from the Raft state in shared memory, but names no leader if the worker that
 * publishes that state is down or this node's lease has expired.  Returns false if nothing has been
 * published yet.
 */
static bool
look(Known *known)
{
	static PublishedState published;
	const RaftView *view = &published.raft;
	bool		is_live;
	bool		is_led_here;

	memset(known, 0, sizeof(*known));
	if (!shared_state_read(&published))
		return false;
	is_live = shared_state_is_live(&published);
	known->leader_id = view->acting_leader;
	known->term = view->term;
	known->leader_changes = published.leader_changes;
	known->role = role_word(view);
	known->reason = raft_reason_name(view->role_reason);
	known->is_shutdown = (view->role_reason == RAFT_REASON_SHUTDOWN);
	is_led_here = (known->leader_id == guc_node_id);
	if (known->leader_id != RAFT_NO_NODE)
	{
		known->term = view->leader_term;
		known->leader_port = is_led_here ? PostPortNumber :
			published.peers[known->leader_id].advertised_port;
	}

	if (!is_live)
	{
		known->leader_id = RAFT_NO_NODE;
		known->role = "down";
		known->reason = "no answer from the election process";
		known->believe_after_ns = DOWN_GRACE_NS;
	}
	else if (is_led_here &&
			 lease_cell_valid_term(&shared_state->lease, NULL) != known->term)
	{
		known->leader_id = RAFT_NO_NODE;
		known->role = history_role_word(HISTORY_CANDIDATE);
		known->reason = "lease ran out";
		known->believe_after_ns = LEASE_GRACE_NS;
	}
	if (known->leader_id == RAFT_NO_NODE)
		known->leader_port = 0;
	return true;
}

/*
 * Keeps the term that is passed to the hook command from decreasing.  If the known term is below
 * that of the last recorded change of the leader, its leader is outdated, and is replaced by "no
 * leader".  A node that has lost its state file may still follow such a leader.
 */
static void
keep_term(Known *known, const LeaderChange *change)
{
	if (known->term >= change->term)
		return;
	known->term = change->term;
	known->leader_id = RAFT_NO_NODE;
	known->leader_port = 0;
}

/*
 * Records *known as the newest change of the leader, for delivery to the listening worker.
 * "changes" is how many such changes the election worker has counted since the previous one was
 * recorded.
 */
static void
set_change(LeaderListener *listener, const Known *known, uint64 changes)
{
	LeaderChange *change = &listener->newest;

	if (change->sequence == listener->begun_sequence &&
		change->leader_id != RAFT_NO_NODE)
		change->old_leader = change->leader_id;
	change->leader_id = known->leader_id;
	change->leader_port = known->leader_port;
	change->term = known->term;
	strlcpy(change->role, known->role, sizeof(change->role));
	strlcpy(change->reason, known->reason, sizeof(change->reason));
	change->sequence += Max(changes, 1);
	change->skipped = change->sequence - listener->begun_sequence - 1;
	listener->seen_changes = known->leader_changes;
}

bool
leader_change_look(LeaderWatch *watch, uint64 now_ns)
{
	LeaderListener *listener = watch->listener;
	const LeaderChange *change = &listener->newest;
	Known		known;
	uint64		changes;
	bool		differs;

	watch->is_true = false;
	if (!look(&known))
	{
		watch->is_ticker_silent = true;
		return false;
	}
	watch->is_ticker_silent = (known.believe_after_ns > 0);
	keep_term(&known, change);
	changes = known.leader_changes - listener->seen_changes;
	differs = known.leader_id != change->leader_id ||
		(known.leader_id != RAFT_NO_NODE && known.term != change->term);
	if (!differs && changes == 0)
	{
		watch->suspect_since_ns = 0;
		watch->is_true = true;
		return false;
	}

	if (known.leader_id == RAFT_NO_NODE)
	{
		/*
		 * The loss of the leader through a shutdown of this server is not
		 * recorded as a change.  If the server keeps running, another change
		 * will follow.
		 */
		if (known.is_shutdown && known.believe_after_ns == 0)
			return false;

		/*
		 * "No leader" is not recorded as a change before the first leader is
		 * known.
		 */
		if (change->sequence == 0)
			return false;
	}
	if (known.believe_after_ns > 0)
	{
		if (watch->suspect_since_ns == 0)
			watch->suspect_since_ns = now_ns;
		if (now_ns < watch->suspect_since_ns + known.believe_after_ns)
			return false;
	}
	watch->suspect_since_ns = 0;
	set_change(listener, &known, changes);
	watch->is_true = true;
	return true;
}

bool
leader_change_is_true(const LeaderWatch *watch)
{
	return watch->is_true;
}

uint64
leader_change_next_look_ns(const LeaderWatch *watch, uint64 now_ns)
{
	const LeaderChange *change = &watch->listener->newest;
	uint64		remaining_ns;

	if (watch->suspect_since_ns != 0)
		return now_ns + LEASE_GRACE_NS / 2;
	if (change->leader_id == RAFT_NO_NODE && !watch->is_ticker_silent)
		return NEVER;
	if (change->leader_id == guc_node_id &&
		lease_cell_valid_term(&shared_state->lease, &remaining_ns) != 0)
		return now_ns + Min(remaining_ns, CHECK_INTERVAL_NS);
	return now_ns + CHECK_INTERVAL_NS;
}

bool
leader_change_is_untold(const LeaderWatch *watch)
{
	return watch->listener->newest.sequence > watch->told_sequence;
}

bool
leader_change_begin(LeaderWatch *watch, LeaderChange *change)
{
	LeaderListener *listener = watch->listener;
	bool		is_first = listener->begun_sequence != listener->newest.sequence;

	*change = listener->newest;
	listener->begun_sequence = change->sequence;
	return is_first;
}

void
leader_change_finish(LeaderWatch *watch, bool is_final)
{
	watch->told_sequence = watch->listener->begun_sequence;
	if (is_final)
		watch->listener->finished_sequence = watch->told_sequence;
}

const char *
leader_change_describe(const LeaderChange *change)
{
	if (change->leader_id == RAFT_NO_NODE)
		return psprintf("no leader, term " UINT64_FORMAT, change->term);
	return psprintf("leader %d, term " UINT64_FORMAT, change->leader_id,
					change->term);
}
