#!/bin/bash
# build_deb.sh: Debian packages for the PostgreSQL that PG_CONFIG names.
#
# Builds in a copy of the tree, checks the packages with lintian, and leaves them
# in build/deb.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

packages=$top/build/deb

version=$("$PG_CONFIG" --version | sed -n 's/^PostgreSQL \([0-9]*\).*/\1/p')
[ "$("$PG_CONFIG" --bindir)" = "/usr/lib/postgresql/$version/bin" ] ||
	die "packages are for Debian's PostgreSQL, and \"$PG_CONFIG\" is of another"

rm -rf "$packages"
mkdir -p "$packages/source"
tree_files | tar -cf - -T - | tar -C "$packages/source" -xf -

heading "Debian packages for PostgreSQL $version"
(
	cd "$packages/source"
	export PG_SUPPORTED_VERSIONS=$version
	pg_buildext updatecontrol
	# install_packages.sh has looked for what it takes, by program and header
	dpkg-buildpackage --build=binary --no-sign --no-check-builddeps
) >"$packages/build.log" 2>&1 || {
	tail -n 30 "$packages/build.log" >&2
	die "the build failed; all that it said is in $packages/build.log"
}
rm -rf "$packages/source"

options=(--fail-on "error,warning")
[ "$(id -u)" -ne 0 ] || options+=(--allow-root)
lintian "${options[@]}" "$packages"/*.changes
echo "lintian found no problems. The packages:"
ls "$packages"/*.deb
