/*-------------------------------------------------------------------------
 *
 * former_data.h
 *		Sets the data aside that "join" replaces, and puts it back if no new data arrives.
 *
 * The data directory is renamed.  WAL and tablespaces that lie elsewhere stay on their volumes,
 * but make room there, so that the clone can have the same places.  A file beside the data
 * directory records these moves beforehand, for a later run to finish or to take back.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORMER_DATA_H
#define CTL_FORMER_DATA_H

#include "bin/server/local.h"

typedef struct CtlFormerData
{
	const CtlLocal *local;
	const char *suffix;			/* of each directory that is set aside */
	const char *kept;			/* a name that moves on to the new data, or "" */

	/*
	 * For each volume: its link in the data directory, its target, and the
	 * clone's place.
	 */
	SimpleStringList volumes;
} CtlFormerData;

/* Fails if the directory cannot be set aside.  "state_directory" is to be kept, or NULL. */
extern CtlFormerData *ctl_former_data_plan(const CtlLocal *local, const char *state_directory);

/*
 * If that name in the data directory is a link to another directory, plans to make room there,
 * and returns the place for the clone.  Otherwise NULL.
 */
extern const char *ctl_former_data_vacate(CtlFormerData *former, const char *link);

/* Removes all that belongs to WAL or to a tablespace from that directory. */
extern void ctl_former_data_clear(const char *directory);

/* Where the data directory goes. */
extern char *ctl_former_data_path(const CtlFormerData *former);

/* The record of an interrupted run, or NULL. */
extern CtlFormerData *ctl_former_data_read(const CtlLocal *local);

/* Fails if a part of the data that was set aside is out of reach. */
extern void ctl_former_data_check_volumes(const CtlFormerData *former);

/* Gives new data the host's files.  With "are_all", it keeps none of the source's besides. */
extern void ctl_former_data_keep_files(const CtlFormerData *former, const char *copy, bool are_all);

/* For a stopped server.  One of the other two has to follow, and each can be repeated. */
extern void ctl_former_data_set_aside(const CtlFormerData *former);
extern void ctl_former_data_put_back(const CtlFormerData *former);
extern void ctl_former_data_give_up(const CtlFormerData *former);

#endif							/* CTL_FORMER_DATA_H */
