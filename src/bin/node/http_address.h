/*-------------------------------------------------------------------------
 *
 * http_address.h
 *		Chooses where a node listens for HTTP.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HTTP_ADDRESS_H
#define PG_LEADER_HTTP_ADDRESS_H

#include "bin/node/setup.h"

/* Returns whether the text is valid as the value of --http-address. */
extern bool ctl_http_is_address(const char *text);

/*
 * Sets setup->http_address, after the node's host and ports have been chosen.  Fails if the server could not
 * listen there.  If "primary" is not NULL, a node without an address of its own derives one from the primary's.
 */
extern void ctl_http_choose_address(CtlSetup *setup, const CtlPrimary *primary);

/* Replaces the host in setup->http_address by this node's if it is another host, as in a backup of another node. */
extern void ctl_http_move_to_host(CtlSetup *setup);

#endif							/* PG_LEADER_HTTP_ADDRESS_H */
