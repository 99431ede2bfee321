/*-------------------------------------------------------------------------
 *
 * cluster_name.h
 *		What pg_leader.cluster_name may be, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLUSTER_NAME_H
#define PG_LEADER_CLUSTER_NAME_H

#define CLUSTER_NAME_MAX	63

/* For messages, after "has" or "must have". */
#define CLUSTER_NAME_RULE \
	"1 to " CppAsString2(CLUSTER_NAME_MAX) " characters, each an ASCII letter, a digit, \"_\", \"-\" or \".\""

static inline bool
cluster_name_is_valid(const char *name)
{
	size_t		length = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");

	return length >= 1 && length <= CLUSTER_NAME_MAX && name[length] == '\0';
}

#endif							/* PG_LEADER_CLUSTER_NAME_H */
