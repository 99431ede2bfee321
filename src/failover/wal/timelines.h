/*-------------------------------------------------------------------------
 *
 * timelines.h
 *		Keeps the numbers of timelines equal to those of terms, and records which timeline this server's
 *		data has joined.
 *
 * A node that is elected in term T is promoted to timeline T.  PostgreSQL takes the first number that has
 * no history file.  So each number in between gets a history file that holds only a comment: PostgreSQL
 * then skips the number, and no server ever follows that timeline.  Recovery to the newest timeline also
 * probes the numbers one by one, so these files have to be in the archive, where archive.c puts them.
 * The startup process of a node never runs restore_command itself, and pg_leader fetches only segments
 * from the archive, so no stray file there changes the number.
 *
 * A standby that changes its timeline receives the segment of the fork again.  If it crashes in the middle
 * of that, recovery would prefer the new, shorter file, and lose WAL that the standby has confirmed; or it
 * would recover past the fork.  So before the server confirms anything of a new timeline, it durably
 * records that its data has *joined* that timeline.  At a start it removes the files of later timelines.
 * It then has the same WAL as before the change, and receives the rest once more.  That record is a file
 * of the data directory, so a rewind or a clone replaces it with the source's.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TIMELINES_H
#define PG_LEADER_TIMELINES_H

#include "access/xlogdefs.h"
#include "common/server_files.h"
#include "process/marker_file.h"

/*
 * Reads TIMELINE_FILE into *marker, and returns its timeline, or 0 if there is none.  ereport(ERROR)s
 * if the file cannot be read, or if its number is too large for a timeline.
 */
extern TimeLineID timelines_read_marker(Marker *marker);

/* Returns the greatest timeline that the data is recorded to have joined, or 0 if none was recorded yet. */
extern TimeLineID timelines_joined(void);

/* Returns the timeline of the data: the joined one, or a later one that pg_control shows. */
extern TimeLineID timelines_of_data(void);

/*
 * Durably records that the data has joined a timeline, unless that or a greater one is recorded already.
 * ereport(ERROR)s if it cannot.
 */
extern void timelines_join(TimeLineID timeline);

/*
 * Removes the files in pg_wal whose timeline is later than that of the data.  For the postmaster, before
 * recovery.
 */
extern void timelines_clean(void);

/*
 * For the startup process, when replay has ended.  Returns the latest timeline, up to "target", that the data has
 * reached.  Removes the segment that the walreceiver has begun to receive again for a later one.
 */
extern TimeLineID timelines_abandon_unjoined(TimeLineID target);

/*
 * Writes a history file for each number between "present" and "next" that has none, so that the next promotion
 * creates timeline "next".  Returns how many files it has written.
 */
extern int	timelines_reserve(TimeLineID present, TimeLineID next);

/*
 * Writes the missing history files of all numbers below the joined timeline.  A base backup has only the last
 * history file, or none, but a standby that has been down asks its leader for the file of every number.
 */
extern void timelines_complete(void);

/*
 * Returns whether the history of "timeline" includes "position" on timeline "of_position".  The history file
 * of "timeline" must exist.  Unless "begin" is NULL, *begin is set to the position at which "timeline" begins.
 */
extern bool timelines_include(TimeLineID timeline, TimeLineID of_position,
							  XLogRecPtr position, XLogRecPtr *begin);

#endif							/* PG_LEADER_TIMELINES_H */
