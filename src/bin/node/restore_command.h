/*-------------------------------------------------------------------------
 *
 * restore_command.h
 *		Asks the archive what it has, before a new cluster is made without that.
 *
 * PostgreSQL takes nearly every failure of restore_command for the end of the archive.  Here an archive is believed
 * only after it has delivered a file of the data's own past.  A failure then counts as a missing file if it is like
 * that for a file which no archive has.  Any other ends the command.  The archive ends where the next gigabyte of WAL
 * is missing, on the newest timeline.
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

/* Where a recovery is to end. */
typedef struct ReplayAim
{
	bool		has_target;
	const char *timeline;		/* a value of recovery_target_timeline */
} ReplayAim;

/*
 * Fails unless the command reaches the archive.  Replaces timeline "latest" by the newest one.  Returns the command in
 * a form with which a recovery without a target fails, instead of ending before the archive does.
 */
extern const char *ctl_restore_command_prepare(const CtlLocal *local, const char *command, ReplayAim *aim);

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

/*
 * Fails if a history file waits to be archived, and the archive has another of that name.  The former cluster has then
 * changed its primary since the recovery, and taken the same timeline.
 */
extern void ctl_restore_command_check_unused(const CtlSetup *setup);

#endif							/* CTL_RESTORE_COMMAND_H */
