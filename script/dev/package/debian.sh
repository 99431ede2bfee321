# debian.sh: how the checks of this directory get a Debian (to source).
# shellcheck shell=bash

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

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

# make_root DIRECTORY
make_root()
{
	local root=$1 codename mirror
	codename=$(. /etc/os-release && echo "${VERSION_CODENAME-}")
	# shellcheck disable=SC2016 # a field of apt's
	mirror=${MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' \
		'Origin: Debian' "Codename: $codename" | sed -n 1p)}
	[ -n "$mirror" ] || die "apt on this machine knows no mirror of Debian; say MIRROR=..."
	heading "Debian $codename, in $root"
	rm -rf "$root.new"
	quietly debootstrap --variant=minbase "$codename" "$root.new" "$mirror"
	mv "$root.new" "$root"
}

eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
