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

/* The ID that the server is configured with; -1 if it does not run pg_leader. */
extern int	ctl_identity_node_id(const CtlLocal *local);

/* Its UDP port by the configuration; 0: none. */
extern int	ctl_identity_udp_port(const CtlLocal *local);

#endif							/* CTL_IDENTITY_H */
