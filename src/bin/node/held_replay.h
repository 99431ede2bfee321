/*-------------------------------------------------------------------------
 *
 * held_replay.h
 *		Keeps a command from replaying WAL that a standby of this host is meant to hold back.
 *
 * A node replays all the WAL that it has.  A standby with a delay, a pause or a recovery target may be the last
 * copy of what that WAL destroys, so no command makes it a node as it is.  Both the configuration files and the
 * running server count, since either may be ahead of the other.  PostgreSQL forgets a pause when the server stops.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HELD_REPLAY_H
#define CTL_HELD_REPLAY_H

#include "bin/node/restore_command.h"

/* Fails if the server is a standby that holds WAL back in any way. */
extern void ctl_held_replay_check_join(const CtlLocal *local);

/* How a new cluster is made from a standby (init/recovery.h). */
typedef enum StandbyRecovery
{
	STANDBY_NOT_RECOVERED,		/* it is a node, or no standby */
	STANDBY_TO_END,
	STANDBY_TO_TARGET
} StandbyRecovery;

/*
 * Returns how "recover" has to treat the server.  Fails if it could not stop at a target, or if a standby
 * holds WAL back without one.  Call this before any change of the settings is planned.
 */
extern StandbyRecovery ctl_held_replay_check_force(const CtlSetup *setup);

/* Returns whether the configuration files have a recovery target. */
extern bool ctl_held_replay_has_target(const CtlLocal *local);

/* Returns where the options and the files tell a recovery to end.  Call this before any change is planned. */
extern ReplayAim ctl_held_replay_aim(const CtlSetup *setup);

/* Fails if the data has passed its target, as a running standby may have since that check. */
extern void ctl_held_replay_check_again(const CtlLocal *local);

/* Turns such a standby into a server that recovers, as soon as its standby.signal is removed. */
extern void ctl_held_replay_request_recovery(const CtlLocal *local, StandbyRecovery how);

#endif							/* CTL_HELD_REPLAY_H */
