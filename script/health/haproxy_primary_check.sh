#!/bin/bash
# haproxy_primary_check.sh PROXY-ADDRESS PROXY-PORT SERVER-ADDRESS SERVER-PORT
#
# A command for HAProxy's external-check, with pg_leader.failover: does this
# server accept writes?  Exit status 0: it does; 1: it does not; 2: it does not
# answer.  Being the leader is not enough, as a new leader is promoted first.
#
# HAProxy passes nothing of the environment on but PATH.  To connect to another
# database or as another user, change a copy of this script.
set -euo pipefail

if [ $# -lt 4 ]; then
	echo "usage: haproxy_primary_check.sh PROXY-ADDRESS PROXY-PORT SERVER-ADDRESS SERVER-PORT" >&2
	exit 3
fi

# The limit is less than HAProxy's own, which ends the check without a message.
exec pg_leaderctl wait --for=writable --timeout=0 --quiet --node-timeout=2 \
	-h "$3" -p "$4" -d postgres -U leader_check
