#!/bin/bash
# check_operator.sh SECONDS [SEED [COMMIT]]
#
# Runs t/696_careless_operator.pl for that long, and prints its steps as it takes them.  SEED is that
# of the first episode.  With COMMIT, this tree's operator meets the programs of that commit.  If a
# promise is broken, tmp_check/log has the output of the commands and the servers' logs.
#
# The copy of the tree that as_test_user.sh works in has no history, so the commit is taken out first.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

if [ "${1-}" != --play ]; then
	check_count "${1-}" seconds
	[ -z "${2-}" ] || check_count "$2" "a seed"
	archive=
	if [ -n "${3-}" ]; then
		archive=$(mktemp "${TMPDIR:-/tmp}/pg_leader-commit.XXXXXX")
		trap 'rm -f "$archive"' EXIT
		chmod 644 "$archive"
		git archive --format=tar "$3" >"$archive" || die "there is no commit \"$3\" in this tree's history"
	fi
	script/dev/test/as_test_user.sh script/dev/test/check_operator.sh --play "$1" "${2:-$(random_seed)}" "$archive"
	exit
fi
export OPERATOR_SECONDS=$2 OPERATOR_SEED=$3
archive=$4

if [ -n "$archive" ]; then
	rm -rf build/commit
	mkdir -p build/commit
	tar -C build/commit -xf "$archive"
	build/commit/script/dev/stage.sh "$top/build/commit/build/stage"
fi
use_temporary_installation
# shellcheck source=/dev/null
[ -z "$archive" ] || . build/commit/build/stage/env

heading "a careless operator for $OPERATOR_SECONDS s, from seed $OPERATOR_SEED"
prove -v -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" t/696_careless_operator.pl |
	tee tmp_check/log/prove.out
! grep -q '^Result: NOTESTS' tmp_check/log/prove.out || die "the test was skipped"
