#!/bin/bash
# check_versions.sh [VERSION...]
#
# Runs "make check", with warnings as errors, on PostgreSQL 15 to 18,
# or on the major versions named, and ends with a table.  PROVE_TESTS, REGRESS
# and PROVE_FLAGS choose tests, and OPTIMIZE=1 the build, as for make check.
#
# A version that PG_CONFIG names, or that is installed from Debian packages, is
# used as it is.  The others come from conda-forge, which needs micromamba.
# Version 19 comes from Debian's unreleased suites instead, by debian_postgres.sh.  Unless tests are chosen,
# it also gets the tests of PostgreSQL's internals, and those in t/newest.
# The version "cassert" is that of PG_CONFIG, built with assertions by cassert_postgres.sh.
#
#	CHROOTS=dir		keep these installations there, 200 MB each.  The default is build/postgres,
#					or a temporary directory if the user who runs the servers cannot enter that
#	ONLY_BUILD=1	compile, and run no test
#	THEN=command	run that too for each version.  NEW_BINDIR has its programs with pg_leader,
#					and NEW_PG_CONFIG is its pg_config
#	NO_SKIP=		allow test files to be skipped
#
# Fails if a version is not available, a test fails, or a test file is skipped.
# The logs of a failed version are left in build/versions/VERSION.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

logs=build/versions
preview=19

versions=("$@")
[ $# -gt 0 ] || versions=(15 16 17 18)
for version in "${versions[@]}"; do
	[ "$version" = cassert ] || check_count "$version" "a major version of PostgreSQL"
done

[ -w . ] || die "this builds below the tree, which cannot be written"

# Not below the tree: root runs servers as another user, who may be unable to
# enter it.
scratch=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-versions.XXXXXX")
trap 'rm -rf "$scratch"; return_build_to_owner' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$scratch"

# can_enter FOLDER: is the user who runs the servers allowed to?
can_enter()
{
	local user=postgres
	[ "$(id -u)" -eq 0 ] || return 0
	id "$user" >/dev/null 2>&1 || user=nobody
	setpriv "--reuid=$user" "--regid=$(id -g "$user")" --init-groups test -x "$1"
}

# PGXS cannot work below a path with blanks.
[ -n "${CHROOTS-}" ] || [[ $top == *[[:space:]]* ]] || ! can_enter "$top" || CHROOTS=build/postgres
installations=$(realpath -m "${CHROOTS:-$scratch}")
mkdir -p "$installations"
can_enter "$installations" ||
	die "the user who runs the servers cannot enter $installations; change CHROOTS or TMPDIR"

# find_server VERSION: sets pg_config.
find_server()
{
	if [ "$1" = cassert ]; then
		pg_config=$installations/cassert$(pg_version)/bin/pg_config
		flock "$installations" script/dev/cassert_postgres.sh "${pg_config%/bin/*}"
		return
	fi
	for pg_config in "$PG_CONFIG" "/usr/lib/postgresql/$1/bin/pg_config"; do
		if [[ $("$pg_config" --version 2>/dev/null) == "PostgreSQL $1"[!0-9]* ]] &&
			[ -x "$("$pg_config" --bindir)/postgres" ] &&
			[ -f "$("$pg_config" --includedir-server)/postgres.h" ]; then
			return 0
		fi
	done
	pg_config=$installations/pg$1/bin/pg_config
	local source=conda
	[ "$1" != "$preview" ] || source=debian
	flock "$installations" "script/dev/${source}_postgres.sh" "$1" "$installations/pg$1"
}

# Runs THEN for the server of pg_config.
go_on()
{
	[ -n "${THEN-}" ] || return 0
	PG_CONFIG=$pg_config WERROR=1 script/dev/stage.sh "$scratch/stage" || return
	env -u THEN -u ONLY_BUILD -u PROVE_TESTS -u REGRESS "NEW_BINDIR=$scratch/stage$("$pg_config" --bindir)" \
		"NEW_PG_CONFIG=$pg_config" "CHROOTS=$installations" bash -c "$THEN"
}

# make_check FOLDER ARGUMENT...: after a failure, the logs are kept in that folder below "logs".
make_check()
{
	! make --no-print-directory check "${@:2}" || return 0
	if [ -d tmp_check ]; then
		mkdir -p "$logs/$1"
		cp -r tmp_check/. "$logs/$1"
		echo "The logs are in $logs/$1."
	fi
	return 1
}

# check_version VERSION: with the server of pg_config.
check_version()
{
	local status=0 name tests
	local arguments=("PG_CONFIG=$pg_config" WERROR=1 "NO_SKIP=${NO_SKIP-1}")
	for name in PROVE_TESTS REGRESS PROVE_FLAGS; do
		[ -z "${!name-}" ] || arguments+=("$name=${!name}")
	done

	PG_CONFIG=$pg_config WERROR=1 script/dev/build.sh || return
	[ -n "${ONLY_BUILD-}" ] || make_check "$1" "${arguments[@]}" || status=1
	if [ "$1" = "$preview" ] && [ -z "${ONLY_BUILD-}${PROVE_TESTS-}${REGRESS-}" ]; then
		tests=$(script/dev/test/internals_tests.sh && echo t/newest/*.pl) &&
			make_check "$1/internals" "${arguments[@]}" "PROVE_TESTS=${tests//$'\n'/ }" || status=1
	fi
	go_on || status=1
	return "$status"
}

failed=()
table=()
for version in "${versions[@]}"; do
	heading "PostgreSQL $version"
	rm -rf "${logs:?}/$version"
	started=$SECONDS
	server=-
	outcome="NOT AVAILABLE"
	if find_server "$version"; then
		server=$("$pg_config" --version | cut -d ' ' -f 2)
		outcome=passed
		check_version "$version" || outcome=FAILED
	fi
	[ "$outcome" = passed ] || failed+=("$version")
	table+=("$version" "$server" "$((SECONDS - started))" "$outcome")
done

heading "all versions"
printf '%-12s%-10s%-10s%s\n' PostgreSQL server seconds outcome "${table[@]}"
[ ${#failed[@]} -eq 0 ] || die "did not pass on PostgreSQL ${failed[*]}"
