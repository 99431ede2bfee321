/*-------------------------------------------------------------------------
 *
 * archive.h
 *		Keeps the archive complete across changes of the primary.
 *
 * PostgreSQL leaves the archiving of a timeline's files to that timeline's primary, which may be gone.  Here
 * the next primary takes over, so that neither a failover nor a switchover waits for the archiver.  A segment
 * counts as archived only when some node's archive_command or archive_library has accepted it, or
 * an equal file has been fetched from the archive (archive_command.h).
 *
 * On the primary, the failover worker writes reports into the WAL that say which files are archived
 * (archive_progress.h).  On a standby, the startup process replays these reports (archive_replay.h), and the
 * failover worker keeps the remaining segments, up to a limit (wal_retention.h).  A clone, which never had
 * these segments, fetches them from the leader in a child of that worker (archive_backlog.h).
 *
 * After a promotion, the failover worker hands the inherited files to PostgreSQL's archiver.  The former
 * primary may have archived some of them since its last report, and the archive may refuse those; such a file
 * must not hold up the others (archive_retry.h).  The history file of a timeline that never existed is a
 * placeholder that has only a comment, and is called a *comment* here.  History files are archived in such an
 * order that a restore never ends at a comment (archive_inherit.h).
 *
 * If the backlog has exceeded the limit, the new primary lacks some segments.  It reports them as its *gap*
 * (archive_gap.h).  So at each start and before a rejoin, the postmaster *holds* the segments that the server
 * has not archived, by linking them into a separate directory (archive_held.h).  The startup process releases
 * them when a successor's report shows that the successor has them.  Held segments of the gap are archived by
 * a child of their holder's failover worker (archive_orphans.h), which informs the primary in its
 * acknowledgements of heartbeats.
 *
 * In the other direction, recovery never runs restore_command (archive_restore.h).  Only the walreceiver
 * takes WAL for replay from the archive, and only WAL that the leader has removed (archive_fetch.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_H
#define PG_LEADER_ARCHIVE_H

/*
 * Installs the hooks that replay the primary's reports, and that keep recovery from running restore_command.
 * The postmaster calls this in _PG_init().
 */
extern void archive_install(void);

/*
 * If this server has so far run as a primary without failover, records what it has already archived.  The
 * postmaster calls this before recovery.
 */
extern void archive_prepare(void);

/*
 * Does the periodic work for the archive, on a primary or a standby.  The failover worker calls this in each
 * turn.  It never waits for the archive.  Returns the milliseconds until the next call is due.
 */
extern long archive_watch(void);

/*
 * Writes a report of what is archived into the WAL now, if that has changed.  The failover worker calls this
 * before a primary hands over or stops.
 */
extern void archive_report(void);

#endif							/* PG_LEADER_ARCHIVE_H */
