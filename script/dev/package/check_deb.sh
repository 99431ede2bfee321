#!/bin/bash
# check_deb.sh: the life of the package that "make deb" has left in build/deb, in
# a Debian that has neither compiler nor source tree.
#
# apt installs the package there, with what it depends on.  Then that Debian is
# booted by systemd, and package_life.sh does in it what the documents tell a user
# to do, upgrades the package and removes it.  Then check_hosts.pl boots it three
# times, and sets up a cluster with failover on those hosts.
#
#	PARTS='...'		only some of: life readme empty primary tls patroni move recovery major ansible
#	SCENARIOS='...'	only some of those of the part "ansible", which check_ansible.pl lists
#	TO=18			the version of PostgreSQL that the part "major" upgrades to, as for check_versions.sh
#	DEBIAN=13		the release, which has to be that of the package (default: this machine's)
#	CHROOT=dir		the Debian (default: build/chroot), with "-trixie" or the like appended for
#					another release; later runs use it again, and it may be deleted at any time
#	MIRROR=url		where it comes from (default: whence this machine's apt takes it)
#
# Needs root.  What is booted has namespaces of its own, no network but a private one,
# and an overlay that is gone afterwards.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
. script/dev/package/debian.sh
umask 022

check_may_install "packages into a Debian in a directory"
[ "$(id -u)" -eq 0 ] || die "needs root: it installs a Debian into a directory, and boots it"
package=$(find build/deb -name 'postgresql-*-pg-leader_*.deb')
[ -f "$package" ] || die "there is no package in build/deb: make deb"

choose_release
prepare_root

heading "apt installs $(basename "$package")"
rm -rf "$root/packages"
mkdir "$root/packages"
cp "$package" "$root/packages/new.deb"
quietly in_root apt-get -q update
quietly in_root apt-get -q -y --no-install-recommends install systemd-sysv /packages/new.deb
grep -E '^(Setting up|[0-9]+ upgraded)' "$scratch/output" | tail -n 5
quietly in_root apt-get -q -y purge "$(dpkg-deb --field "$package" Package)"
quietly in_root apt-get -q -y --no-install-recommends install sudo patroni python3-etcd etcd-server \
	vip-manager iproute2 iputils-arping pgbackrest ansible-core python3-apt openssh-server needrestart
quietly in_root systemctl disable etcd patroni vip-manager ssh

# The part "ansible" installs these two itself.
quietly in_root apt-get -q -y purge needrestart
quietly in_root sh -c "cd /packages && apt-get -q download needrestart postgresql-$(ls "$root/usr/lib/postgresql")"
rm "$root/usr/sbin/policy-rc.d"

# Its predecessor is the same but for the version.
dpkg-deb --raw-extract "$package" "$scratch/old"
sed -i 's/^Version: .*/Version: 0.0-1/' "$scratch/old/DEBIAN/control"
quietly dpkg-deb --build "$scratch/old" "$root/packages/old.deb"

cp script/dev/package/package_life.sh "$root/packages/"
for part in ${PARTS:-life readme empty primary tls patroni move recovery major ansible}; do
	heading "$part"
	if [ "$part" = life ]; then
		script/dev/package/boot.sh "$root" /packages/package_life.sh
	elif [ "$part" = major ]; then
		ONLY_BUILD=1 THEN="script/dev/package/check_major.sh $(printf %q "$root")" \
			script/dev/test/check_versions.sh "${TO:-18}"
	else
		program=check_hosts.pl
		[ "$part" != readme ] || program=check_quick_start.pl
		[ "$part" != recovery ] || program=check_recovery.pl
		[ "$part" != ansible ] || program=check_ansible.pl
		unshare --net --mount --pid --fork --kill-child --mount-proc \
			perl -I script/dev/package "script/dev/package/$program" "$root" "$part"
	fi
done
