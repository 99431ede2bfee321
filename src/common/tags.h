/*-------------------------------------------------------------------------
 *
 * tags.h
 *		Parses the value of pg_leader.tags, for the server and for pg_leaderctl.
 *
 * Tags are a setting of each node, such as "zone=b, noloadbalance=true".  No election or commit
 * depends on them, so no datagram carries them, and a node's tags are known only if its own server
 * answers.  Names and values need no quoting in a URL, in JSON or on a terminal.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TAGS_H
#define PG_LEADER_TAGS_H

#include "common/cluster_name.h"

#define TAGS_MAX			16

#define TAG_ZONE			"zone"
#define TAG_NOLOADBALANCE	"noloadbalance"

/* An SQL expression for a server's tags.  It yields NULL on a version that has no such setting. */
#define TAGS_SETTING		"current_setting('pg_leader.tags', true)"

typedef struct Tags
{
	int			count;
	char		names[TAGS_MAX][CLUSTER_NAME_MAX + 1];
	char		values[TAGS_MAX][CLUSTER_NAME_MAX + 1];
} Tags;

/*
 * Parses "text", which may be NULL, into *tags.  Returns NULL on success.  Otherwise it leaves *tags empty, and
 * returns a sentence that states the rule which the text breaks.
 */
extern const char *tags_parse(const char *text, Tags *tags);

/* Returns the value of a tag, or an empty string if there is no tag of that name. */
extern const char *tags_get(const Tags *tags, const char *name);

#endif							/* PG_LEADER_TAGS_H */
