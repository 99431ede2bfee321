#!/bin/bash
# debian_postgres.sh VERSION PREFIX
#
# Unpacks a major version of PostgreSQL from Debian's unstable or experimental suite into the directory
# PREFIX, unless it is there already.  This is for a version that conda-forge does not have yet.  Then
#
#	make check PG_CONFIG=PREFIX/bin/pg_config
#
# works with this machine's compiler.  The installation cannot be moved.
#
# Those packages need a newer C library than a released Debian has.  So all that they depend on is
# unpacked too, and their programs are changed to load it from there.  No script of a package is run, and
# neither root nor a chroot is needed.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

[ $# -eq 2 ] || die "usage: debian_postgres.sh VERSION PREFIX"
version=$1
prefix=$(realpath -m "$2")
complete=$prefix/.pg_leader_$version
home=$prefix/usr/lib/postgresql/$version
libraries=$prefix/usr/lib/$(gcc -print-multiarch)

# The server's development package depends on all of LLVM, so it is fetched without its dependencies.
fetch_packages()
{
	local mirror
	mirror=$(debian_mirror) || return
	mkdir -p sources cache/archives/partial
	printf "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror %s main\n" unstable experimental \
		>sources/debian.list
	printf 'Package: src:postgresql-%s\nPin: release *\nPin-Priority: 990\n' "$version" >preferences
	own_apt "$work" update &&
		own_apt "$work" install --download-only --yes --no-install-recommends \
			"postgresql-$version" libpq-dev libc6-dev libkrb5-dev libmicrohttpd-dev libssl-dev &&
		(cd cache/archives && own_apt "$work" download "postgresql-server-dev-$version")
}

# Unlike a RUNPATH, the RPATH of a program also holds for the libraries that its libraries need.
use_own_libraries()
{
	local program
	for program in "$home"/bin/* "$home/lib/pgxs/src/test/regress/pg_regress"; do
		[ "$(head -c 4 "$program")" != $'\x7fELF' ] ||
			patchelf --set-interpreter "$loader" --force-rpath --set-rpath "$libraries" "$program"
	done
}

# What links with this server's libraries needs that C library too, so PGXS gets a compiler that uses it.
use_own_compiler()
{
	printf '#!/bin/bash\nexec gcc %s"$@"\n' "$(printf '%q ' "--sysroot=$prefix" "-B$libraries" "-L$libraries" \
		"-Wl,--dynamic-linker=$loader,--disable-new-dtags,-rpath,$libraries")" >"$prefix/cc"
	chmod 755 "$prefix/cc"
	use_compiler "$prefix/cc" "$home/lib/pgxs/src/Makefile.global"
}

claim_prefix "$prefix" "$complete" "PostgreSQL $version from Debian's unstable or experimental suite"

work=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-packages.XXXXXX")
trap 'rm -rf "$work"; [ -e "$complete" ] || rm -rf "$prefix"' EXIT
chmod 755 "$work"
cd "$work"

echo "Unpacking PostgreSQL $version from Debian's packages into $prefix"
fetch_packages || die "could not get the package postgresql-$version"
mkdir -p "$prefix"
for package in cache/archives/*.deb; do
	dpkg-deb --fsys-tarfile "$package" | tar -C "$prefix" --no-same-owner --no-same-permissions -xf -
done
ln -s usr/lib usr/lib64 "$home/bin" "$prefix"

loader=$libraries/$(basename "$(patchelf --print-interpreter "$home/bin/postgres")")
use_own_libraries
use_own_compiler
touch "$complete"
