/*-------------------------------------------------------------------------
 *
 * servers.h
 *		The servers that a connection string names.
 *
 * libpq treats several hosts as alternatives, and connects to the first
 * suitable one.  Here they are the nodes of a cluster, and each is to be
 * queried.  So the lists of hosts and ports are split, and the other
 * parameters of the string apply to all servers.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SERVERS_H
#define CTL_SERVERS_H

#include "libpq-fe.h"

/* The address of one server, and how to log in there. */
typedef struct CtlServer
{
	char	   *host;			/* name, address or socket directory; NULL:
								 * only hostaddr is given */
	char	   *hostaddr;		/* NULL: not given */
	char	   *port;			/* never NULL */
	char	   *name;			/* "host:port", for display */
	int			node_id;		/* -1: not known */
	bool		is_found;		/* found by this program, not named by the
								 * user */
	char	   *own_address;	/* that of its node, in its own membership, if
								 * it knows no leader; or NULL */
	bool		may_be_replaced;	/* the cluster has its node elsewhere */
	char	   *identity;		/* an SQL condition which proves that this is
								 * the expected node; or NULL */
	const char *login;			/* a connection string that overrides the
								 * user's parameters; or NULL */
	uid_t		user;			/* the OS user as whom root connects; 0: root */

	/*
	 * If this is not NULL, it is the first of a chain of addresses ("routes")
	 * that are tried in turn instead of this server's own.
	 */
	const struct CtlServer *route;
} CtlServer;

/* The servers and the connection parameters that the user has specified. */
typedef struct CtlServers
{
	PQconninfoOption *options;	/* the parameters that were given explicitly */
	CtlServer  *list;
	int			count;			/* at least 1 */
	int			connect_timeout_s;	/* 0: not given */
	bool		hostaddr_elsewhere; /* the environment or the service file
									 * sets hostaddr */
	bool		has_application_name;	/* the user has set application_name */
	bool		limits_each_address;	/* the time limit of a query works as
										 * libpq's connect_timeout does: it
										 * leaves out the lookup, and counts
										 * anew for each address of a host */
	char	   *session_options;	/* the user's parameter "options" */

	/* Which parameters the user has set, explicitly or in the environment. */
	bool		has_host;
	bool		has_port;
	bool		has_user;
	bool		has_database;
} CtlServers;

/* The connection options of the command line.  Each string may be NULL. */
typedef struct CtlConnectionArguments
{
	const char *dbname;			/* a connection string, or a database's name */
	const char *host;			/* may be a list, and so may port */
	const char *port;
	const char *user;
	const char *config;			/* the scripts' configuration file, which
								 * names the servers */
	bool		is_local;		/* -D or --cluster names the server */
} CtlConnectionArguments;

/* Is the text a connection string or a URI, rather than the name of a database? */
extern bool ctl_servers_is_connection_string(const char *text);

/*
 * Combines the connection parameters of the command line, the environment and
 * the service file.  Returns NULL, with a message in *error that the caller
 * frees, if they are invalid or contradict each other.
 */
extern CtlServers *ctl_servers_read(const CtlConnectionArguments *arguments,
									char **error);

/* The same for a connection string that is not the user's, and whose service must not stay in the environment. */
extern CtlServers *ctl_servers_parse(const char *conninfo, char **error);

/*
 * Starts a non-blocking connection to one server.  hostaddr is the
 * comma-separated list of addresses that its host was resolved to, or NULL if
 * there was nothing to resolve.  "options", which may be NULL, are put before
 * the user's startup options.  With "as_walsender", the session is that of a
 * walsender which can run SQL, unless the login is for replication anyway.
 */
extern PGconn *ctl_servers_connect(const CtlServers *servers,
								   const CtlServer *server,
								   const char *hostaddr, const char *options, bool as_walsender);

/*
 * Calls PQconnectPoll() for a connection of ctl_servers_connect(), as the OS
 * user that the server requires.
 */
extern PostgresPollingStatusType ctl_servers_poll(const CtlServer *server, PGconn *connection);

/*
 * Returns an allocated connection string for one server, with the parameters
 * that were given explicitly, except for passwords.
 */
extern char *ctl_servers_connection_string(const CtlServers *servers,
										   const CtlServer *server);

/* Allocates a server that the user has not named.  The arguments are copied. */
extern CtlServer *ctl_servers_make(const char *host, const char *port);
extern void ctl_servers_free(CtlServer *server);

#endif							/* CTL_SERVERS_H */
