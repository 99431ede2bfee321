/*-------------------------------------------------------------------------
 *
 * redo_hook.c
 *		Calls pg_leader for the WAL records of certain kinds that recovery replays.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "access/xlogutils.h"
#include "catalog/pg_control.h"
#include "commands/dbcommands_xlog.h"
#include "commands/tablespace.h"
#include "internals/callback_list.h"
#include "internals/expectation.h"
#include "internals/log_hook.h"
#include "internals/redo_hook.h"
#include "internals/server_slot.h"
#include "miscadmin.h"
#include "replication/message.h"

/* How a record of one kind is recognized. */
typedef struct RecordType
{
	RedoKind	kind;
	RmgrId		manager;
	uint8		mask;			/* the bits of xl_info that name an operation */
	uint8		operation;
	const char *name;			/* as pg_waldump shows it */
} RecordType;

static const RecordType record_types[] = {
	{REDO_CHECKPOINT, RM_XLOG_ID, XLR_RMGR_INFO_MASK, XLOG_CHECKPOINT_ONLINE, "CHECKPOINT_ONLINE"},
	{REDO_CHECKPOINT, RM_XLOG_ID, XLR_RMGR_INFO_MASK, XLOG_CHECKPOINT_SHUTDOWN, "CHECKPOINT_SHUTDOWN"},
	{REDO_PARAMETER_CHANGE, RM_XLOG_ID, XLR_RMGR_INFO_MASK, XLOG_PARAMETER_CHANGE, "PARAMETER_CHANGE"},
#if PG_VERSION_NUM >= 190000
	{REDO_DECODING_STATUS, RM_XLOG_ID, XLR_RMGR_INFO_MASK, XLOG_LOGICAL_DECODING_STATUS_CHANGE,
	"LOGICAL_DECODING_STATUS_CHANGE"},
#endif
	{REDO_PREPARE, RM_XACT_ID, XLOG_XACT_OPMASK, XLOG_XACT_PREPARE, "PREPARE"},
	{REDO_LOGICAL_MESSAGE, RM_LOGICALMSG_ID, XLR_RMGR_INFO_MASK, XLOG_LOGICAL_MESSAGE, "MESSAGE"},
	{REDO_CREATE_TABLESPACE, RM_TBLSPC_ID, XLR_RMGR_INFO_MASK, XLOG_TBLSPC_CREATE, "CREATE"},
	{REDO_DROP_DATABASE, RM_DBASE_ID, XLR_RMGR_INFO_MASK, XLOG_DBASE_DROP, "DROP"}
};

typedef CALLBACK_LIST(RedoCallback)
RedoCallbackList;

typedef struct RedoCallbacks
{
	RedoCallbackList before;
	RedoSubstitute substitute;	/* NULL: PostgreSQL replays the record */
	RedoCallbackList after;
} RedoCallbacks;

static RedoCallbacks callbacks[REDO_KINDS];

/*
 * PostgreSQL's own redo function of each resource manager that is intercepted;
 * NULL for the others.
 */
static RedoCallback server_redo[RM_N_BUILTIN_IDS];

/* ----------
 * Records
 * ----------
 */

/* Returns the callbacks for the kind of this record, or NULL if it is of none of the kinds in record_types. */
static const RedoCallbacks *
callbacks_for(XLogReaderState *record)
{
	for (int i = 0; i < lengthof(record_types); i++)
	{
		const RecordType *type = &record_types[i];

		if (XLogRecGetRmid(record) == type->manager && (XLogRecGetInfo(record) & type->mask) == type->operation)
			return &callbacks[type->kind];
	}
	return NULL;
}

/*
 * Replaces the redo function of each intercepted resource manager: replays the
 * record, with the callbacks for its kind.
 */
static void
redo_record(XLogReaderState *record)
{
	const RedoCallbacks *of_kind = callbacks_for(record);

	if (of_kind == NULL)
	{
		server_redo[XLogRecGetRmid(record)] (record);
		return;
	}
	for (int i = 0; i < of_kind->before.count; i++)
		of_kind->before.items[i] (record);
	if (of_kind->substitute == NULL || !of_kind->substitute(record))
		server_redo[XLogRecGetRmid(record)] (record);
	for (int i = 0; i < of_kind->after.count; i++)
		of_kind->after.items[i] (record);
}

/* Returns a resource manager's entry of RmgrTable, after a check that the entries are where this build expects them. */
static RmgrData *
entry_of(RmgrId manager)
{
	expectation_check(RmgrTable[RM_XACT_ID].rm_identify == xact_identify,
					  "the entries of RmgrTable have the size that the headers declare");
	return &RmgrTable[manager];
}

/*
 * Routes the records of that kind through redo_record(), and returns their callbacks.  The server has to know each
 * type of these records by the expected name, or a callback would take another record for it.
 */
static RedoCallbacks *
intercept(RedoKind kind)
{
	for (int i = 0; i < lengthof(record_types); i++)
	{
		const RecordType *type = &record_types[i];
		RmgrData   *entry;
		const char *name;

		if (type->kind != kind)
			continue;
		entry = entry_of(type->manager);
		name = entry->rm_identify(type->operation);
		expectation_check(name != NULL && strcmp(name, type->name) == 0,
						  "the types of WAL records have the numbers that the headers declare");
		if (server_redo[type->manager] == NULL)
		{
			server_redo[type->manager] = entry->rm_redo;
			entry->rm_redo = redo_record;
		}
	}
	return &callbacks[kind];
}

void
redo_hook_before(RedoKind kind, RedoCallback callback)
{
	RedoCallbacks *of_kind = intercept(kind);

	callback_list_add(of_kind->before, callback);
}

