#!/bin/bash
# check_data.sh SECONDS NODES [SEED [WAYS [FAULTS [LAYOUT [CONSUMERS [POWER [IMPATIENT [ARCHIVE]]]]]]]]
#
# Runs t/312_nemesis.pl for that long, and prints what it does as it does it.
# WAYS are those of t/programs/appender.c, one for each client; FAULTS are names with commas
# between them, as the output has them, or "failures", "dba", "outages" or "configuration"
# for all of a kind.  LAYOUT is "fixed", "stored", "changing", which adds the kind
# "changes", "witness", or "readme".  The last is the cluster of the quick start, without settings.  It adds
# the kind "routines", and the clients that check_defaults.pl judges.
#
# The kinds "slow" (sick hosts and harmful workloads) and "busy" (pgbench) have runs of
# their own, in the layout "stored".  So has the kind "calm" (maintenance on disks of limited
# bandwidth, and then hanging volumes), which is t/716_calm.pl under with_disks.sh, and the
# fault "crash loop", whose length is CRASHES of the environment.
#
# With CONSUMERS 1, a subscription, pg_recvlogical and pg_receivewal run
# meanwhile.  POWER 1, under with_disks.sh, makes power cuts real and adds the kind
# "cuts"; "unsynced" also skips the syncs of WAL, so the run has to fail.  If something
# is wrong, tmp_check/log has the history, the events and the servers' logs.
#
# With IMPATIENT 1, the clients are those of t/programs/impatient.c, and there are the kinds
# "lasting" and "stops"; "unconfirmed" adds a role that has the permission pg_leader.max_unconfirmed_wal.
# ARCHIVE is that of with_commit.sh: the servers then run the programs of another commit.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

check_count "$1" seconds
check_count "$2" nodes
[[ $2 =~ ^[3-9]$ ]] || die "this is made for 3 to 9 nodes"
[ -z "${3-}" ] || check_count "$3" "a seed"
[ -z "${CRASHES-}" ] || check_count "$CRASHES" crashes
export HISTORY_POWER=${8:-0}
export HISTORY_LAYOUT=${6:-stored}
case $HISTORY_POWER in
	0) ;;
	1 | unsynced)
		[[ $HISTORY_LAYOUT =~ ^(stored|witness|readme)$ ]] ||
			die "POWER is for the layouts \"stored\", \"witness\" and \"readme\""
		;;
	*) die "POWER is 0, 1 or \"unsynced\"" ;;
esac
case $HISTORY_LAYOUT in
	fixed | stored) ;;
	changing) [ "$2" -le 5 ] || die "the layout \"changing\" has 3 to 5 nodes" ;;
	witness) [ "$2" -eq 3 ] || die "the layout \"witness\" has 3 nodes" ;;
	readme)
		[[ ${7:-0} == 0 && ${4-} != *prepared* ]] ||
			die "the layout \"readme\" has no settings, which CONSUMERS and the way \"prepared\" need"
		;;
	*) die "the layouts are \"fixed\", \"stored\", \"changing\", \"witness\" and \"readme\"" ;;
esac
export HISTORY_CONSUMERS=${7:-0}
[[ $HISTORY_CONSUMERS == [01] ]] || die "CONSUMERS is 0 or 1"
export HISTORY_IMPATIENT=${9:-0}
case $HISTORY_IMPATIENT in
	0) ;;
	1 | unconfirmed)
		[ "$HISTORY_LAYOUT $HISTORY_CONSUMERS ${4-}" = 'stored 0 ' ] ||
			die "IMPATIENT is for the layout \"stored\", without CONSUMERS and WAYS"
		;;
	*) die "IMPATIENT is 0, 1 or \"unconfirmed\"" ;;
esac
export HISTORY_SECONDS=$1 HISTORY_NODES=$2 HISTORY_SEED=${3:-$(random_seed)} HISTORY_WAYS=${4-} HISTORY_FAULTS=${5-}

test=t/312_nemesis.pl
if [[ ,${HISTORY_FAULTS// /}, == *,calm,* ]]; then
	[ "$HISTORY_FAULTS $HISTORY_LAYOUT $HISTORY_CONSUMERS $HISTORY_POWER $HISTORY_IMPATIENT" = 'calm stored 0 0 0' ] ||
		die "\"calm\" has a run of its own, in the layout \"stored\", without CONSUMERS, POWER and IMPATIENT"
	test=t/716_calm.pl
fi

use_programs_of "${10-}"

heading "$2 nodes ($HISTORY_LAYOUT) for $1 s"
perl -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" "$test"
