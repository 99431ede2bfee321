/*-------------------------------------------------------------------------
 *
 * view.h
 *		What the nodes answer about the cluster, and what follows from it.
 *
 * This is the design of all commands that ask the servers of a cluster, from any host.
 *
 * The user names the servers as for libpq (client/servers.c), or by the scripts' configuration file
 * (client/scripts_file.c).  They are not alternatives: each is asked, as each has only its own view, and
 * any may be down, hang, or run another version.  For a command about the whole cluster, members.c
 * adds the other members first.  On a node's host, server/local_node.c supplies the server and the
 * login.  A command has three steps.
 *
 * Ask.  client/query.c sends one statement to all servers at once, from one process and under one
 * time limit.  Afterwards each CtlNode holds rows, or the server's error, or why there was no
 * answer.  A command may end the question as soon as it knows enough, so that a server that
 * hangs delays nothing.  extension.c adds the schema to the extension's names, so that no
 * object of another role can stand in for one.  connection.c logs in, and host names are looked up
 * by children (resolver.c).
 *
 * Judge.  view.c has the statements, and makes a CtlSummary of the answers: who leads, how
 * sure that is, and who agrees.  Silence is never taken for "no".  So there are three results,
 * which are the exit statuses CTL_YES, CTL_NO and CTL_CANNOT_TELL, and true, false and null
 * in JSON.
 *
 * Tell.  print.c has the phrases that all commands share.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_VIEW_H
#define CTL_VIEW_H

#include "bin/client/extension.h"
#include "bin/ctl.h"

/*
 * An expression; NULL before version 0.4.  After a force, nothing else tells the two clusters
 * apart: they have one name, and use the same node IDs.
 */
#define CTL_CLUSTER_ID \
CTL_IF_MAY_CALL("pg_leader_get_servers()", "(SELECT cluster_id FROM pg_leader_get_servers() LIMIT 1)", "NULL::text")

/*
 * The column "is_primary", from pg_leader_status AS s.  A primary that lacks disk space or IDs does
 * not take writes, but the commands have to find it all the same.
 */
#define CTL_IS_PRIMARY "(s.takes_writes OR s.is_leader AND s.server_state = 'primary') AS is_primary"

/*
 * A condition for a row of pg_settings.  Before version 0.4 there is only PostgreSQL's flag, which can be set
 * in vain.
 */
#define CTL_AWAITS_RESTART \
CTL_IF_MAY_CALL("pg_leader_awaits_restart(text)", \
				"CASE WHEN pending_restart THEN pg_leader_awaits_restart(name) ELSE false END", "pending_restart")

/* Microseconds of Unix time, which tell two servers from one that has two names. */
#define CTL_STARTED_AT "(1000000 * extract(epoch FROM pg_postmaster_start_time()))::bigint"

/*
 * Two questions for a node's own view, each answered with one row.  The short
 * one is open to everybody, and has the first columns only; the long one is
 * for members of pg_monitor.
 */
extern const char *const ctl_view_leader_query;
extern const char *const ctl_view_status_query;

/*
 * The short one, answered when the node knows a leader, or when the time (in
 * microseconds) is over.  The caller frees it.
 */
extern char *ctl_view_wait_query(int64 limit_us);

/* The short one, with "takes_writes" and what ctl_view_find_primary() needs. */
extern const char *const ctl_view_writable_query;

