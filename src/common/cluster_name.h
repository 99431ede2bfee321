/*-------------------------------------------------------------------------
 *
 * cluster_name.h
 *		The rule for valid values of pg_leader.cluster_name, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLUSTER_NAME_H
#define PG_LEADER_CLUSTER_NAME_H

#define CLUSTER_NAME_MAX	63

/* The rule in words, to follow "has" or "must have" in a message. */
#define CLUSTER_NAME_RULE \
	"1 to " CppAsString2(CLUSTER_NAME_MAX) " characters, each an ASCII letter, a digit, \"_\", \"-\" or \".\""

static inline bool
cluster_name_is_valid(const char *name)
{
	size_t		length = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");

	return length >= 1 && length <= CLUSTER_NAME_MAX && name[length] == '\0';
}

#endif							/* PG_LEADER_CLUSTER_NAME_H */
