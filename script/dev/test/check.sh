#!/bin/bash
# check.sh TIER...: runs tiers of tests, and prints the time of each stage.
#
#	quick	make check; with PROVE_TESTS or REGRESS, only the tests that these name
#	rest	what make check-all adds to that
#	serverless	the part of "rest" that needs no server
#	ci		a sample of "rest", which runs partly on the newest PostgreSQL, for .ci/run
#	further	the TAP tests that "ci" leaves out, a part of make check-long
#	leaks	the tests for leaks, a part of make check-long
#
# A stage that fails does not end the run, unless it is a build that the others
# need.  docs/internals/testing.md describes the tiers.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

dev=script/dev

# Each main feature once.  TAP tests that no list names belong to "rest".
quick_tests=(t/{802,400,500,634,110,202,310,140,100,300,302,108,608,014,102,122,006,800}_*.pl)

# Leaks show only over many restarts or requests, and on a machine that does nothing else.
long_tests=(t/{116,644}_*.pl)

# These take long, and go through further cases of a feature.  Continuous integration runs only the
# files that are named beside them, and "make check-long" runs these.
further_tests=(
	t/402_*.pl			# rejoins on differing hosts; t/400 and t/434
	t/603_*.pl			# the waits of the commands; t/602
	t/612_*.pl			# "reinit" and "leave"; t/614 and t/652
	t/{618,654}_*.pl	# "setup"; t/616, t/620 and t/655
	t/621_*.pl			# "recover"; t/620 and t/817
	t/{629,635}_*.pl	# the findings of "check"; t/626 and t/631
	t/661_*.pl			# "restart"; t/674
	t/663_*.pl			# the remedies of "check"; t/664
	t/667_*.pl			# incidents; t/662
	t/671_*.pl			# full servers; t/658
	t/676_*.pl			# commands on all hosts at once; t/668 and t/833
	t/688_*.pl			# the permission to stop; t/675
	t/690_*.pl			# "switchover"; t/630 and t/632
	t/{804,812}_*.pl	# the procedures for operating a cluster; t/806
	t/810_*.pl			# those for maintenance; t/808
	t/{809,811}_*.pl	# point-in-time recovery; t/813
	t/{815,819}_*.pl	# the same, with mistakes; t/813 and t/817
	t/825_*.pl			# HAProxy; t/824
	t/830_*.pl			# a second site; t/835
	t/832_*.pl			# further kinds of standbys; t/817
)

# Continuous integration runs these on both the installed and the newest PostgreSQL.
both_versions_tests=(t/{649,659}_*.pl)

# These run as an ordinary user, on disks that root makes for them.
disk_tests=(t/716_*.pl)
on_disks=("$dev/test/with_disks.sh" "$dev/test/as_test_user.sh" "$dev/test/run_tests.sh" tap)

# without 'EXCLUDED...' FILE...
without()
{
	local excluded=" ${1//$'\n'/ } " file
	shift
	for file; do
		[[ $excluded == *" $file "* ]] || echo "$file"
	done
}

times=()
failures=0
declare -A beside_pids=() beside_outputs=()

# stage TITLE COMMAND...
stage()
{
	local title=$1 began=$SECONDS status=0 line
	shift
	heading "$title"
	"$@" || status=$?
	printf -v line '%5d s  %s' $((SECONDS - began)) "$title"
	if [ "$status" -ne 0 ]; then
		line+=': FAILED'
		failures=$((failures + 1))
	fi
	times+=("$line")

	# An interrupt is meant for the whole run.
	[ "$status" -lt 128 ] || exit "$status"
}

