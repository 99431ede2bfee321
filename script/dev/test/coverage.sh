#!/bin/bash
# coverage.sh: which lines of the product do the tests reach?
#
# Runs the unit tests, the regression tests and all TAP tests, also those of a major upgrade, on an
# instrumented build, in a copy of the tree.  Prints a table of the folders, and leaves these files
# in build/coverage:
#
#	folders.txt		that table
#	files.txt		the same for each file
#	unreached.txt	each line that no test has reached
#
#	PROVE_TESTS, REGRESS, MAJOR_TESTS
#							if one is set, even to nothing, only the tests that they name need a server
#	UNIT=0					leaves out the unit tests
#	ADD=1					adds to the results of the earlier runs, which may have had another PG_CONFIG
#
# Fails, after the report, if a test has failed, or if the unit tests reach too little of the core.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

build=$top/build/coverage
copy=$build/tree
results=$build/results
problems=()

# What the unit tests alone have to exceed in src/raft, in percent.
line_goal=97
branch_goal=90

# The version of PostgreSQL that the tests of t/major upgrade to.
newest_version=18

# Tests kill servers, so a process cannot write its counters when it exits.  Instead it maps a
# file, which "%c" in the name asks for.  The name is compiled in, as tests empty the environment.
compiler='clang-22 -Qunused-arguments -fcoverage-mapping -fprofile-update=atomic -mllvm -runtime-counter-relocation'
flags='-O0 -g0 -U_FORTIFY_SOURCE -w'

# collect NAME PROGRAM...: saves what these programs have counted as a file in $results, and
# sets "result" to its path.  The file has the checksums of the sources, and then lcov's format.
collect()
{
	local name=$1 program
	shift
	result=$(mktemp "$results/$name.XXXXXX")
	llvm-profdata-22 merge -sparse -o "$counters/$name.profdata" "$counters/$name"/*.profraw 2>"$build/$name.log" ||
		die "could not read the counters: see $build/$name.log"
	{
		find src -name '*.[ch]' -exec sha1sum {} +
		for program; do
			llvm-cov-22 export -format=lcov -skip-functions -ignore-filename-regex='/src/test/' \
				-instr-profile="$counters/$name.profdata" "$program" 2>>"$build/$name.log" ||
				die "could not read the coverage of $program: see $build/$name.log"
		done | sed "s|^SF:$(pwd -P)/\(build/pg[^/]*/\)\?|SF:|"
	} >"$result"
}

unit_tests()
{
	local programs

	# The stub of a function must not count for the function, which has the same name.
	printf '%s\n' '[clang]' '!src:src/test/*' 'src:*' >build/instrumented

	# Two programs can have the same signature ("%m"), so the name has the process ID too.
	local arguments=(-s -f script/dev/mk/core_tests.mk "SANITIZE=$flags -fprofile-list=build/instrumented"
		"CC=$compiler -fprofile-instr-generate=$counters/unit/%p-%m%c.profraw")

	heading "unit tests"
	make "${arguments[@]}" -j"$(nproc)" all
	ALSO_COPY='build/core build/instrumented' script/dev/test/as_test_user.sh \
		env CMOCKA_MESSAGE_OUTPUT=TAP make "${arguments[@]}" -k run-core run-server ||
		problems+=("a unit test has failed")
	mapfile -t programs < <(find build/core/test -type f -executable)
	collect unit "${programs[@]}"
	perl script/dev/test/coverage_report.pl --goals src/raft "$line_goal" "$branch_goal" "$result" ||
		problems+=("the unit tests reach too little of the core")
}

# The product is built even if no test needs it, so that the report has all of its lines.
server_tests()
{
	# With "%m", all processes of a program share one file.
	# llvm-cov ignores "#line", so files are not joined.  The flags take the optimization back.
	local folder arguments=(--no-print-directory OPTIMIZE=1 WERROR=0 "COPT=$flags"
		"CC=$compiler -w -fprofile-instr-generate=$counters/server/%m%c.profraw")

	heading "instrumented build"
	OPTIMIZE=1 script/dev/build.sh "${arguments[@]}"
	folder=$(OPTIMIZE=1 script/dev/build.sh --folder)

	# The first run creates the program's file of counters, which root and the tests' user share.
	(umask 0 && "$folder/src/bin/pg_leaderctl" --version)
	if [ -n "$PROVE_TESTS$REGRESS" ]; then
		make "${arguments[@]}" check "PROVE_TESTS=$PROVE_TESTS" "REGRESS=$REGRESS" ||
			problems+=("a test has failed: see $copy/tmp_check")
	fi

	# These tests run the programs of a second build, for the newest PostgreSQL.  Its counts fit each
	# function of this build that is the same for both versions, and the others are ignored.
	if [ -n "$MAJOR_TESTS" ]; then
		MAJOR_TESTS=$MAJOR_TESTS make "${arguments[@]}" check-major "FROM=$version" "TO=$newest_version" ||
			problems+=("a test of the major upgrade has failed: see $copy/tmp_check")
	fi
	collect server "$folder/pg_leader.so" "$folder/src/bin/pg_leaderctl"
}

version=$(pg_version)
if [ -z "${PROVE_TESTS+set}${REGRESS+set}${MAJOR_TESTS+set}" ]; then
	[ "$version" -ge "$newest_version" ] || MAJOR_TESTS='t/major/*.pl'
	PROVE_TESTS='t/*.pl'
	REGRESS=$(find sql -name '*.sql' ! -name 'pg_leader--*' -printf '%f\n' | sed 's/\.sql$//' | sort | xargs)
fi
: "${PROVE_TESTS=}" "${REGRESS=}" "${MAJOR_TESTS=}"
for file in $PROVE_TESTS $MAJOR_TESTS; do
	[ -f "$file" ] || die "there is no test file \"$file\""
done

# Not below the tree: root runs servers as another user, who may be unable to enter it.
counters=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-coverage.XXXXXX")
trap 'rm -rf "$counters"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$counters"
mkdir -m 777 "$counters/unit" "$counters/server"

[ "${ADD:-0}" != 0 ] || rm -rf "$build"
rm -rf "$copy"
mkdir -p "$copy/build" "$results"
tree_files | tar -T - -cf - | tar -C "$copy" --no-same-owner -xf -
cd "$copy"

[ "${UNIT:-1}" = 0 ] || unit_tests
server_tests

heading "coverage"
perl script/dev/test/coverage_report.pl "$build" "$results"/*
cat "$build/folders.txt"
echo "The lines that no test has reached are in ${build#"$top"/}/unreached.txt."
[ ${#problems[@]} -eq 0 ] || die "$(printf '%s\n' "${problems[@]}")"
