/*-------------------------------------------------------------------------
 *
 * primary.h
 *		Finds the primary for a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PRIMARY_H
#define CTL_PRIMARY_H

#include "bin/ctl.h"
#include "bin/lib/wait.h"
#include "bin/server/join_file.h"
#include "bin/server/local.h"

/* How long to look for a primary by default, which allows for an election to finish. */
#define CTL_PRIMARY_LIMIT_US	(20 * US_PER_S)

typedef struct CtlPrimary
{
	const char *host;
	int			port;
	const char *name;			/* HOST:PORT, for messages */
	const char *system_identifier;
	uint32		timeline;
	PGconn	   *connection;		/* an SQL connection if the local server is to
								 * join; for a standby, a replication
								 * connection */

	/* These are set only by ctl_primary_find_for_join(). */
	const char *history;		/* the timeline's history file */
	PGresult   *configuration;	/* the rows of pg_leader_get_configuration()
								 * and pg_leader_get_layout() */
	const char *owner;			/* the contents of the primary's OWNER_FILE */

	/* These are set only by ctl_primary_find_for_standby(). */
	int			node_id;		/* -1 if pg_leader does not manage its
								 * failover */
} CtlPrimary;

/*
 * Waits until the join file's cluster has a primary, and returns it.  Fails unless the file's login works
 * there, for SQL and for replication, and the file has the primary's secret.
 */
extern CtlPrimary *ctl_primary_find_for_join(const Ctl *ctl, const CtlJoinFile *file, const char *tls);

/*
 * Connects with the join file's login to a standby that may be cloned in the primary's place, or returns NULL.
 * Only the address, the connection and the configuration are set in the result.
 */
extern CtlPrimary *ctl_primary_open_standby(const char *host, int port, const CtlJoinFile *file, const char *tls);

/* Returns whether the primary has the secret of the file. */
extern bool ctl_primary_has_secret(const CtlPrimary *primary, const CtlJoinFile *file);

/* Returns the value in the row of primary->configuration with the given kind and name, or NULL if there is none. */
extern const char *ctl_primary_get(const CtlPrimary *primary, const char *kind, const char *name);

/*
 * Returns a small file of the primary's data directory, or NULL if it is missing or empty.  "length" may be
 * NULL.
 */
extern char *ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length);

/*
 * Returns the value of a setting that is in force at the primary.  It is empty if the server has no such setting,
 * but also if the connection is lost, so the caller has to check the connection before it acts on the value.
 */
extern const char *ctl_primary_show(const CtlPrimary *primary, const char *name);

/*
 * Looks once for another server that has the local server's database and is not in recovery.  "own" is a
 * connection to the local server, or NULL.  If there is no such server, returns NULL, and *problems says why.
 * Fails if there are several, unless pg_leader manages them all; then the one with the latest timeline counts.
 * A node of another cluster counts only if option -h names it, or if this node's cluster was given up.
 * "wait" is the wait for which the caller looks.
 */
extern CtlPrimary *ctl_primary_find_for_standby(const Ctl *ctl, const CtlLocal *local, PGconn *own,
												const CtlWait *wait, char **problems);

/* Returns the parameters with which the local server logs in at other nodes, with the paths in them made absolute. */
extern const char *ctl_primary_login(const CtlLocal *local);

/* Returns the local server's primary_conninfo, with the host and port of the given primary. */
extern char *ctl_primary_conninfo(const CtlLocal *local, const CtlPrimary *primary);

/* Connects to the primary's database "postgres" with the local primary_conninfo.  Returns NULL if that fails. */
extern PGconn *ctl_primary_connect(const CtlLocal *local, const CtlPrimary *primary);

/* Makes a replication connection to the server that primary_conninfo names.  Returns NULL if there is none. */
extern PGconn *ctl_primary_connect_as_receiver(const CtlLocal *local);

#endif							/* CTL_PRIMARY_H */
