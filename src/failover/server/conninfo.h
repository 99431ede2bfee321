/*-------------------------------------------------------------------------
 *
 * conninfo.h
 *		Adapts the user's primary_conninfo for a connection to a server that pg_leader has chosen.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONNINFO_H
#define PG_LEADER_CONNINFO_H

#include "common/connstr.h"

/*
 * The application_name by which the source of a rewind or clone recognizes the rejoining node's connections.
 * That of pg_basebackup goes on with CLONE_NAME_SUFFIX.
 */
#define REJOIN_APPLICATION_NAME		"pg_leader rejoin"

/* With CLONE_NAME_SUFFIX, the name of a login by which a rewind tells its source that it waits for it. */
#define WAITING_APPLICATION_NAME	"pg_leader waiting rewind"

/*
 * The settings of the sessions that pg_leader itself opens in a database.  They override the settings by
 * which the owner of the database could refuse or end such a session, or change what its queries mean.  A
 * walreceiver's connection has no database, and so needs none of them.
 */
extern const ConnstrItem conninfo_session_settings[];

/*
 * Returns NULL if libpq can parse the connection string.  Otherwise returns an error message, which quotes
 * nothing of the string, since that may contain a password.
 */
extern char *conninfo_check(const char *conninfo);

/*
 * Returns a copy of "conninfo" for a walreceiver's connection to the server at "address" and "port", whose
 * host name is "host".  The connection's application_name is "name".
 */
extern char *conninfo_for_stream(const char *conninfo, const char *host, const char *address,
								 int port, const char *name);

/*
 * Returns a copy of "conninfo" for the connection of a rewind or clone to the server at "host" and "port".
 * Such a connection breaks within seconds if the server's host is lost.
 */
extern char *conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication);

#endif							/* PG_LEADER_CONNINFO_H */
