/*-------------------------------------------------------------------------
 *
 * host_files.h
 *		Does this host have the programs, files and libraries that the server's settings name?
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOST_FILES_H
#define PG_LEADER_HOST_FILES_H

#include "shared/fit_state.h"

/* For a worker's child, as a look at a network file system can hang.  It runs no command. */
extern void host_files_check(FitList *found);

#endif							/* PG_LEADER_HOST_FILES_H */
