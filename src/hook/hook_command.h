/*-------------------------------------------------------------------------
 *
 * hook_command.h
 *		Expands the placeholders of pg_leader.on_leader_change, and builds the command's
 *		environment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOOK_COMMAND_H
#define PG_LEADER_HOOK_COMMAND_H

#include "hook/leader_change.h"

/*
 * Returns the position of the first "%" in the command that does not begin a known placeholder, or
 * NULL if there is none.
 */
extern const char *hook_command_fault(const char *command);

/*
 * Returns a palloc'd copy of the command with its placeholders replaced.  The values that replace
 * them consist only of letters, digits, ".", ":", "-", "_" and, in the scope of an IPv6 address,
 * "%".
 */
extern char *hook_command_expand(const char *command, const LeaderChange *change);

/*
 * Returns the whole environment of the command, as a palloc'd array of strings "NAME=value" that
 * ends with NULL.  No variable is inherited from the server.  "attempt" counts the runs for one
 * change, from 1.
 */
extern char **hook_command_environment(const LeaderChange *change, int attempt);

#endif							/* PG_LEADER_HOOK_COMMAND_H */
