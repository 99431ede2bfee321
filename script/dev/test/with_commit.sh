#!/bin/bash
# with_commit.sh COMMIT COMMAND [ARGUMENT...]
#
# Runs the command with one more argument, the path of an archive of that commit, for use_programs_of()
# of environment.sh.  If COMMIT is empty, the command is run as it is.
#
# The copy of the tree that as_test_user.sh works in has no history, so the commit is taken out first.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

commit=$1
shift
[ -n "$commit" ] || exec "$@"

archive=$(mktemp "${TMPDIR:-/tmp}/pg_leader-commit.XXXXXX")
trap 'rm -f "$archive"' EXIT
chmod 644 "$archive"
git archive --format=tar "$commit" >"$archive" || die "there is no commit \"$commit\" in this tree's history"
"$@" "$archive"
