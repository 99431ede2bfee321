/*-------------------------------------------------------------------------
 *
 * wal_retention.c
 *		Decides which WAL this server keeps, for the members and for the archive.
 *
 * Nothing is stored.  A new worker keeps all that pg_wal has, within the limits, until
 * it has heard from every member.  It does the same when a node is added, as that node may be
 * taking a base backup.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/retention/retention_rules.h"
#include "failover/retention/wal_retention.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/position.h"
#include "failover/wal/progress.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/control_file.h"
#include "internals/process_table.h"
#include "internals/server_slot.h"
#include "internals/setting_hook.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/lifecycle_state.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/lwlock.h"

#define LOOK_INTERVAL_MS	1000

/* Until replay begins, look this often, so that the slot exists before a first restartpoint can remove WAL. */
#define HURRY_INTERVAL_MS	50

/*
 * After a start, a member is given this long to report its position, before a warning says that WAL which it
 * may need is not kept.
 */
#define PATIENCE_NS			(10 * CLOCK_NS_PER_S)

/* A member that lacks WAL, and has received none for this long, is no longer taken to be catching up. */
#define STUCK_NS			(60 * CLOCK_NS_PER_S)

/* PostgreSQL has no use for this signal, and neither blocks it nor resets its handler. */
#define KEEP_SIGNAL			SIGVTALRM

#define BYTES_PER_MB		((uint64) 1024 * 1024)

/* A checkpoint or restartpoint of this server. */
typedef struct Checkpoint
{
	XLogRecPtr	redo;			/* its redo point; invalid if unknown */
	XLogRecPtr	seen_at;		/* its record ends at or before this position */
} Checkpoint;

/* What this worker knows about the WAL that another member needs. */
typedef struct Member
{
	uint64		since_ns;		/* when this worker first kept WAL for the
								 * member; 0 if it needs none */
	XLogSegNo	oldest;			/* the oldest segment in pg_wal at that time */
	RaftPosition position;		/* the member's last known position */
	uint64		advanced_ns;	/* when that last rose, or was not behind this
								 * server's */
	XLogRecPtr	redo;			/* redo point of a checkpoint that the member
								 * has received; or invalid */
	Checkpoint	next;			/* a later checkpoint, which the member has
								 * yet to receive */
	const char *given_up;		/* why the WAL that it needs is no longer
								 * kept; NULL if it is kept */
} Member;

/* A snapshot of this server's WAL, and of the limits on keeping it. */
typedef struct Wal
{
	TimeLineID	timeline;
	List	   *history;
	Checkpoint	checkpoint;
	XLogSegNo	oldest;
	XLogSegNo	last;

	/*
	 * The numbers of the segment files in pg_wal up to "last", in descending
	 * order, one for each timeline.
	 */
	XLogSegNo  *files;
	int			file_count;

	/*
	 * The oldest segment that may be kept according to the free disk space,
	 * to max_slot_wal_keep_size, and to pg_leader.member_wal_keep_size.
	 */
	XLogSegNo	by_space;
	XLogSegNo	by_slot_limit;
	XLogSegNo	by_member_limit;
} Wal;

static Member members[RAFT_MAX_NODES];
static XLogSegNo unarchived = 1;
static XLogSegNo first_allowed = 0;

static XLogSegNo
segment_of(XLogRecPtr position)
{
	return position / wal_segment_size;
}

/* Returns the oldest segment that is at most the given number of bytes behind this server's last segment. */
static XLogSegNo
first_within(const Wal *wal, uint64 bytes)
{
	return wal->last - Min(wal->last, bytes / wal_segment_size);
}

/*
 * Like first_within(), but counts the files.  Each promotion leaves a second file of its segment, so the WAL can
 * take more space than its length.
 */
static XLogSegNo
first_that_fits(const Wal *wal, uint64 bytes)
{
	uint64		too_many = bytes / wal_segment_size + 1;

	if (too_many >= (uint64) wal->file_count)
		return first_within(wal, bytes);
	return Max(first_within(wal, bytes), Min(wal->files[too_many] + 1, wal->last));
}

/* ----------
 * This server
 * ----------
 */

/*
 * Returns the redo point of the last checkpoint, without waiting.  While the control file is being
 * synced, it returns the result of the previous call.
 */
