#!/bin/bash
# check_containers.sh: builds the image of config/container, and runs the recipes.
#
#	PARTS='...'		only some of these; without "image", the last image is used
#						image
#						compose creation variants processes changes		of check_containers.pl
#						pods failures maintenance						of check_kubernetes.pl
#	JOBS=n			how many parts run at once (default: all).  "failures" and "maintenance" limit
#					the pauses of clients, so they need a quiet machine, and wait for the others.
#	KUBERNETES=1.n	the version for all parts (default: 1.33 for "maintenance", otherwise 1.34)
#	NO_SKIP=1		fail if this machine does not allow a part
#	CHROOT=dir		where Debian, the image, the tools and the logs are kept (default:
#					build/containers); it may be deleted at any time
#	MIRROR=url		as for check_deb.sh
#
# Needs root and micromamba.  No image is pulled: the base comes from debootstrap.  Podman and
# Kubernetes use none of the machine's configuration, networks or containers.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

[ "$(id -u)" -eq 0 ] || die "needs root: it builds an image, and makes namespaces"
work=$(realpath -m "${CHROOT:-build/containers}")
parts=" ${PARTS:-image pods compose creation variants processes changes failures maintenance} "
jobs=${JOBS:-6}
check_count "$jobs" jobs
mkdir -p "$work/log"

skip()
{
	[ -z "${NO_SKIP-}" ] || die "$*"
	heading "skipped: $*"
	exit 0
}

# Ends all processes of the parts, and with them their mounts and networks.
clean_up()
{
	[ ! -d "$cgroups" ] || echo 1 >"$cgroups/cgroup.kill"
	while grep -qs 'populated 1' "$cgroups/cgroup.events"; do
		sleep 0.1
	done
	[ ! -d "$cgroups" ] || find "$cgroups" -type d -delete
	rm -rf "$scratch"
}

# The runtimes create their cgroups below one of ours, so the containers stay within the caller's limits.
cgroups=$(findmnt -n -f -t cgroup2 -o TARGET) || skip "this machine has mounted no cgroup2 file system"
cgroups=$cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/pg_leader.$$
unshare --cgroup --mount --net --pid --fork --mount-proc true || skip "this machine allows no namespaces"
mkdir "$cgroups" || skip "this machine allows no cgroups"
[ -e "$cgroups/cgroup.kill" ] || { rmdir "$cgroups" && skip "this kernel cannot kill a cgroup"; }

# No trap runs if this script is killed, so a process in another session waits for its end.
cgroups=$cgroups scratch=$scratch setsid bash -c \
	"$(declare -f clean_up); tail --pid=$$ -f /dev/null; clean_up" </dev/null >/dev/null 2>&1 &
watcher=$!
disown
trap 'clean_up; kill -- -$watcher' EXIT

# isolated NAME [OPTION...] COMMAND...: runs it so that its processes and mounts end with it.  The
# options are those of unshare.
isolated()
(
	{ [ -d "$cgroups/$1" ] || mkdir "$cgroups/$1"; } && echo 0 >"$cgroups/$1/cgroup.procs" || exit
	shift
	exec unshare --cgroup --mount --pid --fork --kill-child --mount-proc "$@"
)

builder()
{
	isolated image buildah --root "$work/images" --runroot "$scratch/run" --storage-driver overlay "$@"
}

# It mounts file systems, which have to end with it too.
debootstrap()
{
	isolated image debootstrap "$@"
}

