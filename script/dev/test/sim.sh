#!/bin/bash
# sim.sh: the simulator of whole clusters (src/test/sim).
#
# A batch of seeds in the optimised build.  Variables:
#
#	SEEDS=n	FIRST=n	so many seeds (default 2000) from that one on (1)
#	JOBS=n		processes (default: one for each core)
#	NODES=n		that many nodes, instead of a number drawn from the seed
#	STEPS=n		events with faults, before they end (default 10000)
#	MEMBERSHIP=1	every seed with membership changes, instead of a quarter; 0: none
#	OPTIONS='x=n y=n'	values instead of those drawn; a seed prints its own
#	COVERAGE=0	without the table of what has happened
#	SEED=n		that seed alone; TRACE=1 prints all that happens
#	SEEDFILE=path	the recorded seeds of that file
#	SELFCHECK=1	clocks beyond their allowance: is a double lease seen?
#	STUDY=quiet	an hour of a healthy cluster; SECONDS_SIMULATED=n
#	STUDY=failover	how long a leader's death lasts; DEATHS=n (10000)
#	KIND=safe	with sanitizers, instead of fast
#
# The exit status is 1 if anything was found.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

kind=${KIND:-fast}
make -s -j"$(nproc)" -f script/dev/mk/sim.mk "KIND=$kind"
exec "build/sim/$kind/sim"