finish()
{
	[ ${#beside_pids[@]} -eq 0 ] || kill "${beside_pids[@]}" 2>/dev/null || true
	rm -f "${beside_outputs[@]}"

	return_build_to_owner
	[ ${#times[@]} -gt 0 ] || return 0
	heading "time of each stage"
	printf '%s\n' "${times[@]}"
	printf '%5d s  in all\n' "$SECONDS"
}

# In the tree, so that all stages share it.  Those of a read-only tree build in
# their copies.
build()
{
	local before=$failures
	[ ! -w . ] || stage "$@"
	[ "$failures" -eq "$before" ] || exit 1
}

# server_tests 'REGRESSION TESTS' TAP_TEST...
server_tests()
{
	local regress=$1 as_root as_user file
	shift
	mapfile -t as_root < <(root_tests "$@")
	mapfile -t as_user < <(without "${as_root[*]} ${disk_tests[*]}" "$@")
	mapfile -t as_user < <(longest_first "${as_user[@]}")
	[ -z "$regress" ] ||
		stage "regression tests" $dev/test/as_test_user.sh $dev/test/run_tests.sh regress "$regress"
	[ ${#as_user[@]} -eq 0 ] ||
		stage "TAP tests (${#as_user[@]})" $dev/test/as_test_user.sh $dev/test/run_tests.sh tap "${as_user[@]}"

	# A pattern may take these in by the way; if they are all there is, they must run.
	[ ${#as_user[@]} -eq 0 ] || local -x STAND=optional
	[ ${#as_root[@]} -eq 0 ] ||
		stage "TAP tests as root (${#as_root[@]})" $dev/test/check_stand.sh "${as_root[@]}"
	for file in "${disk_tests[@]}"; do
		[[ " $* " == *" $file "* ]] || continue
		if [ "$(id -u)" -ne 0 ] && [ "${STAND-}" = optional ]; then
			echo "$file is left out: its disks need root"
		else
			stage "$file, on disks of limited bandwidth" test_on_disks "$file"
		fi
	done
}

# shellcheck disable=SC2317 # called by stage
test_on_disks()
{
	[ "$(id -u)" -ne 0 ] || $dev/install_packages.sh calm || return
	"${on_disks[@]}" "$1"
}

tier_quick()
{
	local file
	for file in ${PROVE_TESTS-}; do
		[ -f "$file" ] || die "there is no test file \"$file\""
	done
	build "build of the extension" $dev/build.sh
	if [ -n "${PROVE_TESTS-}${REGRESS-}" ]; then
		# shellcheck disable=SC2086 # patterns are words
		server_tests "${REGRESS-}" ${PROVE_TESTS-}
		return
	fi
	build "build of the unit tests" $dev/test/check_core.sh build
	stage "unit tests of the core, stories, recorded seeds" \
		env ALSO_COPY='build/core build/sim/safe' $dev/test/as_test_user.sh $dev/test/check_core.sh quick
	server_tests "$(find sql -name '*.sql' ! -name 'pg_leader--*' -printf '%f\n' | sed 's/\.sql$//' | sort)" \
		"${quick_tests[@]}"
}

# begin_beside NAME COMMAND...: runs it beside the next stages, until "await_beside NAME" prints its output.
begin_beside()
{
	beside_outputs[$1]=$(mktemp)

	# The shell would have a background job ignore these signals, which tests send.
	env --default-signal=INT,QUIT "${@:2}" >"${beside_outputs[$1]}" 2>&1 &
	beside_pids[$1]=$!
}

# shellcheck disable=SC2317 # called by stage
await_beside()
{
	local status=0
	wait "${beside_pids[$1]}" || status=$?
	unset "beside_pids[$1]"
	cat "${beside_outputs[$1]}"
	return "$status"
}

tier_serverless()
{
	build "build of the other unit tests" make -s -j"$(nproc)" -f $dev/mk/core_tests.mk all
	stage "unit tests of the rest of the extension" \
		env ALSO_COPY=build/core $dev/test/as_test_user.sh $dev/test/check_core.sh server
	stage "simulator, explorer, fuzz corpus" $dev/test/check_core.sh rest
}

# all_but_quick [EXCLUDED_TEST...]
#
# The tests that need root have networks of their own, so they can run beside the upgrade.  What
# needs no server takes the time for which the other tests leave a processor idle, until await_serverless.
all_but_quick()
{
	local others as_root
	mapfile -t as_root < <(root_tests t/*.pl)
	mapfile -t others < <(without "${quick_tests[*]} ${long_tests[*]} ${disk_tests[*]} ${as_root[*]} $*" t/*.pl)

	begin_beside root $dev/test/check_stand.sh "${as_root[@]}"
	begin_beside disks "${on_disks[@]}" "${disk_tests[@]}"
	stage "upgrade" $dev/upgrade/check_upgrade.sh
	stage "the rest of the TAP tests as root (${#as_root[@]}), which ran beside it" await_beside root
	stage "the rest of the test on disks of limited bandwidth, which ran beside it" await_beside disks

	begin_beside serverless nice $dev/test/check.sh serverless
	server_tests '' "${others[@]}"
}

await_serverless()
{
	stage "the rest of the tests without servers, which ran beside these" await_beside serverless
}

tier_rest()
{
	stage "simulator, the largest cluster" $dev/test/check_core.sh largest
	SCENARIOS=all all_but_quick
	await_serverless
}

# A test of PostgreSQL's internals says most on the newest version, so it runs there instead.
# The major upgrade from the installed version uses the same build.  Most of its kills cost a run of
# pg_upgrade, so they are farther apart, and only the primary is killed.  Of the releases that share a
# test of their upgrade, this takes the oldest and the newest.
tier_ci()
{
	local of_internals major_tests=(t/major/{interrupted_primary_{undo,repeat},upgrade,limits,power}.pl)
	of_internals=$($dev/test/internals_tests.sh)
	local -x STEP_STRIDE=17
	SEEDS=150 RELEASES='0.1 0.2 0.3 0.8' all_but_quick "$of_internals" "${further_tests[@]}"
	stage "tests of PostgreSQL's internals on version 18, and the major upgrade to it" \
		env "PROVE_TESTS=${of_internals//$'\n'/ } ${both_versions_tests[*]}" "MAJOR_TESTS=${major_tests[*]}" \
		"THEN=STEP_STRIDE=23 $dev/test/check_major.sh" $dev/test/check_versions.sh 18
	await_serverless
}

tier_further()
{
	build "build of the extension" $dev/build.sh
	server_tests '' "${further_tests[@]}"
}

tier_leaks()
{
	server_tests '' "${long_tests[@]}"
}

[ $# -gt 0 ] || die "usage: check.sh quick|rest|serverless|ci|further|leaks..."
for tier; do
	[ "$(type -t "tier_$tier")" = function ] || die "there is no tier \"$tier\""
	[ "$tier" != quick ] || continue
	[ "$(id -u)" -eq 0 ] || die "some of these tests need root; \"make check\" does not"
	[ -z "${PROVE_TESTS-}${REGRESS-}" ] || die "PROVE_TESTS and REGRESS are for \"make check\""
	export NO_SKIP=1
done

if [ -n "${TEST_DATA-}" ]; then
	[ -d "$TEST_DATA" ] || die "TEST_DATA=$TEST_DATA is not a directory"
	TEST_DATA=$(realpath "$TEST_DATA")
fi

trap finish EXIT
for tier; do
	"tier_$tier"
done
[ "$failures" -eq 0 ]
