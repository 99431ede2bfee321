# debian.sh: how the checks of this directory get a Debian (to source).
# shellcheck shell=bash

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

own_codename=$(. /etc/os-release && echo "${VERSION_CODENAME-}")

# Sets "codename" to the release that DEBIAN names, by its number or its code name, or else to this
# machine's.  Sets "root" to the directory for that release, as an absolute path.
choose_release()
{
	case ${DEBIAN-} in
		'') codename=$own_codename ;;
		12) codename=bookworm ;;
		13) codename=trixie ;;
		*[!a-z]*) die "DEBIAN must be 12, 13 or the code name of a release, and not \"$DEBIAN\"" ;;
		*) codename=$DEBIAN ;;
	esac
	root=$(realpath -m "${CHROOT:-build/chroot}")
	[ "$codename" = "$own_codename" ] || root+=-$codename
	mkdir -p "$(dirname "$root")"
}

# What apt of this machine calls Debian: lines for sources.list.
debian_sources()
{
	# shellcheck disable=SC2016 # fields of apt's
	apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' \
		'Created-By: Packages' 'Origin: Debian' | sort -u
}

quietly()
{
	"$@" >"$scratch/output" 2>&1 || {
		tail -n 30 "$scratch/output" >&2
		die "failed: $*"
	}
}

# make_root DIRECTORY [CODENAME]: installs a minimal Debian, by default of this machine's release.
make_root()
{
	local root=$1 codename=${2:-$own_codename} mirror
	check_may_install "a Debian in $root"
	mirror=$(debian_mirror) || exit
	heading "Debian $codename, in $root"
	rm -rf "$root.new"
	quietly debootstrap --variant=minbase "$codename" "$root.new" "$mirror"
	mv "$root.new" "$root"
}

# in_root COMMAND...: runs it in "root", with this machine's network.  No process outlives it.
in_root()
{
	unshare --mount --pid --fork --kill-child --mount-proc="$root/proc" \
		env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/ DEBIAN_FRONTEND=noninteractive \
		${http_proxy:+"http_proxy=$http_proxy"} chroot "$root" "$@"
}

# Installs the release "codename" in "root" unless it is there, and prepares it for apt.  No service
# is started there, and no cluster made, before it is booted.
prepare_root()
{
	[ -d "$root" ] || make_root "$root" "$codename"
	printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
	chmod 755 "$root/usr/sbin/policy-rc.d"
	echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
	[ -n "${MIRROR-}" ] || [ "$codename" != "$own_codename" ] || debian_sources >"$root/etc/apt/sources.list"
	cp -L /etc/resolv.conf "$root/etc/resolv.conf"
	mkdir -p "$root/etc/postgresql-common/createcluster.d"
	echo 'create_main_cluster = false' >"$root/etc/postgresql-common/createcluster.d/none.conf"
}

eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
