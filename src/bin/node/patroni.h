/*-------------------------------------------------------------------------
 *
 * patroni.h
 *		Takes a server over from Patroni.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PATRONI_H
#define CTL_PATRONI_H

#include "bin/node/local.h"
#include "bin/node/sql.h"

/* Removes a default of Patroni's that does not suit a cluster without its slots. */
extern void ctl_patroni_configure(const CtlLocal *local, CtlEditor *editor);

/* Has the host start the server at boot, if Patroni did.  Warns if nothing will. */
extern void ctl_patroni_start_at_boot(const CtlLocal *local, bool dry_run);

/* Fails if Patroni still runs for the server.  "connection", a superuser's, may be NULL. */
extern void ctl_patroni_check_gone(const CtlLocal *local, PGconn *connection);

/* Drops the slots that Patroni made for its members, if they are not in use. */
extern void ctl_patroni_drop_slots(const CtlLocal *local, PGconn *connection, bool dry_run);

#endif							/* CTL_PATRONI_H */