static XLogRecPtr
read_redo_point(void)
{
	static XLogRecPtr redo = InvalidXLogRecPtr;

	control_file_try_redo_point(&redo);
	return redo;
}

/* Compares two segment numbers, or two WAL positions. */
static int
compare_newest_first(const void *one, const void *other)
{
	uint64		a = *(const uint64 *) one;
	uint64		b = *(const uint64 *) other;

	return (a < b) - (a > b);
}

/*
 * Lists the segments in pg_wal, and sets wal->oldest to the oldest one, and wal->by_space to the oldest segment for
 * which the disk has room.
 */
static void
measure_disk(Wal *wal)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;
	uint64		used = 0;
	int			capacity = 64;

	wal->files = palloc(capacity * sizeof(XLogSegNo));
	wal->oldest = wal->last;
	while ((entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		TimeLineID	timeline;
		XLogSegNo	segment;

		if (!IsXLogFileName(entry->d_name) && !IsPartialXLogFileName(entry->d_name))
			continue;
		XLogFromFileName(entry->d_name, &timeline, &segment, wal_segment_size);
		if (IsXLogFileName(entry->d_name))
			wal->oldest = Min(wal->oldest, segment);
		used += wal_segment_size;
		if (wal->file_count == capacity)
		{
			capacity *= 2;
			wal->files = repalloc(wal->files, capacity * sizeof(XLogSegNo));
		}
		if (segment <= wal->last)
			wal->files[wal->file_count++] = segment;
	}
	FreeDir(directory);
	qsort(wal->files, wal->file_count, sizeof(XLogSegNo), compare_newest_first);
	wal->by_space = first_that_fits(wal, wal_files_room(XLOGDIR, used));
}

/* Returns the present snapshot of this server's WAL. */
static Wal
read_wal(bool is_primary)
{
	Wal			wal = {.checkpoint.redo = read_redo_point()};

	wal.checkpoint.seen_at = is_primary ? GetFlushRecPtr(&wal.timeline) :
		GetXLogReplayRecPtr(&wal.timeline);
	wal.history = readTimeLineHistory(wal.timeline);
	wal.last = segment_of(wal.checkpoint.seen_at);
	measure_disk(&wal);
	if (max_slot_wal_keep_size_mb >= 0)
		wal.by_slot_limit = first_within(&wal, max_slot_wal_keep_size_mb * BYTES_PER_MB);
	wal.by_member_limit = first_that_fits(&wal, guc_member_wal_keep_mb * BYTES_PER_MB);
	return wal;
}

/* ----------
 * The members
 * ----------
 */

/*
 * Returns the position up to which a member's WAL is the same as this server's.  Returns InvalidXLogRecPtr if
 * the member's timeline is unknown, or not in this server's history.
 */
static XLogRecPtr
common_position(const Member *member, const Wal *wal)
{
	XLogRecPtr	fork;

	if (!tliInHistory((TimeLineID) member->position.timeline, wal->history))
		return InvalidXLogRecPtr;
	fork = tliSwitchPoint((TimeLineID) member->position.timeline, wal->history, NULL);
	return XLogRecPtrIsInvalid(fork) ? member->position.lsn : Min(member->position.lsn, fork);
}

/*
 * Records the WAL position that another node has reported.  If that member has now received the
 * checkpoint that was awaited (member->next), its WAL is kept from that checkpoint's redo point on,
 * and this server's latest checkpoint is awaited next.
 */
static void
update_member(Member *member, const RaftPeerView *peer, const Wal *wal)
{
	XLogRecPtr	former = common_position(member, wal);

	if (raft_is_known(&peer->position) && !peer->is_other_database)
		member->position = peer->position;
	if (common_position(member, wal) > former || former >= wal->checkpoint.seen_at)
		member->advanced_ns = clock_now_ns();
	if (common_position(member, wal) < member->next.seen_at)
		return;
	member->redo = member->next.redo;
	member->next = wal->checkpoint;
}

static bool
is_meant_to_vote(int32 node_id)
{
	return node_id >= 0 && node_id < members_count() &&
		members_current()->membership.members[node_id].wanted == RAFT_NODE_VOTER;
}

/*
 * Updates what is known about each other member that has data, and adds it to *facts.  "is_read" says that
 * *published could be read.
 */
