/*-------------------------------------------------------------------------
 *
 * timelines.h
 *		Timelines that are terms: the numbers that nobody has used, and which
 *		timeline this server's data has joined.
 *
 * A node that is elected in term T is promoted to timeline T.  PostgreSQL takes
 * the first number without a history file.  So each number between gets one that
 * holds a comment and nothing else: it counts, and no server ever follows it.
 * Recovery to the newest timeline looks for the numbers one by one, too, so these
 * files have to be in the archive, where archive.c puts them.
 *
 * A standby that changes its timeline gets the segment of the fork again.  If it
 * ends in the middle of that, recovery would prefer the shorter file, and lose
 * what the standby has confirmed; or it would recover past the fork.  So the
 * server notes durably which timeline its data has joined, before it confirms
 * anything of it, and at its start removes what belongs to later ones.  It then
 * has again what it had, and gets the rest once more.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TIMELINES_H
#define PG_LEADER_TIMELINES_H

#include "access/xlogdefs.h"
#include "common/server_files.h"

/* The greatest timeline that was joined; 0: none was noted yet. */
extern TimeLineID timelines_joined(void);

/* That, or a later one which pg_control shows. */
extern TimeLineID timelines_of_data(void);

/* Note it durably, unless that or a greater one is; ereport(ERROR)s if it cannot. */
extern void timelines_join(TimeLineID timeline);

/* Postmaster, before recovery: remove what belongs to timelines not joined. */
extern void timelines_clean(void);

/*
 * Give each number between the two a history file, so that the next promotion
 * makes "next"; returns how many were missing.
 */
extern int	timelines_reserve(TimeLineID present, TimeLineID next);

/*
 * Write the history files below the joined timeline that are missing.  A base backup
 * has only the last, or none, but a standby that has been away asks its leader for
 * every number.
 */
extern void timelines_complete(void);

/*
 * Is that position part of what the timeline has grown from?  Its history file
 * must be there.  "begin", unless NULL, is where the timeline itself begins.
 */
extern bool timelines_include(TimeLineID timeline, TimeLineID of_position,
							  XLogRecPtr position, XLogRecPtr *begin);

#endif							/* PG_LEADER_TIMELINES_H */
