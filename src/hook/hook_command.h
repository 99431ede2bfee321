/*-------------------------------------------------------------------------
 *
 * hook_command.h
 *		The command of pg_leader.on_leader_change: its placeholders and its
 *		environment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOOK_COMMAND_H
#define PG_LEADER_HOOK_COMMAND_H

#include "hook/leader_change.h"

/*
 * Where in the command a "%" begins that is no placeholder; NULL: nowhere.
 */
extern const char *hook_command_fault(const char *command);

/*
 * The command with its placeholders replaced; palloc'd.  What is put in place
 * of them consists of letters, digits, ".", ":", "-", "_" and, in the scope of
 * an IPv6 address, "%".
 */
extern char *hook_command_expand(const char *command, const LeaderChange *change);

/*
 * The whole environment of the command, nothing of the server's own: strings
 * "NAME=value", then NULL; palloc'd.  The attempt, from 1, counts the runs for
 * one change.
 */
extern char **hook_command_environment(const LeaderChange *change, int attempt);

#endif							/* PG_LEADER_HOOK_COMMAND_H */
