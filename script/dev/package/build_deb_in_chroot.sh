#!/bin/bash
# build_deb_in_chroot.sh: Debian packages for the release that DEBIAN names, and for its PostgreSQL.
#
# Installs that release into a directory, runs "make deb" there as the README tells a user to, and
# leaves the packages in build/deb.  DEBIAN, CHROOT and MIRROR are as for check_deb.sh, whose Debian
# must have no compiler; so this one lies beside it, with "-build" appended.  Needs root.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

choose_release
root+=-build
check_may_install "packages into a Debian in $root"
[ "$(id -u)" -eq 0 ] || die "needs root: it installs a Debian into a directory"

# A failed build must not leave the packages of another release.
rm -rf build/deb
prepare_root
quietly in_root apt-get -q update
quietly in_root apt-get -q -y --no-install-recommends install make

rm -rf "$root/source"
mkdir "$root/source"
tree_files | tar -cf - -T - | tar -C "$root/source" -xf -
in_root env "DEB_BUILD_OPTIONS=${DEB_BUILD_OPTIONS-}" make --no-print-directory -C /source deb ||
	die "the build failed; the paths above are below $root"

mkdir -p build
cp -R "$root/source/build/deb" build/deb
echo "They have been copied to build/deb."