static void
collect_members(RetentionFacts *facts, const Wal *wal, const PublishedState *published, bool is_read)
{
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
	{
		Member	   *member = &members[id];
		const RaftPeerView *peer = &published->peers[id];
		RetentionMember *fact = &facts->members[facts->member_count];

		if (!members_other_has_data(published, id))
		{
			memset(member, 0, sizeof(*member));
			continue;
		}
		if (member->since_ns == 0)
		{
			member->since_ns = clock_now_ns();
			member->oldest = wal->oldest;
		}
		if (is_read)
			update_member(member, peer, wal);
		if (!is_read || diagnosis_reachable(&published->raft, peer, clock_now_ns()))
		{
			fact->is_standby = is_read && peer->data_state == RAFT_DATA_STANDBY;
			fact->advances = clock_elapsed_ns(member->advanced_ns, clock_now_ns()) < STUCK_NS;
		}
		fact->is_voter = members_role(id) == RAFT_NODE_VOTER;
		fact->is_meant_to_vote = is_meant_to_vote(id);
		fact->redo = segment_of(member->redo);
		fact->received = segment_of(common_position(member, wal));
		fact->streamed = segment_of(walsenders_flushed_by(id));
		facts->member_count++;
	}
}

/* A standby that hears no leader, but still confirms WAL to one, is no candidate, since its WAL goes on growing. */
static RetentionRole
find_role(bool is_primary, int32 leader_id)
{
	if (is_primary)
		return lifecycle_has(GATE_OPEN) ? RETENTION_PRIMARY : RETENTION_CANDIDATE;
	if (leader_id == guc_node_id ||
		(leader_id == RAFT_NO_NODE && failover_state_ack_target(&shared_state->failover).term == 0))
		return RETENTION_CANDIDATE;
	return RETENTION_STANDBY;
}

/* Returns all that the rules of retention depend on. */
static RetentionFacts *
collect_facts(const Wal *wal, bool is_primary)
{
	RetentionFacts *facts = palloc0(sizeof(*facts));
	PublishedState *published = palloc0(sizeof(*published));
	bool		is_read = shared_state_read(published);
	RaftPosition committed = {wal->timeline, walsenders_committed()};

	facts->role = find_role(is_primary, is_read ? published->raft.leader_id : RAFT_NO_NODE);
	facts->is_meant_to_vote = is_meant_to_vote(guc_node_id);
	facts->knows_members = members_count() > 0;
	facts->keeps_for_members = guc_member_wal_keep_mb > 0;
	facts->commit_quorum = guc_commit_quorum;
	facts->confirmations = members_confirmations_needed();
	facts->oldest = wal->oldest;
	facts->last = facts->end = wal->last;
	if (!is_primary)
	{
		XLogRecPtr	replayed;
		TimeLineID	timeline;

		facts->end = segment_of(position_received(&replayed, &timeline));
	}
	if (facts->role == RETENTION_CANDIDATE)
		committed = progress_read_committed();
	if (tliInHistory((TimeLineID) committed.timeline, wal->history))
		facts->committed = segment_of(committed.lsn);
	facts->unarchived = XLogArchivingActive() ? unarchived : 0;
	facts->slot_limit = max_slot_wal_keep_size_mb < 0 ? NO_SEGMENT :
		segment_of(max_slot_wal_keep_size_mb * BYTES_PER_MB);
	facts->by_space = wal->by_space;
	facts->by_slot_limit = wal->by_slot_limit;
	facts->by_member_limit = wal->by_member_limit;
	collect_members(facts, wal, published, is_read);
	return facts;
}

/* ----------
 * What the operator is told
 * ----------
 */

/*
 * Returns the oldest segment that a member needs to catch up.  A member on another timeline may have to be
 * rewound, and so needs the WAL from its last checkpoint on.  A member whose position is unknown is assumed to
 * need nothing at first, and after PATIENCE_NS all that pg_wal had.
 */
static XLogSegNo
needed_by(const Member *member, const Wal *wal)
{
	XLogRecPtr	common = common_position(member, wal);

	if (member->position.timeline != wal->timeline && !XLogRecPtrIsInvalid(member->redo))
		return segment_of(member->redo);
	if (!XLogRecPtrIsInvalid(common))
		return segment_of(common);
	return clock_now_ns() - member->since_ns < PATIENCE_NS ? NO_SEGMENT : member->oldest;
}

