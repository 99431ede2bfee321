#!/bin/bash
# check_operator.sh SECONDS [SEED [STEPS [ARCHIVE]]]
#
# Runs t/696_careless_operator.pl for that long, and prints its steps as it takes them.  SEED is that
# of the first episode.  After at most STEPS steps of each, the follower of hints takes over.  With the
# ARCHIVE of with_commit.sh, this tree's operator meets the programs of that commit.  If a promise is
# broken, tmp_check/log has the output of the commands and the servers' logs.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

check_count "${1-}" seconds
[ -z "${2-}" ] || check_count "$2" "a seed"
[ -z "${3-}" ] || check_count "$3" steps
export OPERATOR_STEPS=${3-} OPERATOR_SECONDS=$1 OPERATOR_SEED=${2:-$(random_seed)}

use_programs_of "${4-}"

heading "a careless operator for $OPERATOR_SECONDS s, from seed $OPERATOR_SEED"
prove -v -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" t/696_careless_operator.pl |
	tee tmp_check/log/prove.out
! grep -q '^Result: NOTESTS' tmp_check/log/prove.out || die "the test was skipped"
