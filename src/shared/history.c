/*-------------------------------------------------------------------------
 *
 * history.c
 *		Keeps the last transitions of this node's role and leader.
 *
 * The ticker writes entries at its start, for the core's events, and at its exit.  Backends read
 * them.  There are no locks; see history.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/clock.h"
#include "shared/history.h"
#include "utils/timestamp.h"

/*
 * An entry's timestamp is computed from two clocks, which cannot be read at the same moment.  If it
 * is earlier than the previous entry's by less than this, that is taken as jitter and corrected,
 * and not as a step of the system clock.
 */
#define READING_JITTER_US	1000000

void
history_init(History *history)
{
	pg_atomic_init_u64(&history->last_number, 0);
	for (int i = 0; i < HISTORY_SIZE; i++)
		change_init(&history->slots[i].changes);
}

const char *
history_role_word(HistoryRole role)
{
	switch (role)
	{
		case HISTORY_LEADER:
			return "leader";
		case HISTORY_FOLLOWER:
			return "follower";
		case HISTORY_CANDIDATE:
			return "candidate";
		case HISTORY_DOWN:
			break;
	}
	return "down";
}

HistoryRole
history_role(RaftRole role)
{
	switch (role)
	{
		case RAFT_LEADER:
			return HISTORY_LEADER;
		case RAFT_PRE_CANDIDATE:
		case RAFT_CANDIDATE:
			return HISTORY_CANDIDATE;
		case RAFT_FOLLOWER:
			break;
	}
	return HISTORY_FOLLOWER;
}

/*-------------------------------------------------------------------------
 * The ring
 *-------------------------------------------------------------------------
 */

/* Writes an entry into its slot of the history's ring buffer, over whatever is there. */
static void
store(History *history, const HistoryEntry *entry)
{
	HistorySlot *slot = &history->slots[(entry->number - 1) % HISTORY_SIZE];

	change_begin(&slot->changes);
	slot->entry = *entry;
	change_end(&slot->changes);
}

/* Gives an entry the next number, and publishes it as the newest one. */
static void
append(HistoryWriter *writer, HistoryEntry *entry)
{
	const HistoryEntry *last = &writer->last;

	entry->number = pg_atomic_read_u64(&writer->history->last_number) + 1;
	if (entry->changed_at < last->changed_at &&
		entry->changed_at > last->changed_at - READING_JITTER_US)
		entry->changed_at = last->changed_at;
	store(writer->history, entry);
	pg_write_barrier();
	pg_atomic_write_u64(&writer->history->last_number, entry->number);
	writer->last = *entry;
	writer->failed_candidacies = 0;
}

int
history_read(History *history, HistoryEntry *entries)
{
	uint64		last = pg_atomic_read_u64(&history->last_number);
	uint64		first = last > HISTORY_SIZE ? last - HISTORY_SIZE + 1 : 1;
	int			count = 0;

	pg_read_barrier();
	for (uint64 number = first; number <= last; number++)
	{
		HistorySlot *slot = &history->slots[(number - 1) % HISTORY_SIZE];

		/*
		 * Skip the entry if the writing process has overwritten it meanwhile.
		 */
		if (change_copy(&slot->changes, &entries[count], &slot->entry,
						sizeof(HistoryEntry)) &&
			entries[count].number == number)
			count++;
	}
	return count;
}

/*-------------------------------------------------------------------------
 * Rounds of votes that fail
 *-------------------------------------------------------------------------
 */

/* Returns whether no leader was known either before or after the transition. */
static bool
is_leaderless(const HistoryEntry *entry)
{
	return entry->old_leader_id == RAFT_NO_NODE &&
		entry->leader_id == RAFT_NO_NODE;
}

/*
 * Returns whether the entry records that this node has asked for votes in vain, while no leader was
 * known.
 */
static bool
is_failed_round(const HistoryEntry *entry)
{
	return is_leaderless(entry) &&
		entry->old_role == HISTORY_CANDIDATE &&
		entry->new_role == HISTORY_FOLLOWER &&
		entry->cause == RAFT_REASON_ROUND_FAILED;
}

/*
 * Returns whether "entry" begins another round of votes in the same term as the failed round
 * "last".
 */
