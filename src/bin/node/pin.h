/*-------------------------------------------------------------------------
 *
 * pin.h
 *		Makes the primary the only node that can ever be elected.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PIN_H
#define CTL_PIN_H

#include "bin/cluster/commands.h"
#include "bin/cluster/sql.h"

/* As that server knows the membership: is there one voter, and are all others to be replicas? */
extern bool ctl_pin_is_done(PGconn *connection);

/* May that session make the changes? */
extern bool ctl_pin_is_permitted(PGconn *leader);

/*
 * Makes all other nodes replicas, or in a dry run tells which.  That ends failover, so it
 * needs --yes.  Fails unless it is done.
 */
extern void ctl_pin(const Ctl *ctl, PGconn *leader);

#endif							/* CTL_PIN_H */
