#!/bin/bash
# check_kubernetes.sh WORK: runs check_kubernetes.pl with each version of Kubernetes, side by side.
#
#	KUBERNETES='...'	the versions (default: 1.33 1.34)
#
# WORK keeps the tools and the logs, and gets pods.json, the pods that the controllers have made.
# Needs root and micromamba.  The nodes are those of this tree, so it needs no image.
set -euo pipefail
[ $# -eq 1 ] && work=$(realpath -m "$1")
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

[ $# -eq 1 ] || die "usage: check_kubernetes.sh WORK"
[ "$(id -u)" -eq 0 ] || die "needs root: it makes namespaces"
versions=${KUBERNETES:-1.33 1.34}

for version in $versions; do
	[ ! -x "$work/kubernetes-$version/bin/kube-apiserver" ] || continue
	check_may_install "Kubernetes $version from conda-forge"
	command -v micromamba >/dev/null || die "micromamba, which installs Kubernetes from conda-forge, is not in PATH"
	quietly micromamba create --yes --prefix "$work/kubernetes-$version" --override-channels --channel conda-forge \
		"kubernetes-server=$version" "kubernetes-client=$version" etcd
done
quietly script/dev/stage.sh "$work/stage"
gcc -O -D_GNU_SOURCE -o "$work/stage/appender" t/programs/appender.c -I"$("$PG_CONFIG" --includedir)" -lpq

declare -A pids
for version in $versions; do
	unshare --net --mount --pid --fork --kill-child --mount-proc \
		env -i PATH="/mnt/stage$("$PG_CONFIG" --bindir):$work/kubernetes-$version/bin:/usr/sbin:/usr/bin:/sbin:/bin" \
		HOME=/mnt perl -I script/dev/package script/dev/package/check_kubernetes.pl "$work" "$version" \
		>"$scratch/$version" 2>&1 &
	pids[$version]=$!
done

status=0
for version in $versions; do
	wait "${pids[$version]}" || status=1
	heading "Kubernetes $version"
	cat "$scratch/$version"
done
exit $status
