#!/bin/bash
# check_stand.sh [TEST...]
#
# Runs the tests that need root, those of the test stand and the one under
# systemd, in a copy of the tree and in namespaces of their own: of the network, so
# that they can neither touch nor be touched by that of the machine; of mounts; and
# of processes, so that nothing outlives the run, however it ends.
#
# With STAND=optional, where something is missing, it says what and why nothing is
# tested, and that is no failure, unless NO_SKIP is set.
# SCENARIOS=all runs every file of script/test_stand/scenarios, otherwise a few
# of them are.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

leave_out()
{
	if [ "${STAND-}" = optional ] && [ -z "${NO_SKIP-}" ]; then
		echo "The tests that need root are left out: $*"
		exit 0
	fi
	die "the tests that need root cannot run: $*"
}

# In namespaces as below, what the stand needs does work.
namespaces=(unshare --net --mount --pid --fork --kill-child --mount-proc)
prepare='mount -t tmpfs none /run && mkdir -p /run/netns && ip link set lo up'

# What killed servers leave in /dev/shm goes away with the test's data.
# shellcheck disable=SC2016 # for the inner shell
private_shm='mount --bind "$TMPDIR" /dev/shm && export TMPDIR=/dev/shm'

# How prove runs each test: in namespaces of its own, so that all can run at once.
# The shell stays their first process, and reaps orphans.
if [ "${1-}" = --one ]; then
	# shellcheck disable=SC2016 # for the inner shell
	run_test='perl -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" -MPgLeader::Failure "$0"'
	exec "${namespaces[@]}" bash -c "$prepare && $private_shm && $run_test; exit" "$2"
fi

[ "$(id -u)" -eq 0 ] || leave_out "they make network namespaces"
for command in ip ebtables unshare setpriv; do
	command -v "$command" >/dev/null ||
		leave_out "$command is missing; script/dev/install_packages.sh stand installs it"
done
error=$("${namespaces[@]}" bash -c "$prepare && ip netns add pgld_probe && ebtables -L FORWARD >/dev/null" 2>&1) ||
	leave_out "this kernel or container does not allow what they do (${error%%$'\n'*})"

tests=
data=
clean_up()
{
	local status=$?
	trap '' INT TERM HUP
	if [ -n "$tests" ]; then
		kill -KILL "$tests" 2>/dev/null || true
		wait "$tests" || true
	fi
	cd "$top"
	rm -rf "$copy" ${data:+"$data"}
	exit "$status"
}

copy=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-stand.XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
chmod 755 "$copy"
copy_tree "$copy"
place=$(test_data_folder)
data=$(mktemp -d "$place/pg_leader-data.XXXXXX")
chmod 1777 "$data"

(
	cd "$copy"
	script/dev/stage.sh "$copy/build/stage"
) || exit 1
# shellcheck source=/dev/null
. "$copy/build/stage/env"

cd "$copy"
# shellcheck disable=SC2046 # the names are words
[ $# -gt 0 ] || set -- $(root_tests t/*.pl)
# The namespaces end with unshare, and that with this script, killed or not.
# shellcheck disable=SC2016,SC2086 # for the inner shell; options are words
env PG_LEADER_STAND_NAMESPACE=yes TMPDIR="$data" TERM=dumb \
	setpriv --pdeathsig KILL "${namespaces[@]}" bash -o pipefail -c 'prove "$@" | tee prove.out' bash \
	--exec 'script/dev/test/check_stand.sh --one' --timer -j $# ${PROVE_FLAGS-} "$@" &
tests=$!
wait "$tests"
tests=
refuse_skips prove.out
