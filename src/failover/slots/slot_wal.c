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
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/fetch/archive_restore.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/server/note_text.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_mappings.h"
#include "failover/slots/slot_table.h"
#include "failover/slots/slot_wal.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "storage/fd.h"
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

/* pg_rewind does not copy what has such a name, and removes it from its target. */
#define DIRECTORY			XLOGDIR "/pgsql_tmp.slots"
#define FIRST_FILE			DIRECTORY "/first"
#define NEXT_FILE			DIRECTORY "/next"
#define COPIED_FILE			DIRECTORY "/copied"

#define REPORT_INTERVAL_NS	(100 * CLOCK_NS_PER_MS)
#define BYTES_PER_MB		((uint64) 1024 * 1024)

typedef struct SlotNeed
{
	XLogRecPtr	restart_lsn;
	bool		is_logical;
} SlotNeed;

typedef struct RepairJob
{
	uint64		system_identifier;
	List	   *history;		/* of this server's timeline */
	XLogRecPtr	end;			/* of its replayed or flushed WAL */
	SlotNeed   *needs;
	int			need_count;
	WalSource  *sources;
	int			source_count;
	int			first_source;	/* the one to ask first */
} RepairJob;

/* Sent whenever there is progress. */
typedef struct RepairReport
{
	bool		is_fetching;	/* a segment was missing */
	int32		source;			/* the node that it reads from, if any */
	XLogSegNo	present_from;	/* it has found no gap from here on */

	bool		is_final;
	XLogRecPtr	complete_from;	/* slots that begin here or later have all */
	char		failure[SHARED_NOTE_SIZE];	/* why others do not; or empty */
} RepairReport;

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

static Job	attempt;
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
 * The child
 *
 * The slot that is least behind comes first.  Its segments are fetched from the oldest on,
 * so no room is wasted if that one is lost.  But the oldest enters pg_wal last: without
 * the mapping files, a logical consumer would decode with the wrong catalog rows.
 *
 * It may be killed at any time, and has no shared memory.  It fills in its own "report".
 * ----------
 */

static const RepairJob *job;
static int	worker_socket;
static int	present_source;

/* The segment that waits in FIRST_FILE; 0: none. */
static XLogSegNo withheld = 0;

static void
send_report(void)
{
	if (!child_process_send(worker_socket, &report, sizeof(report)))
		_exit(0);
}

static void
report_progress(void)
{
	static uint64 sent_ns = 0;

	if (clock_now_ns() - sent_ns < REPORT_INTERVAL_NS)
		return;
	sent_ns = clock_now_ns();
	send_report();
}

static void
segment_path(char *path, XLogSegNo segment)
{
	if (segment == withheld)
		strlcpy(path, FIRST_FILE, MAXPGPATH);
	else
		XLogFilePath(path, wal_files_timeline(job->history, segment), segment, wal_segment_size);
	report_progress();
}

static bool
has_segment(XLogSegNo segment)
{
	char		path[MAXPGPATH];

	segment_path(path, segment);
	return wal_files_is_segment_of(path, segment, job->system_identifier);
}

static void
install_segment(const char *fetched, XLogSegNo segment)
{
	if (!wal_files_write_forks(job->history, segment, fetched, COPIED_FILE))
		ereport(ERROR,
				(errmsg("could not write the files of the timelines that end in a fetched segment")));
	(void) wal_files_install(fetched, wal_files_timeline(job->history, segment), segment, ERROR);
}

static void
remove_directory(void)
{
	if (access(DIRECTORY, F_OK) == 0)
		(void) rmtree(DIRECTORY, true);
}

/* ----------
 * The child: sources
 * ----------
 */

/* Returns why that source does not supply it, or NULL.  After the members comes the archive. */
static const char *
ask_source(int index, XLogSegNo segment, const char *path)
{
	static TimeLineID checked = 0;
	TimeLineID	timeline = wal_files_timeline(job->history, segment);
	const char *error = NULL;

	report.source = index < job->source_count ? job->sources[index].probe.node_id : RAFT_NO_NODE;
	send_report();
	if (index < job->source_count)
		error = wal_fetch_from_node(&job->sources[index], timeline, segment, path, report_progress);
	else if (!wal_fetch_from_archive(archive_restore_run, &checked, timeline, segment, path))
		error = "restore_command has failed";
	if (error == NULL && !wal_files_is_segment_of(path, segment, job->system_identifier))
		error = "the file is not that segment";
	if (error == NULL)
		return NULL;
	wal_fetch_close();
	return report.source == RAFT_NO_NODE ? psprintf("archive: %s", error) :
		psprintf("node %d: %s", report.source, error);
}

/* The source of the last segment probably has the next one, too. */
static void
fetch_segment(XLogSegNo segment, const char *path)
{
	int			count = job->source_count + archive_restore_is_configured();
	char		name[MAXFNAMELEN];
	const char *errors[RAFT_MAX_NODES + 1];
	StringInfoData text;

	for (int i = 0; i < count; i++)
	{
		errors[present_source] = ask_source(present_source, segment, path);
		if (errors[present_source] == NULL)
			return;
		present_source = (present_source + 1) % count;
	}
	XLogFileName(name, wal_files_timeline(job->history, segment), segment, wal_segment_size);
	initStringInfo(&text);
	for (int i = 0; i < count; i++)
		appendStringInfo(&text, "%s%s", i > 0 ? "; " : "", errors[i]);
	ereport(ERROR,
			(errmsg("no other node supplies segment %s (%s)", name, count > 0 ? text.data : "none is available")));
}

