/*-------------------------------------------------------------------------
 *
 * check.h
 *		"pg_leaderctl check": would the cluster survive a failover now?
 *
 * The command only reads, and asks all servers at once.  Each check adds findings to one
 * CtlCheck, and check_report.c prints them at the end, and derives the exit status from their
 * severities.  Each file calls only those below it, and "make lint" refuses a circle:
 *
 *	check.c				which nodes answer, who leads, and whether they hear each other
 *	check_cause.c		which findings are causes, and whether the database takes writes
 *	check_report.c		the order of the findings, and the output
 *	check_members.c		roles, copies, a pause and the quorum, by the rule that the servers
 *						use too (common/readiness.h); what the loss of a zone would do
 *	check_clones.c		which of the nodes that do not answer are being cloned
 *	check_settings.c	the settings that differ
 *	check_access.c		the rules for logins that differ, and the certificates
 *	check_queries.c		how the servers are asked; what each can tell about its own host
 *	check_findings.c	what the servers have found themselves; of an older server, its note
 *	check_verdicts.c	whether each node can take over, and whether the cluster can do without it
 *	check_remedies.c	the actions that follow from failed contacts, and the words of the remedies
 *	check_state.c		adds findings to the CtlCheck, and looks up what that has collected
 *
 * The *overview* is the check without the zones, the settings, the access and the hosts.  It only
 * reads what the servers know already, and is all that "list" shows.
 *
 * A fault is reported once, and before its consequences.  So a finding that several servers
 * have is taken from the first of them, and the finding that a node is down absorbs the other
 * findings about that node.  The text output omits a finding that follows from another.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHECK_H
#define CTL_CHECK_H

#include "bin/ctl.h"
#include "common/finding.h"
#include "common/readiness.h"
#include "pqexpbuffer.h"

/* Stands for "none" in place of a node ID or of a server's index. */
#define CTL_NONE		FINDING_NO_NODE

typedef struct CtlFinding
{
	Finding		record;			/* its node_id, if any, is a node other than
								 * the server's own */
	int			server;			/* index of the server where it was found, or
								 * CTL_NONE */
	int			cause;			/* index of the finding that this one follows
								 * from, or CTL_NONE */
	bool		is_outage;		/* this finding explains why no leader can be
								 * elected */
} CtlFinding;

/* What would happen to a client's write now. */
typedef enum CtlWrites
{
	CTL_WRITES_TAKEN,			/* writes succeed, as far as is known */
	CTL_WRITES_REFUSED,
	CTL_WRITES_REFUSED_HERE,	/* refused by the servers that answer, which
								 * are a minority */
	CTL_WRITES_NO_TABLESPACE,	/* refused only in a full tablespace */
	CTL_WRITES_WAIT,			/* commits wait for standbys */
	CTL_WRITES_STALLED,			/* commits wait for the primary's WAL */
	CTL_WRITES_NO_SESSION,		/* the primary cannot start a session */
	CTL_WRITES_READ_ONLY,		/* transactions are read-only by default */
	CTL_WRITES_NO_ANSWER		/* no server answers */
} CtlWrites;

/* What the check knows of one of the servers in ctl->nodes. */
typedef struct CtlCheckedServer
{
	int			node_id;		/* CTL_NONE: the server has not reported it */
	bool		is_member;		/* the server answers, and is the one that
								 * represents its node */
	bool		is_witness;		/* the server has no data */
	bool		is_unreachable; /* the very first query could not reach it */
	LoginFailure failure;		/* why it is unreachable */
	bool		is_plain;		/* it answers, but does not run pg_leader */
	bool		is_plain_primary;	/* the same, and it is not in recovery */
	bool		has_own_database;	/* such a primary has the members'
									 * database */
	bool		hangs;			/* its host accepts a connection, but it is
								 * silent */
	bool		is_foreign;		/* it answers for another cluster */
	bool		has_other_cluster_id;	/* it has proved that by its ID */
	bool		has_changed;	/* its role, its leader or its state is
								 * younger than FINDING_TRANSITION_S */
	bool		has_check;		/* pg_leader_check() can be called */
	bool		has_probes;		/* the functions of version 0.4 can be called
								 * too */
	Findings	findings;		/* the findings that the server itself reports */
	bool		has_records;	/* they were read as rows, and not parsed from
								 * its note */
} CtlCheckedServer;

