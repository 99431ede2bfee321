#!/bin/bash
# mutants.sh [NAME...]: applies each mutant of src/test/mutants to a copy of
# the tree, and checks that the test which it names fails.
#
#	JOBS=n		mutants at a time (default: one for each core)
#	SEEDS=n		seeds for the simulator (default: 200)
#	TEST=path	run this test instead of the one that the mutant names
#
# Only a failed check counts as caught: not a crash, a timeout or a compile
# error.  The output of each test is kept in build/mutants/log.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

work=$top/build/mutants
mutants=$top/src/test/mutants
simulator=src/test/sim
limit=600						# seconds for a test program: a mutant may loop

# field KEY NAME
field()
{
	sed -n "s/^$1: //p" "$mutants/$2.mutant"
}

test_of()
{
	echo "${TEST:-$(field Test "$1")}"
}

# run_test TREE TEST [MEMBERSHIP]: builds only what the test needs, and runs it.  Except for
# the simulator, optimising takes longer than it saves.
run_test()
(
	cd "$1" || exit
	case $2 in
		t/*.pl)
			make check PROVE_TESTS="$2" REGRESS= WERROR= OPTIMIZE=
			;;
		"$simulator")
			make -s -f script/dev/mk/sim.mk KIND=fast WERROR= OPTIMISE='-O2 -g0' &&
				for membership in ${3:-0 1}; do
					MEMBERSHIP=$membership SEEDS=${SEEDS:-200} FIRST=1 JOBS=1 COVERAGE=0 \
						timeout --foreground "$limit" build/sim/fast/sim || exit
				done
			;;
		*)
			program=build/core/${2#src/}
			make -s -f script/dev/mk/core_tests.mk WERROR= SANITIZE='-O0 -g0' "${program%.c}" &&
				CMOCKA_MESSAGE_OUTPUT=TAP timeout --foreground "$limit" "${program%.c}"
			;;
	esac
)

# failed_check TEST STATUS LOG: prints the first check that failed, if any.
failed_check()
{
	local status=$2 log=$3

	# A timeout or a signal.  cmocka exits with 255 if a check fails between tests.
	[ "$status" -lt 124 ] || [ "$status" -eq 255 ] || return 0
	case $1 in
		t/*.pl) sed -n "s/^.*#   Failed test '\(.*\)'$/\1/p; T; q" "$log" ;;
		"$simulator") sed -n 's/ broken at .*//; /^seed [0-9]*: /{p; q}' "$log" ;;
		*)
			# Later tests may crash on what a failed one has left behind.
			[[ $(grep -m 1 -A 1 '^not ok' "$log") == *'Test failed with exception'* ]] ||
				sed -n 's/^not ok [0-9]* - \([^ ]*\).*/\1/p; T; q' "$log"
			;;
	esac
}

# Runs one mutant and prints its line of the report.
try()
{
	local name=$1 tree=$work/trees/$1 log=$work/log/$1
	local test check verdict status=0 membership=0

	test=$(test_of "$name")
	cp -a "$work/base" "$tree"
	script/dev/test/mutate.pl apply "$name" "$tree"
	[[ $(field Rule "$name") != R* ]] || membership=1
	run_test "$tree" "$test" "$membership" >"$log" 2>&1 || status=$?
	check=$(failed_check "$test" "$status" "$log")
	if [ "$status" -eq 0 ]; then
		verdict=SURVIVED check=passed
	elif [ -z "$check" ]; then
		verdict=ERROR check="exit status $status, see ${log#"$top"/}"
	else
		verdict=caught
	fi
	printf '%-8s %-3s %-38s %s: %s\n' "$verdict" "$(field Rule "$name")" "$name" "${test##*/}" "$check"
	rm -rf "$tree"
}

if [ "${1-}" = --try ]; then
	try "$2"
	exit
fi

jobs=${JOBS:-$(nproc)}
check_count "$jobs" jobs
script/dev/test/mutate.pl check "$@"
[ $# -gt 0 ] || set -- "$mutants"/*.mutant
mapfile -t names < <(basename -s .mutant "$@" | sort -u)
mapfile -t tests < <(for name in "${names[@]}"; do test_of "$name"; done | sort -u)

heading "${#tests[@]} tests on the unchanged code"
rm -rf "$work"
mkdir -p "$work"/{base,trees,log}
WERROR='' OPTIMIZE='' copy_tree "$work/base"

# Each mutant copies "base" with its objects, so installations and data
# directories stay out of it.
cp -a "$work/base" "$work/servers"
for test in "${tests[@]}"; do
	tree=$work/base
	[[ $test != t/* ]] || tree=$work/servers
	if ! run_test "$tree" "$test" >"$work/log/unchanged" 2>&1; then
		tail -n 40 "$work/log/unchanged" >&2
		die "$test fails without a mutant"
	fi
done
rm -rf "$work/servers"
echo "all pass"

heading "${#names[@]} mutants"
printf '%s\n' "${names[@]}" | xargs -P "$jobs" -n 1 script/dev/test/mutants.sh --try | tee "$work/report"
caught=$(grep -c '^caught' "$work/report") || true
[ "$caught" -eq ${#names[@]} ] || die "$((${#names[@]} - caught)) of ${#names[@]} mutants were not caught"
echo "mutants ok: $caught caught"
