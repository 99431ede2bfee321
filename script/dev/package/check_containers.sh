#!/bin/bash
# check_containers.sh: builds the image of config/container, and runs check_containers.pl on it.
#
#	PARTS='...'		only some of: image compose kubernetes creation variants; without "image", the
#					last one is used
#	CHROOT=dir		where Debian, the image, the tools and the logs are kept (default:
#					build/containers); it may be deleted at any time
#	MIRROR=url		as for check_deb.sh
#
# Needs root and micromamba, but no container engine.  The base image comes from debootstrap.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

[ "$(id -u)" -eq 0 ] || die "needs root: it builds an image, and makes namespaces"
work=$(realpath -m "${CHROOT:-build/containers}")
mkdir -p "$work"

builder()
{
	buildah --root "$work/storage" --runroot "$scratch/run" --storage-driver vfs "$@"
}

build_image()
{
	[ -d "$work/debian" ] || make_root "$work/debian"
	[ -n "${MIRROR-}" ] || debian_sources >"$work/debian/etc/apt/sources.list"
	rm -rf "$work/storage" "$work/image" "$work"/debian/var/cache/apt/archives/*.deb
	echo force-unsafe-io >"$work/debian/etc/dpkg/dpkg.cfg.d/unsafe-io"
	printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$work/debian/usr/sbin/policy-rc.d"
	quietly builder from --name base scratch
	quietly builder add base "$work/debian" /
	quietly builder commit --rm base localhost/base
	quietly builder bud --isolation chroot --pull-never --build-arg BASE=localhost/base \
		${http_proxy:+--build-arg "http_proxy=$http_proxy"} -t localhost/pg_leader -f config/container/Dockerfile .
	builder inspect --type image localhost/pg_leader >"$work/image.json"
	quietly builder from --pull-never --name image localhost/pg_leader
	mv "$(builder mount image)" "$work/image"
	rm -rf "$work/storage"
}

if [ ! -x "$work/tools/bin/kube-apiserver" ]; then
	command -v micromamba >/dev/null || die "micromamba, which installs Kubernetes from conda-forge, is not in PATH"
	quietly micromamba create --yes --prefix "$work/tools" --override-channels --channel conda-forge \
		kubernetes-server kubernetes-client etcd docker-compose
fi
gcc -O -D_GNU_SOURCE -o "$work/appender" t/programs/appender.c -I"$("$PG_CONFIG" --includedir)" -lpq

for part in ${PARTS:-image compose kubernetes creation variants}; do
	heading "$part"
	if [ "$part" = image ]; then
		build_image
	else
		unshare --net --mount --pid --fork --kill-child --mount-proc \
			env -i PATH="$("$PG_CONFIG" --bindir):/usr/sbin:/usr/bin:/sbin:/bin:$work/tools/bin" HOME=/mnt SEED="${SEED:-1}" \
			perl -I script/dev/package script/dev/package/check_containers.pl "$work" "$part"
	fi
done
