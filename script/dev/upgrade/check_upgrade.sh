#!/bin/bash
# check_upgrade.sh
#
# Upgrades running clusters of three to this tree's version, node by node: one of
# version 0.1 that only elects (check_upgrade.pl), a replicated database of
# version 0.2 (check_upgrade_failover.pl), and those that "init" and "join" of versions
# 0.3 to 0.8 have made (check_upgrade_setup.pl).  RELEASES='0.2 0.3' chooses among them.
#
# Their source comes from the repository's history, which the copy of the tree
# that as_test_user.sh works in does not have: it is taken out first.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

declare -A released=(
	[0.1]=554ca0d4fb1c4ef15b6a3581b9e5dcd48ffdaa6c
	[0.2]=23b6934c01e7d4e0c39e03bc814068971764c880
	[0.3]=41a25f117fe22eba1c2c95e69f51c53e8cf73e4c
	[0.4]=f74d83e13047d9e5e25a5cfde4f61521b2f90056
	[0.5]=02a7519a23af849c21a1572f5447657c5567b265
	[0.6]=86a9e19fe48c181c9ad5f7364e894e5f3c27209f
	[0.7]=f24205b72931cf0eab8e1967848cbcf4704b9463
	[0.8]=fd3cc08f4607a68e37c92c9eb3a32478ea7bcdb9
)
declare -A tests=(
	[0.1]=check_upgrade.pl
	[0.2]=check_upgrade_failover.pl
	[0.3]=check_upgrade_setup.pl
	[0.4]=check_upgrade_setup.pl
	[0.5]=check_upgrade_setup.pl
	[0.6]=check_upgrade_setup.pl
	[0.7]=check_upgrade_setup.pl
	[0.8]=check_upgrade_setup.pl
)

# take_released_source VERSION FOLDER
take_released_source()
{
	local commit=${released[$1]}
	git cat-file -e "$commit^{tree}" ||
		die "the source of version $1, commit ${commit:0:7}, is not in this tree's history." \
			"In a shallow clone, run \"git fetch --unshallow\" first; a tree without history, as" \
			"from a tarball, has to be replaced by a clone."
	git archive --format=tar --prefix="$1/" "$commit" | tar -C "$2" -xf -
}

if [ $# -eq 0 ]; then
	source=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-released.XXXXXX")
	trap 'rm -rf "$source"' EXIT
	chmod 755 "$source"
	for version in ${RELEASES:-${!released[*]}}; do
		[ -n "${released[$version]-}" ] || die "version $version is not a released one"
		take_released_source "$version" "$source"
	done
	script/dev/test/as_test_user.sh script/dev/upgrade/check_upgrade.sh "$source"
	exit
fi
source=$1

major=$("$PG_CONFIG" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')
[ "$major" -eq 15 ] ||
	die "version 0.1 runs in PostgreSQL 15, not in $major; name one by PG_CONFIG=/path/to/pg_config"

# Not the one of a temporary installation, which is about to come first in PATH.
PG_CONFIG=$(command -v "$PG_CONFIG")

use_temporary_installation

# As for the TAP tests.  On the disk that the installations are written to, a vote can
# take so long to sync that a transfer goes to the second successor.
data=$(mktemp -d "$(test_data_folder)/pg_leader-data.XXXXXX")
trap 'stop_servers "$data" || true; rm -rf "$data"' EXIT
mkdir "$data/tmp_check"
ln -s "$top/tmp_check/log" "$data/tmp_check/log"
set_test_folders "$data"

# upgrade_from VERSION: each node gets a PostgreSQL of its own, as on a host.
upgrade_from()
{
	local old=$top/build/released hosts=$top/build/hosts

	heading "version $1, on three hosts"
	rm -rf "$old" "$hosts"
	mkdir -p "$old" "$hosts"
	script/dev/mirror.pl "--unite=$("$PG_CONFIG" --includedir-server)" "$source/$1" "$old"
	# To optimise would take longer than the test.  Debian's flags warn of that.
	sed -i '1i override COPT = -O0 -g0 -Wno-cpp\noverride WERROR =' "$old/Makefile" "$old/src/bin/Makefile"
	stage_other_commit "$old" "$hosts/0"
	cp -al "$hosts/0" "$hosts/1"
	cp -al "$hosts/0" "$hosts/2"
	echo "built from commit ${released[$1]:0:7}"

	heading "upgrade from $1"
	# shellcheck disable=SC2086 # options are words
	prove -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" -I script/dev/upgrade ${PROVE_FLAGS-} \
		"script/dev/upgrade/${tests[$1]}" :: "$top" "$old" "$hosts" "$top/$(script/dev/build.sh --folder)"
}

for folder in "$source"/*; do
	upgrade_from "${folder##*/}"
done
