#!/bin/bash
# dist.sh: the distribution for PGXN, a zip of the last commit, in build.
#
# Its name follows from META.json, as PGXN wants it.  It is unpacked, built and
# installed once, into a scratch directory, before anybody else does so.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

git rev-parse --verify -q HEAD >/dev/null 2>&1 || die "packs what is committed, so it needs a clone made by git"
[ -z "$(git status --porcelain)" ] || echo "dist.sh: what is not committed is left out" >&2

name=pg_leader-$(git show HEAD:META.json | sed -n 's/^   "version": "\(.*\)",$/\1/p')
mkdir -p build
git archive --format=zip --prefix="$name/" --output="build/$name.zip" HEAD

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
unzip -q "build/$name.zip" -d "$scratch"
make -s -j"$(nproc)" -C "$scratch/$name" install DESTDIR="$scratch/installed"
echo "build/$name.zip, which builds"
