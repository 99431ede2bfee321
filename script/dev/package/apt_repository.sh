#!/bin/bash
# apt_repository.sh KEY [FOLDER]: a signed repository for apt, with this version for Debian 12 and 13.
#
# KEY names a secret key as gpg's --local-user does; GNUPGHOME chooses the keyring.  FOLDER, by default
# build/apt, is what a web server has to serve.  The packages that are in its pool stay, so that users
# can go back to an earlier version.  None is built twice, because apt rejects a file that has changed.
# To build a package needs root; see build_deb_in_chroot.sh.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"
umask 022

key=${1-}
repository=$(realpath -m "${2:-build/apt}")
version=$(sed -n '1s/^[^(]*(\([^)]*\)).*/\1/p' debian/changelog)
codenames=(bookworm trixie)

# The indexes are made here, so that a failure leaves the former ones valid.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

sign()
{
	gpg --quiet --yes --local-user "$key" --digest-algo SHA256 "$@"
}

# Signs a trial first, since the builds take minutes.  The key's name may fit several keys, so the one to
# publish is taken from that signature.
export_key()
{
	local fingerprint
	fingerprint=$(sign --status-fd=1 --output "$scratch/trial" --detach-sign debian/changelog |
		awk '$2 == "SIG_CREATED" { print $NF }') || die "could not sign with key \"$key\""
	gpg --armor --export-options export-minimal --export "$fingerprint" >"$scratch/pg_leader.asc"
}

# add_packages CODENAME
add_packages()
{
	local pool=$repository/pool/$1 file
	if compgen -G "$pool/postgresql-*-pg-leader_${version}_$(dpkg --print-architecture).deb" >/dev/null; then
		echo "Version $version for $1 is in the pool already, and is not built again."
		return
	fi
	make --no-print-directory deb "DEBIAN=$1"
	mkdir -p "$pool"

	# The package itself comes last and whole, as it shows that the release is done.
	for file in build/deb/*-dbgsym_*.deb build/deb/*-pg-leader_*.deb; do
		cp "$file" "$pool/partial"
		mv "$pool/partial" "$pool/${file##*/}"
	done
}

# make_indexes CODENAME
make_indexes()
{
	local dist=$scratch/dists/$1 architectures architecture index
	architectures=$(find "$repository/pool/$1" -name '*.deb' | sed 's/.*_//; s/\.deb$//' | sort -u | xargs)
	for architecture in $architectures; do
		index=$dist/main/binary-$architecture/Packages
		mkdir -p "${index%/*}"
		(cd "$repository" && apt-ftparchive --arch "$architecture" packages "pool/$1") >"$index"
		gzip --keep --no-name "$index"
	done
	apt-ftparchive -o APT::FTPArchive::Release::Origin=pg_leader -o APT::FTPArchive::Release::Label=pg_leader \
		-o "APT::FTPArchive::Release::Suite=$1" -o "APT::FTPArchive::Release::Codename=$1" \
		-o APT::FTPArchive::Release::Components=main -o "APT::FTPArchive::Release::Architectures=$architectures" \
		release "$dist" >"$scratch/Release"
	sign --output "$dist/InRelease" --clearsign "$scratch/Release"
}

[ -n "$key" ] || die "name the key that is to sign the repository, as in \"make apt-repository KEY=fingerprint\""
export_key
for codename in "${codenames[@]}"; do
	add_packages "$codename"
	make_indexes "$codename"
done
rm -rf "$repository/dists"
mv "$scratch/dists" "$scratch/pg_leader.asc" "$repository"

cat <<END

Copy $repository to a web server.  With its address in place of URL, users then run:

    sudo curl -fsS --create-dirs -o /etc/apt/keyrings/pg_leader.asc URL/pg_leader.asc
    echo "deb [signed-by=/etc/apt/keyrings/pg_leader.asc] URL \$(. /etc/os-release; echo \$VERSION_CODENAME) main" |
        sudo tee /etc/apt/sources.list.d/pg_leader.list
    sudo apt update
    sudo apt install postgresql-15-pg-leader    # on Debian 13, postgresql-17-pg-leader
END
