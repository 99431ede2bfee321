/*-------------------------------------------------------------------------
 *
 * slots.c
 *		Replication slots that follow the primary: the entry points, and the checks in sessions that
 *		use slots.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/timeline.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slot_copies.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_table.h"
#include "failover/slots/slots.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/compat.h"
#include "internals/server_slot.h"
#include "internals/session_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/latch.h"
#include "utils/fmgroids.h"
#include "utils/wait_event.h"

static void slot_sessions_install(void);

/*
 * The interval at which the slots are logged.  After a crash of the primary, a consumer may get again
 * what it has confirmed within this time.
 */
#define LOOK_INTERVAL_MS	500

void
slots_install(void)
{
	slot_copies_install();
	slot_sessions_install();
}

void
slots_request(void)
{
	slot_store_request();
}

static void
note_primary(void *argument)
{
	slot_table_mark_former();
}

/*
 * Marks the slots of a former primary as such, by a file in each slot's directory, and initializes the shared
 * state for slots.  A failure to write the marks is only a warning, because a full disk must not keep the server
 * from starting.
 */
void
slots_prepare(void)
{
	const ErrorData *error = server_slot_attempt(note_primary, NULL);

	if (error != NULL)
		ereport(WARNING,
				(errmsg("could not mark the replication slots of this former primary: %s", error->message)));
	slot_store_prepare();
	slot_copies_prepare();
}

/*
 * Returns whether a slot of this primary holds more WAL than max_wal_size, while max_slot_wal_keep_size sets no
 * limit.  That deserves a warning because the slot's copies on the standbys hold as much, so the disks of all
 * nodes fill together.
 */
static bool
is_forgotten(const SlotEntry *entry)
{
	return guc_failover_slots && !RecoveryInProgress() && max_slot_wal_keep_size_mb < 0 &&
		entry->invalidated == 0 && !XLogRecPtrIsInvalid(entry->restart_lsn) &&
		entry->restart_lsn + (uint64) max_wal_size_mb * 1024 * 1024 < GetFlushRecPtr(NULL);
}

/*
 * Looks for inactive slots that need the operator's attention.  "argument" points to a string pointer,
 * which is set to a sentence about one of them, if there is any.
 */
static void
find_unused_slots(void *argument)
{
	const char **sentence = argument;
	SlotList	list = slot_table_read();

	for (int i = 0; i < list.count; i++)
	{
		const char *name = NameStr(list.slots[i].entry.name);

		if (slot_table_is_active(name))
			continue;
		if (slot_table_is_left(name))
		{
			*sentence = psprintf("Replication slot \"%s\" was left here when another node became the primary,"
								 " and may hold WAL: drop it.",
								 name);
			return;
		}
		if (!guc_failover_slots && RecoveryInProgress() && slot_table_get_mark(name) == SLOT_COPY)
			*sentence = "After a failover to this node, replication slots would no longer be copied:"
				" turn on pg_leader.failover_slots here, too.";
		if (is_forgotten(&list.slots[i].entry))
			*sentence = psprintf("Inactive replication slot \"%s\" holds more WAL than max_wal_size on every node:"
								 " drop it, or set max_slot_wal_keep_size.",
								 name);
	}
}

/*
 * Drops the slots that PostgreSQL's sync_replication_slots has created on this standby before it became a
 * member.  Nothing advances them any more, so they would hold up vacuum on the primary, and their names would
 * conflict with pg_leader's copies of the primary's slots.  PostgreSQL lets no user drop them.
 */
static void
drop_synced_slots(void *argument)
{
	SlotList	list = slot_table_read();

	for (int i = 0; i < list.count; i++)
	{
		const char *name = NameStr(list.slots[i].entry.name);

		if (!slot_table_is_synced(name) || slot_table_get_mark(name) != SLOT_OWN)
			continue;
		slot_table_drop(name);
		ereport(LOG,
				(errmsg("dropped replication slot \"%s\", which sync_replication_slots had made", name),
				 errhint("In a cluster, pg_leader.failover_slots copies the primary's slots.")));
	}
}

