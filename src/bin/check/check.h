/*-------------------------------------------------------------------------
 *
 * check.h
 *		"pg_leaderctl check": would the cluster survive a failover now?
 *
 * The command only reads, and asks all servers at once.  Each check adds findings to one
 * CtlCheck, and check_report.c prints them at the end, and derives the exit status from their
 * severities.  The files are:
 *
 *	check.c				which nodes answer, who leads, and whether they hear each other
 *	check_findings.c	what the servers have found themselves; of an older server, its note
 *	check_members.c		roles, copies, a pause and the quorum, by the rule that the servers
 *						use too (common/readiness.h)
 *	check_queries.c		what each server can tell about its own host
 *	check_settings.c	the settings that differ between the nodes
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHECK_H
#define CTL_CHECK_H

#include "bin/cluster/commands.h"
#include "common/finding.h"
#include "common/readiness.h"

/* In place of a node ID or of a server's index. */
#define CTL_NONE		(-1)

typedef struct CtlFinding
{
	Severity	severity;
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
	Findings	findings;		/* its own */
	bool		has_records;	/* these are not taken from its note */
	const char *standing;		/* with records: NULL for a member */
} CtlCheckedServer;

/* What is known of a node of the cluster. */
typedef struct CtlCheckedNode
{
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
	RaftMembership membership;	/* only count, roles and min_copies; a count
								 * of 0: no server has answered */
	int			member_count;
	bool		is_stored;		/* the membership */
	int			silent_count;	/* of the given servers that do not answer */
	int			leader_id;
	bool		has_failover;
	CtlFinding *findings;
	int			finding_count;
} CtlCheck;

/* check/check_findings.c */

/* Fills in the findings of each server that has answered with its status. */
extern void ctl_check_read_findings(CtlCheck *check);

/* Among that server's own findings; NULL: it has no such one. */
extern const Finding *ctl_check_find(const CtlCheck *check, int server, FindingCode code, int node_id);

/* Reports, as one finding, those of a member that no other check covers. */
extern void ctl_check_note(CtlCheck *check, int server);

/* check/check_members.c */

/* Makes check->nodes from what that server knows, and checks the roles and a pause. */
extern void ctl_check_members(CtlCheck *check, const CtlNode *told_by);

/* Is it a node that is not meant to vote?  The ID may be CTL_NONE. */
extern bool ctl_check_is_replica(const CtlCheck *check, int id);

/* Checks on how many nodes the commits are, and who could go on without the leader. */
extern void ctl_check_copies(CtlCheck *check);
extern void ctl_check_quorum(CtlCheck *check);

/* check/check_report.c */

/* Copies the texts.  What concerns a replica is a warning at worst. */
extern void ctl_check_add(CtlCheck *check, Severity severity, const char *name,
						  int server, int peer, const char *text, const char *remedy);

/* The finding that this check was not made, as that server has not answered. */
extern void ctl_check_add_failure(CtlCheck *check, const char *name, int server);

/* A name that this program does not know counts as a warning. */
extern Severity ctl_check_severity(const char *name);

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
