/*-------------------------------------------------------------------------
 *
 * rejoin_loss.c
 *		What this server would lose if it took another server's data.
 *
 * Runs in the postmaster.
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

/* The postmaster has verified its checksum already. */
static ControlFileData *
read_control_file(void)
{
	bool		is_sound;

	return get_controlfile(DataDir, &is_sound);
}

/*
 * Returns whether this server has written or replayed WAL beyond the fork, or may have because the
 * WAL there cannot be read.  The control file shows that even if the WAL at the fork has been removed.
 */
static bool
has_passed(List *history, XLogRecPtr fork)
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

/* Up to where this server's WAL is known to be committed. */
static XLogRecPtr
committed_end(List *own, bool is_foreign, List *other,
			  const WalFork *fork)
{
	RaftPosition committed = progress_read_committed();
	const TimeLineHistoryEntry *entry = wal_history_find(own, (TimeLineID) committed.timeline);

	/* The position can outlive the data, if that is restored from a backup. */
	if (entry == NULL)
		return InvalidXLogRecPtr;

	/* Of two timelines with that number, the foreign one is this server's. */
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

	memset(loss, 0, sizeof(*loss));
	loss->history = wal_history_read(XLOGDIR, own_timeline);
	if (loss->history == NIL)
		loss->history = wal_history_parse(own_timeline, "");
	fork = wal_history_fork(loss->history, other);
	loss->fork = fork.lsn;
	loss->is_fork_unknown = fork.timeline == 0 || (is_foreign && fork.timeline == own_timeline);
	loss->has_own_wal = loss->is_fork_unknown;
	if (!has_passed(loss->history, fork.lsn))
		return;
	loss->has_own_wal = true;

	/*
	 * The position alone does not decide.  A quorum may have had the first
	 * part of a record, and the next timeline then begins before that record.
	 */
	committed = committed_end(loss->history, is_foreign, other, &fork);
	if (committed <= fork.lsn)
		return;
	scan = wal_scan_records(loss->history, fork.lsn, committed);
	loss->acknowledged = scan.commits;
	loss->is_acknowledged = scan.commits > 0 || scan.end < committed;
}
