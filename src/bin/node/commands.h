/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that work on a server of this host.
 *
 * They run as the server's owner, and use its files, its programs, and blocking connections.
 * A node has a data directory, a configuration that includes pg_leader.conf, and a "node
 * directory" with its secrets and its state.  The join file carries the secrets to a new host.
 *
 * Each command checks first, and then changes; --dry-run ends in between.  The line between
 * the two is ctl_local_lock(), which creates the node directory and keeps other commands
 * away.  Each later step is durable and can be repeated.  So nothing is ever undone: an error
 * ends the program (steps.h), and the next run tells by what it finds how far this one has come.
 *
 * init (init.c) makes the first node.  The first change is the lock in prepare_server(),
 * except that a stopped server is started for the checks.
 * 1. Check that host and data have not been part of a cluster, that Patroni is gone, and that
 *    there are no unlogged tables.  With --force, check that no other node runs unnoticed.
 * 2. Lock.  Run initdb if there is no data.  Create the extension.
 * 3. Write pg_hba.conf, CREATING_FILE, the secrets and the settings, and restart.
 * 4. Call pg_leader_init(): now the cluster exists.  Remove CREATING_FILE.
 * 5. Wait until the node accepts writes.  Create the nodes' role, and renew the join file.
 * On a node that is set up already, only --set and step 5 apply; with --force, also step 4.
 *
 * join (join.c) makes any further node.  The first change is the lock in set_up(); the first
 * that the cluster sees is enter_membership(), which set_up() calls.
 * 1. Find the primary (primary.c), and check the logins and the secret there.
 * 2. Choose the node's ID and addresses.  Judge the data that is there (found_data.c): none,
 *    expendable, a standby of this database, or a former node.  Check that datagrams reach the
 *    primary.
 * 3. Lock.  Stop a former node, and have it forget its cluster.
 * 4. Enter the membership, so that the primary keeps WAL.  Check that its datagrams arrive.
 * 5. Write the secrets.  Clone the primary if needed, or run initdb for a witness (new_data.c).
 * 6. Write the settings, with the primary's (inherit.c).  Start the server, and wait until it
 *    has its role.
 * On a node that is set up already, it takes the lock, and renews only secrets and settings.
 * Before their checks, join and init move data into place that an interrupted run has completed.
 *
 * reinit (reinit.c) clones a standby again.  The first change is the lock in
 * ctl_commands_reinit().
 * 1. Find the primary, and check that it can do without this node.
 * 2. Lock.  Stop the server, write REINIT_REQUEST_FILE, and start it.
 * 3. The server clones itself, and keeps its old data until that is done.  Wait for that.
 *
 * leave (leave.c) returns a node to plain replication.  It takes the lock and starts the server
 * before most checks, as a stopped server does not show what it is.  The first change that the
 * cluster sees is end_failover().
 * 1. Decide whether the server stays as primary, standby or witness.
 * 2. Unless that is done, make the primary the only voter, so that no other is ever elected.
 * 3. Stop the server, and take pg_leader out of its configuration: the point of no return.
 * 4. Remove pg_leader's files, and start the server, unless it is a witness.
 *
 * They are built on setup.c (what init and join write), local.c (the server's directories and
 * process), config_editor.c, patroni.c, join_file.c, address.c, files.c and sql.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODE_COMMANDS_H
#define CTL_NODE_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_init(Ctl *ctl);
extern CtlExit ctl_commands_join(Ctl *ctl);
extern CtlExit ctl_commands_reinit(Ctl *ctl);
extern CtlExit ctl_commands_leave(Ctl *ctl);

/*
 * The command "secret".  The steps of a change that no node notices, each to be
 * taken on all nodes before the next one:
 *
 *	add		append a new secret; without a file, make one
 *	use		put the last one first, by which nodes then sign
 *	drop	leave only the first
 *
 * The file keeps owner and permissions, and is replaced at once.
 */
extern CtlExit ctl_secret_change(const char *step, const char *path);

#endif							/* CTL_NODE_COMMANDS_H */