/* Columns of the answer. */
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
	CTL_STATUS_CHANGED,			/* how long ago */
	CTL_STATUS_NOTE,			/* begins with the standing if it is no member */
	CTL_STATUS_LEADER_HOST,
	CTL_STATUS_LEADER_PORT,
	CTL_STATUS_CLUSTER_NAME,
	CTL_STATUS_NODE_COUNT,
	CTL_STATUS_SYSTEM_IDENTIFIER,	/* of a server that accepts writes, if it
									 * may be asked */
	CTL_STATUS_STARTED_AT,
	CTL_STATUS_DATABASE_ROLE,	/* NULL without failover, as the next */
	CTL_STATUS_STREAMS_FROM,
	CTL_STATUS_BEHIND_BYTES,
	CTL_STATUS_BEHIND_TIME,		/* as text, with its unit */
	CTL_STATUS_SERVER_STATE,	/* NULL before version 0.3, as the next */
	CTL_STATUS_TAKES_WRITES,	/* true or false */
	CTL_STATUS_IS_WITNESS,		/* t or f: it has no data */
	CTL_STATUS_MEMBERSHIP_VERSION,	/* 0 or NULL: not stored */
	CTL_STATUS_PAUSED,			/* true or false */
	CTL_STATUS_MIN_COPIES,
	CTL_STATUS_CLUSTER_ID,
	CTL_STATUS_JSON				/* the view's row as it is, times in seconds */
} CtlStatusColumn;

/*
 * Asks all nodes the long question.  A server that refuses it because it does not run
 * pg_leader may still be a second primary, so it is asked what it takes to tell that.
 */
extern void ctl_view_ask_status(const CtlServers *servers, CtlNode *nodes, int count, int64 limit_us);

/* Asks what a node knows of each node, a row each. */
extern const char *const ctl_view_peers_query;

typedef enum CtlPeersColumn
{
	CTL_PEERS_SEEN_BY,			/* who is asked; the others are of the peer */
	CTL_PEERS_NODE_ID,
	CTL_PEERS_IS_SELF,			/* t or f */
	CTL_PEERS_ADDRESS,
	CTL_PEERS_REACHABLE,		/* yes or no */
	CTL_PEERS_LAST_HEARD,		/* as text, with its unit, as the next */
	CTL_PEERS_ROUND_TRIP,
	CTL_PEERS_TERM,
	CTL_PEERS_ROLE,
	CTL_PEERS_KNOWN_LEADER_ID,
	CTL_PEERS_PRIORITY,
	CTL_PEERS_ACKNOWLEDGES,		/* yes, no or nothing */
	CTL_PEERS_RANK,
	CTL_PEERS_NOTE,
	CTL_PEERS_DATABASE_ROLE,	/* NULL without failover, as the next */
	CTL_PEERS_BEHIND_BYTES,
	CTL_PEERS_JSON
} CtlPeersColumn;

/* How sure it is who leads. */
typedef enum CtlLeadership
{
	CTL_LEADERSHIP_NONE,		/* nobody names a leader */
	CTL_LEADERSHIP_NAMED,		/* others name it, it has not answered itself */
	CTL_LEADERSHIP_WITHOUT_LEASE,	/* it is named, and denies */
	CTL_LEADERSHIP_HELD			/* it says that it holds the lease */
} CtlLeadership;

/* Do several servers of one database accept writes? */
typedef enum CtlPrimaries
{
	CTL_PRIMARIES_SINGLE,		/* no */
	CTL_PRIMARIES_UNKNOWN,		/* several do, but may not be asked of which
								 * database they are */
	CTL_PRIMARIES_RIVAL			/* yes */
} CtlPrimaries;

/* All answers taken together. */
typedef struct CtlSummary
{
	CtlLeadership leadership;
	int			leader_id;		/* -1: none */
	int64		term;			/* of that leadership; 0: none */
	CtlNode    *leader;			/* NULL: it has not answered */
	const CtlNode *told_by;		/* who says so; NULL: nobody */
	int			answered_count;
	int			agreeing_count;
	int			unreachable_count;
	int			refused_count;
	int			cluster_size;	/* nodes in the cluster; 0: nobody has told */
} CtlSummary;

/* A field of the first row; NULL if it is NULL, or there is none. */
extern const char *ctl_view_field(const CtlNode *node, int column);

/* The same by the column's name, and empty instead of NULL.  The node may be NULL. */
extern const char *ctl_view_text(const CtlNode *node, const char *column);

/* A number of the first row, or what it is if there is none. */
extern int64 ctl_view_number(const CtlNode *node, int column, int64 otherwise);

