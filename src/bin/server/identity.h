/*-------------------------------------------------------------------------
 *
 * identity.h
 *		Reads from a server's configuration which node it is.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_IDENTITY_H
#define CTL_IDENTITY_H

#include "bin/server/local.h"

/*
 * Returns the node ID in the server's configuration.  Returns -1 if the server does not load pg_leader, or if
 * its configuration is a copy of another node's.
 */
extern int	ctl_identity_node_id(const CtlLocal *local);

/* Returns the UDP port of the node, from pg_leader.port or its entry in pg_leader.cluster; 0 if it has none. */
extern int	ctl_identity_udp_port(const CtlLocal *local);

/* Returns the absolute path of the state directory that the server's configuration names. */
extern const char *ctl_identity_state_directory(const CtlLocal *local);

#endif							/* CTL_IDENTITY_H */
