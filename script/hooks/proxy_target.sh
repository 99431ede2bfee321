#!/bin/bash
# proxy_target.sh pgbouncer|haproxy FILE COMMAND [ARGUMENT...]
#
# A hook for pg_leader.on_leader_change: writes a file that leads the proxy's
# clients to the leader, and has the proxy read it by the command.  The file is
# for PgBouncer's %include, or one more -f of HAProxy's; it is replaced as a
# whole, so that nobody reads half of it.  If it has PgBouncer entries that begin
# with "NAME = host=HOST port=PORT", only their hosts and ports change.
#
# "pg_leaderctl switchover" rewrites the same file: see src/bin/switchover/pooler_file.c.
#
# While no leader is known the file stays as it is: whether the former leader
# still takes what is sent to it is not for a proxy to decide.
set -euo pipefail

if [ $# -lt 3 ]; then
	echo "usage: proxy_target.sh pgbouncer|haproxy FILE COMMAND [ARGUMENT...]"
	exit 2
fi
format=$1
file=$2
shift 2

leader=$PG_LEADER_LEADER_ID
host=$PG_LEADER_LEADER_HOST
port=$PG_LEADER_LEADER_PORT

[ "$leader" -ge 0 ] || exit 0
if [ "$port" -eq 0 ]; then
	echo "the PostgreSQL port of node $leader is not known yet"
	exit 1
fi

case $format in
	pgbouncer)
		exec 9<"$(dirname -- "$file")"
		flock --wait 30 9

		# A run that comes late must not undo a switchover.  An older file may be
		# that of a former cluster, whose terms say nothing.
		term=$(sed -En '1s/^; leader of term ([0-9]+),.*/\1/p' -- "$file" 2>/dev/null || true)
		if [ "${term:-0}" -gt "$PG_LEADER_TERM" ] &&
			[ $(($(date +%s) - $(stat -c %Y -- "$file"))) -lt 60 ]; then
			echo "the file already names the leader of term $term"
			exit 1
		fi

		entry='^([[:blank:]]*[^;#=[:space:]]+[[:blank:]]*=[[:blank:]]*)'
		entry+='host=[^[:space:]]+[[:blank:]]+port=[0-9]+([[:space:]]|$)'
		if grep -Eqs "$entry" -- "$file"; then
			target=$(sed -E -e '/^; leader of term /d' -e "s/$entry/\\1host=$host port=$port\\2/" -- "$file")
		else
			target="[databases]
* = host=$host port=$port"
		fi
		;;
	haproxy)
		case $host in
			*:*) host="[$host]" ;;
		esac
		target="backend postgresql_leader
	server node$leader $host:$port"
		;;
	*)
		echo "\"$format\" is neither pgbouncer nor haproxy"
		exit 2
		;;
esac

# Entries may hold passwords, and the proxy may run as another user.
rm -f -- "$file.new"
[ ! -f "$file" ] || (umask 077 && : >"$file.new")
printf '; leader of term %s, written by proxy_target.sh\n%s\n' "$PG_LEADER_TERM" "$target" |
	if [ "$format" = haproxy ]; then sed '1s/^;/#/'; else cat; fi >"$file.new"
if [ -f "$file" ]; then
	chgrp --quiet --reference="$file" -- "$file.new" || true
	chown --quiet --reference="$file" -- "$file.new" || true
	chmod --reference="$file" -- "$file.new"
fi
mv "$file.new" "$file"
exec 9<&-
"$@"
echo "clients are routed to node $leader, $host:$port"
