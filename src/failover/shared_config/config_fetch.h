/*-------------------------------------------------------------------------
 *
 * config_fetch.h
 *		Fetches the shared configuration from a server, by SQL.
 *
 * These functions may wait for the other server, so the failover worker leaves them to its child.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_FETCH_H
#define PG_LEADER_CONFIG_FETCH_H

#include "failover/shared_config/config_files.h"
#include "port/clock.h"
#include "process/client.h"

/* How long a server may take to answer. */
#define CONFIG_FETCH_LIMIT_NS		(10 * CLOCK_NS_PER_S)

/* What a node has fetched from the primary. */
typedef struct Fetched
{
	const char *schema;
	const char *superuser;		/* the name of the superuser that initdb has
								 * created */
	SharedConfig config;
	bool		is_new;			/* this version can still be undone, and this
								 * server was running when it was made */
	bool		is_undoing;		/* this version undoes the previous one */
	uint64		expires_at_ns;	/* when this version expires unless it is
								 * confirmed; 0: it needs no confirmation */
} Fetched;

/*
 * Logs in with that connection string, and returns whether that has succeeded.  The caller closes *client in
 * either case.  The session has CONFIG_FETCH_LIMIT_NS for all its answers.
 *
 * A server without free connections is just the one that may need a change, so there the session is that of a
 * walsender.  The failure is LOGIN_FAILURE_FULL only if that has repeatedly been impossible too.
 */
extern bool config_fetch_enter(Client *client, const char *conninfo);

/* Returns the connection string for the login that the nodes use among each other. */
extern char *config_fetch_node_login(const char *host, int port, bool is_replication);

/*
 * Logs in to a server in order to fetch the shared configuration, and returns whether that has
 * succeeded.  The caller closes *client in either case.
 *
 * If an ordinary login fails for another reason than a missing pg_hba.conf rule, it logs in as a
 * walsender, which can run SQL too.
 */
extern bool config_fetch_log_in(Client *client, const char *host, int port);

/*
 * Fetches the shared configuration into *fetched, and the time at which it expires if its author has
 * yet to confirm it.  Returns false on an error.  If the server stores no shared configuration, the
 * functions that read it are not called, and the version is 0, unless "insists" is set.
 */
extern bool config_fetch_read(Client *client, bool insists, Fetched *fetched);

/*
 * Tries to fetch the shared configuration from this node's own server, as the nodes would if it were
 * the primary.  Returns why that fails, or NULL if it works.  Sets *is_full to whether the server had
 * no room for the session.  For backends.
 */
extern const char *config_fetch_find_obstacle(bool *is_full);

#endif							/* PG_LEADER_CONFIG_FETCH_H */
