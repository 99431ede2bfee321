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
 *	check_verdicts.c	whether each node can take over, and whether the cluster can do without it
 *	check_members.c		roles, copies, a pause and the quorum, by the rule that the servers
 *						use too (common/readiness.h); what the loss of a zone would do
 *	check_queries.c		what each server can tell about its own host
 *	check_settings.c	the settings that differ
 *	check_access.c		the rules for logins that differ, and the certificates
 *	check_cause.c		which findings are causes, and whether the database takes writes
 *
 * The first four, without the zones, make the *overview*, which probes nothing, and is all that "list" shows.
 *
 * A fault is reported once, and before what follows from it.  So a finding that several
 * servers have is taken from the first, and that of a node that is down takes in the others
 * that concern the node.  The text leaves out what follows from another finding.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHECK_H
#define CTL_CHECK_H

#include "bin/ctl.h"
#include "common/finding.h"
#include "common/readiness.h"
#include "pqexpbuffer.h"

/* In place of a node ID or of a server's index. */
#define CTL_NONE		FINDING_NO_NODE

typedef struct CtlFinding
{
	Finding		record;			/* its node is another than the server's */
	int			server;			/* where it was found */
	int			cause;			/* the index of the finding that it follows
								 * from, or CTL_NONE */
	bool		is_outage;		/* it tells why no leader can be elected */
} CtlFinding;

/* What becomes of a client's write. */
typedef enum CtlWrites
{
	CTL_WRITES_TAKEN,			/* or nothing is known against it */
	CTL_WRITES_REFUSED,
	CTL_WRITES_REFUSED_HERE,	/* by the servers that answer, a minority */
	CTL_WRITES_WAIT,			/* for standbys */
	CTL_WRITES_NO_SESSION,		/* the primary can start none */
	CTL_WRITES_READ_ONLY,		/* unless a session overrides the default */
	CTL_WRITES_NO_ANSWER		/* from any server */
} CtlWrites;

/* What is known of a given server. */
typedef struct CtlCheckedServer
{
	int			node_id;		/* CTL_NONE: it has not told */
	bool		is_member;		/* it answers, and is the only one to count
								 * for its node */
	bool		is_witness;		/* it has no data */
	bool		is_unreachable; /* from the start */
	LoginFailure failure;		/* and why */
	bool		has_check;		/* pg_leader_check() can be called */
	bool		has_probes;		/* and so can the functions of version 0.4 */
	Findings	findings;		/* its own */
	bool		has_records;	/* these are not taken from its note */
} CtlCheckedServer;

/* What is known of a node of the cluster. */
typedef struct CtlCheckedNode
{
	int			server;			/* CTL_NONE: no given server answers for it */
	bool		is_down;		/* and no node hears it */
	bool		lacks_vote;
	const char *obstacle;		/* why it could not vote for a new leader, or
								 * follow it; NULL: it could */
	bool		never_leads;	/* its priority is 0 */
	bool		has_verdict;
	Verdict		verdict;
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
	bool		is_probing;		/* more than the overview will be made */
	bool		leader_refuses_writes;	/* as its own status says */
	bool		lacks_quorum;	/* and that is reported */
	int64		after_crash_ms; /* the leader's estimates; 0: not known */
	int64		after_host_loss_ms;
	const char *start_command;	/* for a server like those that answer */
	CtlWrites	writes;
	CtlFinding *findings;
	int			finding_count;
	SimplePtrList texts;		/* of ctl_check_text() */
} CtlCheck;

/* check/check.c */

/* This replaces the answers in ctl->nodes. */
extern CtlCheck *ctl_check_overview(Ctl *ctl);
extern void ctl_check_free(CtlCheck *check);

/* The leader's server; CTL_NONE if it does not answer. */
extern int	ctl_check_leader_server(const CtlCheck *check);

/* The node of a server that cannot be reached, or CTL_NONE. */
extern int	ctl_check_guess_node(const CtlCheck *check, int server);

/* check/check_cause.c */

/* When all findings are there and ranked: sets their causes, and check->writes. */
extern void ctl_check_find_causes(CtlCheck *check);

/* check/check_findings.c */

/* Fills in the findings of each server that has answered with its status. */
extern void ctl_check_read_findings(CtlCheck *check);

/* Among that server's own findings; NULL: it has no such one. */
extern const Finding *ctl_check_find(const CtlCheck *check, int server, FindingCode code, int node_id);

