#!/bin/bash
# debian_program.sh haproxy|patroni PREFIX
#
# Unpacks that program of Debian 13 into the directory PREFIX, unless it is there already, for tests and benchmarks
# that need a newer version than this machine has.  It is then in PREFIX/bin, and cannot be moved.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

[[ $# -eq 2 && $1 =~ ^(haproxy|patroni)$ ]] || die "usage: debian_program.sh haproxy|patroni PREFIX"
program=$1
prefix=$(realpath -m "$2")
complete=$prefix/.pg_leader_$program
claim_prefix "$prefix" "$complete" "$program from Debian 13"

# unpack ARGUMENT...: downloads packages by that command of apt-get, and unpacks them.
unpack()
{
	local package
	{ own_apt "$work" update && (cd cache/archives && own_apt "$work" "$@"); } ||
		die "could not get the package $program"
	for package in cache/archives/*.deb; do
		dpkg-deb --fsys-tarfile "$package" | tar -C "$prefix" --no-same-owner --no-same-permissions -xf -
	done
}

# It needs a newer C library, and so gets all its libraries from that release.
provide_haproxy()
{
	local libraries loader
	unpack install --download-only --yes --no-install-recommends haproxy
	libraries=$prefix/usr/lib/$(gcc -print-multiarch)
	loader=$libraries/$(basename "$(patchelf --print-interpreter "$prefix/usr/sbin/haproxy")")
	patchelf --set-interpreter "$loader" --force-rpath --set-rpath "$libraries" "$prefix/usr/sbin/haproxy"
	ln -s ../usr/sbin/haproxy "$prefix/bin"
	"$prefix/bin/haproxy" -v | sed -n 1p
}

# It runs with this machine's Python, and with the modules that this machine's own package of Patroni has brought.
provide_patroni()
{
	unpack download patroni
	printf '#!/bin/bash\nPYTHONPATH=%q exec %q "$@"\n' \
		"$prefix/usr/lib/python3/dist-packages" "$prefix/usr/bin/patroni" >"$prefix/bin/patroni"
	chmod 755 "$prefix/bin/patroni"
	"$prefix/bin/patroni" --version
}

work=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-packages.XXXXXX")
trap 'rm -rf "$work"; [ -e "$complete" ] || rm -rf "$prefix"' EXIT
chmod 755 "$work"
cd "$work"

mirror=$(debian_mirror)
mkdir -p sources cache/archives/partial "$prefix/bin"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources/debian.list
"provide_$program"
touch "$complete"
