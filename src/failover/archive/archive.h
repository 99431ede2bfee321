/*-------------------------------------------------------------------------
 *
 * archive.h
 *		Keeps the archive complete across changes of the primary.
 *
 * PostgreSQL leaves a timeline's files to its own primary, which may be gone.  So the
 * primary tells the standbys what it has archived (archive_progress.h), they keep
 * the rest (wal_retention.h), and the next primary archives that, though some of it
 * may be there already (archive_retry.h).  A switchover therefore does not wait for
 * the archiver.  A clone fetches what it should have kept (archive_backlog.h).
 *
 * For what a member takes from the archive, see archive_restore.h and archive_fetch.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_H
#define PG_LEADER_ARCHIVE_H

/* Postmaster, in _PG_init(). */
extern void archive_install(void);

/*
 * Failover worker, in each turn.  Never waits for the archive.  Returns when to call
 * it again, in ms.
 */
extern long archive_watch(void);

/* Failover worker, before a primary closes: tell the standbys now what is archived. */
extern void archive_report(void);

#endif							/* PG_LEADER_ARCHIVE_H */
