/*-------------------------------------------------------------------------
 *
 * commands.h
 *		Makes any further node, for "setup" and "run".
 *
 * It goes through the stages of node/setup.h.  The first change is at the beginning of apply_join(); the first that
 * the cluster sees is enter_membership().
 *
 * 1. Find the primary (server/primary.c), and check the logins, TLS and the secret there.
 * 2. Choose the node's ID and addresses.  Judge the data and the state that are there (found_data.c).
 *    Plan the layout of a clone (new_data.c), and its configuration (inherit.c).
 * 3. Write the secrets.  A member keeps its state; any other node forgets its cluster.
 * 4. Enter the membership, so that the primary keeps WAL.  Check that its datagrams arrive.
 * 5. If new data is needed, set the old data aside (former_data.c), and clone, or run initdb for a
 *    witness.  Once the new data is complete, that is the point of no return.
 * 6. Write the settings, and restart.  At the latest, the running node is the point of no return.
 * 7. Wait until it has its role.
 *
 * On a node that is set up already, it only renews the secrets, applies the options, and reloads.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JOIN_COMMANDS_H
#define CTL_JOIN_COMMANDS_H

#include "bin/ctl.h"
#include "bin/node/setup.h"
#include "bin/server/join_file.h"

/* Does all that with the secrets and the servers of "file". */
extern void ctl_commands_join_with(CtlSetup *setup, CtlJoinFile *file);

/*
 * The variant for "run".  It stops before the restart in step 6, and calls "found" as soon as it has logged in at
 * the primary.
 */
extern void ctl_commands_join_without_start(const Ctl *ctl, CtlJoinFile *file, void (*found) (void *), void *argument);

/* Fails if the local server is one of Debian's clusters, and is not of the primary's major version. */
extern void ctl_join_check_version(const CtlLocal *local, int version);

#endif							/* CTL_JOIN_COMMANDS_H */
