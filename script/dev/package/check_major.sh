#!/bin/bash
# check_major.sh ROOT: the part "major" of check_deb.sh.
#
# Runs check_major.pl on the Debian in ROOT, with the package that check_deb.sh has put there.  The
# installation of NEW_BINDIR is put where Debian would have that version.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

[ $# -eq 1 ] || die "usage: check_major.sh ROOT"
over=$(mktemp -d)
trap 'rm -rf "$over"' EXIT
chmod 755 "$over"

version=$("$NEW_BINDIR/postgres" -V | sed 's/[^0-9]*\([0-9]*\).*/\1/')
prefix=$("$NEW_BINDIR/pg_config" --configure | sed -n "s/.*'--prefix=\([^']*\)'.*/\1/p")
[[ $NEW_BINDIR == *"$prefix/bin" ]] || die "PostgreSQL $version must be one that is installed below its prefix"
mkdir -p "$over/usr/lib/postgresql"
cp -a "$NEW_BINDIR/.." "$over/usr/lib/postgresql/$version"

OVER=$over NEW_PREFIX=$prefix unshare --net --mount --pid --fork --kill-child --mount-proc \
	perl -I script/dev/package script/dev/package/check_major.pl "$1"
