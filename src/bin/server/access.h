/*-------------------------------------------------------------------------
 *
 * access.h
 *		The role as which the nodes log in at each other, and its lines in pg_hba.conf.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ACCESS_H
#define PG_LEADER_ACCESS_H

#include "bin/server/join_file.h"
#include "bin/server/local.h"

/*
 * Returns the SQL statements that create the nodes' role if it is missing, and grant it what it needs.  Each
 * statement is one line, and NULL follows the last.  If "password" is NULL, the role's password is left as it
 * is.
 */
extern const char **ctl_access_role_statements(PGconn *connection, const char *password);

/* Returns whether the role has all that those statements would give it.  The connection must be a superuser's. */
extern bool ctl_access_is_role_complete(PGconn *connection, const char *password);

/* Returns whether the role has that password, as a SCRAM verifier.  The connection must be a superuser's. */
extern bool ctl_access_has_password(PGconn *connection, const char *password);

/* Gives the role that password, by an ordinary commit.  Returns false on an error of ctl_sql_try(). */
extern bool ctl_access_set_password(PGconn *connection, const char *password);

/*
 * Lets the nodes' role log in with that password, by the statement that a leader commits without a quorum
 * (failover/commit/node_role.c).  Returns false on an error, which is then that of ctl_sql_try().
 */
extern bool ctl_access_repair_role(PGconn *connection, const char *password);

/*
 * Plans the lines of pg_hba.conf that admit the nodes' role from the networks of the join file.  The settings
 * must have been planned already.  Existing lines keep their networks unless --allow is given, and their demand
 * for TLS unless --sslmode is.  The lines also demand TLS if the join file or any other line does.
 *
 * Returns a sentence that says from where the lines admit the role.  Returns NULL, and plans nothing, if the
 * administrator has written other lines for the role.
 */
extern char *ctl_access_plan(const CtlLocal *local, const CtlJoinFile *file, const CtlLocalOptions *options);

/* Returns false if the host is certainly in none of the networks.  An empty list admits all hosts. */
extern bool ctl_access_may_admit(const SimpleStringList *networks, const char *host);

#endif							/* PG_LEADER_ACCESS_H */
