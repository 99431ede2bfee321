/*-------------------------------------------------------------------------
 *
 * fates.h
 *		Finds and removes those of pg_leader's own files that have a certain fate in common/own_files.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FATES_H
#define CTL_FATES_H

#include "common/own_files.h"
#include "fe_utils/simple_list.h"

/* Returns the paths of the existing files with that fate, in the table's order.  "place" says what "directory" is. */
extern SimpleStringList ctl_fates_list(OwnPlace place, const char *directory, int fate);

/* Removes those files, except for any in "spared", which may be NULL. */
extern void ctl_fates_remove(OwnPlace place, const char *directory, int fate, SimpleStringList *spared);

#endif							/* CTL_FATES_H */
