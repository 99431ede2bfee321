/*-------------------------------------------------------------------------
 *
 * session_files.h
 *		Counts the files that this server's sessions have made, and that no standby has.
 *
 * Reads directories, and so may take long: it runs in the child of volumes.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_FILES_H
#define PG_LEADER_SESSION_FILES_H

#include <sys/types.h>

#include "shared/room_report.h"

/* Adds those on that device to the volume's "taken".  The data directory is the current one. */
extern void session_files_count(dev_t device, Volume *volume);

#endif							/* PG_LEADER_SESSION_FILES_H */
