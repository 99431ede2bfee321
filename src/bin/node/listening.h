/*-------------------------------------------------------------------------
 *
 * listening.h
 *		Chooses the addresses at which a node listens, so that it opens no more than the cluster needs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LISTENING_H
#define CTL_LISTENING_H

#include "bin/node/setup.h"

/*
 * Returns the name or IP address at which this host gets the other nodes' connections, or "*" in a container.
 * Returns NULL if that cannot be told.
 */
extern const char *ctl_listening_host(const CtlSetup *setup);

/*
 * Adds to listen_addresses what the cluster needs.  Fails if --set gives a value that lacks the node's address, or if
 * it cannot tell where the other nodes reach this host.
 */
extern void ctl_listening_configure(const CtlSetup *setup, CtlEditor *editor);

#endif							/* CTL_LISTENING_H */
