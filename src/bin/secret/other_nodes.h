/*-------------------------------------------------------------------------
 *
 * other_nodes.h
 *		Finds out whether the other nodes are ready for this node's next step in a rotation of the secret.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_OTHER_NODES_H
#define CTL_OTHER_NODES_H

#include "bin/secret/secret.h"
#include "fe_utils/simple_list.h"
#include "libpq-fe.h"

/* What a step needs of each other node. */
typedef enum RotationNeed
{
	NEED_ADDED,					/* it accepts the new secret */
	NEED_USED,					/* it signs with the new secret */
	NEED_UNUSED					/* it does not */
} RotationNeed;

/*
 * Fails unless each other member that is running meets the need, and these are enough to keep the leader in office.
 * Warns of those that are down.  Returns the IDs of those that have answered, as an array for SQL.
 *
 * "own" is a superuser's session at this node, and "login" is how this node has logged in at the others so far.
 * "recorded" has HOST:PORT of the servers that its files name.  "file" has to have several secrets, and
 * "password" is that of the newest.
 */
extern char *ctl_other_nodes_require(RotationNeed need, PGconn *own, const char *login,
									 const SimpleStringList *recorded, const SecretFile *file, const char *password);

/*
 * After the role has got "password" on this node, has the standbys among the nodes "ready" try their logins here, and
 * so take it up.  "ready" is a result of ctl_other_nodes_require().  Warns of those that cannot log in, or do not
 * answer.  Does nothing unless this node leads.
 */
extern void ctl_other_nodes_await_logins(PGconn *own, const char *ready, const char *login, const char *password);

#endif							/* CTL_OTHER_NODES_H */
