/*-------------------------------------------------------------------------
 *
 * server_control.h
 *		Starts and stops a server of this host, by the means that usually run it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SERVER_CONTROL_H
#define CTL_SERVER_CONTROL_H

#include "bin/node/local.h"
#include "bin/cluster/sql.h"

/* Fails unless the caller may start and stop the server.  Call it before any change. */
extern void ctl_server_check_rights(const CtlLocal *local);

/* Fails if the server would not accept its configuration files. */
extern void ctl_server_check_files(const CtlLocal *local);

extern bool ctl_server_is_running(const CtlLocal *local);

/* Does it run, but not accept connections yet? */
extern bool ctl_server_is_starting(const CtlLocal *local);

/* Its port: the one in use if it runs, else the one that a start would use. */
extern int	ctl_server_port(const CtlLocal *local);

/* Unless it runs already.  It may not accept connections yet. */
extern void ctl_server_start(const CtlLocal *local);

/* In fast mode, if it runs.  The next start continues its log file. */
extern void ctl_server_stop(CtlLocal *local);

extern void ctl_server_reload(const CtlLocal *local);

/* Fails, with the end of its log, unless the server runs. */
extern void ctl_server_check_running(const CtlLocal *local);

/* As a superuser, by its socket if it has one.  NULL and *error if that fails. */
extern PGconn *ctl_server_try_connect(const CtlLocal *local, const char *database, char **error);

/* The same for the database "postgres", but waits while the server starts, or else fails. */
extern PGconn *ctl_server_connect(const CtlLocal *local);

#endif							/* CTL_SERVER_CONTROL_H */
