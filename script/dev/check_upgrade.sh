#!/bin/bash
# check_upgrade.sh
#
# Upgrades a running cluster of three from version 0.1 to this tree's, node by
# node, and compares what users call in both.  check_upgrade.pl has the story.
#
# The source of 0.1 comes from the repository's history, which the copy of the
# tree that as_test_user.sh works in does not have: it is taken out first.
set -euo pipefail
. "$(dirname "$0")/environment.sh"

# The commit that is version 0.1.
released=554ca0d4fb1c4ef15b6a3581b9e5dcd48ffdaa6c

take_released_source()
{
	git cat-file -e "$released^{tree}" ||
		die "the source of version 0.1, commit ${released:0:7}, is not in this tree's history." \
			"In a shallow clone, run \"git fetch --unshallow\" first; a tree without history, as" \
			"from a tarball, has to be replaced by a clone."
	git archive --format=tar "$released" | tar -C "$1" -xf -
}

if [ $# -eq 0 ]; then
	source=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-0.1.XXXXXX")
	trap 'rm -rf "$source"' EXIT
	chmod 755 "$source"
	take_released_source "$source"
	script/dev/as_test_user.sh script/dev/check_upgrade.sh "$source"
	exit
fi

major=$("$PG_CONFIG" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')
[ "$major" -eq 15 ] ||
	die "version 0.1 runs in PostgreSQL 15, not in $major; name one by PG_CONFIG=/path/to/pg_config"

# Not the one of a temporary installation, which is about to come first in PATH.
PG_CONFIG=$(command -v "$PG_CONFIG")

use_temporary_installation

# A host for each node: a PostgreSQL of its own, into which 0.1 is installed.
heading "version 0.1, on three hosts"
old=$top/build/released
hosts=$top/build/hosts
rm -rf "$old" "$hosts"
mkdir -p "$old" "$hosts"
cp -a "$1/." "$old"
# To optimise would take longer than the test.  Debian's flags warn of that.
sed -i '1i override COPT = -O0 -g0 -Wno-cpp\noverride WERROR =' "$old/Makefile" "$old/src/bin/Makefile"
"$old/script/dev/stage.sh" "$hosts/0"
cp -al "$hosts/0" "$hosts/1"
cp -al "$hosts/0" "$hosts/2"
echo "built from commit ${released:0:7}"

heading "upgrade"
# shellcheck disable=SC2086 # options are words
prove -I "$PG_TEST_PERL" -I t -I script/dev ${PROVE_FLAGS-} script/dev/check_upgrade.pl :: \
	"$top" "$old" "$hosts"
