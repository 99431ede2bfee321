#!/bin/bash
# check_major.sh FROM TO
#
# Runs the tests of "pg_leaderctl upgrade" in t/major, from one major version of PostgreSQL to
# another.  check_versions.sh provides both, and explains CHROOTS.  MAJOR_TESTS chooses files, and
# STEP_STRIDE leaves out steps at which the command is killed.  The disks of power.pl need root.
#
# Without arguments, it runs them from the version of PG_CONFIG to that of NEW_BINDIR.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

if [ $# -eq 0 ] && [ -n "${NEW_BINDIR-}" ]; then
	heading "from $("$PG_CONFIG" --version) to $("$NEW_BINDIR/postgres" -V)"
	run=(script/dev/test/as_test_user.sh env "NEW_BINDIR=$NEW_BINDIR" script/dev/test/run_tests.sh tap)
	files=() on_disks=() status=0
	for file in ${MAJOR_TESTS:-$(longest_first t/major/*.pl)}; do
		if [ "$file" = t/major/power.pl ]; then on_disks+=("$file"); else files+=("$file"); fi
	done
	if [ ${#on_disks[@]} -gt 0 ] && [ ${#files[@]} -gt 0 ] && [ "$(id -u)" -ne 0 ]; then
		echo "${on_disks[*]} is left out: its disks need root"
	elif [ ${#on_disks[@]} -gt 0 ]; then
		script/dev/install_packages.sh major
		script/dev/test/with_disks.sh "${run[@]}" "${on_disks[@]}" || status=$?
	fi
	[ ${#files[@]} -eq 0 ] || "${run[@]}" "${files[@]}" || status=$?
	exit "$status"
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