/* Have both told that field, and differently? */
extern bool ctl_view_differs(const CtlNode *one, const CtlNode *other, int column);

/* Does the node say that it holds the leader's lease? */
extern bool ctl_view_is_leader(const CtlNode *node);

/* Is the leader the primary of a replicated database? */
extern bool ctl_view_has_failover(const CtlNode *node);

/* Has it stored its membership?  Needs the answer to the long question. */
extern bool ctl_view_is_stored(const CtlNode *node);

/* Does it say that it is a replica, or was removed? */
extern bool ctl_view_has_no_vote(const CtlNode *node);

/* Is it settled who leads?  (A CtlSettled that needs nothing to be about.) */
extern bool ctl_view_some_leads(const CtlNode *nodes, int count,
								const void *about);

/*
 * The first node whose server is an open primary, or NULL.  The question has to have the columns
 * "is_primary" and "started_at".  Unless "rival" is NULL, it gets another such server, or NULL.
 *
 * Two clusters can be alike in names, node IDs and terms.  So a command refuses to begin if there
 * is a rival.  One may also answer late, so it then keeps to the primary's cluster by the next two.
 */
extern CtlNode *ctl_view_find_primary(const CtlNode *nodes, int count, const CtlNode **rival);

/* Does its column "cluster_id" name another cluster?  An ID that is empty is not known. */
extern bool ctl_view_is_foreign(const CtlNode *node, const char *cluster_id);

/* Such nodes count as unreachable from now on. */
extern void ctl_view_exclude_foreign(CtlNode *nodes, int count, const char *cluster_id);

/*
 * An allocated message if a node is foreign to "reporter", as either may have been named by mistake;
 * else NULL.  A node without a leader may be of a cluster that was given up.  It does not count
 * if it says so and lists the reporter as a member, or if two nodes of the reporter's cluster name
 * their leader, which one mistake cannot explain.  The answers need the columns up to
 * CTL_STATUS_LEADER_ID, and "cluster_id".
 */
extern char *ctl_view_find_second_cluster(const Ctl *ctl, const CtlNode *reporter);

#define CTL_ONE_CLUSTER_HINT	"Name the servers of one cluster only."

/* Is its server an open primary, even one that lacks space or IDs?  Needs the answer to the long question. */
extern bool ctl_view_is_open_primary(const CtlNode *node);

/* Answers have to be those to one of the questions for a node's view. */
extern CtlSummary ctl_view_judge(CtlNode *nodes, int count);

/* Has the node answered as the summary says? */
extern bool ctl_view_agrees(const CtlNode *node, const CtlSummary *summary);

/*
 * How two nodes go together, whatever clusters they belong to.  Answers have to
 * be those to the long question, as in the next.
 */
extern CtlPrimaries ctl_view_compare_primaries(const CtlNode *one,
											   const CtlNode *other);

/* The worst that is true of two of the nodes. */
extern CtlPrimaries ctl_view_judge_split_brain(const CtlNode *nodes, int count);

/* Does the node belong to the same cluster as who tells the leader? */
extern bool ctl_view_same_cluster(const CtlNode *node, const CtlSummary *summary);

/* Columns of the membership. */
typedef enum CtlNodesColumn
{
	CTL_NODES_NODE_ID,
	CTL_NODES_ADDRESS,
	CTL_NODES_ROLE,
	CTL_NODES_WANTED_ROLE,
	CTL_NODES_IS_LEADER,		/* yes or nothing */
	CTL_NODES_VERSION,
	CTL_NODES_NOTE,
	CTL_NODES_JSON
} CtlNodesColumn;

/*
 * "told_by" has answered ctl_view_status_query, and keeps that answer.  "answer" gets a
 * row for each node in the order of IDs, also from an older version; end it with
 * ctl_query_end().
 */
extern void ctl_view_ask_nodes(const Ctl *ctl, const CtlNode *told_by, CtlNode *answer);

#endif							/* CTL_VIEW_H */
