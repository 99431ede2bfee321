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

/* What the server stays as. */
#define AS_PRIMARY		"primary"
#define AS_STANDBY		"standby"
#define AS_WITNESS		"witness"

/* For what the same command is doing on another host. */
#define OTHER_HOST_US	INT64CONST(10000000)

typedef struct Leave
{
	const Ctl  *ctl;
	CtlLocal   *local;
	const char *role;
	CtlPrimary *primary;		/* of a standby */
	CtlEditor  *editor;

	/*
	 * If failover is yet to be ended: the leader's pg_leader_status, and its
	 * answer to OTHERS_QUERY of leave_failover.c.
	 */
	const PGresult *cluster;
	const PGresult *others;
} Leave;

/* setup/leave_role.c */

/*
 * Sets leave->role, and plans the end of failover if that is due.  Starts the server first: a stopped one does
 * not show whether it has been replaced as the primary.
 */
extern void ctl_leave_choose_role(Leave *leave);

/* setup/leave_failover.c */

/* Is there one voter, and are all other nodes to be replicas, as that server knows the membership? */
extern bool ctl_leave_has_only_one_voter(PGconn *connection);

/*
 * Is the server of that session a primary that runs pg_leader?  It may have handed over, or left, since
 * it was found.  Either ends all its sessions, so the answer holds as long as this session does.
 */
extern bool ctl_leave_is_primary_node(PGconn *connection);

/* May the role of that session make the changes that end failover? */
extern bool ctl_leave_may_end_failover(PGconn *leader);

/*
 * Plans to make all other nodes replicas, unless they are already.  That ends failover, so it needs --yes.
 * Returns false, and plans nothing, if the leader has failed to answer.
 */
extern bool ctl_leave_plan_end_of_failover(Leave *leave, PGconn *leader);

/*
 * After the primary has failed to answer a standby: is that because another run has ended failover?  That
 * counts only if the primary is still the one that this standby is planned to follow.
 */
extern bool ctl_leave_has_ended_elsewhere(const Leave *leave);

/*
 * Makes all other nodes replicas, or fails.  Each change can be repeated, so a standby's run tries again
 * if it loses its connection to the primary.
 */
extern void ctl_leave_end_failover(Leave *leave);

#endif							/* CTL_LEAVE_H */
