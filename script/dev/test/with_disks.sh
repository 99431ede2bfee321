#!/bin/bash
# with_disks.sh COMMAND [ARGUMENT...]
#
# Runs a command beside disk_keeper.pl, which makes disks for it that can lose power, be
# slow, or hang.  Both are in namespaces of their own, of mounts and of processes, so that no
# mount, loop device or server outlives the run, however it ends.  disk_sweeper.pl undoes what
# the end of these namespaces does not.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

# They end with unshare, and that with this script, killed or not.
namespaces=(setpriv --pdeathsig KILL unshare --mount --ipc --pid --fork --kill-child --mount-proc)

[ "$(id -u)" -eq 0 ] || die "the disks of this test need root"
[ -e /dev/loop-control ] || die "the disks of this test need loop devices, but there is no /dev/loop-control"
error=$("${namespaces[@]}" true 2>&1) || die "this kernel or container allows no namespaces (${error%%$'\n'*})"

keeper=
sweeper=
clean_up()
{
	local status=$?
	trap '' INT TERM HUP
	if [ -n "$keeper" ]; then
		kill -KILL "$keeper" 2>/dev/null || true
		wait "$keeper" 2>/dev/null || true
	fi
	[ -z "$sweeper" ] || wait "$sweeper" || true

	# Processes that are just being killed may still add a file.
	rm -rf "$folder" 2>/dev/null || { sleep 2 && rm -rf "$folder"; }
	exit "$status"
}

folder=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-disks.XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$folder"
mkdir "$folder/disks"
mkdir -m 1777 "$folder/tmp"
mkfifo -m 600 "$folder/undo"

TMPDIR=$folder/tmp PG_LEADER_DISKS=$folder/disks "${namespaces[@]}" script/dev/test/disk_keeper.pl \
	"$folder/undo" "$@" &
keeper=$!

# This part also runs if the script is killed.
# shellcheck disable=SC2016 # for the inner shell
PATH=$PATH:/usr/sbin:/sbin setsid sh -c 'script/dev/test/disk_sweeper.pl "$0/undo" "$1"; rm -rf "$0" 2>/dev/null' \
	"$folder" "$keeper" &
sweeper=$!
wait "$keeper"
keeper=
