/*-------------------------------------------------------------------------
 *
 * slot_wal.c
 *		Fetches the WAL that a copy of a replication slot needs, and this server lacks.
 *
 * Runs in the failover worker, which leaves the work on files to a child (slot_repair.h).  The results are
 * kept only in memory.  Once a slot is *complete*, which means that it has all of its WAL and mapping files,
 * PostgreSQL keeps those files for it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_repair.h"
#include "failover/slots/slot_room.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "failover/slots/slot_wal.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define LOOK_INTERVAL_NS	(500 * CLOCK_NS_PER_MS)
#define CHILD_POLL_MS		20

/* A slot that has not been found complete within this time is reported as lacking WAL. */
#define PATIENCE_NS			(3 * CLOCK_NS_PER_S)

/* An attempt at a repair is ended when the child has reported no progress for this many seconds. */
#define STALL_S				60

/* The pause after a failed attempt at a repair doubles each time, between these bounds. */
#define FIRST_PAUSE_NS		CLOCK_NS_PER_S
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

#define STATUS_TABLE	(&shared_state->failover.status_table)

typedef enum SlotState
{
	SLOT_UNCHECKED,
	SLOT_CHECKING,				/* the running attempt checks it */
	SLOT_COMPLETE,

	/*
	 * The slot has its files, but this server remembers their segments as
	 * removed, so its walsenders refuse them until a restart.
	 */
	SLOT_NEEDS_RESTART
} SlotState;

typedef struct WatchedSlot
{
	NameData	name;
	SlotNeed	need;			/* as of the last reading of the slots */
	SlotState	state;
	XLogRecPtr	checked_from;	/* its restart_lsn when the attempt began */
	uint64		since_ns;
} WatchedSlot;

static WatchedSlot *slots = NULL;
static int	slot_count = 0;

static Periodic attempt;
static RepairJob next_repair;
static RepairReport report;		/* the last report, of the running or the last
								 * attempt */
static char failure[SHARED_NOTE_SIZE];	/* why the last attempt has failed; or
										 * empty */

static XLogSegNo
first_segment(const WatchedSlot *slot)
{
	return slot->need.restart_lsn / wal_segment_size;
}

static bool
is_pending(const WatchedSlot *slot)
{
	return slot->state == SLOT_UNCHECKED || slot->state == SLOT_CHECKING;
}

/* ----------
 * The slots
 * ----------
 */

/*
 * Returns the watched slot that corresponds to an entry, or NULL if there is none.  A slot of the same
 * name whose restart_lsn has moved backward, or whose kind has changed, has been replaced, and does
 * not match.
 */
static const WatchedSlot *
find_slot(const SlotEntry *entry)
{
	for (int i = 0; i < slot_count; i++)
	{
		if (strcmp(NameStr(slots[i].name), NameStr(entry->name)) == 0 &&
			slots[i].need.restart_lsn <= entry->restart_lsn && slots[i].need.is_logical == slot_is_logical(entry))
			return &slots[i];
	}
	return NULL;
}

/*
 * Rebuilds the array of watched slots from the server's valid slots, and keeps the state of those that were
 * known.  A new copy of a primary's slot has to be checked for missing WAL.  Any other new slot was created on
 * this server, has always held its files, and so is complete.
 */
static void
read_slots(void *argument)
{
	SlotList	list = slot_table_read();
	WatchedSlot *present = palloc0(list.count * sizeof(WatchedSlot));
	int			count = 0;

	for (int i = 0; i < list.count; i++)
	{
		const SlotEntry *entry = &list.slots[i].entry;
		const WatchedSlot *known = find_slot(entry);
		WatchedSlot *slot = &present[count];

		if (entry->invalidated != 0 || XLogRecPtrIsInvalid(entry->restart_lsn))
			continue;
		if (known != NULL)
			*slot = *known;
		else if (slot_label_get(NameStr(entry->name)) == SLOT_COPY)
		{
			slot->since_ns = clock_now_ns();
			periodic_retry_now(&attempt);
		}
		else
			slot->state = SLOT_COMPLETE;
		slot->name = entry->name;
		slot->need.restart_lsn = entry->restart_lsn;
		slot->need.is_logical = slot_is_logical(entry);
		if (slot->state == SLOT_NEEDS_RESTART && first_segment(slot) > XLogGetLastRemovedSegno())
			slot->state = SLOT_COMPLETE;
		count++;
	}
	if (slots == NULL)
		slots = MemoryContextAlloc(TopMemoryContext, server_slot_capacity() * sizeof(WatchedSlot));
	memcpy(slots, present, count * sizeof(WatchedSlot));
	slot_count = count;
}