/* How far a node's clone has come, according to the server that is being copied.  -1 stands for "not known". */
typedef struct CtlCloneProgress
{
	bool		is_running;
	int			source_id;
	int64		copied_bytes;
	int64		total_bytes;
	int64		seconds_left;
} CtlCloneProgress;

/* What the check knows of one node of the cluster. */
typedef struct CtlCheckedNode
{
	int			server;			/* index of its server; CTL_NONE: no given
								 * server answers for it */
	bool		is_down;		/* no server answers for it, and no node hears
								 * it */
	bool		is_rejoining;	/* it is down for a rewind or clone */
	bool		has_left;		/* its server runs without pg_leader, in a
								 * cluster that "leave" has begun to end */
	const char *host;			/* this and the next: its address; NULL: not
								 * known */
	int			udp_port;
	bool		lacks_vote;
	const char *obstacle;		/* why it could not vote for a new leader, or
								 * follow one; NULL: it could */
	bool		never_leads;	/* its priority is 0 */
	bool		has_verdict;
	Verdict		verdict;
	CtlCloneProgress clone;
} CtlCheckedNode;

typedef struct CtlCheck
{
	Ctl		   *ctl;
	CtlCheckedServer *servers;	/* in the order of ctl->nodes */
	CtlCheckedNode *nodes;		/* by node ID */
	RaftMembership membership;	/* only count, roles, min_copies and is_paused
								 * are set; count 0: no server has answered */
	int			member_count;
	bool		is_stored;		/* the cluster has stored its membership */
	int			silent_count;	/* number of given servers that do not answer */
	int			leader_id;
	bool		has_plain_primary;	/* the only voter has left, and takes
									 * writes */
	bool		has_plain_server;	/* the server meant is no working node,
									 * for a known reason */
	bool		has_failover;
	bool		is_probing;		/* the full "check", and not only the overview */
	bool		leader_refuses_writes;	/* according to the leader's own
										 * status */
	bool		lacks_quorum;	/* too few nodes are ready for a failover, and
								 * a finding says so */
	int64		after_crash_ms; /* this and the next: the leader's estimates
								 * of a failover; 0: not known */
	int64		after_host_loss_ms;
	const char *unit;			/* the systemd unit that probably runs a
								 * server, for remedies; or NULL */
	CtlWrites	writes;
	CtlFinding *findings;
	int			finding_count;
	SimplePtrList texts;		/* the results of ctl_check_text(), to be
								 * freed */
} CtlCheck;

/* check/check_state.c */

/* Converts the name of a severity.  A name that this program does not know counts as a warning. */
extern Severity ctl_check_severity(const char *name);

/* Like psprintf(), but the result is freed together with the check. */
extern const char *ctl_check_text(CtlCheck *check, const char *format,...) pg_attribute_printf(2, 3);

/*
 * Adds a finding, without copying its texts.  The caller can modify it through
 * the result, which is valid until the next finding is added.
 */
extern Finding *ctl_check_append(CtlCheck *check, int server, Finding record);

/* Like ctl_check_append(), but takes the severity, the name of the check and the action from the kind of finding. */
extern Finding *ctl_check_add(CtlCheck *check, FindingCode code, int server, int peer, const char *text);

/* Returns the first finding with this code about the node "peer", found at any server, or NULL. */
extern Finding *ctl_check_reported(CtlCheck *check, FindingCode code, int peer);

/* Returns the server's own finding with this code and node, or NULL. */
extern const Finding *ctl_check_find(const CtlCheck *check, int server, FindingCode code, int node_id);

/* Returns the node that the finding concerns besides the one where it was made, or CTL_NONE. */
extern int	ctl_check_other_end(const CtlFinding *finding);

