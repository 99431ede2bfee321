/*-------------------------------------------------------------------------
 *
 * check.h
 *		What the files of "pg_leaderctl check" share.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHECK_H
#define CTL_CHECK_H

#include "bin/cluster/commands.h"

/* The worst first.  Scripts know their names, which pg_leader_check() has too. */
typedef enum CtlSeverity
{
	CTL_CRITICAL,				/* a failover might fail or lose commits */
	CTL_WARNING,				/* needs attention */
	CTL_UNKNOWN,				/* could not be checked */
	CTL_NOTICE					/* does not affect the exit status */
} CtlSeverity;

#define CTL_SEVERITIES	(CTL_NOTICE + 1)

/* In place of a node ID or of a server's index. */
#define CTL_NONE		(-1)

typedef struct CtlFinding
{
	CtlSeverity severity;
	char	   *name;			/* of the check */
	int			server;			/* where it was found */
	int			peer;			/* the other node that it concerns */
	char	   *text;
	char	   *remedy;
} CtlFinding;

/* What is known of a given server. */
typedef struct CtlCheckedServer
{
	int			node_id;		/* CTL_NONE: it has not told */
	bool		is_member;		/* it answers, and is the only one to count
								 * for its node */
	bool		is_witness;		/* it has no data */
} CtlCheckedServer;

/* Ordered by how much a node counts. */
typedef enum CtlRole
{
	CTL_ROLE_NONE,				/* no node has this ID */
	CTL_ROLE_REPLICA,
	CTL_ROLE_WITNESS,
	CTL_ROLE_VOTER
} CtlRole;

/* What is known of a node of the cluster. */
typedef struct CtlCheckedNode
{
	CtlRole		role;
	CtlRole		wanted_role;
	int			server;			/* CTL_NONE: no given server answers for it */
	bool		is_down;		/* and no node hears it */
	bool		is_unfit;		/* it could not vote for a new leader, or
								 * follow it */
	bool		never_leads;	/* its priority is 0 */
	bool		is_refusing;	/* it is reported to refuse connections */
} CtlCheckedNode;

typedef struct CtlCheck
{
	Ctl		   *ctl;
	CtlCheckedServer *servers;	/* in the order of ctl->nodes */
	CtlCheckedNode *nodes;		/* by node ID */
	int			node_count;		/* above all IDs; 0: no server has answered */
	int			member_count;
	int			min_copies;
	bool		is_stored;		/* the membership */
	int			silent_count;	/* of the given servers that do not answer */
	int			leader_id;
	bool		has_failover;
	CtlFinding *findings;
	int			finding_count;
} CtlCheck;

/* check/check_members.c */

/* Makes check->nodes from what that server knows, and checks the roles and a pause. */
extern void ctl_check_members(CtlCheck *check, const CtlNode *told_by);

/* Is that phrase of a note covered by a finding of this file? */
extern bool ctl_check_is_covered(const CtlCheck *check, const char *phrase);

/* Is it a node that is not meant to vote?  The ID may be CTL_NONE. */
extern bool ctl_check_is_replica(const CtlCheck *check, int id);

/* Checks on how many nodes the commits are, and who could go on without the leader. */
extern void ctl_check_copies(CtlCheck *check);
extern void ctl_check_quorum(CtlCheck *check);

/* check/check_report.c */

/* Copies the texts.  What concerns a replica is a warning at worst. */
extern void ctl_check_add(CtlCheck *check, CtlSeverity severity, const char *name,
						  int server, int peer, const char *text, const char *remedy);

/* The finding that this check was not made, as that server has not answered. */
extern void ctl_check_add_failure(CtlCheck *check, const char *name, int server);

/* A name that this program does not know counts as a warning. */
extern CtlSeverity ctl_check_severity(const char *name);

/* Prints the findings, and returns the exit status. */
extern CtlExit ctl_check_report(const CtlCheck *check);

/* check/check_queries.c */

/*
 * Asks all members; the answers are in ctl->nodes.  A failure becomes a finding, and a
 * server that has not answered in time is not asked again.
 */
extern void ctl_check_ask(CtlCheck *check, const char *name, const char *query);

/* The checks that each server makes by itself. */
extern void ctl_check_servers(CtlCheck *check);

/* check/check_settings.c */

extern void ctl_check_settings(CtlCheck *check);

#endif							/* CTL_CHECK_H */