/*
 * Sets the node's status note on that topic to "sentence", or clears it if that is empty.  The sentence is also
 * logged, but only when it changes.
 */
static void
report(NoteTopic topic, FindingCode code, const char *sentence)
{
	PostedNote	note = {code, sentence};
	char		former[SHARED_NOTE_SIZE];

	failover_note_get(topic, former);
	if (strncmp(former, sentence, sizeof(former) - 1) == 0)
		return;
	failover_note_post(topic, note);
	if (sentence[0] != '\0')
		ereport(WARNING,
				(errmsg("replication slots of this server need attention"),
				 errdetail_internal("%s", sentence)));
}

void
slots_settle(void)
{
	bool		is_standby = RecoveryInProgress();
	const char *problem;
	const char *unused = "";

	if (is_standby)
		(void) server_slot_attempt(drop_synced_slots, NULL);
	problem = is_standby ? slot_copies_check() : slot_log_changes();
	report(NOTE_SLOT_COPIES, is_standby ? FINDING_SLOT_NOT_COPIED : FINDING_SLOTS_NOT_LOGGED, problem);
	peer_status_set_lack(&shared_state->failover.status_table, guc_node_id, LACKS_SLOT_COPY,
						 is_standby && problem[0] != '\0');
	(void) server_slot_attempt(find_unused_slots, &unused);
	report(NOTE_UNUSED_SLOTS, FINDING_SLOT_UNUSED, unused);
}

long
slots_watch(void)
{
	static uint64 due_ns = 0;
	uint64		now_ns = clock_now_ns();

	/*
	 * Do nothing on a standby whose startup process has not loaded the slots
	 * yet, or that is being promoted.  Nor on a primary that does not accept
	 * writes, since its WAL must not grow then.
	 */
	if (RecoveryInProgress() ?
		XLogRecPtrIsInvalid(GetXLogReplayRecPtr(NULL)) || !lifecycle_has(GATE_RECEIVE) :
		lifecycle_write_status() != WRITES_TAKEN)
		return LOOK_INTERVAL_MS;
	if (now_ns >= due_ns)
	{
		slots_settle();
		due_ns = clock_next_multiple_ns(now_ns, LOOK_INTERVAL_MS * CLOCK_NS_PER_MS);
	}
	return (long) ((due_ns - now_ns) / CLOCK_NS_PER_MS) + 1;
}

/* ----------
 * What sessions do about replication slots
 * ----------
 */

#define SESSION_LOOK_MS		2

/*
 * A consumer waits this long for the files of its slot to be checked.  Then it gets an error, and may
 * try again.
 */
#define CHECK_WAIT_NS			(30 * CLOCK_NS_PER_S)

/* The type bytes of the protocol messages that a walsender sends. */
#define ROW_DESCRIPTION			'T'
#define COMMAND_COMPLETE		'C'
#define COPY_BOTH_RESPONSE		'W'

/*
 * The kind of change of a slot that a majority has to confirm.  If there are several, the highest
 * value counts.
 */
typedef enum SlotChange
{
	CHANGE_NONE,
	CHANGE_DROP,
	CHANGE_CREATE				/* a slot was created or altered */
} SlotChange;

/*
 * The change of slots that SQL functions have made in this transaction, to be confirmed at its commit.
 */
static SlotChange pending_change = CHANGE_NONE;

/* ----------
 * Using a slot
 * ----------
 */

/*
 * Warns about the use of a slot that was left on a former primary.  A logical one is refused instead, unless recovery
 * would have invalidated it when it removed the catalog rows that the slot needs.
 */
