#!/bin/bash
# conda_postgres.sh VERSION PREFIX
#
# Installs a major version of PostgreSQL from conda-forge into the directory
# PREFIX, unless it is there already, and adapts it so that
#
#	make check PG_CONFIG=PREFIX/bin/pg_config
#
# works with this machine's compiler.  The installation cannot be moved.
#
# conda-forge builds PostgreSQL without the TAP test modules.  They are copied
# from the PostgreSQL that PG_CONFIG names; they can drive other versions too.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

[ $# -eq 2 ] || die "usage: conda_postgres.sh VERSION PREFIX"
version=$1
prefix=$(realpath -m "$2")
complete=$prefix/.pg_leader_$version

# pgxs_source PG_CONFIG: the part of PostgreSQL's src/ that is installed for PGXS.
pgxs_source()
{
	dirname "$(dirname "$("$1" --pgxs)")"
}

claim_prefix "$prefix" "$complete" "PostgreSQL $version from conda-forge"
command -v micromamba >/dev/null ||
	die "micromamba, which installs PostgreSQL $version from conda-forge, is not in PATH." \
		"Install micromamba, or test a server of your own: make check PG_CONFIG=/path/to/pg_config"
test_modules=$(pgxs_source "$PG_CONFIG")/test/perl
[ -f "$test_modules/PostgreSQL/Test/Cluster.pm" ] ||
	die "the PostgreSQL of \"$PG_CONFIG\" has no TAP test modules in $test_modules"

# stage.sh needs a server that finds its files relative to its executable.
# conda-forge builds under a placeholder path of 255 bytes, which is replaced at
# installation, but the compiler has folded that length into PostgreSQL's
# make_relative_path().  So the real path must be exactly as long.
padding=$((255 - $(printf '%s/' "$prefix" | wc -c)))
[ "$padding" -gt 0 ] || die "the path $prefix is too long"
padded=$prefix/$(printf '%*s' "$padding" '' | tr ' ' _)

trap '[ -e "$complete" ] || rm -rf "$prefix"' EXIT
echo "Installing PostgreSQL $version from conda-forge into $prefix"

# By default, the files would be hard links into micromamba's cache.  Any other installation would then
# change their inodes, and so make the tar of a concurrent stage.sh fail.
micromamba create --quiet --yes --always-copy --prefix "$padded" --override-channels --channel conda-forge \
	"postgresql=$version" || die "could not install PostgreSQL $version"
ln -s "$padded/bin" "$prefix/bin"

pgxs=$(pgxs_source "$prefix/bin/pg_config")

# Makefile.global names conda's own toolchain.
sed -i -E -e 's/^AWK\s*=.*/AWK = awk/' -e 's/\w+-conda-linux-gnu-//' "$pgxs/Makefile.global"
use_compiler gcc "$pgxs/Makefile.global"
[ -d "$pgxs/test/perl" ] || cp -rL "$test_modules" "$pgxs/test/perl"

# conda-forge builds against an old glibc; xlocale.h was removed in 2.26.
find "$padded/include" -name pg_config.h -exec sed -i '/^#define HAVE_XLOCALE_H /d' {} +

touch "$complete"
