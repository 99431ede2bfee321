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

/* By this, a source knows the connections of a node that rejoins. */
#define REJOIN_APPLICATION_NAME		"pg_leader rejoin"

/* One parameter of libpq's; lists of them end with a keyword NULL. */
typedef struct ConninfoItem
{
	const char *keyword;
	const char *value;			/* NULL: leave it out */
	bool		is_default;		/* the user's value comes first */
} ConninfoItem;

/*
 * The settings of the server's own sessions in a database.  They override those by which the
 * owner of the database could refuse or end such a session, or change what its queries mean.
 * A walreceiver's connection has no database, and needs none.
 */
extern const ConninfoItem conninfo_session_settings[];

/* The value of one parameter; NULL if it is missing or empty, or if libpq cannot parse the string. */
extern char *conninfo_value(const char *conninfo, const char *keyword);

/* NULL if libpq can parse the string; else a message that quotes nothing of it. */
extern char *conninfo_check(const char *conninfo);

/*
 * A keyword/value string (palloc'd) with what the user has said, which may be a URI,
 * and with these parameters.  "password", unless NULL, gets the user's, or NULL, and
 * the string is without it.  If libpq cannot parse the user's string, the result has
 * nothing of it, and any attempt to connect with it fails.
 */
extern char *conninfo_change(const char *conninfo, const ConninfoItem *items,
							 char **password);

/* The same for a walreceiver's connection to that server, under that name. */
extern char *conninfo_for_stream(const char *conninfo, const char *host, const char *address,
								 int port, const char *name);

/*
 * The same for a rejoin's connection to that server.  It breaks within seconds if the
 * server's host is lost.
 */
extern char *conninfo_for_rejoin(const char *conninfo, const char *host, int port,
								 bool is_replication, char **password);

#endif							/* PG_LEADER_CONNINFO_H */
