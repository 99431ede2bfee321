/*-------------------------------------------------------------------------
 *
 * patroni.h
 *		Takes a server over from Patroni.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PATRONI_H
#define CTL_PATRONI_H

#include "bin/client/sql.h"
#include "bin/server/local.h"

/* Removes a default of Patroni's that does not suit a cluster without its slots. */
extern void ctl_patroni_configure(const CtlLocal *local, CtlEditor *editor);

/* Plans that the host starts the server at boot, if Patroni did.  Warns if nothing will. */
extern void ctl_patroni_start_at_boot(const CtlLocal *local);

/* Fails if Patroni still runs for the server.  "connection", a superuser's, may be NULL. */
extern void ctl_patroni_check_gone(const CtlLocal *local, PGconn *connection);

/* The unused slots that Patroni has made for its members, separated by commas; NULL: none. */
extern char *ctl_patroni_find_slots(const CtlLocal *local, PGconn *connection);
extern void ctl_patroni_drop_slots(PGconn *connection, const char *names);

#endif							/* CTL_PATRONI_H */
