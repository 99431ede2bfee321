/*-------------------------------------------------------------------------
 *
 * http.h
 *		Where a node that "init" or "join" sets up listens for HTTP.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HTTP_H
#define CTL_HTTP_H

#include "bin/node/node_setup.h"
#include "bin/node/primary.h"

#define HTTP_SETTING	"pg_leader.http_address"

/* Can it be the value of --http-address? */
extern bool ctl_http_is_valid(const char *text);

/*
 * Sets setup->http_address, once host and ports are chosen.  Fails if the server could not
 * listen there.  "primary" is NULL unless the node is to follow the primary's example.
 */
extern void ctl_http_choose(CtlSetup *setup, const CtlPrimary *primary);

#endif							/* CTL_HTTP_H */
