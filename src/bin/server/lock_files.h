/*-------------------------------------------------------------------------
 *
 * lock_files.h
 *		Removes the empty lock files with which a server cannot start.
 *
 * PostgreSQL creates postmaster.pid and the lock file of each socket, and then writes them.  If
 * the power fails before the content is on disk, an empty file remains.  Neither pg_ctl nor the
 * server removes such a file, since it might belong to another server that is just starting.  So
 * the drop-in of a systemd unit (unit.h) runs "pg_leaderctl --remove-empty-lock-files DIRECTORY"
 * before each start.  In a container, "run" sees to that (run/volume.c).
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCK_FILES_H
#define CTL_LOCK_FILES_H

#include "bin/server/local.h"

/*
 * The main function of the program when it is run with CTL_UNIT_CLEANUP_OPTION.  Removes the server's empty
 * lock files, unless a server process exists in its data directory, and returns the exit status.  "directory"
 * is as for option -D.
 */
extern int	ctl_lock_files_remove_empty(const char *directory);

/*
 * Returns the paths of the sockets that the server would have with that port, and with "directories" as the
 * value of unix_socket_directories, which may be NULL.  A socket's lock file has ".lock" added to its path.
 */
extern SimpleStringList ctl_lock_files_sockets(const CtlLocal *local, const char *directories, int port);

#endif							/* CTL_LOCK_FILES_H */
