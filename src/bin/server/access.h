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
 * Statements of one line each, with NULL after the last, that create the role if it is
 * missing, and grant it what it needs.  "password" may be NULL, to leave it as it is.
 */
extern const char **ctl_access_role_statements(PGconn *connection, const char *password);

/*
 * Plans the lines for the networks of the join file, once the settings are planned.  Lines that
 * exist keep their networks, unless --allow is given, and their demand for TLS, unless --sslmode
 * is.  They also demand TLS if the join file or any other line does.  Returns a sentence on whom
 * they admit, or NULL if somebody else has written lines for the role.
 */
extern char *ctl_access_plan(const CtlLocal *local, const CtlJoinFile *file, const CtlLocalOptions *options);

/* False if that host is certainly in none of the networks.  An empty list admits all. */
extern bool ctl_access_may_admit(const SimpleStringList *networks, const char *host);

#endif							/* PG_LEADER_ACCESS_H */
