/*-------------------------------------------------------------------------
 *
 * leave.h
 *		What the files of "pg_leaderctl leave" share.  leave.c explains the command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LEAVE_H
#define CTL_LEAVE_H

#include "bin/server/primary.h"

/* The values of Leave.role: what the server remains after it has left the cluster. */
#define AS_PRIMARY		"primary"
#define AS_STANDBY		"standby"
#define AS_WITNESS		"witness"

/* How long to wait for a step that the same command may be taking on another host. */
#define OTHER_HOST_US	INT64CONST(10000000)

typedef struct Leave
{
	const Ctl  *ctl;
	CtlLocal   *local;
	const char *role;
	CtlPrimary *primary;		/* set only if the server is a standby */
	const char *state_directory;	/* set only if it is the primary */
	CtlEditor  *editor;

	/*
	 * If this run has to end failover: the leader's row of pg_leader_status,
	 * and its answer to OTHERS_QUERY of leave_failover.c.  Otherwise both are
	 * NULL.
	 */
	const PGresult *cluster;
	const PGresult *others;
} Leave;

/* leave/leave_role.c */

/*
 * Sets leave->role, and plans to end failover if that is still to be done.  This starts the server first, since
 * a stopped server does not show whether it has been replaced as the primary.
 */
extern void ctl_leave_choose_role(Leave *leave);

/* leave/leave_failover.c */

/* Returns whether, by the membership that this server knows, all nodes but one voter are to be replicas. */
extern bool ctl_leave_has_only_one_voter(PGconn *connection);

/*
 * Returns whether the connection's server is a primary that runs pg_leader.  It may have handed over, or left
 * the cluster, since it was found.  Either of these ends all its sessions, so the answer stays true for as long
 * as the connection lasts.
 */
extern bool ctl_leave_is_primary_node(PGconn *connection);

/* Returns whether the connection's role has the privileges for all the changes that end failover. */
extern bool ctl_leave_may_end_failover(PGconn *leader);

/*
 * Plans to make all other nodes replicas, unless they are already.  That ends failover, so it needs --yes.
 * Returns false, and plans nothing, if the leader has failed to answer.
 */
extern bool ctl_leave_plan_end_of_failover(Leave *leave, PGconn *leader);

/*
 * Returns whether another run of "leave" has ended failover, and waits a little for that.  A standby's run asks
 * this after the primary has failed to answer.  The result is true only if the primary is still the server that
 * this standby is planned to follow.
 */
extern bool ctl_leave_has_ended_elsewhere(const Leave *leave);

/*
 * Makes all other nodes replicas, or fails.  Each change can be repeated, so a standby's run tries again
 * if it loses its connection to the primary.
 */
extern void ctl_leave_end_failover(Leave *leave);

#endif							/* CTL_LEAVE_H */
