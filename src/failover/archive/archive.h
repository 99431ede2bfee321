/*-------------------------------------------------------------------------
 *
 * archive.h
 *		Keeps the archive complete across changes of the primary.
 *
 * PostgreSQL leaves a timeline's files to its own primary, which may be gone.  Here the next
 * primary takes over, so that neither a failover nor a switchover waits for the archiver.  A
 * segment counts as archived only when some node's archive_command or archive_library has
 * accepted it, or restore_command has returned an equal file.
 *
 * On the primary, the failover worker writes into the WAL which files are archived
 * (archive_progress.h).  On a standby, the startup process replays these reports, and the
 * failover worker keeps the remaining segments, up to a limit (wal_retention.h).  A clone, which
 * never had them, fetches them from the leader in a child of that worker.
 *
 * After a promotion, the failover worker hands the inherited files to PostgreSQL's archiver.
 * The former primary may have archived some since its last report, and the archive may refuse
 * them; such a file must not hold up the others (archive_retry.h).  History files are offered in
 * an order that never makes a restore end at a comment.
 *
 * If the backlog has exceeded the limit, the new primary lacks some segments.  It reports them
 * as its *gap*.  So at each start and before a rejoin, the postmaster puts the segments that the
 * server has not archived out of harm's way, and the startup process releases them when a
 * successor's report shows that it has them.  Those of the gap are archived by a child of their
 * holder's failover worker (archive_held.h), which tells the primary in the acknowledgements of
 * heartbeats.
 *
 * In the other direction, recovery never runs restore_command (archive_restore.h).  Only the
 * walreceiver takes WAL for replay from the archive, and only what the leader has removed
 * (archive_fetch.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_H
#define PG_LEADER_ARCHIVE_H

/* Postmaster, in _PG_init(). */
extern void archive_install(void);

/* Postmaster, before recovery. */
extern void archive_prepare(void);

/*
 * Failover worker, in each turn.  Never waits for the archive.  Returns when to call
 * it again, in ms.
 */
extern long archive_watch(void);

/* Failover worker, before a primary closes: tell the standbys now what is archived. */
extern void archive_report(void);

#endif							/* PG_LEADER_ARCHIVE_H */
