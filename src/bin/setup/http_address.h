/*-------------------------------------------------------------------------
 *
 * http_address.h
 *		Chooses where a node listens for HTTP.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HTTP_ADDRESS_H
#define PG_LEADER_HTTP_ADDRESS_H

#include "bin/setup/setup.h"

/* Can it be the value of --http-address? */
extern bool ctl_http_is_address(const char *text);

/*
 * Sets setup->http_address, once host and ports are chosen.  Fails if the server could not
 * listen there.  "primary" is NULL unless the node is to follow the primary's example.
 */
extern void ctl_http_choose_address(CtlSetup *setup, const CtlPrimary *primary);

#endif							/* PG_LEADER_HTTP_ADDRESS_H */