/*
 * Returns whether a slot that may lack WAL has advanced beyond the gap in the WAL that the last attempt to fetch
 * it has found, so that it no longer needs the missing segments.
 */
static bool
has_passed_gap(const WatchedSlot *slot)
{
	return is_pending(slot) && !XLogRecPtrIsInvalid(slot->checked_from) &&
		slot->checked_from / wal_segment_size < report.present_from && first_segment(slot) >= report.present_from;
}

/* ----------
 * One attempt
 * ----------
 */

/*
 * Returns whether WAL can be fetched from that node: it has this database, is reachable, and is not
 * shutting down.
 */
static bool
can_be_source(const Turn *turn, int32 id)
{
	const RaftPeerView *peer = &turn->published.peers[id];

	return members_other_has_data(&turn->published, id) && !peer->is_other_database &&
		(peer->data_state == RAFT_DATA_STANDBY || peer->data_state == RAFT_DATA_PRIMARY) &&
		diagnosis_reachable(&turn->published.raft, peer, turn->now_ns) &&
		(peer_status_read(STATUS_TABLE, id).conditions & CONDITION_STOPPING) == 0;
}

/*
 * Fills in the nodes from which the child may fetch WAL.  Each attempt begins with a different node,
 * since a node that hangs would otherwise keep the rest from ever being asked.
 */
static void
list_sources(const Turn *turn, RepairJob *repair)
{
	static uint32 attempts = 0;

	repair->sources = palloc(members_count() * sizeof(WalSource));
	for (int32 id = 0; id < members_count(); id++)
	{
		if (can_be_source(turn, id))
			wal_fetch_prepare(&repair->sources[repair->source_count++], &turn->published, id, "pg_leader slots");
	}
	repair->first_source = (int) (attempts++ % Max(repair->source_count, 1));
}

/* Resets the slots that an attempt has not completed.  "reason" is why it has failed, or "". */
static void
end_attempt(const char *reason)
{
	for (int i = 0; i < slot_count; i++)
	{
		if (slots[i].state == SLOT_CHECKING)
			slots[i].state = SLOT_UNCHECKED;
	}
	if (reason[0] != '\0' && strcmp(reason, failure) != 0)
		ereport(WARNING,
				(errmsg("could not get the WAL that a replication slot needs: %s", reason)));
	strlcpy(failure, reason, sizeof(failure));
}

/* Prepares a child that checks all unchecked slots for missing WAL and mapping files, and restores those. */
static bool
prepare_attempt(const void *turn)
{
	RepairJob	repair = {.system_identifier = GetSystemIdentifier()};
	TimeLineID	timeline;

	repair.end = RecoveryInProgress() ? GetXLogReplayRecPtr(&timeline) : GetFlushRecPtr(&timeline);
	repair.history = readTimeLineHistory(timeline);
	repair.needs = palloc(slot_count * sizeof(SlotNeed));
	for (int i = 0; i < slot_count; i++)
	{
		if (slots[i].state != SLOT_UNCHECKED)
			continue;
		slots[i].state = SLOT_CHECKING;
		slots[i].checked_from = slots[i].need.restart_lsn;
		repair.needs[repair.need_count++] = slots[i].need;
	}
	list_sources(turn, &repair);
	memset(&report, 0, sizeof(report));
	report.source = RAFT_NO_NODE;
	report.complete_from = PG_UINT64_MAX;
	next_repair = repair;
	return true;
}

/*
 * Handles the child's final report: labels the slots that now have all of their WAL and mapping files, and ends
 * the attempt.
 */
static void
conclude_attempt(void)
{
	for (int i = 0; i < slot_count; i++)
	{
		WatchedSlot *slot = &slots[i];

		if (slot->state == SLOT_CHECKING && slot->checked_from >= report.complete_from)
			slot->state = first_segment(slot) > XLogGetLastRemovedSegno() ? SLOT_COMPLETE : SLOT_NEEDS_RESTART;
	}
	end_attempt(report.failure);
}

/*
 * Returns whether every slot of the running attempt has been dropped or has advanced beyond the missing
 * segments, so that the child is fetching WAL that no slot needs.
 */
