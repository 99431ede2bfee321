/*-------------------------------------------------------------------------
 *
 * session_files.h
 *		Counts the files that this server's sessions have created, and that no standby has.
 *
 * This reads directories, and so may take long.  It runs in the ticker's child that measures the
 * volumes (volumes.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_FILES_H
#define PG_LEADER_SESSION_FILES_H

#include <sys/types.h>

#include "shared/room_report.h"

/*
 * Adds the size and the number of the sessions' files on that device to the volume's "taken" fields.
 * The current directory has to be the data directory.
 */
extern void session_files_count(dev_t device, Volume *volume);

#endif							/* PG_LEADER_SESSION_FILES_H */
