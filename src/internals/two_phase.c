/*-------------------------------------------------------------------------
 *
 * two_phase.c
 *		Makes recovery take a prepared transaction from its WAL record, and not from a leftover file.
 *
 * After a rewind, a clone, or a crash during a checkpoint, pg_twophase can have the file of a transaction that is
 * younger than the checkpoint where recovery begins.  PostgreSQL means to remove such a file, and to take the
 * transaction from its PREPARE record.  From 17 on, the file's name has an epoch, which PostgreSQL guesses wrong for
 * a future transaction ID (as of 18.6).  The file stays, and the record is then skipped because there is a file.  Once
 * promoted, the server would not have the transaction.
 *
 * Runs in the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/transam.h"
#include "access/twophase.h"
#include "access/xact.h"
#include "internals/redo_hook.h"
#include "internals/two_phase.h"
#include "storage/fd.h"
#include "storage/lwlock.h"

#if PG_VERSION_NUM >= 170000

/*
 * Before a PREPARE record is replayed, removes the file of its transaction, if there is one.  Nothing is lost by
 * that: the record has all that the file has, and is replayed again after a crash until a restartpoint has rewritten
 * the file.
 */
static void
remove_state_file(XLogReaderState *record)
{
	TransactionId xid = ((const xl_xact_prepare *) XLogRecGetData(record))->xid;

	/* Replay has already advanced the next transaction ID past this one. */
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

#endif

void
two_phase_install(void)
{
#if PG_VERSION_NUM >= 170000
	redo_hook_before(REDO_PREPARE, remove_state_file);
#endif
}