static bool
is_attempt_useless(void)
{
	for (int i = 0; i < slot_count; i++)
	{
		if (slots[i].state == SLOT_CHECKING && !has_passed_gap(&slots[i]))
			return false;
	}
	return true;
}

static uint64
take_report(const void *next, const void *context)
{
	report = *(const RepairReport *) next;
	if (!report.is_final)
		return PERIODIC_GOES_ON;
	conclude_attempt();
	return failure[0] != '\0' ? PERIODIC_RETRY : 0;
}

static void
miss_report(PeriodicMiss how, const void *context)
{
	if (how == PERIODIC_NOT_STARTED)
		end_attempt(psprintf("could not start a process: %m"));
	else if (how == PERIODIC_EXITED)
		end_attempt("the process that fetches it has failed");
	else
		end_attempt(psprintf("nothing has arrived for %d s", STALL_S));
}

static Periodic attempt = {
	.plan = {
		.title = "slot repair",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = slot_repair_run,
		.argument = &next_repair
	},
	.report_size = sizeof(RepairReport),
	.stall_ns = STALL_S * CLOCK_NS_PER_S,
	.first_pause_ns = FIRST_PAUSE_NS,
	.longest_pause_ns = LONGEST_PAUSE_NS,
	.prepare = prepare_attempt,
	.take = take_report,
	.miss = miss_report
};

/* Advances the running attempt, and ends it if it has become useless. */
static void
watch_attempt(const Turn *turn)
{
	(void) periodic_advance(&attempt, turn);
	if (!periodic_is_running(&attempt))
		return;
	if (is_attempt_useless())
	{
		periodic_restart(&attempt);
		end_attempt("");
	}

	/*
	 * Stop if the source is no longer available.  A server that is shutting
	 * down waits for its walsenders, so the fetch would delay its shutdown.
	 */
	else if (report.source != RAFT_NO_NODE && !can_be_source(turn, report.source))
	{
		periodic_give_up(&attempt);
		end_attempt(psprintf("node %d is no longer available", report.source));
	}
}

/* ----------
 * What is reported
 * ----------
 */

/*
 * Returns whether a slot is to be reported as lacking WAL: its check takes long, has found a gap, or
 * has failed.
 */
static bool
is_lacking(const WatchedSlot *slot, uint64 now_ns)
{
	return is_pending(slot) &&
		(clock_elapsed_ns(slot->since_ns, now_ns) >= PATIENCE_NS ||
		 (!XLogRecPtrIsInvalid(slot->checked_from) && (report.is_fetching || failure[0] != '\0')));
}

/*
 * On a primary, lowers slot_store->mapped_from, the position from which logical slots have their logical rewrite
 * mapping files; sessions wait for that in slot_sessions.c.  A logical slot that has all of its files has kept
 * those for all later positions too.  A standby publishes nothing, because only a primary gets no further copies
 * of slots, and has written all newer mapping files itself.
 */
static void
publish_mappings(void)
{
	XLogRecPtr	from = pg_atomic_read_u64(&slot_store->mapped_from);

	if (RecoveryInProgress())
		return;
	if (from == PG_UINT64_MAX)
	{
		if (server_slot_attempt(read_slots, NULL) != NULL)
			return;
		from = GetFlushRecPtr(NULL);
	}
	for (int i = 0; i < slot_count; i++)
	{
		const WatchedSlot *slot = &slots[i];

		if (slot->need.is_logical &&
			(!is_pending(slot) || (slot->state == SLOT_CHECKING && slot->checked_from >= report.complete_from)))
			from = Min(from, slot->need.restart_lsn);
	}
	pg_atomic_write_u64(&slot_store->mapped_from, from);
}

/*
 * Updates the node's status note, and what it reports to the leader, on whether a slot lacks WAL.  The note
 * names the slot that is furthest behind.
 */