static bool
is_next_round(const HistoryEntry *last, const HistoryEntry *entry)
{
	return is_failed_round(last) && is_leaderless(entry) &&
		entry->term == last->term &&
		entry->old_role == HISTORY_FOLLOWER &&
		entry->new_role == HISTORY_CANDIDATE;
}

/* Counts one more failed round of votes by updating the last entry, instead of adding a new one. */
static void
count_failed_round(HistoryWriter *writer)
{
	writer->failed_candidacies = Max(writer->failed_candidacies, 1) + 1;
	snprintf(writer->last.reason, HISTORY_REASON_SIZE,
			 "%s, " UINT64_FORMAT " times in a row",
			 raft_reason_name(RAFT_REASON_ROUND_FAILED),
			 writer->failed_candidacies);
	store(writer->history, &writer->last);
}

/*-------------------------------------------------------------------------
 * The writer
 *-------------------------------------------------------------------------
 */

/*
 * Writes a change of this node's role or leader to the history.  An entry that only begins another
 * round of asking for votes, after a failed round, is deferred.  If that round fails too, it is
 * only counted in the earlier entry.
 */
static void
tell(HistoryWriter *writer, HistoryEntry *entry)
{
	if (writer->has_deferred)
	{
		writer->has_deferred = false;
		if (is_failed_round(entry) && entry->term == writer->last.term)
		{
			count_failed_round(writer);
			return;
		}
		append(writer, &writer->deferred);
	}
	if (is_next_round(&writer->last, entry))
	{
		writer->deferred = *entry;
		writer->has_deferred = true;
		return;
	}
	append(writer, entry);
}

void
history_flush(HistoryWriter *writer)
{
	if (!writer->has_pending)
		return;
	writer->has_pending = false;
	tell(writer, &writer->pending);
}

/*
 * Writes the pending history entry, in which simultaneous events are collected, and begins a new
 * one for an event at "at_ns".  The new entry starts out with the current role and leader as both
 * its old and its new values.
 */
static void
begin_pending(HistoryWriter *writer, uint64 at_ns, uint64 term,
			  const char *reason, const char *requested_by)
{
	uint64		now_ns = clock_now_ns();
	HistoryEntry *entry = &writer->pending;

	history_flush(writer);
	memset(entry, 0, sizeof(*entry));
	entry->changed_at = GetCurrentTimestamp();
	if (at_ns < now_ns)
		entry->changed_at -= (TimestampTz) ((now_ns - at_ns) / CLOCK_NS_PER_US);
	entry->term = term;
	entry->old_role = entry->new_role = writer->role;
	entry->old_leader_id = entry->leader_id = writer->leader_id;
	strlcpy(entry->reason, reason, HISTORY_REASON_SIZE);
	if (requested_by != NULL)
		strlcpy(entry->requested_by, requested_by, HISTORY_REQUESTER_SIZE);
	writer->pending_ns = at_ns;
	writer->has_pending = true;
	writer->is_role_pending = writer->is_leader_pending = false;
}

void
history_begin(HistoryWriter *writer, History *history, const RaftView *view)
{
	uint64		number = pg_atomic_read_u64(&history->last_number);

	memset(writer, 0, sizeof(*writer));
	writer->history = history;
	writer->leader_id = RAFT_NO_NODE;
	writer->is_amnesiac = (view->standing == RAFT_AMNESIAC);
	writer->has_membership = (view->stamp.version != 0);
	if (number > 0)
	{
		/* No lock is needed, because only this process writes the history. */
		writer->last = history->slots[(number - 1) % HISTORY_SIZE].entry;
		writer->role = writer->last.new_role;
		writer->leader_id = writer->last.leader_id;
		if (writer->role != HISTORY_DOWN)
			history_end(writer, writer->last.term, "ticker process has gone");
	}
	begin_pending(writer, clock_now_ns(), view->term,
				  raft_reason_name(RAFT_REASON_START), NULL);
	writer->role = writer->pending.new_role = HISTORY_FOLLOWER;
	history_flush(writer);
}

