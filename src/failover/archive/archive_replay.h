/*-------------------------------------------------------------------------
 *
 * archive_replay.h
 *		Applies the primary's reports on the archive while a standby replays them.
 *
 * A report tells which files are archived (archive_progress.h).  It decides which of the segments that this
 * server preserves for the archive (archive_held.h) are still needed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_REPLAY_H
#define PG_LEADER_ARCHIVE_REPLAY_H

/* Installs the hooks that the startup process calls during replay.  For the postmaster, in _PG_init(). */
extern void archive_replay_install(void);

#endif							/* PG_LEADER_ARCHIVE_REPLAY_H */
