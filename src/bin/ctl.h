/*-------------------------------------------------------------------------
 *
 * ctl.h
 *		What every command of pg_leaderctl gets, and what it returns.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_H
#define CTL_H

#include "bin/client/query.h"
#include "fe_utils/simple_list.h"

/* Exit statuses; scripts know them. */
typedef enum CtlExit
{
	CTL_YES = 0,				/* yes, or done */
	CTL_NO = 1,					/* no, or refused, or not all is well */
	CTL_CANNOT_TELL = 2,		/* who would have to tell has not */
	CTL_USAGE = 3				/* nothing was tried */
} CtlExit;

/* What "wait" waits for. */
typedef enum CtlGoal
{
	CTL_GOAL_LEADER,
	CTL_GOAL_NO_LEADER,
	CTL_GOAL_WRITABLE,			/* a server accepts writes */
	CTL_GOAL_NODE				/* node_id leads */
} CtlGoal;

/* The options of init, join, reinit and leave; other commands share a few. */
typedef struct CtlLocalOptions
{
	/* Which server; NULL: not given */
	const char *directory;
	const char *cluster;		/* Debian's, such as 15/main */
	const char *unit;			/* of systemd */
	const char *superuser;

	/* Where its primary is: -h and -p */
	const char *hosts;
	const char *ports;

	/* Of init and join; NULL or 0: not given */
	const char *name;
	const char *address;
	int			pg_port;
	int			udp_port;
	const char *http_address;
	const char *node_directory;
	SimpleStringList settings;	/* NAME=VALUE */
	SimpleStringList networks;
	const char *tls;			/* a connection string; never NULL */
	const char *auto_restart;	/* "on" or "off" */

	/* Of init */
	bool		force;
	bool		discard_unlogged;

	/* Of join */
	const char *join_file;
	const char *role;
	int			replaced_id;	/* -1: not given */
	const char *replaced_name;	/* given in its place; or NULL */
	bool		replace_data;
	const char *wal_directory;
	SimpleStringList tablespace_mappings;
} CtlLocalOptions;

/* A node of the membership. */
typedef struct CtlMember
{
	int			node_id;
	char	   *name;
	char	   *host;
	int			port;			/* PostgreSQL's; 0: not known */
} CtlMember;

/* What the command line says, and which servers to ask. */
typedef struct Ctl
{
	CtlServers *servers;		/* NULL for a command of setup/ */
	CtlNode    *nodes;			/* one for each server */
	int			count;
	CtlNode    *local_node;		/* the one of this host, if the program has
								 * found it by itself; or NULL */
	const char *node_login;		/* with it: how the nodes log in at each other */
	uid_t		node_user;		/* and CtlServer.user for that */
	CtlMember  *members;		/* in the order of IDs; see cluster/members.h */
	int			member_count;
	const char *command;		/* its name */
	int64		began_us;		/* the start of the program */
	int64		limit_us;		/* for each node */
	int64		timeout_us;		/* of waiting and acting; -1: not given */
	int64		watch_us;		/* between two looks; 0: look once */
	bool		json;
	bool		quiet;			/* only the exit status matters */
	bool		verbose;
	CtlGoal		goal;
	int			node_id;		/* argument of a command, or of the goal; -1:
								 * none */
	const char *node_name;		/* given in its place; or NULL */
	const char *address;		/* argument of "add" */
	int			min_copies;		/* argument of "min-copies" */
	char	  **words;			/* arguments of "config" and "secret" */
	int			word_count;
	bool		only_pending;	/* of "restart" */
	int			row_limit;		/* of the history; 0: none */
	const CtlLocalOptions *local;
	bool		is_confirmed;	/* --yes */
	bool		dry_run;
	int64		pause_timeout_us;	/* this and the rest: of a switchover */
	struct CtlPooler *poolers;
	int			pooler_count;
	int			replaced_primary_id;	/* nothing is to do unless that is
										 * still the primary; -1: any */
	SimpleStringList zones;
} Ctl;

#endif							/* CTL_H */
