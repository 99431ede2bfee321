#!/bin/bash
# check_core.sh PART...: the tests that need no server, under AddressSanitizer and UBSan.
#
#	build	compiles what "quick" runs
#	quick	unit tests of core and wire, stories, and the simulator's recorded seeds
#	server	unit tests of the rest of the extension, which compile all of it with the sanitizers, and of the commands
#	rest	fixed seeds of the simulator, the explorer with tiny bounds, the fuzz corpus
#	largest	one simulated cluster of 128 nodes, which no seed draws by itself
#	commands	unit tests of the commands, which "server" runs without the sanitizers; only if named
#
# Only "server" and "commands" need PostgreSQL's headers.  "server" is left out with a
# message where there are none.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

export CMOCKA_MESSAGE_OUTPUT=TAP
export UBSAN_OPTIONS=print_stacktrace=1

build()
{
	make -s -j"$(nproc)" -f script/dev/mk/core_tests.mk core
	make -s -j"$(nproc)" -f script/dev/mk/sim.mk KIND=safe
}

[ $# -gt 0 ] || set -- quick server rest largest
for part; do
	case $part in
		build) build ;;
		quick)
			build
			make -s -f script/dev/mk/core_tests.mk run-core
			KIND=safe SEEDFILE=src/test/sim/seeds.txt script/dev/test/sim.sh
			;;
		server) FAULT_STRIDE=${FAULT_STRIDE:-31} make -s -j"$(nproc)" -f script/dev/mk/core_tests.mk run-server ;;
		commands)
			# A command leaves its memory to the end of its process, and a test may replace a table.
			ASAN_OPTIONS=detect_leaks=0:detect_odr_violation=1 make -s -j"$(nproc)" -f script/dev/mk/core_tests.mk \
				BUILD=build/commands SANITIZE_CTL=1 run-ctl
			;;
		rest)
			env -u SEED KIND=safe SEEDS="${SEEDS:-1000}" COVERAGE=0 script/dev/test/sim.sh
			script/dev/test/explore.sh check
			script/dev/test/fuzz.sh check
			;;
		largest)
			left_out='clone_ppm=0 born=0 attack_ppm=0 part_percent=0'
			env -u SEED KIND=safe FIRST=4 SEEDS=1 COVERAGE=0 \
				OPTIONS="membership=0 nodes=128 queue_room=576 steps=200000 $left_out" \
				script/dev/test/sim.sh
			;;
		*) die "there is no part \"$part\"" ;;
	esac
done
