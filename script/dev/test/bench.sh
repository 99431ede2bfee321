#!/bin/bash
# bench.sh [ROUNDS [NAME...]]
#
# The benchmarks bench/NAME.pl, with ROUNDS (20) rounds each; without a name, all but
# the long ones, "size", "crowd", "rejoin", "sick", "upgrade", "distance" and "https".  If BASE names a commit,
# "size", "rejoin", "pgbench" and "idle" compare with it.  Without a name, that comparison is then made for
# a crash and a switchover of an empty database, for pgbench, and for idle nodes.
# The head of each file says which other variables it reads.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

# Users run optimized code.
export OPTIMIZE=1

rounds=${1:-20}
check_count "$rounds" rounds
[ -z "${SIZE-}" ] || check_count "$SIZE" percent
shift || true

names=("$@")
if [ ${#names[@]} -eq 0 ] && [ -n "${BASE-}" ]; then
	names=(size pgbench idle)
	: "${CASES:=empty}" "${FAULTS:=kill switchover}" "${SYSTEMS:=pg_leader base}"
elif [ ${#names[@]} -eq 0 ]; then
	for file in bench/*.pl; do
		case $file in
			bench/size.pl | bench/crowd.pl | bench/rejoin.pl | bench/sick.pl | bench/upgrade.pl | bench/distance.pl) ;;
			bench/https.pl) ;;
			*) names+=("$(basename "$file" .pl)") ;;
		esac
	done
fi
for name in "${names[@]}"; do
	[ -f "bench/$name.pl" ] || die "there is no benchmark \"$name\""
done

# An upgrade needs a second version of PostgreSQL.
if [[ " ${names[*]} " == *" upgrade "* && -z ${NEW_BINDIR-} ]]; then
	ONLY_BUILD=1 THEN="script/dev/test/bench.sh $rounds ${names[*]}" exec script/dev/test/check_versions.sh "${TO:-18}"
fi

# Patroni before version 4 accepts timeouts that its users can no longer set.
needs_newer_patroni()
{
	[[ " ${names[*]} " =~ \ (size|sick)\  && ${SYSTEMS:-patroni} == *patroni* ]] &&
		[[ $(patroni --version 2>/dev/null) == 'patroni '[0-3].* ]]
}

# The copy of the tree that as_test_user.sh works in has no history.
if [ -z "${BASE_SOURCE-}" ]; then
	source=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-base.XXXXXX")
	trap 'rm -rf "$source"' EXIT
	chmod 755 "$source"
	[ -z "${BASE-}" ] || git archive --format=tar "$BASE" | tar -C "$source" -xf -
	if needs_newer_patroni; then
		script/dev/debian_program.sh patroni "$source/patroni"
		PATH=$source/patroni/bin:$PATH
	fi
	script/dev/test/as_test_user.sh env "BASE_SOURCE=$source" "CASES=${CASES-}" "FAULTS=${FAULTS-}" \
		"SYSTEMS=${SYSTEMS-}" "SIZE=${SIZE-}" "WHAT=${WHAT-}" "NEW_BINDIR=${NEW_BINDIR-}" \
		script/dev/test/bench.sh "$rounds" "${names[@]}"
	exit
fi

if [ -f "$BASE_SOURCE/Makefile" ]; then
	rm -rf build/base
	mkdir -p build/base
	cp -a "$BASE_SOURCE" build/base/source
	stage_other_commit build/base/source "$top/build/base/stage"
	BASE_BINDIR=$top/build/base/stage$("$PG_CONFIG" --bindir)
	export BASE_BINDIR
fi
use_temporary_installation

for name in "${names[@]}"; do
	heading "$name, $rounds rounds"
	perl -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" -I bench "bench/$name.pl" "$rounds"
done
