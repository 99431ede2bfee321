/*-------------------------------------------------------------------------
 *
 * slot_sessions.c
 *		Checks the use of replication slots by sessions, and has a majority confirm their changes of slots.
 *
 * Runs in backends and walsenders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/timeline.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/server/dismissal.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_sessions.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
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
	slot_label_set_own(name);
}

/*
 * Refuses a new logical slot on a standby; "action" is the verb for the message.  PostgreSQL protects such a slot
 * across a restart only through primary_slot_name, which a member cannot have.
 */
static void
refuse_on_standby(const char *action)
{
	if (RecoveryInProgress())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot %s logical replication slot on a standby", action),
				 errdetail("A permanent slot would become invalid if the primary removed catalog rows"
						   " while this server restarts."),
				 errhint("Connect with target_session_attrs=read-write.  A slot on the primary survives"
						 " restarts and failovers.")));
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
	SlotLabel	label;

	/*
	 * No hook sees the arguments of a function or a replication command.  But
	 * a new slot has to decode a record before it becomes permanent, and an
	 * error drops it.
	 */
	if (server_slot_is_creating_logical())
		refuse_on_standby("create a permanent");
	if (index < 0 || (index == checked_index && GetCurrentStatementStartTimestamp() == checked_statement))
		return;
	(void) server_slot_read_own(&slot);
	name = NameStr(slot.name);
	label = slot_label_get(name);
	if (label == SLOT_COPY && RecoveryInProgress())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot use replication slot \"%s\" on a standby", name),
				 errdetail("It is a copy of the primary's slot."),
				 errhint("Connect with target_session_attrs=read-write.")));
	if (label == SLOT_COPY && OidIsValid(slot.database))
		await_mappings(name, slot.restart_lsn);
	if (label == SLOT_LEFT)
		check_left_slot(&slot);
	checked_index = index;
	checked_statement = GetCurrentStatementStartTimestamp();
}

/* ----------
 * Confirming a change
 * ----------
 */

/* Waits out a brief lapse of the lease, and returns whether this server accepts writes. */
static bool
await_lease(void)
{
	while (lifecycle_write_status() == WRITES_REFUSED)
	{
		if (!dismissal_lapse_is_brief())
			return false;
		look_later(WAIT_EVENT_SYNC_REP);
	}
	return true;
}

/*
 * Waits until a majority has the WAL up to "end".  Returns false if the server stops accepting writes
 * before that.
 */
static bool
await_majority(XLogRecPtr end)
{
	while (guc_commit_quorum && !walsenders_have_committed(end))
	{
		if (!await_lease())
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
	if (await_lease() && await_majority(slot_log_now()))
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
 *
 * The copying of a logical slot decodes nothing, so this is the only chance to refuse it on a standby, although it
 * is not known yet whether the new slot is to be permanent.
 */
static void
observe_function(Oid function)
{
	switch (function)
	{
		case F_PG_CREATE_PHYSICAL_REPLICATION_SLOT:
		case F_PG_CREATE_LOGICAL_REPLICATION_SLOT:
		case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME:
		case F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME_BOOL:
			pending_change = CHANGE_CREATE;
			break;
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME:
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL:
		case F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME:
			refuse_on_standby("copy a");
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

void
slot_sessions_install(void)
{
	session_hook_before_function(observe_function);
	session_hook_after_login(admit);
	RegisterXactCallback(end_transaction, NULL);
}
