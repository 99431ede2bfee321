/*-------------------------------------------------------------------------
 *
 * node_name.h
 *		The rule for valid names of nodes, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_NAME_H
#define PG_LEADER_NODE_NAME_H

#include "common/cluster_name.h"

/* The rule in words, to follow "must be" in a message. */
#define NODE_NAME_RULE \
	"up to " CppAsString2(CLUSTER_NAME_MAX) " ASCII letters, digits, \"_\", \"-\" or \".\", " \
	"begin with a letter or digit, and not be a number"

/*
 * Returns whether a node may have this name.  A valid name cannot be mistaken for a node ID or a command-line
 * option.
 */
static inline bool
node_name_is_valid(const char *name)
{
	return cluster_name_is_valid(name) && !strchr("_-.", name[0]) && name[strspn(name, "0123456789.")] != '\0';
}

#endif							/* PG_LEADER_NODE_NAME_H */
