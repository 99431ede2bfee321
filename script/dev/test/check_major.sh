#!/bin/bash
# check_major.sh FROM TO
#
# Runs the tests of "pg_leaderctl upgrade" in t/major, from one major version of PostgreSQL to
# another.  check_versions.sh provides both, and explains CHROOTS.  MAJOR_TESTS chooses files, and
# STEP_STRIDE leaves out steps at which the command is killed.
#
# Without arguments, it runs them from the version of PG_CONFIG to that of NEW_BINDIR.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

if [ $# -eq 0 ] && [ -n "${NEW_BINDIR-}" ]; then
	heading "from $("$PG_CONFIG" --version) to $("$NEW_BINDIR/postgres" -V)"
	# shellcheck disable=SC2046,SC2086 # the names are words
	exec script/dev/test/as_test_user.sh env "NEW_BINDIR=$NEW_BINDIR" script/dev/test/run_tests.sh tap \
		${MAJOR_TESTS:-$(longest_first t/major/*.pl)}
fi

[ $# -eq 2 ] || die "usage: check_major.sh FROM TO"
check_count "$1" "a major version of PostgreSQL"
check_count "$2" "a major version of PostgreSQL"
[ "$1" -lt "$2" ] || die "FROM must be an earlier version than TO"
if [ "$(pg_version)" = "$1" ]; then
	ONLY_BUILD=1 THEN=script/dev/test/check_major.sh script/dev/test/check_versions.sh "$2"
else
	ONLY_BUILD=1 THEN="PG_CONFIG=\$NEW_PG_CONFIG script/dev/test/check_major.sh $1 $2" \
		script/dev/test/check_versions.sh "$1"
fi
