/*-------------------------------------------------------------------------
 *
 * leader_change.c
 *		Tells a worker who leads: each change at least once, the newest only,
 *		and never backwards.
 *
 * It looks at the state that was published; so it tells of states, not of
 * events, and what came and went between two looks is counted but not told.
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
 * The ticker tells of every end of a leadership, unless it hangs or has died.
 * Then this process finds out, and believes it after this time.  While the
 * server stops, or the workers restart, that lasts no longer.
 */
#define LEASE_GRACE_NS		(250 * CLOCK_NS_PER_MS)
#define DOWN_GRACE_NS		(1 * CLOCK_NS_PER_S)

/*
 * While a leader is known, look this often whether the ticker lives; and while
 * it does not, whether it does again, which is no change that it tells of.
 */
#define CHECK_INTERVAL_NS	(1 * CLOCK_NS_PER_S)

#define NEVER				UINT64_MAX

/* What this node knows of the leader at one moment. */
typedef struct Known
{
	int32		leader_id;
	int32		leader_port;
	uint64		term;
	uint64		leader_changes; /* as published */
	const char *role;
	const char *reason;
	uint64		believe_after_ns;	/* not before this has lasted so long; 0:
									 * the ticker says so itself */
	bool		is_shutdown;	/* the leadership ended as the server, or its
								 * ticker, stops */
} Known;

void
leader_change_listen(LeaderWatch *watch, LeaderListener *listener)
{
	memset(watch, 0, sizeof(*watch));
	watch->listener = listener;
	watch->told_sequence = listener->finished_sequence;
}

static const char *
role_word(const RaftView *view)
{
	if (view->acting_leader == guc_node_id)
		return history_role_word(HISTORY_LEADER);

	/* A leader without a lease is still a candidate. */
	return history_role_word(view->role == RAFT_FOLLOWER ? HISTORY_FOLLOWER : HISTORY_CANDIDATE);
}

/* Copy what is published; false: nothing is. */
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
 * A leader of a term before the last one told is past, whoever may still hear
 * it (a node that has lost its state may): the term never goes back.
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
		/* The server's own end is not told; if it goes on, more will come. */
		if (known.is_shutdown && known.believe_after_ns == 0)
			return false;

		/* The first change names a leader. */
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
