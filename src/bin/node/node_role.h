/*-------------------------------------------------------------------------
 *
 * node_role.h
 *		The role as which the nodes log in at each other, and its lines in pg_hba.conf.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODE_ROLE_H
#define CTL_NODE_ROLE_H

#include "bin/node/join_file.h"
#include "bin/node/local.h"
#include "bin/cluster/sql.h"

/*
 * Statements of one line each, with NULL after the last, that create the role if it is
 * missing, and grant it what it needs.  "password" may be NULL, to leave it as it is.
 */
extern const char **ctl_node_role_statements(PGconn *connection, const char *password);

/* Adds the lines, unless the file has one for the role.  Returns whether it does. */
extern bool ctl_node_role_admit(const CtlLocal *local, const CtlJoinFile *file, bool dry_run);

/* Reports why a login of the role has failed with that message of libpq's. */
extern void ctl_node_role_fail(const char *server, const char *error);

/* Has the server refused the login, rather than not answered? */
extern bool ctl_node_role_is_refusal(const char *error);

#endif							/* CTL_NODE_ROLE_H */