/* Reports those of a member that no other check covers. */
extern void ctl_check_note(CtlCheck *check, int server);

/* Fills in the duration of a failover, if the leader can tell it.  This replaces the answers in ctl->nodes. */
extern void ctl_check_read_estimate(CtlCheck *check);

/* FINDING_CODES if that is a code of a later version. */
extern FindingCode ctl_check_code(const char *name);

/* The code of a row of pg_leader_check() in version 0.3, as far as it makes a difference. */
extern FindingCode ctl_check_old_code(const Finding *finding);

/* check/check_verdicts.c */

/* Take in what a member's status says of it, and the standing of a node as others know it. */
extern void ctl_check_own_answer(CtlCheck *check, int server);
extern void ctl_check_standing(CtlCheck *check, int id, const char *standing);

/* After those: fills in the verdicts.  This replaces the answers in ctl->nodes. */
extern void ctl_check_verdicts(CtlCheck *check);

/* For the functions of common/readiness.h, by node ID. */
extern void ctl_check_facts(const CtlCheck *check, ReadinessFacts *facts);

/* The key "readiness", and its value. */
extern void ctl_check_add_verdicts_json(const CtlCheck *check, PQExpBuffer json);

/* check/check_members.c */

/* Makes check->nodes from what that server knows, and checks the roles and a pause.  False: it has not told. */
extern bool ctl_check_members(CtlCheck *check, const CtlNode *told_by);

/* A sentence on what to do if that node does not return.  It takes a leader. */
extern const char *ctl_check_loss_remedy(CtlCheck *check, int id);

/* Is it a node that is not meant to vote?  The ID may be CTL_NONE. */
extern bool ctl_check_is_replica(const CtlCheck *check, int id);

/* Checks on how many nodes the commits are, and who could go on without the leader. */
extern void ctl_check_copies(CtlCheck *check);
extern void ctl_check_quorum(CtlCheck *check);

/* Checks what the loss of each zone would do. */
extern void ctl_check_zones(CtlCheck *check);

/* check/check_report.c */

/* As psprintf(), but the result is freed with the check. */
extern const char *ctl_check_text(CtlCheck *check, const char *format,...) pg_attribute_printf(2, 3);

/* Texts are not copied.  The result can be changed until the next finding is added. */
extern Finding *ctl_check_append(CtlCheck *check, int server, Finding record);

/* The same with the severity and check of its kind, and also its remedy if none is given. */
extern Finding *ctl_check_add(CtlCheck *check, FindingCode code, int server, int peer,
							  const char *text, const char *remedy);

/* The first finding with that code about that node, whichever server has it; or NULL. */
extern Finding *ctl_check_reported(CtlCheck *check, FindingCode code, int peer);

/* Puts the findings in order.  What concerns a replica becomes a warning at worst. */
extern void ctl_check_rank(CtlCheck *check);

/* The finding that this check was not made, as that server has not answered. */
extern void ctl_check_add_failure(CtlCheck *check, const char *name, int server);

/* A name that this program does not know counts as a warning. */
extern Severity ctl_check_severity(const char *name);

extern void ctl_check_report(const CtlCheck *check);
extern CtlExit ctl_check_exit_status(const CtlCheck *check);

/* What follows the table of "list": the findings within 80 columns, and a line on writes or failover. */
extern void ctl_check_print_brief(const CtlCheck *check, FILE *file);

/* The keys "failover_estimate" and "findings", and their values. */
extern void ctl_check_add_json(const CtlCheck *check, PQExpBuffer json);

/* check/check_queries.c */

/*
 * Asks all members; the answers are in ctl->nodes.  A failure becomes a finding, and a
 * server that has not answered in time is not asked again.
 */
extern void ctl_check_ask(CtlCheck *check, const char *name, const char *query);

/* Sets has_check and has_probes, and reports what cannot be checked without. */
extern void ctl_check_find_probes(CtlCheck *check);

/* As ctl_check_ask(), for the members with data and has_probes. */
extern void ctl_check_ask_probed(CtlCheck *check, const char *name, const char *query);

/* The checks that each server makes by itself. */
extern void ctl_check_servers(CtlCheck *check);

/* check/check_settings.c */

extern void ctl_check_settings(CtlCheck *check);

/* check/check_access.c */

extern void ctl_check_access(CtlCheck *check);

/* Is that server a member that is meant to vote? */
extern bool ctl_check_may_become_primary(const CtlCheck *check, int server);

#endif							/* CTL_CHECK_H */
