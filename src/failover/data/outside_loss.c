/*-------------------------------------------------------------------------
 *
 * outside_loss.c
 *		Finds out what a rejoin would discard that the cluster has not written.
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "failover/data/outside_loss.h"
#include "failover/wal/wal_scan.h"
#include "miscadmin.h"

/*
 * Scans the WAL between two positions, of which the second may be ORIGIN_ALL_WAL.  Notes in *outside if that WAL
 * is known to go on where the scan has ended, or may do so.
 */
static WalScan
scan_outside(List *history, XLogRecPtr from, XLogRecPtr to, OutsideLoss *outside)
{
	bool		is_sound;		/* checked when the record was made */
	ControlFileData *control = get_controlfile(DataDir, &is_sound);
	WalScan		scan = wal_scan_records(history, from, to);
	XLogRecPtr	known_end = to != ORIGIN_ALL_WAL ? to : Max(control->checkPoint + 1, control->minRecoveryPoint);

	outside->has_failed |= scan.has_failed;
	outside->is_uncertain |= !scan.has_failed && scan.end < known_end;
	return scan;
}

/* Returns the number of commits that the writer of foreign data has made. */
static uint64
count_foreign_commits(const RejoinLoss *loss, const OriginRecord *record, OutsideLoss *outside)
{
	XLogRecPtr	begin = ((const TimeLineHistoryEntry *) linitial(loss->history))->begin;
	XLogRecPtr	from;

	/* The WAL is gone, or nothing shows which of it is foreign. */
	if (record->origin == ORIGIN_RESET || record->origin == ORIGIN_PREDATES ||
		record->own_checkpoint == ORIGIN_UNTRACEABLE ||
		(record->origin == ORIGIN_MISMATCH && record->own_checkpoint == InvalidXLogRecPtr))
	{
		outside->is_uncertain = true;
		return 0;
	}

	/*
	 * The cluster may have begun a timeline with the same number at the same
	 * position, and the histories then hide the fork.
	 */
	if (record->origin == ORIGIN_PROMOTED || record->origin == ORIGIN_TIMELINE)
		return scan_outside(loss->history, Min(loss->fork, begin), ORIGIN_ALL_WAL, outside).commits;

	/*
	 * Without a new timeline, a server accepts writes only after a shutdown
	 * checkpoint, after which no leader writes anything.
	 */
	from = scan_outside(loss->history, Max(record->own_checkpoint, begin), ORIGIN_ALL_WAL, outside).shutdown_end;
	if (from == InvalidXLogRecPtr)
		return 0;
	return scan_outside(loss->history, from, ORIGIN_ALL_WAL, outside).commits;
}

OutsideLoss
outside_loss_assess(const RejoinLoss *loss, const OriginRecord *record)
{
	OutsideLoss outside = {.is_unclaimed = record->joined == 0};
	uint64		adopted = 0;
	uint64		foreign = 0;

	if (outside.is_unclaimed)
		return outside;
	if (loss->fork < record->adopted_end)
		adopted = scan_outside(loss->history, loss->fork, record->adopted_end, &outside).commits;
	if (origin_rules_is_foreign(record->origin))
		foreign = count_foreign_commits(loss, record, &outside);

	/* The two ranges of WAL can overlap. */
	outside.commits = Max(adopted, foreign);
	return outside;
}
