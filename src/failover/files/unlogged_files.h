/*-------------------------------------------------------------------------
 *
 * unlogged_files.h
 *		Finds the files of unlogged relations, and tells whether a reset would lose anything.
 *
 * An unlogged relation is recognized by its initialization fork, so no catalog is read.  Both functions read all
 * directories of all databases.  Paths are relative to the data directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNLOGGED_FILES_H
#define PG_LEADER_UNLOGGED_FILES_H

#include "nodes/pg_list.h"

typedef struct UnloggedFiles
{
	List	   *paths;			/* all that recovery removes, directory by
								 * directory */
	bool		lacks_some;		/* a relation has only its initialization
								 * fork, as on a standby */
	int			error;			/* errno, if a directory could not be read */
} UnloggedFiles;

extern UnloggedFiles unlogged_files_find(void);

/*
 * Returns the path of an unlogged table that has pages, or of an unlogged sequence that has been used; or NULL.  For a
 * session on the primary.
 */
extern char *unlogged_files_find_used(void);

#endif							/* PG_LEADER_UNLOGGED_FILES_H */
