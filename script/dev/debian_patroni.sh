#!/bin/bash
# debian_patroni.sh PREFIX
#
# Unpacks the Patroni of Debian 13 into the directory PREFIX, unless it is there already, so that the benchmarks
# compare with a version that is maintained.  PREFIX/bin/patroni then runs it with this machine's Python, and
# with the modules that this machine's own package of Patroni has brought.
set -euo pipefail
. "$(dirname "$0")/environment.sh"
umask 022

[ $# -eq 1 ] || die "usage: debian_patroni.sh PREFIX"
prefix=$(realpath -m "$1")
complete=$prefix/.pg_leader_patroni
claim_prefix "$prefix" "$complete" "Patroni from Debian 13"

work=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-packages.XXXXXX")
trap 'rm -rf "$work"; [ -e "$complete" ] || rm -rf "$prefix"' EXIT
chmod 755 "$work"
cd "$work"

mirror=$(debian_mirror)
mkdir -p sources "$prefix/bin"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources/debian.list
{ own_apt "$work" update && own_apt "$work" download patroni; } || die "could not get the package patroni"
dpkg-deb --fsys-tarfile patroni_*.deb | tar -C "$prefix" --no-same-owner --no-same-permissions -xf -
printf '#!/bin/bash\nPYTHONPATH=%q exec %q "$@"\n' "$prefix/usr/lib/python3/dist-packages" "$prefix/usr/bin/patroni" \
	>"$prefix/bin/patroni"
chmod 755 "$prefix/bin/patroni"
"$prefix/bin/patroni" --version
touch "$complete"
