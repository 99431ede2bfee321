/*-------------------------------------------------------------------------
 *
 * leftovers.c
 *		Removes leftover files that would stop or mislead recovery.
 *
 * The first part runs in the postmaster, the second in the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/transam.h"
#include "access/twophase.h"
#include "access/xact.h"
#include "access/xlog_internal.h"
#include "failover/files/leftovers.h"
#include "replication/slot.h"
#include "storage/fd.h"
#include "storage/lwlock.h"

/* ----------
 * What a power failure can leave, and PostgreSQL cannot start with
 *
 * Nothing is synced, as each start does this again.
 * ----------
 */

/*
 * A slot's directory gets its name only with its file "state", and loses it before a
 * drop.  But recovery removes a temporary slot in place, and panics if it finds half
 * of that done.  Every node has such a slot.
 */
static void
remove_half_removed_slots(const char *slots)
{
	DIR		   *directory = AllocateDir(slots);
	const struct dirent *entry;

	while ((entry = ReadDirExtended(directory, slots, DEBUG1)) != NULL)
	{
		const char *path = psprintf("%s/%s", slots, entry->d_name);
		struct stat found;

		if (ReplicationSlotValidateName(entry->d_name, DEBUG5) &&
			lstat(path, &found) == 0 && S_ISDIR(found.st_mode) &&
			lstat(psprintf("%s/state", path), &found) != 0 && errno == ENOENT && rmtree(path, true))
			ereport(LOG,
					(errmsg("removed the directory of replication slot \"%s\", which had no state file",
							entry->d_name)));
	}
	FreeDir(directory);
}

void
leftovers_remove(const char *directory)
{
	remove_half_removed_slots(psprintf("%s/pg_replslot", directory));
}

/* ----------
 * The file of a prepared transaction
 *
 * After a rewind, a clone, or a crash during a checkpoint, pg_twophase can have the file
 * of a transaction that is younger than the checkpoint where recovery begins.  PostgreSQL
 * means to remove such a file, and to take the transaction from its PREPARE record.  From
 * 17 on the name has an epoch, which it guesses wrong for a future transaction ID (as of
 * 18.6).  The file stays, and the record is then skipped because there is a file.  As the
 * primary, the server would not have the transaction.
 * ----------
 */

#if PG_VERSION_NUM >= 170000

static void (*server_redo) (XLogReaderState *record);

/*
 * The record has all that the file has, and is replayed again after a crash, until a
 * restartpoint has rewritten the file.
 */
static void
remove_state_file(TransactionId xid)
{
	/* It is past the ID of the record that is being replayed. */
	FullTransactionId next = ReadNextFullTransactionId();
	uint32		epoch = EpochFromFullTransactionId(next);
	char		path[MAXPGPATH];

	if (xid > XidFromFullTransactionId(next))
		epoch--;
	snprintf(path, sizeof(path), "pg_twophase/%08X%08X", epoch, xid);
	if (access(path, F_OK) != 0)
		return;

	/* If recovery has read the file, it must not have the transaction twice. */
	LWLockAcquire(TwoPhaseStateLock, LW_EXCLUSIVE);
	PrepareRedoRemove(xid, false);
	LWLockRelease(TwoPhaseStateLock);
	if (access(path, F_OK) == 0)
		(void) durable_unlink(path, ERROR);
}

static void
redo_transaction(XLogReaderState *record)
{
	if ((XLogRecGetInfo(record) & XLOG_XACT_OPMASK) == XLOG_XACT_PREPARE)
		remove_state_file(((const xl_xact_prepare *) XLogRecGetData(record))->xid);
	server_redo(record);
}

#endif

void
prepared_replay_install(void)
{
#if PG_VERSION_NUM >= 170000
	server_redo = RmgrTable[RM_XACT_ID].rm_redo;
	RmgrTable[RM_XACT_ID].rm_redo = redo_transaction;
#endif
}
