/*-------------------------------------------------------------------------
 *
 * view.h
 *		What the nodes answer about the cluster, and what follows from it.
 *
 * This is the design of all commands that query the servers of a cluster, from
 * any host.
 *
 * The user names the servers as for libpq (client/servers.c), or by the
 * scripts' configuration file (client/scripts_file.c).  The servers are not
 * alternatives: each is queried, as each has only its own view, and any may be
 * down, hang, or run another version.  For a command about the whole cluster,
 * members.c adds the other members first.  On a node's host,
 * server/local_node.c supplies the server and the login.  A command has three
 * steps.
 *
 * Ask.  One statement goes to all servers at once (roster.h), from one
 * process and under one time limit.  Afterwards each CtlNode holds rows, or
 * the server's error, or the reason why there was no answer.  A command may
 * stop waiting as soon as it knows enough, so that a server that hangs delays
 * nothing.  extension.c adds the schema to the extension's names, so that no
 * object of another role can be used in their place.  connection.c logs in, and
 * child processes look up host names (resolver.c).
 *
 * Judge.  view.c has the statements, and makes a CtlSummary of the answers:
 * which node leads, how certain that is, and which nodes agree.  A missing
 * answer is never taken for "no".  So there are three results, which are the
 * exit statuses CTL_YES, CTL_NO and CTL_CANNOT_TELL, and true, false and null
 * in JSON.
 *
 * Report.  print.c has the phrases that all commands share.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_VIEW_H
#define CTL_VIEW_H

#include "bin/client/extension.h"
#include "bin/client/statement.h"
#include "bin/ctl.h"

/*
 * A condition on a row of pg_settings: would a restart change this setting?
 * Before version 0.4 there is only PostgreSQL's pending_restart, which can be
 * true although a restart would change nothing.
 */
#define CTL_AWAITS_RESTART \
CTL_IF_MAY_CALL("pg_leader_awaits_restart(text)", \
				"CASE WHEN pending_restart THEN pg_leader_awaits_restart(name) ELSE false END", "pending_restart")

/*
 * The server's start in microseconds of Unix time.  It distinguishes two
 * servers from one server with two addresses.
 */
#define CTL_STARTED_AT "(1000000 * extract(epoch FROM pg_postmaster_start_time()))::bigint"

/*
 * Two queries for a node's own view, each of which returns one row of
 * CtlStatusColumn.  Any role may run the leader query, which has only the
 * columns up to CTL_STATUS_HAS_FAILOVER.  The status query has all columns,
 * and needs membership in pg_monitor.
 */
extern const char *const ctl_view_leader_query;
extern const char *const ctl_view_status_query;

/*
 * Returns an allocated variant of ctl_view_leader_query that waits until the
 * node knows a leader, but no longer than limit_us.
 */
extern char *ctl_view_wait_query(int64 limit_us);

/*
 * ctl_view_leader_query with further columns: "takes_writes", and those that
 * ctl_view_find_primary() needs.
 */
extern const char *const ctl_view_writable_query;

/*
 * The columns of ctl_view_status_query.  The first group is also returned by
 * ctl_view_leader_query.
 */
typedef enum CtlStatusColumn
{
	CTL_STATUS_NODE_ID,
	CTL_STATUS_TERM,
	CTL_STATUS_LEADER_ID,
	CTL_STATUS_IS_LEADER,		/* t or f */
	CTL_STATUS_TRANSFER_LIMIT,	/* seconds that a transfer may take */
	CTL_STATUS_NODE_ROLE,		/* NULL before version 0.3 */
	CTL_STATUS_HAS_FAILOVER,	/* t or f; t on a witness, too */

	CTL_STATUS_ROLE,
	CTL_STATUS_LEASE,			/* as text, with its unit */
	CTL_STATUS_IN_RECOVERY,		/* yes or no */
	CTL_STATUS_CHANGED,			/* how long ago the state last changed */
	CTL_STATUS_NOTE,			/* begins with the node's standing, unless
								 * that is "member" */
	CTL_STATUS_LEADER_HOST,
	CTL_STATUS_LEADER_PORT,
	CTL_STATUS_CLUSTER_NAME,
	CTL_STATUS_NODE_COUNT,
	CTL_STATUS_SYSTEM_IDENTIFIER,	/* only outside of recovery, and if the
									 * user may read it */
	CTL_STATUS_STARTED_AT,
	CTL_STATUS_DATABASE_ROLE,	/* this and the next: NULL without failover */
	CTL_STATUS_STREAMS_FROM,
	CTL_STATUS_BEHIND_BYTES,
	CTL_STATUS_BEHIND_TIME,		/* as text, with its unit */
	CTL_STATUS_SERVER_STATE,	/* this and the next: NULL before version 0.3 */
	CTL_STATUS_TAKES_WRITES,	/* true or false */
	CTL_STATUS_IS_WITNESS,		/* t or f; a witness has no data */
	CTL_STATUS_MEMBERSHIP_VERSION,	/* 0 or NULL: the membership is not stored */
	CTL_STATUS_PAUSED,			/* true or false */
	CTL_STATUS_MIN_COPIES,
	CTL_STATUS_CLUSTER_ID,
	CTL_STATUS_IS_PRIMARY,		/* t or f; NULL before version 0.3 */
	CTL_STATUS_JSON				/* the view's whole row, with times in seconds */
} CtlStatusColumn;

