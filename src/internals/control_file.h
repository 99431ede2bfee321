/*-------------------------------------------------------------------------
 *
 * control_file.h
 *		The control file of the running server, and its copy in shared memory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONTROL_FILE_H
#define PG_LEADER_CONTROL_FILE_H

#include "catalog/pg_control.h"

/*
 * Returns what global/pg_control holds now, or raises an error.  The file is read under ControlFileLock, so the
 * server cannot be writing it meanwhile.
 */
extern ControlFileData control_file_read(void);

/*
 * Sets "redo" to the redo point of the last checkpoint or restartpoint.  If
 * ControlFileLock is taken, as it is while the checkpointer syncs the file,
 * the function does not wait, and leaves "redo" as it is.
 */
extern void control_file_try_redo_point(XLogRecPtr *redo);

/*
 * Compares the fields of two control files that say how the data files are to be read.  Returns the first
 * property that differs, in words such as "the block size", or NULL.
 */
extern const char *control_file_compare_format(const ControlFileData *one, const ControlFileData *other);

/* The settings that a hot standby must have at least as high as the control file, which has the primary's. */
typedef enum StandbyLimit
{
	LIMIT_CONNECTIONS,
	LIMIT_WORKERS,
	LIMIT_WAL_SENDERS,
	LIMIT_PREPARED,
	LIMIT_LOCKS,
	LIMIT_NONE					/* also the number of the others */
} StandbyLimit;

/*
 * Finds the copy in shared memory for the three functions below.  The postmaster calls this whenever it has
 * created shared memory, and its children inherit the result.  Those functions take no lock, so only the
 * postmaster, before recovery begins, and the startup process may call them.
 */
extern void control_file_attach(void);

extern DBState control_file_shared_state(void);
extern int	control_file_limit(StandbyLimit limit);

/*
 * Changes a limit in the shared copy.  Recovery compares the server's setting
 * with this value, and later writes the value to the file.
 */
extern void control_file_set_limit(StandbyLimit limit, int value);

#endif							/* PG_LEADER_CONTROL_FILE_H */
