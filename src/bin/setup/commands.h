/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that work on a server of this host.
 *
 * They run as the server's owner, and use its files, its programs, and blocking connections.
 * A node has a data directory, a configuration that includes pg_leader.conf, and a "node
 * directory" with its secrets and its state.  The join file carries the secrets to a new host.
 *
 * Each command goes through the same four stages, and --dry-run ends after the second.
 *
 * Plan		It looks at host and cluster, and collects all changes of files in memory (server/plan.h).
 * Verify	PostgreSQL tries the planned configuration in a temporary directory (server/trial.h).
 * Apply	The first change is ctl_changes_begin().  Each step is durable, and says how
 *			it is undone.  If the command is killed, the next run sees from the files how far
 *			it had come.
 * Undo		An error takes the steps back (lib/steps.h), up to the command's point of no return,
 *			which is ctl_steps_keep().  After that point, the way out is to repeat the command.
 *
 * Two things can precede the plan.  If an interrupted run has left the data directory half replaced,
 * the replacement is finished or undone.  And init and leave start a member that is down, to ask it
 * for its role.
 *
 * init (init.c) makes the first node.  The first change is in ctl_commands_init().
 * 1. Check that host and data have not been part of a cluster, that none sends to the UDP port,
 *    that Patroni is gone, and that there are no unlogged tables.
 *    With --force, check that no other node runs unnoticed
 *    (force.c).  Among restored nodes, force_restored.c takes the place of all steps.  A backup that
 *    was restored for an archive recovery is recovered first (recovery.h).
 * 2. Create the extension.  Write CREATING_FILE and the secrets.  Run initdb if there is no data.
 * 3. Write the settings and pg_hba.conf, and restart.
 * 4. Call pg_leader_init(): now the cluster exists, which is the point of no return.
 * 5. Wait until the node accepts writes, and create the nodes' role.
 *
 * join (join.c) makes any further node.  The first change is at the beginning of apply(); the
 * first that the cluster sees is enter_membership().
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
 * On a node that is set up already, both only renew the secrets, apply the options, and reload.
 *
 * reinit (reinit.c) clones a standby again.
 * 1. Find the primary, and check that it can do without this node.
 * 2. Stop the server, write REINIT_REQUEST_FILE, and start it.
 * 3. The server clones itself, and keeps its old data until that is done.  Wait for that.
 *
 * leave (leave.c) returns a node to plain replication.
 * 1. Decide whether the server stays as primary, standby or witness.
 * 2. Unless that is done, make the primary the only voter, so that no other is ever elected.
 * 3. Restart the server without pg_leader, or stop a witness.  That is the point of no return.
 * 4. Remove pg_leader's files.
 *
 * They are built on setup.c (what init and join write), setup_start.c and setup_await.c (how they
 * start the node, and wait for it), and the modules of server/, which handle the server's files and process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_COMMANDS_H
#define CTL_SETUP_COMMANDS_H

#include "bin/ctl.h"
#include "bin/server/join_file.h"
#include "bin/setup/setup.h"

extern CtlExit ctl_commands_init(Ctl *ctl);
extern CtlExit ctl_commands_join(Ctl *ctl);
extern CtlExit ctl_commands_reinit(Ctl *ctl);
extern CtlExit ctl_commands_leave(Ctl *ctl);

/* This command changes no file, and so has none of the four stages; see repair_login.c. */
extern CtlExit ctl_commands_repair_login(Ctl *ctl);

/*
 * Variants of init and join for "run".  The first takes the secret and the password from "secrets", and leaves
 * the server running privately, without TCP (server/local.h).  The second stops before the restart in step 6,
 * and calls "found" as soon as it has logged in at the primary.
 */
extern void ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets);
extern void ctl_commands_join_without_start(const Ctl *ctl, CtlJoinFile *file, void (*found) (void *), void *argument);

/* These are init and join for "setup", which has called ctl_setup_begin(), and supplies the secrets. */
extern void ctl_commands_init_with(CtlSetup *setup, const CtlJoinFile *secrets);
extern void ctl_commands_join_with(CtlSetup *setup, CtlJoinFile *file);

#endif							/* CTL_SETUP_COMMANDS_H */
