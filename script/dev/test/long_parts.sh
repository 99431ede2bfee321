# shellcheck shell=bash
# long_parts.sh: the parts of "make check-long".  check_long.sh sources this file, and provides $seed and:
#
#	[alone] part NAME MINUTES TESTS COMMAND...
#	draw VARIABLE CHOICE...
#
# NAME is that of a stage, or STAGE/PART.  MINUTES is a guess for two processors; the shortest parts run first, so that
# a short run has a result too.  TESTS names the files and folders where the part's own tests begin (see long_keys.pl).
# No part should take much more than half an hour, because one that is interrupted has to begin again.  No other runs
# beside a part with "alone", which judges how long things take, or lets a volume hang, which would block a sync().
#
# Rare combinations are drawn from the seed and not listed, so that each release meets other ones.

# shellcheck disable=SC2016,SC2154 # commands are expanded when they run; "draw" sets variables

dev=script/dev
data="make check-data SEED=$seed"
nemesis="t/312_* $dev/test/check_data.sh"

# on_server VERSION COMMAND: prints the command for a PostgreSQL that check-versions provides.
on_server()
{
	if [ "$1" = own ]; then
		echo "$2"
	else
		echo "ONLY_BUILD=1 THEN='$2 PG_CONFIG=\$NEW_PG_CONFIG' make check-versions VERSIONS=$1"
	fi
}

for release in 0.1 0.2 0.3 0.4 0.5 0.6 0.7 0.8; do
	part "upgrade/$release" 3 $dev/upgrade "make check-upgrade RELEASES=$release"
done
for batch in 0 1; do
	part "simulator/$batch" 4 "src/test/sim $dev/test/sim.sh" "make sim SEEDS=5000 FIRST=$((seed + 5000 * batch))"
done
part explorer 20 "src/test/explore src/test/sim $dev/test/explore.sh" make explore
part fuzzers 9 "src/test/fuzz $dev/test/fuzz.sh" make fuzz SECONDS=300

# The nemesis has a run for each layout, and two with impatient clients.  Each further option goes to one of the runs
# that admit it.
declare -A options=([fixed]=LAYOUT=fixed [changing]=LAYOUT=changing [witness]=LAYOUT=witness
	[impatient]=IMPATIENT=1 [unconfirmed]=IMPATIENT=unconfirmed)
declare -A server=()
draw run fixed changing witness && options[$run]+=' CONSUMERS=1'
draw run witness impatient unconfirmed && options[$run]+=' POWER=1'
draw run fixed changing impatient unconfirmed && options[$run]+=' NODES=5'
draw run impatient unconfirmed && server[$run]=cassert
draw run fixed changing witness && server[$run]=19
for run in fixed changing witness impatient unconfirmed; do
	part "data/$run" 15 "$nemesis" "$(on_server "${server[$run]-own}" "$data ${options[$run]}")"
done
# The cluster of the quick start has one run with power cuts, and one with five nodes.
part data-readme/power 25 "$nemesis" "$data LAYOUT=readme POWER=1 SECONDS=1200"
part data-readme/five 25 "$nemesis" "$data LAYOUT=readme NODES=5 SECONDS=1200"
part data-crash-loop 7 "$nemesis" "$data FAULTS='crash loop' CRASHES=200 SECONDS=1"
alone part data-slow 22 "$nemesis" "$data FAULTS=slow SECONDS=1200"
alone part data-busy 7 "$nemesis" "$data FAULTS=busy SECONDS=300"
alone part data-calm 28 "t/716_* $dev/test/with_disks.sh" "$data FAULTS=calm SECONDS=1200"
alone part loop-devices 1 $dev/test/check_disks.sh $dev/test/check_disks.sh

# This run has to fail, and for that reason.
part data-unsynced 3 "$nemesis" "! $data POWER=unsynced >build/long/unsynced.out 2>&1 &&" \
	"grep 'acknowledged commits are lost' build/long/unsynced.out || ! cat build/long/unsynced.out"