static void
check_left_slot(const ServerSlot *slot)
{
	const char *name = NameStr(slot->name);
	bool		is_unsafe = !COMPAT_RECOVERY_INVALIDATES_SLOTS && OidIsValid(slot->database);

	ereport(is_unsafe ? ERROR : WARNING,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("replication slot \"%s\" was left on this server when another node became the primary", name),
			 is_unsafe ? errdetail("The catalog rows that it needs may have been removed.") :
			 errdetail("It has not followed what its consumer has received from other nodes."),
			 is_unsafe ? errhint("Drop the slot and initialize its consumer again."
								 "  With pg_leader.failover_slots, slots follow the primary.") :
			 errhint("With pg_leader.failover_slots, slots follow the primary.")));
	slot_table_mark_own(name);
}

/* Sleeps for SESSION_LOOK_MS or until the latch is set, and processes interrupts. */
static void
look_later(uint32 wait_event)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, SESSION_LOOK_MS, wait_event);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

static bool
may_have_segment_at(XLogRecPtr position)
{
	XLogSegNo	segment = position / wal_segment_size;
	TimeLineID	timeline = wal_files_timeline(readTimeLineHistory(GetWALInsertionTimeLine()), segment);
	char		path[MAXPGPATH];

	XLogFilePath(path, timeline, segment, wal_segment_size);
	return wal_files_may_be_segment(path, segment, GetSystemIdentifier());
}

/*
 * Waits until slot_wal.c has checked the logical rewrite mapping files of a logical slot that was copied from a
 * former primary, and whose restart_lsn is "begin".  Raises an error if that takes too long.  An unchecked copy
 * may lack such files, and decoding would then read the wrong catalog rows without an error.  There is no wait
 * if the slot's first segment is missing: that segment is installed after the mapping files, and without it
 * decoding fails by itself.
 */
static void
await_mappings(const char *name, XLogRecPtr begin)
{
	uint64		deadline_ns = clock_now_ns() + CHECK_WAIT_NS;

	if (begin >= pg_atomic_read_u64(&slot_store->mapped_from) || !may_have_segment_at(begin))
		return;
	while (begin < pg_atomic_read_u64(&slot_store->mapped_from))
	{
		if (clock_now_ns() > deadline_ns)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("replication slot \"%s\" is not ready yet", name),
					 errdetail("This server has not finished checking the files that the slot needs."),
					 errhint("See the note in pg_leader_status, and try again.")));
		look_later(PG_WAIT_EXTENSION);
	}
}

void
slot_sessions_check_use(void)
{
	static int	checked_index = -1;
	static TimestampTz checked_statement = 0;
	int			index = server_slot_own_index();
	ServerSlot	slot;
	const char *name;
	SlotMark	mark;

	if (index < 0 || (index == checked_index && GetCurrentStatementStartTimestamp() == checked_statement))
		return;
	(void) server_slot_read_own(&slot);
	name = NameStr(slot.name);
	mark = slot_table_get_mark(name);
	if (mark == SLOT_COPY && RecoveryInProgress())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot use replication slot \"%s\" on a standby", name),
				 errdetail("It is a copy of the primary's slot."),
				 errhint("Connect with target_session_attrs=read-write.")));
	if (mark == SLOT_COPY && OidIsValid(slot.database))
		await_mappings(name, slot.restart_lsn);
	if (mark == SLOT_LEFT)
		check_left_slot(&slot);
	checked_index = index;
	checked_statement = GetCurrentStatementStartTimestamp();
}

/* ----------
 * Confirming a change
 * ----------
 */

/*
 * Waits until a majority has the WAL up to "end".  Returns false if the server stops accepting writes
 * before that.
 */
static bool
await_majority(XLogRecPtr end)
{
	while (guc_commit_quorum && !walsenders_have_committed(end))
	{
		if (lifecycle_write_status() == WRITES_REFUSED)
			return false;
		look_later(WAIT_EVENT_SYNC_REP);
	}
	return true;
}

/*
 * Writes the list of slots to WAL after this session has changed a slot, and waits until a majority
 * has it.  If the server does not accept writes, that is an error, but for a drop only a warning: an
 * operator may be dropping a slot to rescue a primary that has no standby.
 */
