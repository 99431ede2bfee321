#!/bin/bash
# promote_standby.sh [DATABASE]
#
# A hook for pg_leader.on_leader_change: promotes this node's standby when the
# node becomes the leader.  DATABASE, "postgres" unless given, is one in which
# the extension pg_leader was created.
#
# It demotes nobody: a former primary that runs goes on accepting writes, which is
# split brain.  Use pg_leader.failover instead.  With that it refuses to act, as
# the data of a standby that pg_leader has not promoted itself is replaced.
#
# What the hook was told may be history by the time at which it acts.  So one
# SQL statement asks whether this node still leads in that very term, and
# promotes.  Exit status 0: this node's server is a primary, or the node is not
# the leader; 1: not promoted, and the server log says why.
set -euo pipefail

database=${1-postgres}
term=$PG_LEADER_TERM

# A standby that has just started takes no connections for a while.
patience_s=30

# Nothing that a user has created or set in the database may run as the superuser.
ask()
{
	psql -XAtq -v ON_ERROR_STOP=1 -d "$database" -c 'SET search_path = pg_catalog, pg_temp' -c "$1"
}

refuse()
{
	echo "not promoted: $1"
	exit 1
}

[ "$PG_LEADER_IS_LEADER" = true ] || exit 0

until pg_isready -q -d "$database"; do
	[ "$SECONDS" -lt "$patience_s" ] ||
		refuse "this server has taken no connections for $patience_s s"
	sleep 0.2
done

failover=$(ask "SELECT setting FROM pg_settings WHERE name = 'pg_leader.failover'") ||
	refuse "this server does not answer"
[ "$failover" != on ] ||
	refuse "pg_leader.failover is on; remove this script from pg_leader.on_leader_change"

in_recovery=$(ask 'SELECT pg_is_in_recovery()') ||
	refuse "this server does not answer"
if [ "$in_recovery" = f ]; then
	echo "nothing to promote: this server is a primary"
	exit 0
fi

schema=$(ask "SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pg_leader'") ||
	refuse "this server does not answer"
token="${schema:-pg_catalog}.pg_leader_fencing_token()"
promoted=$(ask "SELECT CASE WHEN $token = $term THEN pg_promote(true, 60) END") ||
	refuse "the server has refused"
case $promoted in
	t) echo "promoted, as leader in term $term" ;;
	f) refuse "the promotion was not over after 60 s" ;;
	*) refuse "this node is not the leader in term $term any more" ;;
esac
