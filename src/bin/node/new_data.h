/*-------------------------------------------------------------------------
 *
 * new_data.h
 *		Fills an empty data directory, by initdb or by a base backup.
 *
 * The files are made in a subdirectory, and moved up when they are complete.  So what an
 * interruption leaves behind is known to be ours, and no server can start on it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NEW_DATA_H
#define CTL_NEW_DATA_H

#include "bin/node/local.h"

/* Does the directory hold nothing but what an interrupted run may have left? */
extern bool ctl_new_data_has_room(const CtlLocal *local);

/* Renames the directory of a stopped server.  With "dry_run", only checks that it can. */
extern void ctl_new_data_set_aside(const CtlLocal *local, bool dry_run);

/* Fails if a base backup could not use that directory for a tablespace. */
extern void ctl_new_data_check_tablespace(const CtlLocal *local, const char *directory);

/* "statements" may be NULL; they are run in the database "postgres", and have one line each. */
extern void ctl_new_data_initdb(const CtlLocal *local, const char *const *statements);

/*
 * Clones a server, as a standby without configuration files.  "tablespaces" are the
 * directories that they will have here.
 */
extern void ctl_new_data_clone(const CtlLocal *local, const char *conninfo, const SimpleStringList *mappings,
							   const SimpleStringList *tablespaces);

/* Has one of these two made the data, and ctl_new_data_end() was not called yet? */
extern bool ctl_new_data_is_fresh(const CtlLocal *local);

/* Moves the rest of the files up, if that was interrupted. */
extern void ctl_new_data_resume(const CtlLocal *local);

extern void ctl_new_data_end(const CtlLocal *local);

#endif							/* CTL_NEW_DATA_H */
