#!/bin/bash
# check_versions.sh [VERSION...]
#
# Runs "make check", with warnings as errors, on every supported major version
# of PostgreSQL, or on those named, and ends with a table.  PROVE_TESTS, REGRESS
# and PROVE_FLAGS choose tests, as for make check.  Each version is built in a
# copy of the tree, so the objects in this one stay as they are.
#
# A version that PG_CONFIG names, or that is installed from Debian packages, is
# used as it is.  The others come from conda-forge, which needs micromamba.
#
#	CHROOTS=dir		keep these installations there for later runs, 200 MB each
#					(default: a temporary directory; micromamba caches downloads)
#	ONLY_BUILD=1	compile, without optimization, and run no test
#	THEN=command	run that too for each version, in this tree.  NEW_BINDIR has its programs
#					with pg_leader, NEW_TREE the copy, and NEW_BUILD the variables of its build
#	NO_SKIP=		allow test files to be skipped
#
# Fails if a version is not available, a test fails, or a test file is skipped.
# The logs of a failed version are left in tmp_check/versions/VERSION.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

logs=tmp_check/versions

versions=("$@")
[ $# -gt 0 ] || versions=(15 16 17 18)
for version in "${versions[@]}"; do
	check_count "$version" "a major version of PostgreSQL"
done

# Not below the tree: root runs servers as another user, who may be unable to
# enter it.
scratch=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-versions.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$scratch"

installations=$(realpath -m "${CHROOTS:-$scratch}")
mkdir -p "$installations"
if [ "$(id -u)" -eq 0 ]; then
	user=postgres
	id "$user" >/dev/null 2>&1 || user=nobody
	setpriv "--reuid=$user" "--regid=$(id -g "$user")" --init-groups test -x "$installations" ||
		die "user \"$user\", who runs the servers, cannot enter $installations; change CHROOTS or TMPDIR"
fi

# find_server VERSION: sets pg_config.
find_server()
{
	for pg_config in "$PG_CONFIG" "/usr/lib/postgresql/$1/bin/pg_config"; do
		if [[ $("$pg_config" --version 2>/dev/null) == "PostgreSQL $1"[!0-9]* ]] &&
			[ -x "$("$pg_config" --bindir)/postgres" ] &&
			[ -f "$("$pg_config" --includedir-server)/postgres.h" ]; then
			return 0
		fi
	done
	pg_config=$installations/pg$1/bin/pg_config
	flock "$installations" script/dev/conda_postgres.sh "$1" "$installations/pg$1"
}

# go_on VARIABLE=VALUE...: runs THEN, for the copy that was built with these.
go_on()
{
	local bindir
	[ -n "${THEN-}" ] || return 0
	rm -rf "$scratch/stage"
	env "$@" "$scratch/tree/script/dev/stage.sh" "$scratch/stage" || return
	bindir=$scratch/stage$("$pg_config" --bindir)
	env -u THEN -u ONLY_BUILD -u PROVE_TESTS -u REGRESS "NEW_BINDIR=$bindir" "NEW_TREE=$scratch/tree" \
		"NEW_BUILD=$(printf '%q ' "$@")" "CHROOTS=$installations" bash -c "$THEN"
}

# check_version VERSION: with the server of pg_config.
check_version()
{
	local copy=$scratch/tree status=0 name
	local arguments=("PG_CONFIG=$pg_config" WERROR=1 "NO_SKIP=${NO_SKIP-1}")
	for name in PROVE_TESTS REGRESS PROVE_FLAGS; do
		[ -z "${!name-}" ] || arguments+=("$name=${!name}")
	done

	rm -rf "$copy"
	mkdir "$copy"
	tree_files | tar -T - -cf - | tar -C "$copy" --no-same-owner -xf - || return
	if [ -n "${ONLY_BUILD-}" ]; then
		# The flags of distributions warn of a build that is not optimized.
		arguments+=('COPT=-O0 -g0 -Wno-cpp')
		make --no-print-directory -s -j"$(nproc)" -C "$copy" all "${arguments[@]}" || return
	else
		make --no-print-directory -C "$copy" check "${arguments[@]}" || status=1
	fi
	go_on "${arguments[@]}" || status=1
	[ "$status" -ne 0 ] || return 0

	if [ -d "$copy/tmp_check" ]; then
		mkdir -p "$logs"
		cp -r "$copy/tmp_check" "$logs/$1"
		echo "The logs are in $logs/$1."
	fi
	return 1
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
