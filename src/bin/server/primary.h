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
#include "bin/server/join_file.h"
#include "bin/server/local.h"

typedef struct CtlPrimary
{
	const char *host;
	int			port;
	const char *name;			/* both, for messages */
	const char *system_identifier;
	uint32		timeline;
	PGconn	   *connection;		/* for SQL; of a standby, for replication */

	/* Only for a server that is to join. */
	const char *history;		/* the timeline's history file */
	PGresult   *configuration;	/* of pg_leader_get_configuration() and
								 * pg_leader_get_layout() */
	const char *owner;			/* its OWNER_FILE */

	/* Only for a standby. */
	int			node_id;		/* -1: it does not run pg_leader */
} CtlPrimary;

/* Waits for a primary, and checks the file's logins there and its secret, or fails. */
extern CtlPrimary *ctl_primary_find_for_join(const Ctl *ctl, const CtlJoinFile *file, const char *tls);

/* A value of its configuration; NULL if there is none. */
extern const char *ctl_primary_get(const CtlPrimary *primary, const char *kind, const char *name);

/* A small file of its data directory; NULL if that is missing or empty.  "length" may be NULL. */
extern char *ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length);

/*
 * Returns the value of a setting that is in force at the primary.  It is empty if the server has no such setting,
 * but also if the connection is lost, so the caller has to check the connection before it acts on the value.
 */
extern const char *ctl_primary_show(const CtlPrimary *primary, const char *name);

/*
 * Looks once for another server of this database that is not in recovery.  "own" is a
 * connection to the local server, or NULL.  Returns NULL, and in *problems why, if there
 * is none.  Fails if there are several.
 */
extern CtlPrimary *ctl_primary_find_for_standby(const Ctl *ctl, const CtlLocal *local, PGconn *own, char **problems);

/* Until when to look again: as long as an election may take, or for --timeout. */
extern int64 ctl_primary_deadline(const Ctl *ctl);

/* The local primary_conninfo, pointed at that server. */
extern char *ctl_primary_conninfo(const CtlLocal *local, const CtlPrimary *primary);

/* With that, to its database "postgres"; NULL if that fails. */
extern PGconn *ctl_primary_connect(const CtlLocal *local, const CtlPrimary *primary);

#endif							/* CTL_PRIMARY_H */
