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
#include "common/node_password.h"

/*
 * Returns the node's join file, updated with the cluster name, secret and password that the node uses now.  The
 * secret and the password are NULL if the node has none.
 */
extern CtlJoinFile *ctl_node_secrets_read(const CtlLocal *local);

#endif							/* CTL_NODE_SECRETS_H */