/* Returns a clause that names the limit because of which a needed segment is not kept. */
static const char *
reason_to_give_up(XLogSegNo needed, const Wal *wal)
{
	if (needed < wal->by_space)
		return "the disk of pg_wal is short of space";
	if (needed < wal->by_slot_limit)
		return "that node is further behind than max_slot_wal_keep_size";
	if (needed < wal->by_member_limit)
		return "that node is further behind than pg_leader.member_wal_keep_size";
	return "that WAL is not on this server";
}

/*
 * On a primary, logs a warning once for each member that does not stream and whose WAL is no longer
 * kept.  Returns a sentence about one such member for this node's status note, or "".  "first" is the
 * oldest segment that pg_leader's replication slot keeps.
 */
static const char *
report_members(const Wal *wal, XLogSegNo first)
{
	const char *note = "";

	/*
	 * Add what PostgreSQL keeps regardless of pg_leader's replication slot:
	 * wal_keep_size, and all WAL since the last checkpoint.
	 */
	first = Min(first, first_within(wal, wal_keep_size_mb * BYTES_PER_MB));
	first = Max(wal->oldest, Min(first, segment_of(wal->checkpoint.redo)));
	for (int32 id = members_count() - 1; id >= 0; id--)
	{
		Member	   *member = &members[id];
		XLogSegNo	needed = needed_by(member, wal);

		if (member->since_ns == 0 || needed >= first ||
			!XLogRecPtrIsInvalid(walsenders_flushed_by(id)))
		{
			member->given_up = NULL;
			continue;
		}
		if (member->given_up == NULL)
		{
			member->given_up = reason_to_give_up(needed, wal);
			ereport(WARNING,
					(errmsg("no longer keeping WAL for node %d because %s", id, member->given_up),
					 errdetail("That node may have to catch up from the archive, or be cloned.")));
		}
		note = psprintf("It no longer keeps WAL for node %d because %s: "
						"node %d may have to catch up from the archive, or be cloned.",
						id, member->given_up, id);
	}
	return note;
}

/* ----------
 * The slot
 * ----------
 */

static void
create_slot(void *argument)
{
	/*
	 * Never take the last free slot, because pg_basebackup needs one, also
	 * when another node clones this server.
	 */
	if (server_slot_count_free() < 2)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("fewer than two replication slots are free"),
				 errhint("Increase max_replication_slots.")));
	server_slot_create_unowned(WAL_SLOT_NAME);
}

static void
drop_slot(void *argument)
{
	if (server_slot_keep_wal(WAL_SLOT_NAME, InvalidXLogRecPtr))
		server_slot_drop(WAL_SLOT_NAME);
}

/*
 * Runs an action on the replication slot by which pg_leader keeps WAL, catches its error, and returns
 * whether it has succeeded.  Only the first failure in a row is logged.  Neither a full disk nor a
 * lack of slots may end the failover worker, without which there is no failover.
 */
static bool
attempt(void (*action) (void *argument), const char *verb)
{
	static bool has_failed_before = false;
	const ErrorData *error = server_slot_attempt(action, NULL);

	if (error != NULL && !has_failed_before)
		ereport(WARNING,
				(errmsg("could not %s replication slot \"%s\": %s", verb, WAL_SLOT_NAME, error->message),
				 errdetail("The slot keeps WAL for the other nodes and for the archive."),
				 error->hint != NULL ? errhint("%s", error->hint) : 0));
	has_failed_before = error != NULL;
	return error == NULL;
}

/*
 * Keeps the WAL from the given position on, which may be lower than the previous one, and creates
 * pg_leader's replication slot for that if need be.  InvalidXLogRecPtr drops the slot.  Returns false
 * if the slot could not be created or dropped.  Call this only after replay has begun.
 */
static bool
set_slot(XLogRecPtr position)
{
	if (XLogRecPtrIsInvalid(position))
		return attempt(drop_slot, "drop");
	return server_slot_keep_wal(WAL_SLOT_NAME, position) ||
		(attempt(create_slot, "create") && server_slot_keep_wal(WAL_SLOT_NAME, position));
}

