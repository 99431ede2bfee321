/*-------------------------------------------------------------------------
 *
 * recovery.h
 *		The steps that "recover" adds for a backup that was restored for an archive recovery.
 *
 * A member cannot recover to a target, so the command lets PostgreSQL do that without pg_leader.  The
 * server runs privately meanwhile (server/local.h): it has no clients and archives nothing, so a
 * recovery that fails leaves no trace, and the former cluster can be started again.  Then the command
 * makes the server a node, and creates the cluster, as for any other data.  That cluster leaves no trace
 * either until it is published (process/publication.h).
 *
 * A standby that is no node is recovered in the same way, from the WAL that it has, and to its recovery target if it
 * has one (held_replay.h).  So is any data that lacks WAL which the archive has (restore_command.h).
 *
 * A host that was a member keeps its node ID, its secret and its state file, and is forced like a
 * survivor.  Its terms thus go on, and it tells the former nodes that they were given up if they return
 * (pipeline/former_cluster.h).  Any other host gets a new secret, and creates a cluster without force,
 * since it has made no promise to a leader that it would have to wait out.
 *
 * RECOVERY_FILE records how far the command has come.  It is a part of the data, so another restore or
 * a clone removes it.  It is empty while PostgreSQL recovers, and then has the new timeline.  At that
 * point TIMELINE_FILE is removed, which the server writes again when the new cluster has accepted the
 * data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RECOVERY_H
#define CTL_RECOVERY_H

#include "bin/init/former_servers.h"
#include "bin/node/held_replay.h"
#include "bin/node/rules.h"

typedef struct CtlRecovery
{
	CtlRecoveryStage stage;
	bool		keeps_state;	/* the host remains the node that it was */
	bool		is_of_other_node;	/* the configuration came with a backup of
									 * another node */
	StandbyRecovery of_standby;
	const char *restore_command;	/* empty if there is no archive */
	ReplayAim	aim;
	const char *end_command;	/* recovery_end_command, which is not run */
	bool		stops_at_once;	/* its target is "immediate" */
	CtlFormerServers servers;
} CtlRecovery;

/* Fails if the data is in the midst of a recovery.  This is for the commands that would not finish that. */
extern void ctl_recovery_refuse(const CtlLocal *local);

/* Returns whether the data directory names another cluster than the state directory does. */
extern bool ctl_recovery_has_other_owner(const CtlSetup *setup);

/* Fails if a node's data is not from its cluster, which explains a refused login or a missing extension. */
extern void ctl_recovery_refuse_other_data(const CtlSetup *setup);

/* Chooses the node's ID, addresses and secret, and finds the servers of the former cluster. */
extern CtlRecovery *ctl_recovery_begin(CtlSetup *setup, StandbyRecovery of_standby);

/* Plans to remove the settings that serve only the recovery, and those that describe another node. */
extern void ctl_recovery_plan_settings(const CtlSetup *setup, const CtlRecovery *recovery);

/* Waits while the server is starting, and shows the progress of its recovery.  Fails if it makes none. */
extern void ctl_recovery_await(const CtlLocal *local);

/*
 * ctl_recovery_replay() lets the server recover to its target, and returns a superuser's connection to it.
 * ctl_recovery_end() closes that connection, stops the server, asks the former servers again, and leaves the data
 * ready for a new cluster.
 */
extern PGconn *ctl_recovery_replay(const CtlSetup *setup, const CtlRecovery *recovery);
extern void ctl_recovery_end(CtlSetup *setup, CtlRecovery *recovery, PGconn *connection);

#endif							/* CTL_RECOVERY_H */
