/*-------------------------------------------------------------------------
 *
 * rejoin_loss.c
 *		Finds out what this server would lose if it took another server's data.
 *
 * Runs in the postmaster.
 *
 * progress_read_committed() is the last commit position that this node has counted as the primary, or heard
 * from one.  It is stored apart from the data, and may be too low, but never too high.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/wal/progress.h"
#include "failover/wal/wal_scan.h"
#include "miscadmin.h"

/* Returns the control file.  Its checksum is not checked here, as the postmaster has done that at its start. */
static ControlFileData *
read_control_file(void)
{
	bool		is_sound;

	return get_controlfile(DataDir, &is_sound);
}

/*
 * Returns whether this server has written or replayed WAL beyond "fork", where its history parts from
 * another server's, or may have because the WAL there cannot be read.  The control file shows that
 * even if the WAL at the fork has been removed.
 */
static bool
may_have_wal_beyond(List *history, XLogRecPtr fork)
{
	ControlFileData *control = read_control_file();
	WalScan		scan;

	if (fork == HISTORY_NO_END)
		return false;
	if (control->checkPoint >= fork || control->minRecoveryPoint > fork)
		return true;
	scan = wal_scan_records(history, fork, fork + 1);
	return scan.end > fork || scan.has_failed;
}

/*
 * Returns the position up to which this server's own WAL is known to be committed, or InvalidXLogRecPtr if the
 * recorded committed position does not refer to that WAL.
 */
static XLogRecPtr
committed_end(List *own, bool is_foreign, List *other,
			  const WalFork *fork)
{
	RaftPosition committed = progress_read_committed();
	const TimeLineHistoryEntry *entry = wal_history_find(own, (TimeLineID) committed.timeline);

	/*
	 * The recorded timeline is not in this server's history.  That happens if
	 * the data was restored from a backup, as the position is stored apart
	 * from it.
	 */
	if (entry == NULL)
		return InvalidXLogRecPtr;

	/*
	 * Data that was written outside the cluster ("foreign") can have a
	 * timeline of its own with the same number as one of the cluster's.  The
	 * recorded position then refers to the cluster's timeline, and not to
	 * this server's.
	 */
	if (is_foreign && entry->tli > fork->timeline && wal_history_find(other, entry->tli) != NULL)
		return InvalidXLogRecPtr;
	return Min(committed.lsn, wal_history_end(own, entry));
}

void
rejoin_loss_assess(TimeLineID own_timeline, bool is_foreign, List *other,
				   RejoinLoss *loss)
{
	WalFork		fork;
	XLogRecPtr	committed;
	WalScan		scan;

	Assert(!IsUnderPostmaster);
	memset(loss, 0, sizeof(*loss));
	loss->history = wal_history_read(XLOGDIR, own_timeline);
	if (loss->history == NIL)
		loss->history = wal_history_parse(own_timeline, "");
	fork = wal_history_fork(loss->history, other);
	loss->fork = fork.lsn;
	loss->is_fork_unknown = fork.timeline == 0 || (is_foreign && fork.timeline == own_timeline);
	loss->has_own_wal = loss->is_fork_unknown;
	if (!may_have_wal_beyond(loss->history, fork.lsn))
		return;
	loss->has_own_wal = true;

	/*
	 * Look for commits between the fork of the two histories and the position
	 * that is known to be committed.  That this position is beyond the fork
	 * is no loss by itself: a quorum may have had only the first part of a
	 * record, and the next timeline then begins before that record.
	 */
	committed = committed_end(loss->history, is_foreign, other, &fork);
	if (committed <= fork.lsn)
		return;
	scan = wal_scan_records(loss->history, fork.lsn, committed);
	loss->acknowledged = scan.commits;
	loss->is_acknowledged = scan.commits > 0 || scan.end < committed;
}
