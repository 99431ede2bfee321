/*-------------------------------------------------------------------------
 *
 * former_data.h
 *		Sets aside the old data that "setup" replaces, and puts it back if no new data arrives.
 *
 * The data directory is renamed.  WAL and tablespaces that lie elsewhere stay on their volumes, but
 * are moved out of the way there, so that the clone can have the same locations.  A file beside the
 * data directory records these moves beforehand, so that a later run can finish or undo them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORMER_DATA_H
#define CTL_FORMER_DATA_H

#include "bin/server/local.h"

/* A directory outside the data directory that has the old WAL or a tablespace. */
typedef struct CtlFormerVolume
{
	struct CtlFormerVolume *next;
	const char *link;			/* the name of its link in the data directory */
	const char *target;			/* the target of that link */
	const char *place;			/* the directory that the clone will use */
} CtlFormerVolume;

typedef struct CtlFormerData
{
	const CtlLocal *local;
	const char *suffix;			/* added to each directory that is set aside */
	const char *kept;			/* an entry of the data directory that moves
								 * on to the new data, or "" */
	CtlFormerVolume *volumes;
} CtlFormerData;

/*
 * Plans to set the data directory aside, or fails if that cannot be done.  "state_directory" is to move on to
 * the new data if it lies within the old; it may be NULL.
 */
extern CtlFormerData *ctl_former_data_plan(const CtlLocal *local, const char *state_directory);

/*
 * If "link", a name in the data directory, is a link to a directory elsewhere, plans to move the old files
 * there out of the way, and returns the directory that the clone is to use.  Otherwise returns NULL.
 */
extern const char *ctl_former_data_vacate(CtlFormerData *former, const char *link);

/* Removes from a directory all entries that belong to WAL or to a tablespace. */
extern void ctl_former_data_clear(const char *directory);

/* Returns the path to which the old data directory is renamed. */
extern char *ctl_former_data_path(const CtlFormerData *former);

/* Returns the moves that an interrupted run has recorded, or NULL if there is no such record. */
extern CtlFormerData *ctl_former_data_read(const CtlLocal *local);

/* Fails if a part of the data that was set aside is missing, as it is when its volume is not mounted. */
extern void ctl_former_data_check_volumes(const CtlFormerData *former);

/*
 * Gives the new data in "copy" the old data directory's files that belong to the host rather than to the
 * database, such as configuration and logs.  With "are_all", the source's files of that kind are all removed
 * from the copy; otherwise only those of the same names are.
 */
extern void ctl_former_data_keep_files(const CtlFormerData *former, const char *copy, bool are_all);

/*
 * ctl_former_data_set_aside() moves the data of a stopped server away.  It has to be followed by
 * ctl_former_data_put_back(), which undoes that, or by ctl_former_data_give_up(), which makes it final but
 * deletes no data.  Either of these can be repeated after an interruption.
 */
extern void ctl_former_data_set_aside(const CtlFormerData *former);
extern void ctl_former_data_put_back(const CtlFormerData *former);
extern void ctl_former_data_give_up(const CtlFormerData *former);

#endif							/* CTL_FORMER_DATA_H */
