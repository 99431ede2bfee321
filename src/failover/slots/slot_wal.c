/*-------------------------------------------------------------------------
 *
 * slot_wal.c
 *		Gets the WAL that a copy of a replication slot needs, and this server lacks.
 *
 * Nothing is stored.  Once a slot is complete, PostgreSQL keeps its files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "config.h"
#include "failover/data/other_nodes.h"
#include "failover/slots/slot_marks.h"
#include "failover/slots/slot_repair.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "failover/slots/slot_wal.h"
#include "process/job.h"
#include "replication/slot.h"
#include "report/diagnosis.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define LOOK_INTERVAL_NS	(500 * CLOCK_NS_PER_MS)
#define CHILD_POLL_MS		20

/* A check that takes longer counts as a lack. */
#define PATIENCE_NS			(3 * CLOCK_NS_PER_S)

/* An attempt ends when the child has reported no progress for so long. */
#define STALL_S				60

/* The pause after a failed attempt doubles. */
#define FIRST_PAUSE_NS		CLOCK_NS_PER_S
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

#define STATUS_TABLE	(&shared_state->failover.status_table)

typedef enum SlotState
{
	SLOT_UNCHECKED,
	SLOT_CHECKING,				/* it is part of the present attempt */
	SLOT_COMPLETE,

	/* The files are there, but walsenders remember that they were removed. */
	SLOT_NEEDS_RESTART
} SlotState;

typedef struct WatchedSlot
{
	NameData	name;
	SlotNeed	need;			/* as of the last look */
	SlotState	state;
	XLogRecPtr	checked_from;	/* its restart_lsn when the attempt began */
	uint64		since_ns;
} WatchedSlot;

static WatchedSlot *slots = NULL;
static int	slot_count = 0;

static Job attempt;
static uint64 heard_ns;
static RepairReport report;		/* the last one, of any attempt */
static char failure[SHARED_NOTE_SIZE];	/* of the last attempt that ended */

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

/* A slot that has gone back was replaced. */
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

/* A slot that was made on this server has always held its files. */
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
		else if (slot_marks_get(NameStr(entry->name)) == SLOT_COPY)
		{
			slot->since_ns = clock_now_ns();
			job_retry_now(&attempt);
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
		slots = MemoryContextAlloc(TopMemoryContext, max_replication_slots * sizeof(WatchedSlot));
	memcpy(slots, present, count * sizeof(WatchedSlot));
	slot_count = count;
}

/* Has a consumer moved on to WAL that the last attempt has found? */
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

static bool
can_be_source(const Turn *turn, int32 id)
{
	const RaftPeerView *peer = &turn->published.peers[id];

	return other_node_has_data(&turn->published, id) && !peer->is_other_database &&
		(peer->data_state == RAFT_DATA_STANDBY || peer->data_state == RAFT_DATA_PRIMARY) &&
		diagnosis_reachable(&turn->published.raft, peer, turn->now_ns) &&
		(peer_status_read(STATUS_TABLE, id).conditions & CONDITION_STOPPING) == 0;
}

/* Each attempt begins with another one, or a node that hangs would hide the rest. */
static void
list_sources(const Turn *turn, RepairJob *job)
{
	static uint32 attempts = 0;

	job->sources = palloc(members_count() * sizeof(WalSource));
	for (int32 id = 0; id < members_count(); id++)
	{
		if (can_be_source(turn, id))
			slot_download_prepare(&job->sources[job->source_count++], &turn->published, id);
	}
	job->first_source = (int) (attempts++ % Max(job->source_count, 1));
}

static void
end_attempt(const char *reason)
{
	job_stop(&attempt);
	for (int i = 0; i < slot_count; i++)
	{
		if (slots[i].state == SLOT_CHECKING)
			slots[i].state = SLOT_UNCHECKED;
	}
	if (reason[0] != '\0' && strcmp(reason, failure) != 0)
		ereport(WARNING,
				(errmsg("could not get the WAL that a replication slot needs: %s", reason)));
	strlcpy(failure, reason, sizeof(failure));
	if (reason[0] != '\0')
		job_back_off(&attempt, FIRST_PAUSE_NS, LONGEST_PAUSE_NS);
}

static void
begin_attempt(const Turn *turn)
{
	RepairJob	job = {.system_identifier = GetSystemIdentifier()};
	const ChildPlan plan = {
		.title = "slot repair",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = slot_repair_run,
		.argument = &job
	};
	TimeLineID	timeline;

	job.end = RecoveryInProgress() ? GetXLogReplayRecPtr(&timeline) : GetFlushRecPtr(&timeline);
	job.history = readTimeLineHistory(timeline);
	job.needs = palloc(slot_count * sizeof(SlotNeed));
	for (int i = 0; i < slot_count; i++)
	{
		if (slots[i].state != SLOT_UNCHECKED)
			continue;
		slots[i].state = SLOT_CHECKING;
		slots[i].checked_from = slots[i].need.restart_lsn;
		job.needs[job.need_count++] = slots[i].need;
	}
	list_sources(turn, &job);
	memset(&report, 0, sizeof(report));
	report.source = RAFT_NO_NODE;
	report.complete_from = PG_UINT64_MAX;
	heard_ns = turn->now_ns;
	if (!job_start(&attempt, &plan))
		end_attempt(psprintf("could not start a process: %m"));
}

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