/* Returns the index of the leader's server, or CTL_NONE if that does not answer. */
extern int	ctl_check_leader_server(const CtlCheck *check);

/* Returns the probable node ID of a server that cannot be reached or runs without pg_leader, or CTL_NONE. */
extern int	ctl_check_guess_node(const CtlCheck *check, int server);

/*
 * Is this node's wanted role "replica", so that it is not meant to vote?  The
 * ID may be CTL_NONE.
 */
extern bool ctl_check_is_replica(const CtlCheck *check, int id);

/* check/check.c */

/*
 * Makes the checks that "list" shows, and returns their findings.  This
 * replaces the answers in ctl->nodes.
 */
extern CtlCheck *ctl_check_overview(Ctl *ctl);
extern void ctl_check_free(CtlCheck *check);

/* check/check_cause.c */

/*
 * Sets the cause of each finding, and check->writes.  Call this when all
 * findings have been added and ranked.
 */
extern void ctl_check_find_causes(CtlCheck *check);

/* check/check_remedies.c */

/*
 * Completes the finding that no node hears a node by what was seen of that node, and by the actions that follow
 * from it.
 */
extern void ctl_check_advise_on_absence(CtlCheck *check, Finding *down);

/* Copies what was seen, and the action, from a server's finding about dropped datagrams. */
extern void ctl_check_advise_on_drop(const CtlCheck *check, Finding *finding, const Finding *drop);

/* Returns the action for a server whose last query has failed. */
extern FindingAction ctl_check_advise_on_server(const CtlCheck *check, const CtlNode *node);

/* Returns the action for a node that is permanently lost.  It works only while there is a leader. */
extern FindingAction ctl_check_advise_on_loss(const CtlCheck *check);

/* Returns the server that was tried at the node's address, and does not answer for that node; or CTL_NONE. */
extern int	ctl_check_server_at(const CtlCheck *check, int id);

/*
 * Chooses the action for rejected passwords, by how many nodes are rejected.  Returns the first finding about one,
 * or NULL.  *is_of_role tells whether the nodes' role is at fault, and not the password file of one node.
 */
extern const CtlFinding *ctl_check_advise_on_passwords(CtlCheck *check, bool *is_of_role);

/* Returns whether a finding shows that a node cannot log in at one that is known to reject a password. */
extern bool ctl_check_shows_rejection(const CtlCheck *check, const CtlFinding *finding);

/* Adapts the findings about a pause to whether a major upgrade is unfinished.  Call this after the causes are found. */
extern void ctl_check_advise_on_pause(CtlCheck *check);

/* Names "recover" as the remedy for servers that are down or no nodes, while that is unfinished on this host. */
extern void ctl_check_advise_on_recovery(CtlCheck *check);

/* Returns the words of the finding's remedy, allocated, for the way in which these servers are run. */
extern char *ctl_check_remedy(const CtlCheck *check, const CtlFinding *finding);

/* check/check_clones.c */

/*
 * If no server answers for some node, asks the others whether they are being
 * copied for it, and fills in its "clone".  This may replace the answers in
 * ctl->nodes.
 */
extern void ctl_check_clones(CtlCheck *check);

/* Returns a phrase on how far a running clone has come, and how long it will take. */
extern const char *ctl_check_describe_clone(CtlCheck *check, const CtlCloneProgress *clone);

/* check/check_findings.c */

/* Reads the own findings of each server that has answered the status query, into check->servers. */
extern void ctl_check_read_findings(CtlCheck *check);

/* Adds a member's own findings to the check, except for those that another check covers. */
extern void ctl_check_note(CtlCheck *check, int server);

/*
 * Reads the leader's estimates of a failover's duration, if it has any.  This
 * replaces the answers in ctl->nodes.
 */
extern void ctl_check_read_estimate(CtlCheck *check);

/*
 * Returns the code with this name, or FINDING_CODES if it is unknown, as a
 * code of a later version would be.
 */
extern FindingCode ctl_check_code(const char *name);