/* ----------
 * Beyond the slot
 * ----------
 */

/* The handler of KEEP_SIGNAL, which every process inherits from the postmaster. */
static void
take_wal_keep_size(int signal_number)
{
	if (MyBackendType == B_CHECKPOINTER)
		setting_hook_raise_wal_keep_size((int) pg_atomic_read_u32(&shared_state->failover.wal_keep_mb));
}

void
wal_retention_install(void)
{
	setting_hook_divert_wal_keep_size();
	signal_hook_replace(KEEP_SIGNAL, take_wal_keep_size, SA_RESTART);
}

/*
 * Has checkpoints keep at least so many megabytes of WAL, even if wal_keep_size is less; 0 ends that.  Unlike a
 * replication slot, this is not limited by max_slot_wal_keep_size.
 *
 * Only the checkpointer removes WAL, at the end of a checkpoint.  It may not reload its configuration during one,
 * and does not while that has errors, so it gets the value by a signal of its own.
 */
static void
raise_wal_keep_size(int megabytes)
{
	uint32		former = pg_atomic_exchange_u32(&shared_state->failover.wal_keep_mb, (uint32) megabytes);
	pid_t		checkpointer = process_table_checkpointer();

	if ((megabytes != 0 || former != 0) && checkpointer != 0)
		(void) kill(checkpointer, KEEP_SIGNAL);
}

/* ----------
 * Each look
 * ----------
 */

/*
 * Computes the oldest segment that the archive or any member needs, within the limits of disk space
 * and settings.  Moves pg_leader's replication slot there, and reports any problem in the node's
 * status note.
 */
static void
keep_wal(bool is_primary)
{
	Wal			wal = read_wal(is_primary);
	const RetentionFacts *facts = collect_facts(&wal, is_primary);
	Retention	kept = retention_rules_decide(facts);
	uint64		segments = kept.size_without_slot;
	const char *note = "";

	first_allowed = Max(wal.by_space, wal.by_slot_limit);
	if (kept.slot == NO_SEGMENT)
		(void) set_slot(InvalidXLogRecPtr);
	else if (!set_slot(kept.slot * wal_segment_size))
		note = "It keeps no WAL for other nodes beyond wal_keep_size, because it has no replication slot: "
			"the server log says why.";
	else
	{
		segments = kept.size_with_slot;
		if (facts->keeps_for_members && is_primary)
			note = report_members(&wal, Min(kept.slot, kept.for_commits));
	}
	raise_wal_keep_size((int) Min(segments * (wal_segment_size / BYTES_PER_MB), PG_INT32_MAX));
	failover_note_set(NOTE_KEPT_WAL, note);
}

long
wal_retention_watch(void)
{
	static uint64 due_ns = 0;
	static bool was_between = false;
	bool		is_between;
	uint64		now_ns = clock_now_ns();
	bool		is_primary = !RecoveryInProgress();
	bool		is_stranded = pg_atomic_read_u32(&shared_state->failover.stranding) != STRANDED_NOT;

	/*
	 * Replay has not begun, so the startup process may not have loaded the
	 * replication slots yet.
	 */
	if (XLogRecPtrIsInvalid(GetXLogReplayRecPtr(NULL)))
		return HURRY_INTERVAL_MS;

	/*
	 * Look at once when a promotion begins, which is before this worker asks
	 * PostgreSQL for it, and so before its first checkpoint.  Then do nothing
	 * while the server is between two roles, so as not to delay it.
	 */
	is_between = is_primary ? !lifecycle_has(GATE_OPEN) && !is_stranded :
		lifecycle_has(GATE_POSITION) && !lifecycle_has(GATE_RECEIVE);
	if (is_between && was_between)
		return LOOK_INTERVAL_MS;
	if (now_ns >= due_ns || is_between != was_between)
	{
		was_between = is_between;
		keep_wal(is_primary);
		due_ns = clock_next_multiple_ns(now_ns, LOOK_INTERVAL_MS * CLOCK_NS_PER_MS);
	}
	return (long) ((due_ns - now_ns) / CLOCK_NS_PER_MS) + 1;
}

XLogSegNo
wal_retention_keep_unarchived(XLogSegNo segment)
{
	unarchived = segment;
	return Max(segment, first_allowed);
}