/*
 * Sends ctl_view_status_query to all nodes.  A server that rejects the query
 * because it does not run pg_leader may still be a second primary.  So such a
 * server gets a plain query that can show this, whose result goes into
 * CtlNode.plain.
 */
extern void ctl_view_ask_status(const CtlServers *servers, CtlNode *nodes, int count, int64 limit_us);

/* A query that returns what a node knows of each node of the cluster, one row for each. */
extern const char *const ctl_view_peers_query;

typedef enum CtlPeersColumn
{
	CTL_PEERS_SEEN_BY,			/* the queried node; the other columns
								 * describe the peer */
	CTL_PEERS_NODE_ID,
	CTL_PEERS_IS_SELF,			/* t or f */
	CTL_PEERS_ADDRESS,
	CTL_PEERS_REACHABLE,		/* yes or no */
	CTL_PEERS_LAST_HEARD,		/* this and the next: as text, with a unit */
	CTL_PEERS_ROUND_TRIP,
	CTL_PEERS_TERM,
	CTL_PEERS_ROLE,
	CTL_PEERS_KNOWN_LEADER_ID,
	CTL_PEERS_PRIORITY,
	CTL_PEERS_ACKNOWLEDGES,		/* yes, no or NULL */
	CTL_PEERS_RANK,
	CTL_PEERS_NOTE,
	CTL_PEERS_DATABASE_ROLE,	/* this and the next: NULL without failover */
	CTL_PEERS_BEHIND_BYTES,
	CTL_PEERS_JSON
} CtlPeersColumn;

/* How certain it is which node leads. */
typedef enum CtlLeadership
{
	CTL_LEADERSHIP_NONE,		/* no node names a leader */
	CTL_LEADERSHIP_NAMED,		/* other nodes name a leader, which has not
								 * answered itself */
	CTL_LEADERSHIP_WITHOUT_LEASE,	/* the named leader says that it lacks the
									 * lease */
	CTL_LEADERSHIP_WITH_LEASE	/* the leader says that it holds the lease */
} CtlLeadership;

/* Do several servers of one database accept writes? */
typedef enum CtlPrimaries
{
	CTL_PRIMARIES_SINGLE,		/* no */
	CTL_PRIMARIES_UNKNOWN,		/* several accept writes, but the user may not
								 * read their system identifiers */
	CTL_PRIMARIES_RIVAL			/* yes */
} CtlPrimaries;

/* The conclusion from the answers of all nodes. */
typedef struct CtlSummary
{
	CtlLeadership leadership;
	int			leader_id;		/* -1: none */
	int64		term;			/* the leader's term; 0: no leader */
	CtlNode    *leader;			/* NULL: the leader has not answered */
	const CtlNode *told_by;		/* the node whose answer is the most
								 * authoritative; NULL: none has answered */
	int			answered_count;
	int			agreeing_count;
	int			unreachable_count;
	int			refused_count;
	int			cluster_size;	/* nodes in the cluster; 0: not reported */
} CtlSummary;

/*
 * Returns a field of the first row of the node's answer, or NULL if the field
 * is NULL or missing.
 */
extern const char *ctl_view_field(const CtlNode *node, int column);

/*
 * Like ctl_view_field(), but takes the column's name, and returns "" instead
 * of NULL.  The node may be NULL.
 */
extern const char *ctl_view_text(const CtlNode *node, const char *column);

/* Returns a sentence for each server that has not answered or has a note, or "otherwise" if there is none. */
extern const char *ctl_view_describe_troubles(const CtlNode *nodes, int count, const char *otherwise);

/* Returns a field of the first row as a number, or "otherwise" if the field is NULL or missing. */
extern int64 ctl_view_number(const CtlNode *node, int column, int64 otherwise);

/* Have both nodes returned a value in this column, and do the values differ? */
extern bool ctl_view_differs(const CtlNode *one, const CtlNode *other, int column);

/* Does the node say that it holds the leader's lease? */
extern bool ctl_view_is_leader(const CtlNode *node);

