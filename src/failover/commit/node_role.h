/*-------------------------------------------------------------------------
 *
 * node_role.h
 *		Keeps the role as which the nodes log in at each other usable.
 *
 * node_role.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_ROLE_H
#define PG_LEADER_NODE_ROLE_H

#include "internals/session_hook.h"

/*
 * Installs the hook that protects the role.  For _PG_init(), before the hooks of write_gate.c and witness.c, so
 * that these check a statement first.
 */
extern void node_role_install(void);

/* Is this the statement by which "pg_leaderctl repair-login" lets the role log in again? */
extern bool node_role_is_repair(const Node *statement);

/*
 * Runs such a statement, and has it committed without a quorum.  Raises an error unless the user is a superuser, this
 * server holds the lease, and the statement is alone in its transaction.
 */
extern void node_role_repair(const UtilityCall *call);

#endif							/* PG_LEADER_NODE_ROLE_H */
