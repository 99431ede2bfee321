/*-------------------------------------------------------------------------
 *
 * node_secrets.h
 *		Reads the secret and the password that a node of this host uses.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODE_SECRETS_H
#define CTL_NODE_SECRETS_H

#include "bin/server/join_file.h"
#include "bin/server/local.h"

/* In the password file of a node, what precedes the password. */
#define PASSWORD_LINE_START	"*:*:*:" NODE_ROLE ":"

/* The join file for what the node uses now.  Secret and password are NULL if it has none. */
extern CtlJoinFile *ctl_node_secrets_read(const CtlLocal *local);

#endif							/* CTL_NODE_SECRETS_H */