make_base()
{
	[ -d "$work/debian" ] || make_root "$work/debian"
	[ -n "${MIRROR-}" ] || debian_sources >"$work/debian/etc/apt/sources.list"
	rm -rf "$work/images" "$work"/debian/var/cache/apt/archives/*.deb
	echo force-unsafe-io >"$work/debian/etc/dpkg/dpkg.cfg.d/unsafe-io"
	printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$work/debian/usr/sbin/policy-rc.d"
	quietly builder from --name base scratch
	quietly builder add base "$work/debian" /
	quietly builder commit --rm base localhost/base
}

# The first stage gets a name too, so that its layers are kept for the next run.
build_image()
{
	local build=(bud --layers --isolation chroot --pull-never --build-arg BASE=localhost/base
		${http_proxy:+--build-arg "http_proxy=$http_proxy"} -f config/container/Dockerfile)

	check_may_install "packages into the image"
	builder inspect --type image localhost/base >/dev/null 2>&1 || make_base
	quietly builder "${build[@]}" --target tools -t localhost/tools .
	quietly builder "${build[@]}" -t localhost/pg_leader .
	# An interrupted build leaves its container, which would keep its layers.
	quietly builder rm --all
	quietly builder rmi --prune
}

# The kubelets get archives.  The second image only keeps the namespaces of a pod.
export_images()
{
	rm -f "$work"/{pg_leader,pause}.tar
	quietly builder push localhost/pg_leader "docker-archive:$work/pg_leader.tar:pg_leader:latest"
	quietly builder from --name pause scratch
	quietly builder add pause "$(realpath "$(command -v catatonit)")" /catatonit
	quietly builder config --entrypoint '["/catatonit", "-P"]' pause
	quietly builder commit --rm pause "docker-archive:$work/pause.tar:localhost/pause:latest"
}

# from_conda_forge DIRECTORY PROGRAM PACKAGE...: installs them there, unless it has the program.
from_conda_forge()
{
	[ ! -x "$1/bin/$2" ] || return 0
	check_may_install "${*:3} from conda-forge"
	command -v micromamba >/dev/null || die "micromamba, which installs $2 from conda-forge, is not in PATH"
	rm -rf "$1"
	quietly micromamba create --yes --prefix "$1" --override-channels --channel conda-forge "${@:3}"
}

# These packages are only unpacked, because their installation would add a service to the machine.
unpack_containerd()
{
	local package
	[ ! -d "$work/containerd" ] || return 0
	check_may_install "containerd from Debian"
	quietly env -C "$scratch" apt-get download containerd containernetworking-plugins
	for package in "$scratch"/*.deb; do
		dpkg-deb --extract "$package" "$work/containerd.new"
	done
	mv "$work/containerd.new" "$work/containerd"
}

# Prints the version of Kubernetes for that part, or nothing if it runs under Podman.
kubernetes_for()
{
	case $1 in
		maintenance) echo "${KUBERNETES:-1.33}" ;;
		pods | failures) echo "${KUBERNETES:-1.34}" ;;
	esac
}

install_tools()
{
	local version
	version=$(kubernetes_for "$1")
	if [ -n "$version" ]; then
		from_conda_forge "$work/kubernetes-$version" kubelet "kubernetes-"{server,client,node}"=$version" etcd coredns
		unpack_containerd
	else
		from_conda_forge "$work/compose" docker-compose docker-compose
		gcc -O -D_GNU_SOURCE -o "$work/appender" t/programs/appender.c -I"$("$PG_CONFIG" --includedir)" -lpq
	fi
}

check_part()
{
	local path version run=(isolated "$1" --net env -i HOME=/mnt SEED="${SEED:-1}"
		PG_TEST_TIMEOUT_DEFAULT="${PG_TEST_TIMEOUT_DEFAULT-}")
	path=$("$PG_CONFIG" --bindir):/usr/sbin:/usr/bin:/sbin:/bin
	version=$(kubernetes_for "$1")
	if [ -n "$version" ]; then
		"${run[@]}" PATH="/mnt/kubernetes/bin:/mnt/containerd/usr/bin:$path" \
			perl -I script/dev/package script/dev/package/check_kubernetes.pl "$work" "$1" "$version"
	else
		"${run[@]}" PATH="$path:$work/compose/bin" \
			catatonit -- perl -I script/dev/package script/dev/package/check_containers.pl "$work" "$1"
	fi
}

# report PART: runs it, prints its output when it has ended, and records a failure or a skip.
report()
{
	local start=$SECONDS
	check_part "$1" >"$work/log/$1.out" 2>&1 || echo "$1" >>"$scratch/failed"
	! grep -q '^1\.\.0 # SKIP' "$work/log/$1.out" || echo "$1" >>"$scratch/skipped"
	heading "$1, $((SECONDS - start)) s" | cat - "$work/log/$1.out"
}

side_by_side()
{
	local part
	for part; do
		[ "$(jobs -pr | wc -l)" -lt "$jobs" ] || wait -n
		report "$part" &
	done
	wait
}

timed=()
untimed=()
for part in $parts; do
	case $part in
		image) continue ;;
		failures | maintenance) timed+=("$part") ;;
		*) untimed+=("$part") ;;
	esac
	install_tools "$part"
done

if [[ $parts == *' image '* ]]; then
	build_image
	export_images
	heading "image, $SECONDS s"
fi
side_by_side "${untimed[@]}"
side_by_side "${timed[@]}"

[ ! -e "$scratch/failed" ] || die "failed: $(paste -s -d ' ' "$scratch/failed"); the logs are in $work/log"
[ ! -e "$scratch/skipped" ] || skip "this machine does not allow the parts $(paste -s -d ' ' "$scratch/skipped")"
heading "all parts passed, $SECONDS s"