/* Is the child fetching what no slot needs any more? */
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

static void
watch_attempt(const Turn *turn)
{
	RepairReport next;
	JobNews		news;

	while ((news = job_receive(&attempt, &next, sizeof(next))) == JOB_HAS_REPORTED)
	{
		report = next;
		heard_ns = turn->now_ns;
		if (report.is_final)
		{
			conclude_attempt();
			return;
		}
	}
	if (news == JOB_HAS_ENDED)
		end_attempt("the process that fetches it has failed");
	else if (turn->now_ns - heard_ns >= STALL_S * CLOCK_NS_PER_S)
		end_attempt(psprintf("nothing has arrived for %d s", STALL_S));
	else if (is_attempt_useless())
		end_attempt("");

	/* A server that shuts down waits for its walsenders. */
	else if (report.source != RAFT_NO_NODE && !can_be_source(turn, report.source))
		end_attempt(psprintf("node %d is no longer available", report.source));
}

/* ----------
 * What is reported
 * ----------
 */

static bool
is_lacking(const WatchedSlot *slot, uint64 now_ns)
{
	return is_pending(slot) &&
		(clock_elapsed_ns(slot->since_ns, now_ns) >= PATIENCE_NS ||
		 (!XLogRecPtrIsInvalid(slot->checked_from) && (report.is_fetching || failure[0] != '\0')));
}

/*
 * For slot_sessions.c.  A complete logical slot has kept the files of all later ones, too.
 * Only a primary gets no more copies, and has written the rest itself.
 */
static void
publish_mappings(void)
{
	XLogRecPtr	from = pg_atomic_read_u64(&slot_store->mapped_from);

	if (RecoveryInProgress())
		return;
	if (from == PG_UINT64_MAX)
	{
		if (slot_table_attempt(read_slots, NULL) != NULL)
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

/* Names the slot that is furthest behind. */
static void
publish(uint64 now_ns)
{
	const WatchedSlot *worst = NULL;
	const char *note = "";

	for (int i = 0; i < slot_count; i++)
	{
		if ((is_lacking(&slots[i], now_ns) || slots[i].state == SLOT_NEEDS_RESTART) &&
			(worst == NULL || slots[i].need.restart_lsn < worst->need.restart_lsn))
			worst = &slots[i];
	}
	if (worst == NULL)
		failure[0] = '\0';
	else if (worst->state == SLOT_NEEDS_RESTART)
		note = psprintf("It has to be restarted before it can send the WAL that it has fetched for replication slot \"%s\".",
						NameStr(worst->name));
	else if (failure[0] != '\0')
		note = psprintf("It lacks WAL for replication slot \"%s\": %s.", NameStr(worst->name), failure);
	else
		note = psprintf("It is %s the WAL for replication slot \"%s\".",
						report.is_fetching ? "fetching" : "checking", NameStr(worst->name));
	failover_note_set(NOTE_SLOT_WAL, note);
	peer_status_set_lack(STATUS_TABLE, config_node_id, LACKS_SLOT_WAL, worst != NULL);
}

/* ----------
 * Each turn
 * ----------
 */

/* Another set of sources, or a reload, may have removed the cause of a failure. */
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

static void
look(const Turn *turn)
{
	bool		is_wanted = false;

	/* A mark that cannot be read is reported where the copies are kept. */
	(void) slot_table_attempt(read_slots, NULL);
	if (!job_is_idle(&attempt))
		return;
	for (int i = 0; i < slot_count; i++)
	{
		is_wanted |= slots[i].state == SLOT_UNCHECKED;
		if (has_passed_gap(&slots[i]))
			job_retry_now(&attempt);
	}
	if (is_wanted && has_news(turn))
		job_retry_now(&attempt);
	if (is_wanted && turn->now_ns >= attempt.retry_at_ns)
		begin_attempt(turn);
}

long
slot_wal_watch(const Turn *turn)
{
	static uint64 due_ns = 0;
	static bool is_cleaned = false;
	bool		has_changed = attempt.is_running;
	bool		is_idle;

	/* An attempt outlasts an election: it only adds WAL that was replayed. */
	if (attempt.is_running)
	{
		watch_attempt(turn);
		is_cleaned = false;
	}
	is_idle = job_is_idle(&attempt);
	publish_mappings();
	if (turn->life.state != SERVER_STREAMING && turn->life.state != SERVER_PRIMARY)
		return TURN_IDLE_MS;
	if (is_idle && !is_cleaned)
	{
		slot_repair_clean();
		is_cleaned = true;
	}
	if (turn->now_ns >= due_ns)
	{
		due_ns = turn->now_ns + LOOK_INTERVAL_NS;
		look(turn);
		has_changed = true;
	}
	if (has_changed)
		publish(turn->now_ns);
	if (!job_is_idle(&attempt))
		return CHILD_POLL_MS;
	return slot_count > 0 ? (long) (LOOK_INTERVAL_NS / CLOCK_NS_PER_MS) : TURN_IDLE_MS;
}