/*
 * Does the node's cluster run with failover, so that its leader is the primary
 * of a replicated database?
 */
extern bool ctl_view_has_failover(const CtlNode *node);

/* Has the node stored its membership?  Needs the answer to ctl_view_status_query. */
extern bool ctl_view_is_stored(const CtlNode *node);

/* Does the node say that it is a replica, or that it was removed? */
extern bool ctl_view_has_no_vote(const CtlNode *node);

/*
 * Does some node say that it holds the leader's lease?  This is a CtlSettled,
 * and ignores "about".
 */
extern bool ctl_view_some_leads(const CtlNode *nodes, int count,
								const void *about);

/*
 * Searches the nodes for an open primary (search.h), and returns the first, or
 * NULL.  The query has to have the columns "is_primary" and "started_at".
 * Unless "rival" is NULL, *rival is set to a second one that is in conflict
 * with it, or to NULL.
 *
 * Two clusters can be alike in names, node IDs and terms, so a command refuses
 * to begin if there is a rival.  A rival may also begin to answer later, so
 * the command then keeps to the first primary's cluster by means of the next
 * two functions.
 */
extern CtlNode *ctl_view_find_primary(const CtlNode *nodes, int count, const CtlNode **rival);

/*
 * Does the node's column "cluster_id" name another cluster?  Returns false if
 * either ID is empty, that is, unknown.
 */
extern bool ctl_view_is_foreign(const CtlNode *node, const char *cluster_id);

/* Makes the nodes of other clusters count as unreachable, in this and all later queries. */
extern void ctl_view_exclude_foreign(CtlNode *nodes, int count, const char *cluster_id);

/*
 * Returns an allocated error message if some node belongs to another cluster
 * than "reporter", since the user may have named either of them by mistake.
 * Otherwise returns NULL.
 *
 * A foreign node without a leader may be left over from a cluster that
 * "recover" has replaced.  It is ignored if it reports that its cluster was
 * given up and lists the reporter as a member, or if two nodes of the
 * reporter's cluster name the same leader, which a single mistake cannot
 * explain.  The answers need the columns up to CTL_STATUS_LEADER_ID, and
 * "cluster_id".
 */
extern char *ctl_view_find_second_cluster(const Ctl *ctl, const CtlNode *reporter);

/*
 * Is the node's server a primary that is open for writes, apart from any lack
 * of disk space or transaction IDs?  Needs the answer to
 * ctl_view_status_query.
 */
extern bool ctl_view_is_open_primary(const CtlNode *node);

/*
 * Concludes from the nodes' answers which node leads.  The answers must have
 * the columns of CtlStatusColumn.
 */
extern CtlSummary ctl_view_judge(CtlNode *nodes, int count);

/* Has the node answered, and does it name the same leader and term as the summary? */
extern bool ctl_view_agrees(const CtlNode *node, const CtlSummary *summary);

/*
 * Are the two nodes both open primaries of one database, whatever clusters
 * they belong to?  Needs the answers of ctl_view_ask_status().
 */
extern CtlPrimaries ctl_view_compare_primaries(const CtlNode *one,
											   const CtlNode *other);

/*
 * Has one of the nodes that have answered ctl_view_ask_status() the same database as the primary nodes[primary]?
 * This asks them, because a standby's status does not tell.
 */
extern bool ctl_view_shares_database(const CtlServers *servers, const CtlNode *nodes, int count, int primary,
									 int64 limit_us);

/* Returns the worst result of ctl_view_compare_primaries() among all pairs of the nodes. */
extern CtlPrimaries ctl_view_judge_split_brain(const CtlNode *nodes, int count);

/*
 * Does the node belong to the same cluster as summary->told_by?  Returns true
 * if either has not answered.
 */
extern bool ctl_view_same_cluster(const CtlNode *node, const CtlSummary *summary);

/* The columns that ctl_view_ask_nodes() returns. */
typedef enum CtlNodesColumn
{
	CTL_NODES_NODE_ID,
	CTL_NODES_ADDRESS,
	CTL_NODES_ROLE,
	CTL_NODES_WANTED_ROLE,
	CTL_NODES_IS_LEADER,		/* yes or NULL */
	CTL_NODES_VERSION,
	CTL_NODES_NOTE,
	CTL_NODES_JSON
} CtlNodesColumn;

/*
 * Queries the membership at the server of "told_by", which has answered
 * ctl_view_status_query, and keeps that answer.  "answer" gets one row for
 * each node in the order of IDs, even from a server of an older version.
 * Release it with ctl_query_end().
 */
extern void ctl_view_ask_nodes(const Ctl *ctl, const CtlNode *told_by, CtlNode *answer);

#endif							/* CTL_VIEW_H */
