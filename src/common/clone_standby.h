/*-------------------------------------------------------------------------
 *
 * clone_standby.h
 *		Decides whether a standby may be cloned instead of the primary.
 *
 * A node that has a zone prefers a standby of that zone, which spares the primary and the link between the
 * zones.  The primary has to vouch for that standby: it must have confirmed and replayed all WAL that the
 * primary had when the cloning node asked, at which time that node's own server was down.  So the standby
 * has the cluster's data, has all that the node can have confirmed, and does not lag.
 *
 * The server and pg_leaderctl run these queries through their own connections.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLONE_STANDBY_H
#define PG_LEADER_CLONE_STANDBY_H

#include "common/tags.h"

/* How long a standby is given to reach the primary's position, and how often the primary is asked meanwhile. */
#define CLONE_STANDBY_WAIT_MS	5000
#define CLONE_STANDBY_LOOK_MS	100

/*
 * A query for the primary, as a format that takes a WAL position and a node ID.  Its one value is NULL if that
 * node does not stream or the user may not know, and otherwise says whether the node has come so far.
 */
#define CLONE_VOUCH_QUERY \
	"SELECT bool_or('%s'::pg_lsn <= ALL (ARRAY[flush_lsn, replay_lsn])) FROM pg_stat_replication" \
	" WHERE application_name ~ '^pg_leader_%d(:|$)'"

/*
 * A query for the standby, as a format that takes its node ID.  It returns the standby's tags, or no row if
 * another server answers at that address.
 */
#define CLONE_TAGS_QUERY \
	"SELECT " TAGS_SETTING " WHERE pg_is_in_recovery() AND current_setting('pg_leader.node_id', true) = '%d'"

/*
 * Returns whether two values of pg_leader.tags, which may be NULL, both have a zone, and the same one.  With the
 * same value twice, it tells whether that has a zone.
 */
extern bool clone_standby_is_near(const char *own_tags, const char *other_tags);

#endif							/* PG_LEADER_CLONE_STANDBY_H */
