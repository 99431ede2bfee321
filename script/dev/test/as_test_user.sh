#!/bin/bash
# as_test_user.sh COMMAND [ARGUMENT...]
#
# Runs a command of this source tree as an ordinary user, as PostgreSQL never
# runs as root.  An ordinary user who can write to the tree just runs it.
# Root, or one who cannot, runs it in a copy of the tree below TMPDIR (/tmp):
# root as the user "postgres" or, where there is none, "nobody", in a clean
# environment.  So the clone may lie in a folder that only root can enter.
# The copy has the shared build, which is first brought up to date in this tree,
# or instead what ALSO_COPY names of the folder "build".
#
# The copy goes away in any case; servers that the command left running in it
# are stopped first.  If the command fails, the logs of the tests come back as
# tmp_check (or below TMPDIR, if the tree cannot be written).
#
# The command, a bash script, adopts orphans and waits for them.  In a container
# whose first process does not, or takes its time, a postmaster that a test has
# killed stays a zombie, and its lock files seem to be in use.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

# prctl(PR_SET_CHILD_SUBREAPER, 1), which exec() keeps.
adopting=()
case $(uname -m) in
	x86_64) adopting=(perl -e 'syscall(157, 36, 1, 0, 0, 0); exec @ARGV or die' --) ;;
	aarch64 | riscv64) adopting=(perl -e 'syscall(167, 36, 1, 0, 0, 0); exec @ARGV or die' --) ;;
esac

uid=$(id -u)
if [ "$uid" -ne 0 ] && [ -w . ]; then
	exec "${adopting[@]}" "$@"
fi

# Variables that say what to build and test; all else stays behind.
passed_on=(PATH LANG TERM TMPDIR TZ MAKEFLAGS PG_CONFIG OPTIMIZE WERROR COPT with_llvm
	PROVE_TESTS PROVE_FLAGS REGRESS HOURS KEEP NO_INSTALL NO_SKIP TEST_DATA RESTARTS
	HOOK_CHANGES CONTAINER_ROUNDS SWITCHOVERS PG_TEST_TIMEOUT_DEFAULT PG_TEST_NOCLEAN
	PG_LEADER_DISKS STEP_STRIDE RETRIES EACH_SETTING FAULT_MODES DRIVERS WAY_BACK HAPROXY_VERSION CRASHES)

keep_logs()
{
	[ -d "$copy/tmp_check" ] || return 0
	local logs="$top/tmp_check" file
	if [ -w "$top" ]; then
		rm -rf "$logs"
		mkdir "$logs"
	else
		logs=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-logs.XXXXXX")
		echo "logs are in $logs" >&2
	fi
	(
		cd "$copy/tmp_check"
		find . -type f \( -path './log/*' -o -path './regress/log/*' \
			-o -path './regress/results/*' -o -path './regress/regression.*' \) 2>/dev/null |
			while read -r file; do
				mkdir -p "$logs/${file%/*}"
				case $file in
					*/history | */requests | */decoded) cp "$file" "$logs/$file" ;; # one line explains another
					*) tail -c 2000000 "$file" >"$logs/$file" ;;
				esac
			done
	)
	[ "$uid" -ne 0 ] || chown -R --reference="$top" "$logs"
}

clean_up()
{
	local status=$?
	trap '' INT TERM HUP
	cd "$top"
	stop_servers "$copy" || true
	[ "$status" -eq 0 ] || keep_logs || true
	rm -rf "$copy"
	exit "$status"
}

copy=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader.XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$copy"
# shellcheck disable=SC2086 # the paths are words
copy_tree "$copy" ${ALSO_COPY-}

drop=()
user=$(id -un)
if [ "$uid" -eq 0 ]; then
	user=postgres
	id "$user" >/dev/null 2>&1 || user=nobody
	group=$(id -gn "$user")
	chown -R "$user:$group" "$copy"
	drop=(setpriv "--reuid=$user" "--regid=$group" --init-groups)
	"${drop[@]}" test -x "$copy" -a -w "$copy" ||
		die "user \"$user\" cannot use ${TMPDIR:-/tmp}; set TMPDIR to a folder that it can enter"
	echo "Not as root: as user \"$user\", in $copy."
else
	echo "This tree cannot be written: working in $copy."
fi

environment=("HOME=$copy" "USER=$user" "LOGNAME=$user")
for name in "${passed_on[@]}"; do
	[ -z "${!name+set}" ] || environment+=("$name=${!name}")
done

cd "$copy"
"${drop[@]}" env -i "${environment[@]}" "${adopting[@]}" "$@"
