/*-------------------------------------------------------------------------
 *
 * node_name.h
 *		What the name of a node may be, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_NAME_H
#define PG_LEADER_NODE_NAME_H

#include "common/cluster_name.h"

/* For messages, after "must be". */
#define NODE_NAME_RULE \
	"up to " CppAsString2(CLUSTER_NAME_MAX) " ASCII letters, digits, \"_\", \"-\" or \".\", begin with a letter or digit, and not be a number"

/* It can be taken neither for an ID nor for an option. */
static inline bool
node_name_is_valid(const char *name)
{
	return cluster_name_is_valid(name) && !strchr("_-.", name[0]) && name[strspn(name, "0123456789.")] != '\0';
}

#endif							/* PG_LEADER_NODE_NAME_H */
