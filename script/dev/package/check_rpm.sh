#!/bin/bash
# check_rpm.sh: builds the RPM from this tree, and then installs, reinstalls and erases it.
#
# That happens on Debian, whose PostgreSQL stands behind Red Hat's paths.  So the names of the dependencies, Red Hat's
# unit and SELinux are not tested.  Needs root.  The package is installed into overlays, in a namespace of mounts.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

if [ $# -eq 0 ]; then
	[ "$(id -u)" -eq 0 ] || die "needs root: it installs a package, though only into an overlay"
	script/dev/install_packages.sh rpm
	scratch=$(mktemp -d)
	trap 'rmdir "$scratch"' EXIT
	unshare --mount "$0" "$scratch"
	exit
fi

scratch=$1
major=$("$PG_CONFIG" --version | sed -n 's/^PostgreSQL \([0-9]*\).*/\1/p')
prefix=/usr/pgsql-$major
name=pg_leader-$(sed -n 's/^Version:[[:blank:]]*//p' rpm/pg_leader.spec)
links=(/usr/bin/pg_leaderctl /usr/share/man/man1/pg_leaderctl.1 /usr/share/pg_leader)

cover_system()
{
	local folder
	mount -t tmpfs none "$scratch"
	for folder in usr etc var/lib; do
		mkdir -p "$scratch/$folder/"{upper,work}
		mount -t overlay none "/$folder" \
			-o "lowerdir=/$folder,upperdir=$scratch/$folder/upper,workdir=$scratch/$folder/work"
	done
	rm -rf "${links[@]}"
}

imitate_red_hat()
{
	mkdir -p "$prefix/bin"
	ln -sf "$(command -v update-alternatives)" /usr/sbin/update-alternatives
	cat >"$prefix/bin/pg_config" <<-END
		#!/bin/sh
		case \$1 in
			--bindir | --sharedir | --docdir) folder=\${1#--} && echo "$prefix/\${folder%dir}" ;;
			--pkglibdir) echo $prefix/lib ;;
			*) exec "$("$PG_CONFIG" --bindir)/pg_config" "\$@" ;;
		esac
	END
	chmod +x "$prefix/bin/pg_config"
}

# Red Hat's PostgreSQL passes link-time optimization on to its extensions.
build()
{
	mkdir "$scratch/$name"
	tree_files | tar -cf - -T - | tar -C "$scratch/$name" -xf -
	(cd "$scratch" && zip -qr "$name.zip" "$name")
	COPT='-flto=auto -ffat-lto-objects -g0' LIBRARY_PATH=$("$PG_CONFIG" --pkglibdir) \
		rpmbuild -bb --nodeps --define "pgmajorversion $major" --define "_sourcedir $scratch" rpm/pg_leader.spec \
		>"$scratch/build.log" 2>&1 || { tail -n 30 "$scratch/build.log" >&2 && die "could not build the package"; }
}

expect_installed()
{
	local path
	for path in "${links[@]}" "$prefix"/{lib/pg_leader.so,share/extension/pg_leader.control}; do
		[ -e "$path" ] || die "\"$path\" is missing after the $1"
	done
	/usr/bin/pg_leaderctl --version
}

export HOME=$scratch
cover_system
imitate_red_hat
heading "the RPM for PostgreSQL $major"
build
package=("$scratch"/rpmbuild/RPMS/*/"pg_leader_$major"-[0-9]*.rpm)

rpm --install --nodeps "${package[0]}"
expect_installed installation
rpm --upgrade --nodeps --replacepkgs "${package[0]}"
expect_installed reinstallation
rpm --erase --nodeps "pg_leader_$major"
left=$(find "$prefix" "${links[@]}" ! -type d ! -name pg_config 2>/dev/null) || true
[ -z "$left" ] || die "the erased package has left: $left"
echo "The package was built, installed, reinstalled and erased."
