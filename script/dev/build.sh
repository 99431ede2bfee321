#!/bin/bash
# build.sh [ARGUMENT OF MAKE...]
#
# Brings the build up to date that all developer commands share, for the PostgreSQL that PG_CONFIG
# names.  It is an ordinary PGXS build in a mirror of the sources (see mirror.pl), so the tree and
# the objects of a plain "make" stay as they are.  "build.sh install DESTDIR=..." installs from it.
#
#	OPTIMIZE=1			compiles what a plain "make" does, and warnings are errors unless WERROR=0.
#						Without it, files are joined and not optimized, which is four times as fast.
#	BUILD_FOLDER=dir	builds there, and not in build/pgVERSION or build/pgVERSION-optimized; for a
#						server with assertions, "-cassert" follows the version
#
# "build.sh --folder" only prints the folder.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

version=$(pg_version)
folder=build/pg$version
[[ $("$PG_CONFIG" --configure) != *--enable-cassert* ]] || folder+=-cassert
if [ "${OPTIMIZE:-0}" = 0 ]; then
	unite=("--unite=$("$PG_CONFIG" --includedir-server)")
	# The flags of distributions warn of a build that is not optimized.
	variables=("COPT=-O0 -Wno-cpp ${COPT-}" "WERROR=${WERROR-}")
else
	folder+=-optimized
	unite=()
	variables=("WERROR=${WERROR:-1}")
fi
folder=${BUILD_FOLDER:-$folder}

if [ "$*" = --folder ]; then
	echo "$folder"
	exit
fi

trap return_build_to_owner EXIT
pg_config=$(realpath --no-symlinks "$(command -v "$PG_CONFIG")")
mkdir -p "$folder"

# Commands that run side by side take turns.
exec {lock}<"$folder"
flock "$lock"

[ -e "$folder/pg_leader.so" ] || echo "Compiling pg_leader for PostgreSQL $version in $folder." >&2
script/dev/mirror.pl "${unite[@]}" . "$folder"
make -s -j"$(nproc)" -C "$folder" "PG_CONFIG=$pg_config" "${variables[@]}" "$@"
