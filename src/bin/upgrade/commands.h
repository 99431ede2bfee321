/*-------------------------------------------------------------------------
 *
 * commands.h
 *		"pg_leaderctl upgrade": takes a node to the major version of PostgreSQL that this program is built for.
 *
 * The command runs on each host.  The hosts use nothing but SQL between each other, and copy no table.
 *
 * The *shadow* is a copy of the primary's catalogs, in which each table and index of the users is an empty
 * file that cannot be opened, a *placeholder*.  pg_upgrade runs on the shadow, so it never touches the real
 * data.  The *kit* is its result as one file, with the names of the placeholders instead of the tables.  A node
 * unpacks the kit, and makes hard links to its own files of those names.  That is right only if its data is
 * exactly that of the primary, so the node must have stopped at the primary's last checkpoint.
 *
 * Whenever the command stops the node's server, it *seals* the database: it moves "global", which has the control
 * file, into the work directory.  No server of any version can start then, whoever tries to start it.  Only after
 * that is the control file read, and the seal lasts until the command itself starts a server.  The lock of
 * common/start_lock.h would not do: it ends with the command, and the old server's pg_leader may not know it.
 *
 * The primary (lead.c)					Each standby (follow.c)
 * 1. verifies its host, and rehearses		1. verifies its host
 * 2. waits for the commands of the others	2. waits until a node offers the kit
 * 3. pauses the cluster, and stops			3. fetches and unpacks the kit
 * 4. makes the shadow and the kit			4. stops, and compares its checkpoint with the kit's
 * 5. links, exchanges, and starts			5. links, exchanges, and starts
 *
 * Every node that runs the new version offers the kit.  The new database has another system identifier, so
 * nodes of the two versions ignore each other's elections, and the new one is used only when most voters have
 * it (failover/data/data_check.c).  Until that election, the servers of the new version are standbys, and do
 * not write the shared files.  So the election is the point of no return.  After it, the pause ends, and each
 * node removes its old files (upgrade.c).  The primary's server analyzes the databases (failover/vacuum/renewal.c).
 *
 * No commit is lost if the old version elects a primary meanwhile, as it may after a user has resumed it.  A
 * majority then has a later timeline than the kit, and refuses the kit in step 4.  Witnesses vote for either
 * version, but not against most voters (raft/primary.c).  And once a version has committed, each majority includes
 * a voter that ignores the other.  Only then does a server count as the primary here.
 *
 * A standby that is behind waits for the election, and then takes a base backup instead of the kit (clone.c).
 * A witness waits for the election too, and then takes steps 4 and 5 of the primary on its own database.
 *
 * Each node records its phase (upgrade.h).  The way back passes through the same phases as the way forward, so
 * the command and its option --undo can each continue wherever either was interrupted.  An error undoes the
 * node's steps until its new server runs.  The way back works on a full disk, and from the exchange on so does the
 * way forward (room.c).  Both only warn of files that they cannot remove.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UPGRADE_COMMANDS_H
#define CTL_UPGRADE_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_upgrade(Ctl *ctl);

#endif							/* CTL_UPGRADE_COMMANDS_H */