part operator 21 "t/696_* t/lib/PgLeader/Operator" "make check-operator SECONDS=1200 SEED=$seed"
part stand 8 't/708_*' "make check-stand SEED=$seed PROVE_TESTS=t/708_stand_nemesis.pl"
part lasting-faults 9 't/378_*' RETRIES=20 make check PROVE_TESTS=t/378_lasting_faults.pl
part further-cases 20 \
	't/{402,603,612,618,621,629,635,654,661,663,667,671,676,688,690,804,809,810,811,812,815,819,825,830,832}_*' \
	"$dev/install_packages.sh check clients && $dev/test/check.sh further"
part interrupted-setup 15 't/{650,652}_*' "make check PROVE_TESTS='t/650_*.pl t/652_*.pl'"
part second-site 2 't/835_*' WAY_BACK=1 make check PROVE_TESTS=t/835_second_site.pl
part needed-settings 5 't/331_*' EACH_SETTING=1 make check PROVE_TESTS=t/331_needed_settings.pl
draw modes 'idle-on busy-off' 'idle-off busy-on'
for mode in $modes; do
	alone part "giving-way/${mode%-*}" 6 't/336_*' "TEST_DATA=/var/tmp FAULT_MODES=$mode make check" \
		PROVE_TESTS=t/336_hung_primary.pl
done
part clients 4 't/814_*' "$dev/install_packages.sh lint drivers && $dev/lint/lint.sh drivers &&" \
	DRIVERS=all make check PROVE_TESTS='t/323_refused_logins.pl t/814_runbooks_clients.pl'
part haproxy-13 8 't/{824,825,826}_*' "$dev/install_packages.sh clients unpacked &&" \
	'folder=$(mktemp -d) && trap "rm -rf $folder" EXIT && chmod 755 "$folder" &&' \
	"$dev/debian_program.sh" 'haproxy "$folder/haproxy" && PATH="$folder/haproxy/bin:$PATH" HAPROXY_VERSION=3.0' \
	"make check PROVE_TESTS='t/824_*.pl t/825_*.pl t/826_*.pl'"
part leaks 4 't/{116,644}_*' "$dev/install_packages.sh check && $dev/test/check.sh leaks"
part failed-reads 30 'src/test/ctl src/test/server' "$dev/install_packages.sh check &&" \
	"$dev/test/as_test_user.sh env FAULT_STRIDE=1 $dev/test/check_core.sh server"
part memory/asan 3 $dev/test/check_memory.sh make check-memory TOOL=asan
part memory/commands 4 src/test/ctl "$dev/install_packages.sh check &&" \
	"$dev/test/as_test_user.sh $dev/test/check_core.sh commands"
part memory/valgrind 12 $dev/test/check_memory.sh make check-memory TOOL=valgrind
for version in 15 16 17 18; do
	part "versions/$version" 6 't sql expected' "make check-versions VERSIONS=$version"
done
part versions/19 30 't sql expected' make check-versions VERSIONS=19

# An upgrade is interrupted for only one pair of versions.  The other files also run for a second pair.
for file in t/major/*.pl; do
	name=$(basename "$file" .pl)
	if [[ $name == interrupted* ]]; then
		part "major-15/$name" 25 "$file" "make check-major FROM=15 TO=18 MAJOR_TESTS=$file"
		continue
	fi
	draw other 17:18 18:19
	for pair in 15:18 "$other"; do
		part "major-${pair%:*}/$name" 3 "$file" "make check-major FROM=${pair%:*} TO=${pair#*:} MAJOR_TESTS=$file"
	done
done

# The package's own life is tried on both releases of Debian, and each further procedure on one of them.
declare -A procedures=([own]='life readme' [13]='life readme')
for procedure in empty primary tls recovery major; do
	draw debian own 13
	procedures[$debian]+=" $procedure"
done
part deb 17 $dev/package/check_deb.sh "make check-deb PARTS='${procedures[own]}'"
part deb-13 17 $dev/package/check_deb.sh "make check-deb PARTS='${procedures[13]}' DEBIAN=13"
draw debian '' DEBIAN=13
alone part patroni 12 $dev/package/check_deb.sh "make check-deb PARTS='patroni move' $debian"
draw debian '' DEBIAN=13
part ansible 20 $dev/package/check_deb.sh "make check-deb PARTS=ansible $debian"
part rpm 4 $dev/package/check_rpm.sh $dev/package/check_rpm.sh
alone part containers 31 $dev/package/check_containers.sh make check-containers
