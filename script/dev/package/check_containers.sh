#!/bin/bash
# check_containers.sh: builds the image of config/container, and runs the recipes.
#
#	PARTS='...'		only some of: image kubernetes, and the parts of check_containers.pl, which are
#					compose pods creation variants processes changes; without "image", the last
#					image is used, and without "kubernetes", the pods that it last created
#	JOBS=n			how many parts of check_containers.pl run at once (default: all)
#	CHROOT=dir		where Debian, the image, the tools and the logs are kept (default:
#					build/containers); it may be deleted at any time
#	MIRROR=url		as for check_deb.sh
#
# Needs root and micromamba.  No image is pulled: the base comes from debootstrap.  Podman uses none of
# the machine's configuration, networks or containers.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

[ "$(id -u)" -eq 0 ] || die "needs root: it builds an image, and makes namespaces"
work=$(realpath -m "${CHROOT:-build/containers}")
parts=" ${PARTS:-image kubernetes compose pods creation variants processes changes} "
jobs=${JOBS:-6}
check_count "$jobs" jobs
mkdir -p "$work/log"

# The runtime creates its cgroups below one of ours, so the containers stay within the caller's limits.
cgroups=$(findmnt -n -f -t cgroup2 -o TARGET) || die "needs a mounted cgroup2 file system"
cgroups=$cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/pg_leader.$$

clean_up()
{
	local group
	for group in "$cgroups"/*/; do
		[ ! -d "$group" ] || echo 1 >"$group/cgroup.kill"
	done
	wait
	while grep -qs 'populated 1' "$cgroups/cgroup.events"; do
		sleep 0.1
	done
	[ ! -d "$cgroups" ] || find "$cgroups" -type d -delete
	rm -rf "$scratch"
}
trap clean_up EXIT

# isolated NAME [OPTION...] COMMAND...: runs it so that its processes and mounts end with it.  The
# options are those of unshare.
isolated()
(
	mkdir -p "$cgroups/$1"
	echo 0 >"$cgroups/$1/cgroup.procs"
	shift
	exec unshare --cgroup --mount --pid --fork --kill-child --mount-proc "$@"
)

builder()
{
	isolated image buildah --root "$work/images" --runroot "$scratch/run" --storage-driver overlay "$@"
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

install_tools()
{
	gcc -O -D_GNU_SOURCE -o "$work/appender" t/programs/appender.c -I"$("$PG_CONFIG" --includedir)" -lpq
	[ ! -x "$work/compose/bin/docker-compose" ] || return 0
	check_may_install "Compose from conda-forge"
	command -v micromamba >/dev/null || die "micromamba, which installs Compose from conda-forge, is not in PATH"
	quietly micromamba create --yes --prefix "$work/compose" --override-channels --channel conda-forge docker-compose
}

check_part()
{
	isolated "$1" --net env -i HOME=/mnt SEED="${SEED:-1}" PG_TEST_TIMEOUT_DEFAULT="${PG_TEST_TIMEOUT_DEFAULT-}" \
		PATH="$("$PG_CONFIG" --bindir):/usr/sbin:/usr/bin:/sbin:/bin:$work/compose/bin" \
		catatonit -- perl -I script/dev/package script/dev/package/check_containers.pl "$work" "$1"
}

# report PART COMMAND...: prints the command's output when it has ended, and records a failure.
report()
{
	local part=$1 start=$SECONDS
	shift
	"$@" >"$work/log/$part.out" 2>&1 || echo "$part" >>"$scratch/failed"
	heading "$part, $((SECONDS - start)) s" | cat - "$work/log/$part.out"
}

install_tools

# Kubernetes needs no image, and mostly waits, so it runs beside the build.
if [[ $parts == *' kubernetes '* ]]; then
	report kubernetes isolated kubernetes script/dev/package/check_kubernetes.sh "$work" &
	kubernetes=$!
fi
if [[ $parts == *' image '* ]]; then
	build_image
	heading "image, $SECONDS s"
fi
[ -z "${kubernetes-}" ] || wait "$kubernetes"

for part in $parts; do
	[[ $part != image && $part != kubernetes ]] || continue
	[ "$(jobs -pr | wc -l)" -lt "$jobs" ] || wait -n
	report "$part" check_part "$part" &
done
wait

[ ! -e "$scratch/failed" ] || die "failed: $(paste -s -d ' ' "$scratch/failed"); the logs are in $work/log"
heading "all parts passed, $SECONDS s"
