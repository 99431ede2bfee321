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

/*
 * Removes Patroni's default for wal_keep_size, which is too low for a cluster that does not have Patroni's
 * slots.
 */
extern void ctl_patroni_configure(const CtlLocal *local, CtlEditor *editor);

/*
 * Plans to have a Debian cluster that Patroni has managed start at boot.  Warns if nothing will start the
 * server.
 */
extern void ctl_patroni_start_at_boot(const CtlLocal *local);

/* Fails if Patroni still manages the server.  "connection" is a superuser's connection to it, or NULL. */
extern void ctl_patroni_check_gone(const CtlLocal *local, PGconn *connection);

/*
 * ctl_patroni_find_slots() returns the unused slots that Patroni has made for its members, separated by commas,
 * or NULL if there are none.  ctl_patroni_drop_slots() drops the slots in such a list.
 */
extern char *ctl_patroni_find_slots(const CtlLocal *local, PGconn *connection);
extern void ctl_patroni_drop_slots(PGconn *connection, const char *names);

#endif							/* CTL_PATRONI_H */
