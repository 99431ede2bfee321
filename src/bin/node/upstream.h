/*-------------------------------------------------------------------------
 *
 * upstream.h
 *		Finds the primary of a standby of this host, with the standby's own login.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UPSTREAM_H
#define CTL_UPSTREAM_H

#include "bin/cluster/commands.h"
#include "bin/node/server_control.h"

typedef struct CtlUpstream
{
	const char *host;
	int			port;
	const char *name;			/* both, for messages */
	int			node_id;		/* -1: it does not run pg_leader */
	uint32		timeline;
	PGconn	   *connection;		/* for replication */
} CtlUpstream;

/* How long an election may take, or --timeout. */
extern int64 ctl_upstream_deadline(const Ctl *ctl);

/*
 * Looks once for another server of this database that is not in recovery.  "own" is a
 * connection to the local server, or NULL.  Returns NULL, and in *problems why, if there
 * is none.  Fails if there are several.
 */
extern CtlUpstream *ctl_upstream_find(const Ctl *ctl, const CtlLocal *local, PGconn *own, char **problems);

/* To its database "postgres"; NULL if that fails. */
extern PGconn *ctl_upstream_connect(const CtlLocal *local, const CtlUpstream *upstream);

/* The local primary_conninfo, pointed at that server. */
extern char *ctl_upstream_conninfo(const CtlLocal *local, const CtlUpstream *upstream);

/* NULL if it can stream from that position on, or else its error.  Ends the connection. */
extern char *ctl_upstream_check_stream(CtlUpstream *upstream, int timeline, const char *lsn);

#endif							/* CTL_UPSTREAM_H */