/*
 * The columns of a query for findings.  An older server lacks some of them, for which the query has NULL.  The code is
 * the first.
 */
#define CTL_EVIDENCE_COLUMNS \
"code, check_name, severity, node_id, other_node_id, seen, action, next_action, argument, finding, detail, remedy"

/* Converts a row with those columns into a finding. */
extern Finding ctl_check_read_evidence(CtlCheck *check, const PGresult *rows, int row);

/* check/check_verdicts.c */

/*
 * These record what keeps a node from helping in a failover: the first from
 * the status of the node's own server, the second from its standing in
 * pg_leader_peers.
 */
extern void ctl_check_own_answer(CtlCheck *check, int server);
extern void ctl_check_standing(CtlCheck *check, int id, const char *standing);

/*
 * Fills in the verdict on each node, after the two functions above.  This
 * replaces the answers in ctl->nodes.
 */
extern void ctl_check_verdicts(CtlCheck *check);

/*
 * Fills in "facts", which is indexed by node ID, as input for the functions of
 * common/readiness.h.
 */
extern void ctl_check_facts(const CtlCheck *check, ReadinessFacts *facts);

/* Appends the key "readiness" and its value. */
extern void ctl_check_add_verdicts_json(const CtlCheck *check, PQExpBuffer json);

/* check/check_members.c */

/*
 * Makes check->nodes from the membership that the server "told_by" knows, and
 * adds findings about roles and a pause.  Returns false if the membership
 * could not be read.
 */
extern bool ctl_check_members(CtlCheck *check, const CtlNode *told_by);

/* Returns the ID of the only node that is meant to vote, if there are others, as "leave" arranges; or CTL_NONE. */
extern int	ctl_check_only_voter(const CtlCheck *check);

/*
 * These check on how many nodes new commits are stored, and whether enough
 * nodes could go on without the leader.
 */
extern void ctl_check_copies(CtlCheck *check);
extern void ctl_check_quorum(CtlCheck *check);

/* Checks what the loss of each zone would do. */
extern void ctl_check_zones(CtlCheck *check);

/* check/check_report.c */

/* Sorts the findings for display, and lowers critical findings about a replica to warnings. */
extern void ctl_check_rank(CtlCheck *check);

extern void ctl_check_report(const CtlCheck *check);
extern CtlExit ctl_check_exit_status(const CtlCheck *check);

/*
 * Prints what follows the table of "list": the findings, wrapped at 80
 * columns, and a line on writes or failover.
 */
extern void ctl_check_print_brief(const CtlCheck *check, FILE *file);

/* Appends the keys "failover_estimate", "readiness" and "findings", and their values. */
extern void ctl_check_add_json(const CtlCheck *check, PQExpBuffer json);

/* check/check_queries.c */

/* Adds a finding that the named check could not be made, because the server's query has failed. */
extern void ctl_check_add_failure(CtlCheck *check, const char *name, int server);

/*
 * Sends the query to all members, whose answers are then in ctl->nodes.  A
 * failure becomes a finding of the check "name", and a server that was
 * unreachable gets no further queries.
 */
extern void ctl_check_ask(CtlCheck *check, const char *name, const char *query);

/*
 * Sets has_check and has_probes of each server, and reports what cannot be
 * checked where a function is unavailable.
 */
extern void ctl_check_find_probes(CtlCheck *check);

/* Like ctl_check_ask(), but only for the members that have data and has_probes. */
extern void ctl_check_ask_probed(CtlCheck *check, const char *name, const char *query);

/* Runs the checks that each server makes by itself, and adds their findings. */
extern void ctl_check_servers(CtlCheck *check);

/* check/check_settings.c */

extern void ctl_check_settings(CtlCheck *check);

/* check/check_access.c */

extern void ctl_check_access(CtlCheck *check);

/* Does this server represent a member whose wanted role is "voter"? */
extern bool ctl_check_may_become_primary(const CtlCheck *check, int server);

#endif							/* CTL_CHECK_H */