static void
confirm(SlotChange change)
{
	if (change == CHANGE_NONE || !guc_failover_slots || RecoveryInProgress())
		return;
	if (lifecycle_write_status() != WRITES_REFUSED && await_majority(slot_log_now()))
		return;
	ereport(change == CHANGE_DROP ? WARNING : ERROR,
			(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
			 errmsg("could not replicate the change of a replication slot because this server does not hold the lease"),
			 errdetail("The change was made on this server, but a failover may undo it."),
			 errhint("Connect to the primary and check pg_replication_slots.")));
}

/* ----------
 * SQL functions
 * ----------
 */

/*
 * Before a function is executed: notes whether it creates or drops a replication slot, which a majority then has
 * to confirm at the end of the transaction.
 */
static void
note_function(Oid function)
{
	switch (function)
	{
		case F_PG_CREATE_PHYSICAL_REPLICATION_SLOT:
		case F_PG_CREATE_LOGICAL_REPLICATION_SLOT:
		case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME:
		case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME_BOOL:
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME:
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL:
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME:
			pending_change = CHANGE_CREATE;
			break;
		case F_PG_DROP_REPLICATION_SLOT:
			pending_change = Max(pending_change, CHANGE_DROP);
			break;
		default:
			break;
	}
}

/*
 * A transaction callback: before a commit or prepare, has a majority confirm the transaction's changes
 * of slots.  After an abort the session does nothing, and the failover worker logs the change later.
 */
static void
end_transaction(XactEvent event, void *arg)
{
	SlotChange	change = pending_change;

	pending_change = CHANGE_NONE;
	if (event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE)
		confirm(change);
}

/* ----------
 * Replication commands
 * ----------
 */

/*
 * Returns the change of a slot that a majority has to confirm before a walsender sends this protocol message.
 * Replication commands have no hook, so they are recognized by their responses.  A temporary slot needs no
 * confirmation, since a clone needs such a slot while its primary has no standby.
 */
static SlotChange
change_before(char type, const char *message)
{
	static bool is_persistent = false;
	ServerSlot	own;
	ServerSlot	hold;

	if (type == ROW_DESCRIPTION)
		is_persistent = server_slot_read_own(&own) && own.is_persistent;

	/*
	 * START_REPLICATION can turn on a slot's two_phase.  If a failover lost
	 * that change, a PREPARE would be sent twice.  But if the internal slot
	 * that keeps catalog rows for the standbys' copies of slots does not
	 * exist, there are no copies to update.
	 */
	if (type == COPY_BOTH_RESPONSE && server_slot_read_own(&own) && own.has_two_phase &&
		server_slot_find(SLOT_HOLD_NAME, &hold))
		return CHANGE_CREATE;
	if (type != COMMAND_COMPLETE)
		return CHANGE_NONE;
	if (strcmp(message, "DROP_REPLICATION_SLOT") == 0)
		return CHANGE_DROP;
	if (strcmp(message, "ALTER_REPLICATION_SLOT") == 0 ||
		(strcmp(message, "CREATE_REPLICATION_SLOT") == 0 && is_persistent))
		return CHANGE_CREATE;
	return CHANGE_NONE;
}

/*
 * Before a walsender sends a message: checks that the slot of a new stream may be used, and waits until a
 * majority has any change of a slot that the message would acknowledge.
 */
static void
check_answer(char type, const char *message)
{
	if (type == COPY_BOTH_RESPONSE)
		slot_sessions_check_use();
	confirm(change_before(type, message));
}

/* After a login: if this process is a walsender, has check_answer() see each message that it sends. */
static void
admit(void)
{
	if (am_walsender)
		client_output_before_message(check_answer);
}

/*
 * Installs the hooks by which sessions check and confirm their use of slots.  Called from _PG_init().
 */
static void
slot_sessions_install(void)
{
	session_hook_before_function(note_function);
	session_hook_after_login(admit);
	RegisterXactCallback(end_transaction, NULL);
}
