#!/bin/bash
# failover.sh [KILLS [postmaster | power | database]]
#
# Kills the leader of three nodes KILLS times (50) while every node is asked
# all the time whether it leads.  Fails unless each kill is followed by exactly
# one new leader, in a greater term, and no two answers contradict each other;
# prints how long it took.
#
# What is killed is the postmaster; its children notice and say goodbye.  With
# "power" it is all processes at once, as in a power failure, so that the
# others have to find out by themselves.
#
# With "database" the three are one replicated database (failover_database.pl), and
# each fault comes KILLS times: until when does the next primary commit?  If BASE names a
# commit, a cluster built from that takes turns with this tree's.
set -euo pipefail
. "$(dirname "$0")/environment.sh"

kills=${1:-50}
check_count "$kills" kills

what=${2:-postmaster}
case $what in
	postmaster | power) program=failover.pl ;;
	database) program=failover_database.pl ;;
	*) die "\"$what\" is neither postmaster nor power nor database" ;;
esac

# The copy of the tree that as_test_user.sh works in has no history.
if [ $# -lt 3 ]; then
	source=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-base.XXXXXX")
	trap 'rm -rf "$source"' EXIT
	chmod 755 "$source"
	if [ -n "${BASE-}" ]; then
		[ "$what" = database ] || die "BASE is for WHAT=database"
		git archive --format=tar "$BASE" | tar -C "$source" -xf -
	fi
	script/dev/as_test_user.sh script/dev/failover.sh "$kills" "$what" "$source"
	exit
fi

base=()
if [ -f "$3/Makefile" ]; then
	rm -rf build/base
	mkdir -p build/base
	cp -a "$3" build/base/source
	build/base/source/script/dev/stage.sh "$top/build/base/stage"
	base=("$top/build/base/stage")
fi
use_temporary_installation

heading "$kills kills ($what)"
perl -I "$PG_TEST_PERL" -I t -I bench "script/dev/$program" "$kills" "$what" "${base[@]}"