static void
publish(uint64 now_ns)
{
	const WatchedSlot *worst = NULL;
	PostedNote	note = {FINDING_SLOT_LACKS_WAL, ""};

	for (int i = 0; i < slot_count; i++)
	{
		if ((is_lacking(&slots[i], now_ns) || slots[i].state == SLOT_NEEDS_RESTART) &&
			(worst == NULL || slots[i].need.restart_lsn < worst->need.restart_lsn))
			worst = &slots[i];
	}
	if (worst == NULL)
		failure[0] = '\0';
	else if (worst->state == SLOT_NEEDS_RESTART)
		note.text = psprintf("It has to be restarted before it can send the WAL"
							 " that it has fetched for replication slot \"%s\".",
							 NameStr(worst->name));
	else if (failure[0] != '\0')
	{
		note.text = psprintf("It lacks WAL for replication slot \"%s\"", NameStr(worst->name));
		note.detail = psprintf("%s.", failure);
	}
	else
		note.text = psprintf("It is %s the WAL for replication slot \"%s\".",
							 report.is_fetching ? "fetching" : "checking", NameStr(worst->name));
	failover_note_post(NOTE_SLOT_WAL, note);
	peer_status_set_lack(STATUS_TABLE, guc_node_id, LACKS_SLOT_WAL, worst != NULL);
}

/* ----------
 * Each iteration of its loop
 * ----------
 */

/*
 * Returns whether a node has become available as a source of WAL, or the configuration was reloaded, since the
 * last call.  Either may have removed the cause of a failure.
 */
static bool
has_news(const Turn *turn)
{
	static TimestampTz reload_time = 0;
	static bool was_source[RAFT_MAX_NODES];
	bool		is_new = reload_time != PgReloadTime;

	reload_time = PgReloadTime;
	for (int32 id = 0; id < members_count(); id++)
	{
		bool		is_source = can_be_source(turn, id);

		is_new |= is_source && !was_source[id];
		was_source[id] = is_source;
	}
	return is_new;
}

/*
 * Rereads the slots, and starts an attempt to fetch their missing WAL if a slot is unchecked, no child exists,
 * and the pause after a failure is over or has lost its reason.
 */
static void
look(const Turn *turn)
{
	bool		is_wanted = false;

	/*
	 * An error, such as an unreadable file that says where a slot comes from,
	 * is ignored here, because slot_copies.c reports it.
	 */
	(void) server_slot_attempt(read_slots, NULL);
	if (!periodic_is_idle(&attempt))
		return;
	for (int i = 0; i < slot_count; i++)
	{
		is_wanted |= slots[i].state == SLOT_UNCHECKED;
		if (has_passed_gap(&slots[i]))
			periodic_retry_now(&attempt);
	}
	if (is_wanted && has_news(turn))
		periodic_retry_now(&attempt);
	if (is_wanted)
		(void) periodic_advance(&attempt, turn);
}

/*
 * Gives up the copies for whose WAL there is no room.  That waits until another node leads, because this one may
 * be a restarted primary, and the last node that has the slot.
 *
 * Such a copy loses its files, and replay may make it valid again.  So it is forgotten at once, to be checked anew.
 */
static void
make_room(const Turn *turn)
{
	static uint64 due_ns = 0;

	if (turn->leader_id == RAFT_NO_NODE || turn->now_ns < due_ns)
		return;
	due_ns = clock_next_multiple_ns(turn->now_ns, LOOK_INTERVAL_NS);
	if (slot_room_give_up())
		(void) server_slot_attempt(read_slots, NULL);
}

long
slot_wal_watch(const Turn *turn)
{
	static uint64 due_ns = 0;
	static bool is_cleaned = false;
	bool		has_changed = periodic_is_running(&attempt);
	bool		is_idle;

	/*
	 * A running attempt to fetch WAL for slots is watched in any state of the
	 * server.  It may go on through an election, because it only adds WAL
	 * that has been replayed already.
	 */
	if (periodic_is_running(&attempt))
	{
		watch_attempt(turn);
		is_cleaned = false;
	}
	is_idle = periodic_is_idle(&attempt);
	publish_mappings();
	make_room(turn);
	if (turn->life.state != SERVER_STREAMING && turn->life.state != SERVER_PRIMARY)
		return TURN_IDLE_MS;
	if (is_idle && !is_cleaned)
	{
		slot_repair_clean();
		is_cleaned = true;
	}
	if (turn->now_ns >= due_ns)
	{
		due_ns = clock_next_multiple_ns(turn->now_ns, LOOK_INTERVAL_NS);
		look(turn);
		has_changed = true;
	}
	if (has_changed)
		publish(turn->now_ns);
	if (!periodic_is_idle(&attempt))
		return CHILD_POLL_MS;
	return slot_count > 0 ? (long) (LOOK_INTERVAL_NS / CLOCK_NS_PER_MS) : TURN_IDLE_MS;
}