/* Records that the node has lost its state file, or has become a member of its cluster. */
static void
tell_standing(HistoryWriter *writer, const RaftEvent *event)
{
	const char *requested_by = writer->forget_requested_by;
	char		reason[HISTORY_REASON_SIZE];

	if (event->standing == RAFT_AMNESIAC)
	{
		/*
		 * Add no entry if the loss of the state file is known already, as
		 * when it was lost before this process started.
		 */
		if (writer->is_amnesiac)
			return;
		writer->is_amnesiac = true;
		snprintf(reason, sizeof(reason), "%s: %s",
				 raft_reason_name(RAFT_REASON_AMNESIA),
				 raft_amnesia_name(event->amnesia));
		begin_pending(writer, event->at_ns, event->term, reason, NULL);
	}
	else if (event->standing == RAFT_MEMBER)
	{
		if (!writer->is_amnesiac || writer->has_membership)
			strlcpy(reason, "member of its cluster", sizeof(reason));
		else
			snprintf(reason, sizeof(reason), "takes part again: %s",
					 requested_by[0] != '\0' ? "forgetting was requested" :
					 "all other nodes have reported their terms");
		begin_pending(writer, event->at_ns, event->term, reason, requested_by);
		writer->is_amnesiac = false;
		writer->forget_requested_by[0] = '\0';
	}
	history_flush(writer);
}

/*
 * Records a change of this node's role or of the leader that it knows, if the event is one.  The
 * change is merged into the history entry that is not written yet, if both happened at the same
 * moment.
 */
static void
tell_role_or_leader(HistoryWriter *writer, const RaftEvent *event,
					const char *requested_by)
{
	HistoryRole role = history_role(event->role);
	int32		leader_id = event->acting_leader;
	bool		other_role = role != writer->role;
	bool		other_leader = leader_id != writer->leader_id;

	/*
	 * The same leader in another term counts as a new leader, but only if
	 * this node is a full member of its cluster.  A node that is not, such as
	 * one that has lost its state file, keeps its own term, so nothing limits
	 * how often it hears of a higher one.
	 */
	if (event->type == RAFT_EVENT_LEADER && leader_id != RAFT_NO_NODE &&
		event->leader == event->old_leader && event->standing == RAFT_MEMBER)
		other_leader = true;
	if (!other_role && !other_leader)
		return;

	/*
	 * Begin a new entry unless the pending one has the same time and term,
	 * and has no change of this kind yet.
	 */
	if (!writer->has_pending ||
		writer->pending_ns != event->at_ns ||
		writer->pending.term != event->term ||
		(other_role && writer->is_role_pending) ||
		(other_leader && writer->is_leader_pending))
	{
		begin_pending(writer, event->at_ns, event->term,
					  event->type == RAFT_EVENT_LEASE_BEGUN ?
					  "lease began" : raft_reason_name(event->reason),
					  requested_by);
		writer->pending.cause = event->reason;
	}

	writer->role = writer->pending.new_role = role;
	writer->leader_id = writer->pending.leader_id = leader_id;
	writer->is_role_pending |= other_role;
	writer->is_leader_pending |= other_leader;
}

void
history_event(HistoryWriter *writer, const RaftEvent *event,
			  const char *requested_by)
{
	switch (event->type)
	{
		case RAFT_EVENT_ROLE:
		case RAFT_EVENT_LEADER:
		case RAFT_EVENT_LEASE_BEGUN:
			tell_role_or_leader(writer, event, requested_by);
			break;
		case RAFT_EVENT_STANDING:
			tell_standing(writer, event);
			break;
		default:
			break;				/* the event changes neither role nor leader */
	}
}

void
history_forget_requested(HistoryWriter *writer, uint64 term,
						 const char *requested_by)
{
	strlcpy(writer->forget_requested_by, requested_by,
			HISTORY_REQUESTER_SIZE);
	begin_pending(writer, clock_now_ns(), term,
				  "forgetting of the lost state requested", requested_by);
	history_flush(writer);
}

void
history_membership(HistoryWriter *writer, uint64 term, const char *change)
{
	writer->has_membership = true;
	begin_pending(writer, clock_now_ns(), term, change, NULL);
	history_flush(writer);
}

void
history_end(HistoryWriter *writer, uint64 term, const char *reason)
{
	if (writer->history == NULL)
		return;
	begin_pending(writer, clock_now_ns(), term, reason, NULL);
	writer->role = writer->pending.new_role = HISTORY_DOWN;
	writer->leader_id = writer->pending.leader_id = RAFT_NO_NODE;
	history_flush(writer);
}
