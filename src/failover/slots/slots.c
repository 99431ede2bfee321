/*-------------------------------------------------------------------------
 *
 * slots.c
 *		Replication slots that follow the primary: the entry points of the postmaster and the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/slots/slot_copies.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_sessions.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "failover/slots/slots.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "port/clock.h"
#include "shared/shared_state.h"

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
observe_primary(void *argument)
{
	slot_label_set_former();
}

/*
 * Labels the slots of a former primary as such, by a file in each slot's directory, and initializes the shared
 * state for slots.  A failure to write the labels is only a warning, because a full disk must not keep the server
 * from starting.
 */
void
slots_prepare(void)
{
	const ErrorData *error = server_slot_attempt(observe_primary, NULL);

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
		if (slot_label_is_left(name))
		{
			*sentence = psprintf("Replication slot \"%s\" was left here when another node became the primary,"
								 " and may hold WAL: drop it.",
								 name);
			return;
		}
		if (!guc_failover_slots && RecoveryInProgress() && slot_label_get(name) == SLOT_COPY)
			*sentence = "After a failover to this node, replication slots would no longer be copied:"
				" turn on pg_leader.failover_slots here, too.";
		if (is_forgotten(&list.slots[i].entry))
			*sentence = psprintf("Inactive replication slot \"%s\" holds more WAL than max_wal_size on every node:"
								 " drop it, or set max_slot_wal_keep_size, if its consumer can do without that WAL.",
								 name);
	}
}

/*
 * Drops the slots that PostgreSQL's sync_replication_slots has created on this standby before it became a
 * member.  Nothing advances them any more, so they would hold up vacuum on the primary, and their names would
 * conflict with pg_leader's copies of the primary's slots.  PostgreSQL lets no user drop them.
 *
 * The same goes for the slot of retain_dead_tuples on a former primary, unless it has become a copy.
 */
static void
drop_synced_slots(void *argument)
{
	SlotList	list = slot_table_read();

	for (int i = 0; i < list.count; i++)
	{
		const char *name = NameStr(list.slots[i].entry.name);

		if (server_slot_is_reserved(name) && slot_label_get(name) == SLOT_LEFT)
			slot_table_drop(name);
		if (!slot_table_is_synced(name) || slot_label_get(name) != SLOT_OWN)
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

static void
settle(bool is_last)
{
	bool		is_standby = RecoveryInProgress();
	const char *problem;
	const char *unused = "";

	if (is_standby)
		(void) server_slot_attempt(drop_synced_slots, NULL);
	problem = is_standby ? slot_copies_check() : slot_log_changes(is_last);
	report(NOTE_SLOT_COPIES, is_standby ? FINDING_SLOT_NOT_COPIED : FINDING_SLOTS_NOT_LOGGED, problem);
	peer_status_set_lack(&shared_state->failover.status_table, guc_node_id, LACKS_SLOT_COPY,
						 is_standby && problem[0] != '\0');
	(void) server_slot_attempt(find_unused_slots, &unused);
	report(NOTE_UNUSED_SLOTS, FINDING_SLOT_UNUSED, unused);
}

void
slots_settle(void)
{
	settle(true);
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
		settle(false);
		due_ns = clock_next_multiple_ns(now_ns, LOOK_INTERVAL_MS * CLOCK_NS_PER_MS);
	}
	return (long) ((due_ns - now_ns) / CLOCK_NS_PER_MS) + 1;
}
