/*-------------------------------------------------------------------------
 *
 * ctl.h
 *		The context that every command of pg_leaderctl receives, and the exit statuses that it
 *		returns.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_H
#define CTL_H

#include "bin/client/query.h"
#include "fe_utils/simple_list.h"

/* The exit statuses of the program.  Scripts depend on these numbers. */
typedef enum CtlExit
{
	CTL_YES = 0,				/* the answer is yes, or the action succeeded */
	CTL_NO = 1,					/* the answer is no, the action was refused,
								 * or a problem was found */
	CTL_CANNOT_TELL = 2,		/* the answer is unknown, as a server that is
								 * needed for it did not reply */
	CTL_USAGE = 3				/* wrong usage; nothing was tried */
} CtlExit;

/* The condition that the command "wait" waits for. */
typedef enum CtlGoal
{
	CTL_GOAL_LEADER,
	CTL_GOAL_NO_LEADER,
	CTL_GOAL_WRITABLE,			/* a server accepts writes */
	CTL_GOAL_NODE				/* the node in Ctl.node_id leads */
} CtlGoal;

/* The options of setup, recover, reinit and leave.  Other commands accept a few of them too. */
typedef struct CtlLocalOptions
{
	/* Options that select the local server; NULL if not given. */
	const char *directory;
	const char *cluster;		/* a Debian cluster, such as 15/main */
	const char *unit;			/* the systemd unit that runs the server */
	const char *superuser;

	/* Options -h and -p, which say where to look for the primary. */
	const char *hosts;
	const char *ports;

	/* Options of setup and recover; NULL or 0 if not given. */
	const char *name;
	const char *address;
	int			pg_port;
	int			udp_port;
	const char *http_address;
	const char *node_directory;
	SimpleStringList settings;	/* each --set, as NAME=VALUE */
	SimpleStringList networks;
	const char *tls;			/* the options for TLS, as a connection
								 * string; never NULL */
	const char *auto_restart;	/* "on" or "off" */
	const char *stop_in_turn;	/* a number of seconds */
	bool		is_new_node_directory;	/* that of --node-directory is used at
										 * once, and no secrets are moved
										 * there */

	/* Options of recover only. */
	bool		discard_unlogged;

	/* Options of setup only. */
	const char *role;
	int			replaced_id;	/* the node to replace; -1 if not given */
	const char *replaced_name;	/* the same by name, or NULL */
	bool		replace_data;
	const char *wal_directory;
	SimpleStringList tablespace_mappings;
	const char *nodes;			/* once read, NULL unless it has other hosts */
	const char *secret_file;

	/* Options of upgrade only. */
	bool		undo;
} CtlLocalOptions;

/* A node, as the cluster's membership lists it. */
typedef struct CtlMember
{
	int			node_id;
	char	   *name;
	char	   *host;
	int			port;			/* PostgreSQL's TCP port; 0 if not known */
	int			udp_port;
} CtlMember;

/* What the files of this host say of its server, at the start of the program. */
typedef enum CtlLocalState
{
	CTL_LOCAL_UNKNOWN,
	CTL_LOCAL_STOPPED,
	CTL_LOCAL_RUNNING,			/* its postmaster exists */
	CTL_LOCAL_REJOINING,		/* the same, with a rewind or clone unfinished */
	CTL_LOCAL_KEPT_STOPPED,		/* by a command that works on its data */
	CTL_LOCAL_WITHOUT_DATA,		/* a member's data directory holds no
								 * database; it is a local_node only if its
								 * configuration lies elsewhere */
	CTL_LOCAL_LEAVING			/* "leave" has not finished; it is no
								 * local_node any more */
} CtlLocalState;

/* The parsed command line, and the servers that the command asks. */
typedef struct Ctl
{
	CtlServers *servers;		/* NULL for the commands of node/setup.h */
	CtlNode    *nodes;			/* one for each server */
	int			count;
	CtlNode    *local_node;		/* the node of this host, if the program has
								 * found it by itself; or NULL */
	const char *node_login;		/* if local_node is set, the connection string
								 * by which the nodes log in */
	uid_t		node_user;		/* as which user root uses that login; see
								 * CtlServer.user */
	bool		is_recovering;	/* "recover" is unfinished on this host */
	bool		is_upgrading;	/* local_node has an unfinished major upgrade */
	CtlLocalState local_state;
	const char *kept_data;		/* why local_node waits for "reinit", or NULL */
	const char *start_command;	/* the shell command that starts local_node */
	const char *plain_data;		/* without local_node, the data directory of a
								 * server of this host that runs without
								 * pg_leader; or NULL */
	int			plain_port;		/* the port of that server */
	CtlMember  *members;		/* in the order of IDs; see cluster/members.h */
	int			member_count;
	const char *command;		/* the name of the command */
	int64		began_us;		/* when the program started */
	int64		limit_us;		/* time limit for each node's answer */
	int64		timeout_us;		/* --timeout, or -1; lib/wait.h applies it */
	int64		watch_us;		/* interval at which the output is repeated; 0
								 * prints it once */
	bool		json;
	bool		quiet;			/* only the exit status matters */
	bool		verbose;
	CtlGoal		goal;
	int			node_id;		/* the node that the command or its goal
								 * names; -1 if none */
	const char *node_name;		/* the same by name, or NULL */
	const char *address;		/* argument of "add" */
	int			min_copies;		/* argument of "min-copies" */
	char	  **words;			/* arguments of "config" and "secret" */
	int			word_count;
	bool		only_pending;	/* option of "restart" */
	bool		in_turn;		/* option of "prepare-stop" */
	int			row_limit;		/* most rows that "history" shows; 0 means no
								 * limit */
	const CtlLocalOptions *local;
	bool		is_confirmed;	/* --yes */
	bool		dry_run;
	int64		pause_timeout_us;	/* this and the following fields are for a
									 * switchover */
	struct CtlPooler *poolers;
	int			pooler_count;
	int			replaced_primary_id;	/* switch over only if this node is
										 * still the primary; -1 for any
										 * primary */
	SimpleStringList zones;
} Ctl;

#endif							/* CTL_H */
