/*-------------------------------------------------------------------------
 *
 * restore_command.h
 *		Asks the archive what it has, before a new cluster is made without that.
 *
 * PostgreSQL takes nearly every failure of restore_command for the end of the archive.  Here a failure counts as that
 * answer only if its exit status or its message says that the file is missing.  Any other ends the command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RESTORE_COMMAND_H
#define CTL_RESTORE_COMMAND_H

#include "bin/node/setup.h"

/*
 * Returns the restore_command of option --set, or else of the server's files, or else of the shared configuration in
 * its data; an empty string if there is none.  Call this before any change of the settings is planned.
 */
extern const char *ctl_restore_command_find(const CtlSetup *setup);

/* Fails unless the command works.  Returns it in a form whose errors stop a recovery, instead of ending it. */
extern const char *ctl_restore_command_make_strict(const CtlLocal *local, const char *command);

/*
 * Returns whether the archive goes on after WAL that ends at "end" on that timeline.  Fails if it has WAL of a later
 * timeline which such data cannot follow.
 */
extern bool ctl_restore_command_has_more(const CtlSetup *setup, uint32 timeline, uint64 end);

/*
 * Fails if the archive has the history of such a timeline.  A recovery would follow that, and either drop WAL that the
 * standby has received, or fail when that is no standby any more.
 */
extern void ctl_restore_command_check_timeline(const CtlSetup *setup, uint32 timeline, uint64 end);

/* For a server that has just ended its recovery: warns if the archive goes on after a missing segment. */
extern void ctl_restore_command_warn_of_gap(const CtlLocal *local, const char *command);

#endif							/* CTL_RESTORE_COMMAND_H */