void
redo_hook_after(RedoKind kind, RedoCallback callback)
{
	RedoCallbacks *of_kind = intercept(kind);

	callback_list_add(of_kind->after, callback);
}

void
redo_hook_instead(RedoKind kind, RedoSubstitute substitute)
{
	RedoCallbacks *of_kind = intercept(kind);

	if (of_kind->substitute != NULL)
		elog(FATAL, "WAL records of kind %d already have a substitute", (int) kind);
	of_kind->substitute = substitute;
}

/*
 * Replays a change of the primary's max_connections and related limits without comparing them with this
 * server's.  PostgreSQL makes that comparison only on a hot standby, so hot_standby is off for this one record.
 */
static bool
redo_without_comparison(XLogReaderState *record)
{
	bool		is_hot_standby = EnableHotStandby;

	EnableHotStandby = false;
	server_redo[RM_XLOG_ID] (record);
	EnableHotStandby = is_hot_standby;
	return true;
}

void
redo_hook_accept_higher_limits(void)
{
	redo_hook_instead(REDO_PARAMETER_CHANGE, redo_without_comparison);
}

#if PG_VERSION_NUM >= 190000
/*
 * Are there valid logical slots, and do they all begin at or after "end"?  A new copy of a slot is first saved without
 * a restart_lsn.
 */
static bool
has_only_later_slots(XLogRecPtr end)
{
	ServerSlots slots = server_slot_read_all();
	bool		has_earlier = false;
	bool		has_later = false;

	for (int i = 0; i < slots.count; i++)
	{
		const ServerSlot *slot = &slots.items[i];

		if (!OidIsValid(slot->database) || slot->invalidated != 0)
			continue;
		if ((XLogRecPtrIsInvalid(slot->restart_lsn) ? slot->confirmed_flush : slot->restart_lsn) < end)
			has_earlier = true;
		else
			has_later = true;
	}
	pfree(slots.items);
	return has_later && !has_earlier;
}

/*
 * Replays a change of logical decoding as crash recovery does, which invalidates no slot, if all slots are younger than
 * the change.  Any older one was invalidated when the record was first replayed.
 */
static bool
redo_without_invalidation(XLogReaderState *record)
{
	HotStandbyState state = standbyState;

	if (!has_only_later_slots(record->EndRecPtr))
		return false;
	standbyState = STANDBY_DISABLED;
	server_redo[RM_XLOG_ID] (record);
	standbyState = state;
	return true;
}
#endif

void
redo_hook_spare_later_slots(void)
{
#if PG_VERSION_NUM >= 190000
	redo_hook_instead(REDO_DECODING_STATUS, redo_without_invalidation);
#endif
}

/* ----------
 * The start and the end of replay
 *
 * Recovery calls rm_startup of each resource manager before replay, and rm_cleanup after it, in the order of their IDs.
 * pg_leader's callbacks run when the built-in managers are ready, and before these are cleaned up.  If no record
 * follows the checkpoint, recovery calls neither, and only a message marks its end.
 * ----------
 */

static CALLBACK_LIST(RecoveryCallback) start_callbacks;
static CALLBACK_LIST(RecoveryCallback) end_callbacks;
static CALLBACK_LIST(RecoveryCallback) promotion_callbacks;
static RecoveryCallback server_startup = NULL;
static RecoveryCallback server_cleanup = NULL;

static void
start_replay(void)
{
	if (server_startup != NULL)
		server_startup();
	for (int i = 0; i < start_callbacks.count; i++)
		start_callbacks.items[i] ();
}

static void
run_end_callbacks(void)
{
	for (int i = 0; i < end_callbacks.count; i++)
		end_callbacks.items[i] ();
}

static void
end_replay(void)
{
	run_end_callbacks();
	if (server_cleanup != NULL)
		server_cleanup();
}

static void
observe_end_without_replay(const ErrorData *message)
{
	if (AmStartupProcess() && message->message_id != NULL && strcmp(message->message_id, "redo is not required") == 0)
		run_end_callbacks();
}

static void
observe_promotion(const ErrorData *message)
{
	if (!AmStartupProcess() || message->message_id == NULL ||
		strcmp(message->message_id, "archive recovery complete") != 0)
		return;
	for (int i = 0; i < promotion_callbacks.count; i++)
		promotion_callbacks.items[i] ();
}

void
redo_hook_at_start(RecoveryCallback callback)
{
	if (start_callbacks.count == 0)
	{
		RmgrData   *entry = entry_of(RM_LOGICALMSG_ID);

		server_startup = entry->rm_startup;
		entry->rm_startup = start_replay;
	}
	callback_list_add(start_callbacks, callback);
}

void
redo_hook_at_end(RecoveryCallback callback)
{
	if (end_callbacks.count == 0)
	{
		RmgrData   *entry = entry_of(RM_XLOG_ID);

		server_cleanup = entry->rm_cleanup;
		entry->rm_cleanup = end_replay;
		log_hook_add_observer(observe_end_without_replay);
	}
	callback_list_add(end_callbacks, callback);
}

void
redo_hook_at_promotion(RecoveryCallback callback)
{
	if (promotion_callbacks.count == 0)
		log_hook_add_observer(observe_promotion);
	callback_list_add(promotion_callbacks, callback);
}

TimeLineID
redo_hook_target_timeline(void)
{
	return recoveryTargetTLI;
}

void
redo_hook_set_target_timeline(TimeLineID timeline)
{
	Assert(AmStartupProcess() && timeline <= recoveryTargetTLI);
	recoveryTargetTLI = timeline;
}