/* ----------
 * The child: one slot
 * ----------
 */

static void
check_room(XLogSegNo first, uint64 missing)
{
	if (max_slot_wal_keep_size_mb >= 0 &&
		job->end / wal_segment_size - first > max_slot_wal_keep_size_mb * BYTES_PER_MB / wal_segment_size)
		ereport(ERROR,
				(errmsg("the slot is further behind than max_slot_wal_keep_size")));
	if (missing * wal_segment_size > wal_files_room(XLOGDIR, 0))
		ereport(ERROR,
				(errmsg("the disk of pg_wal is short of space")));
}

/* Fetch what is missing from that segment up to report.present_from. */
static void
fetch_segments(XLogSegNo first)
{
	uint64		missing = 0;

	while (report.present_from > first && has_segment(report.present_from - 1))
		report.present_from--;
	for (XLogSegNo segment = first; segment < report.present_from; segment++)
		missing += !has_segment(segment);
	if (missing == 0)
		return;
	report.is_fetching = true;
	check_room(first, missing);
	if (MakePGDirectory(DIRECTORY) != 0 && errno != EEXIST)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", DIRECTORY)));
	for (XLogSegNo segment = first; segment < report.present_from; segment++)
	{
		if (has_segment(segment))
			continue;
		fetch_segment(segment, withheld == 0 ? FIRST_FILE : NEXT_FILE);
		if (withheld == 0)
			withheld = segment;
		else
			install_segment(NEXT_FILE, segment);
	}
	wal_fetch_close();
	ereport(LOG,
			(errmsg("fetched the WAL from %X/%X to %X/%X for a replication slot",
					LSN_FORMAT_ARGS((XLogRecPtr) withheld * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) report.present_from * wal_segment_size))));
	report.source = RAFT_NO_NODE;
	report.present_from = first;
}

/* ----------
 * The child: all slots
 * ----------
 */

/* The newest first. */
static int
compare_needs(const void *one, const void *other)
{
	const SlotNeed *a = one;
	const SlotNeed *b = other;
	XLogSegNo	a_segment = a->restart_lsn / wal_segment_size;
	XLogSegNo	b_segment = b->restart_lsn / wal_segment_size;

	return (a_segment < b_segment) - (a_segment > b_segment);
}

/* Slots that begin in the same segment are completed together. */
static void
complete_slots(void)
{
	XLogRecPtr	mapped_from = job->end;

	qsort(job->needs, job->need_count, sizeof(SlotNeed), compare_needs);
	for (int i = 0; i < job->need_count;)
	{
		XLogSegNo	first = job->needs[i].restart_lsn / wal_segment_size;
		XLogRecPtr	logical = mapped_from;

		for (; i < job->need_count && job->needs[i].restart_lsn / wal_segment_size == first; i++)
		{
			if (job->needs[i].is_logical)
				logical = Min(logical, job->needs[i].restart_lsn);
		}
		fetch_segments(first);
		slot_mappings_rebuild(logical, mapped_from, segment_path);
		mapped_from = logical;
		if (withheld != 0)
			install_segment(FIRST_FILE, withheld);
		withheld = 0;
		report.complete_from = first * wal_segment_size;
	}
}

static void
run_child(int socket, const void *argument)
{
	MemoryContext context = CurrentMemoryContext;

	job = argument;
	worker_socket = socket;
	present_source = job->first_source;
	report.source = RAFT_NO_NODE;
	report.present_from = job->end / wal_segment_size;
	report.complete_from = PG_UINT64_MAX;
	PG_TRY();
	{
		complete_slots();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		note_text_copy(report.failure, CopyErrorData()->message, sizeof(report.failure));
		FlushErrorState();
	}
	PG_END_TRY();
	wal_fetch_close();
	report.is_final = true;
	send_report();
}

/* ----------
 * The worker: the slots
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
		else if (slot_table_get_mark(NameStr(entry->name)) == SLOT_COPY)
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
		slots = MemoryContextAlloc(TopMemoryContext, server_slot_capacity() * sizeof(WatchedSlot));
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
 * The worker: one attempt
 * ----------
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

/* Each attempt begins with another one, or a node that hangs would hide the rest. */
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
	RepairJob	repair = {.system_identifier = GetSystemIdentifier()};
	const ChildPlan plan = {
		.title = "slot repair",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = run_child,
		.argument = &repair
	};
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
 * The worker: what is reported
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
 * For slots.c.  A complete logical slot has kept the files of all later ones, too.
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

/* Names the slot that is furthest behind. */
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
		note.text = psprintf("It has to be restarted before it can send the WAL that it has fetched for replication slot \"%s\".",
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
 * The worker: each turn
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
	(void) server_slot_attempt(read_slots, NULL);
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
		remove_directory();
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
	if (!job_is_idle(&attempt))
		return CHILD_POLL_MS;
	return slot_count > 0 ? (long) (LOOK_INTERVAL_NS / CLOCK_NS_PER_MS) : TURN_IDLE_MS;
}
