/*-------------------------------------------------------------------------
 *
 * commands.h
 *		Makes the first node, for "setup" and "run"; and the commands "recover" and "publish".
 *
 * Each goes through the stages of node/setup.h.  The host's stage decides how it begins (node/host_rules.h).
 *
 * 1. Check that host and data have not been part of a cluster, that none sends to the UDP port,
 *    and that Patroni is gone.
 *    "recover" checks that no other node runs unnoticed (force.c).  Among restored nodes,
 *    force_restored.c takes the place of all steps.  A backup that was restored for an archive
 *    recovery, or a plain standby, is recovered first (recovery.h).
 * 2. Create the extension.  Write CREATING_FILE and the secrets.  Run initdb if there is no data.
 * 3. Write the settings and pg_hba.conf, and restart.
 * 4. Call pg_leader_init(): now the cluster exists, which is the point of no return.
 * 5. Wait until the node accepts writes, and create the nodes' role.
 *
 * On a node that is set up already, "setup" only renews the secrets, applies the options, and reloads.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INIT_COMMANDS_H
#define CTL_INIT_COMMANDS_H

#include "bin/ctl.h"
#include "bin/node/setup.h"
#include "bin/server/join_file.h"

extern CtlExit ctl_commands_recover(Ctl *ctl);

/* Lets a cluster that "recover" has made from a copy act outside its own hosts (process/publication.h). */
extern CtlExit ctl_commands_publish(Ctl *ctl);

/* Creates a cluster, or updates a node that has one.  If setup->file is NULL, the secrets are the node's own or new. */
extern void ctl_commands_init_with(CtlSetup *setup);

/* The variant for "run", which leaves the server running privately, without TCP (server/local.h). */
extern void ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets);

#endif							/* CTL_INIT_COMMANDS_H */
