/*-------------------------------------------------------------------------
 *
 * host_files.h
 *		Checks that this host has the programs, files and libraries that the server's settings name.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOST_FILES_H
#define PG_LEADER_HOST_FILES_H

#include "shared/fit_state.h"

/*
 * Adds to "found" each program, file and library that a setting names and this host lacks.  It runs
 * none of the commands.  Call it only in a child of a worker, because an access to a network file
 * system can hang.
 */
extern void host_files_check(FitList *found);

#endif							/* PG_LEADER_HOST_FILES_H */
