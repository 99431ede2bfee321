/*-------------------------------------------------------------------------
 *
 * conninfo.h
 *		The user's primary_conninfo, for a connection to a server that pg_leader
 *		has chosen.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONNINFO_H
#define PG_LEADER_CONNINFO_H

#include "common/connstr.h"

/* By this, a source knows the connections of a node that rejoins. */
#define REJOIN_APPLICATION_NAME		"pg_leader rejoin"

/*
 * The settings of the server's own sessions in a database.  They override those by which the
 * owner of the database could refuse or end such a session, or change what its queries mean.
 * A walreceiver's connection has no database, and needs none.
 */
extern const ConnstrItem conninfo_session_settings[];

/* NULL if libpq can parse the string; else a message that quotes nothing of it. */
extern char *conninfo_check(const char *conninfo);

/* Returns the string as connstr_change() adapts it for a walreceiver's connection to that server, under that name. */
extern char *conninfo_for_stream(const char *conninfo, const char *host, const char *address,
								 int port, const char *name);

/*
 * Returns the string as connstr_change() adapts it for a rejoin's connection to that server.  Such a
 * connection breaks within seconds if the server's host is lost.
 */
extern char *conninfo_for_rejoin(const char *conninfo, const char *host, int port,
								 bool is_replication, char **password);

#endif							/* PG_LEADER_CONNINFO_H */
