#!/bin/bash
# cassert_postgres.sh PREFIX
#
# Builds PostgreSQL with --enable-cassert and installs it into the directory PREFIX, unless it is there
# already.  The source is that of Debian's package, without Debian's patches, for the major version that
# PG_CONFIG names.  Then this works, and compiles pg_leader with its assertions too:
#
#	make check-data PG_CONFIG=PREFIX/bin/pg_config
#
# apt gets lists of its own for the source, so neither its configuration nor root is needed.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

[ $# -eq 1 ] || die "usage: cassert_postgres.sh PREFIX"
version=$(pg_version)
prefix=$(realpath -m "$1")
complete=$prefix/.pg_leader_cassert_$version

# Turns this machine's lists of binary packages into lists of sources.
list_sources()
{
	local file
	for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
		[ -f "$file" ] || continue
		sed -E '/^deb-src /d; s/^deb /deb-src /; s/^Types:.*/Types: deb-src/' "$file" >"$1/${file##*/}"
	done
}

fetch_source()
{
	mkdir sources source
	list_sources sources
	own_apt "$work" update || echo "apt-get update failed; going on with the lists that it has got" >&2
	own_apt "$work" source --download-only "postgresql-$version" &&
		tar -C source --strip-components=1 --no-same-owner -xf postgresql-*.orig.tar.bz2
}

# Optimization would make the build take much longer.
build_source()
{
	cd source &&
		nice -n 19 ./configure "--prefix=$prefix" --enable-cassert --enable-debug --enable-tap-tests \
			--with-ssl=openssl --without-icu --without-readline --without-zlib CFLAGS=-O0 &&
		nice -n 19 make -s -j"$(nproc)" &&
		make -s install &&
		make -s -C contrib/test_decoding install
}

claim_prefix "$prefix" "$complete" "PostgreSQL $version from Debian's source package"

work=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-source.XXXXXX")
trap 'rm -rf "$work"; [ -e "$complete" ] || rm -rf "$prefix"' EXIT
chmod 755 "$work"
cd "$work"
unset MAKEFLAGS COPT

echo "Building PostgreSQL $version with assertions in $prefix"
fetch_source || die "could not get the source package postgresql-$version"
build_source >"$work/build.log" 2>&1 || die "could not build PostgreSQL: $(tail -n 20 "$work/build.log")"
touch "$complete"
