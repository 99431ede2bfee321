/*-------------------------------------------------------------------------
 *
 * tags.h
 *		The value of pg_leader.tags, for the server and for pg_leaderctl.
 *
 * Tags are a setting of each node, such as "zone=b, noloadbalance=true".  Nothing in an election
 * or a commit depends on them, so they are in no datagram, and only a node that answers can
 * tell its own.  Names and values need no quoting in a URL, in JSON or on a terminal.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TAGS_H
#define PG_LEADER_TAGS_H

#include "common/cluster_name.h"

#define TAGS_MAX			16

#define TAG_ZONE			"zone"
#define TAG_NOLOADBALANCE	"noloadbalance"

/* In SQL; NULL on a server of an older version. */
#define TAGS_SETTING		"current_setting('pg_leader.tags', true)"

typedef struct Tags
{
	int			count;
	char		names[TAGS_MAX][CLUSTER_NAME_MAX + 1];
	char		values[TAGS_MAX][CLUSTER_NAME_MAX + 1];
} Tags;

/* Returns NULL, or the rule that the text breaks, and then there are no tags.  The text may be NULL. */
extern const char *tags_parse(const char *text, Tags *tags);

/* The value of a tag; empty if there is none of that name. */
extern const char *tags_get(const Tags *tags, const char *name);

#endif							/* PG_LEADER_TAGS_H */
