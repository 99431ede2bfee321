#!/bin/bash
# check_long.sh: runs the parts of "make check-long" that have not passed on this product yet, and
# says what is left.  long_parts.sh lists them.
#
#	MINUTES=n		stop after that time, also within a part; with 0, only say what is left
#	STAGES='...'	only these stages, or these parts
#	SEED=n			for the random parts.  Otherwise the seed follows from the product, so that
#					a part that has failed is not passed by mere luck
#	AGAIN=1			also run those that have passed
#	JOBS=n			run so many parts at once (2), as most of them wait more than they compute.  All
#					jobs but the first work in copies of the tree, below build/long
#
# A result holds until the product, or the part's own tests or command, change.  The results are
# kept in long_results.txt, which is to be committed; those for another SEED are in build/long.
# The exit status is 0 only if all chosen parts have passed.  build/long/logs has the logs of those that have failed.
#
# "check_long.sh --list" prints the names of the stages, and "--commands" the command of each part.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

# Other variables could narrow a part, which would then be remembered as passed.
passed_on='PATH|HOME|USER|LOGNAME|LANG|TERM|TZ|TMPDIR|PG_CONFIG|CHROOTS?|MIRROR|TEST_DATA|NO_INSTALL'
passed_on+='|(CONDA|MAMBA|SSL_|XDG_).*|.*_(proxy|PROXY|CA_BUNDLE)'

names=()
declare -A minutes=() tests=() commands=() keys=() is_alone=()

# shellcheck disable=SC2317 # called by long_parts.sh
part()
{
	names+=("$1")
	minutes[$1]=$2 tests[$1]=$3 commands[$1]=${*:4}
}

# shellcheck disable=SC2317 # called by long_parts.sh
alone()
{
	"$@"
	is_alone[$2]=1
}

# The choices of bash's own generator depend on its version.
draws=0
# shellcheck disable=SC2317 # called by long_parts.sh
draw()
{
	local choices=("${@:2}") number
	number=$(sha1sum <<<"$seed $draws" | cut -c 1-7)
	draws=$((draws + 1))
	printf -v "$1" %s "${choices[16#$number % ${#choices[@]}]}"
}

hashes()
{
	script/dev/test/long_keys.pl <(tree_files) "$@"
}

# find_keys NAME...: sets their "keys" for the present tree.
find_keys()
{
	local name patterns=() found place=0
	for name; do patterns+=("${tests[$name]}"); done
	found=$(hashes "${patterns[@]}")
	mapfile -t found <<<"$found"
	for name; do
		place=$((place + 1))
		keys[$name]=$(sha1sum <<<"${found[place]} ${commands[$name]}" | cut -c 1-12)
	done
}

# Prints "passed", "passed-after-failure" or "failed", if the part has a result under its present key.
outcome_of()
{
	awk -v name="$1" -v key="${keys[$1]}" '$1 == name && $2 == key { print $3 }' "$results"
}

# record NAME OUTCOME MINUTES: replaces the result of a part.
record()
{
	{
		awk -v name="$1" '$1 != name' "$results"
		echo "$1 ${keys[$1]} $2 $3"
	} | LC_ALL=C sort >build/long/results.new
	cat build/long/results.new >"$results"
}

# in_turn COMMAND...: runs it while no other job does so.
in_turn()
{
	{
		flock 9
		"$@"
	} 9<build/long
}

stage_names()
{
	printf '%s\n' "${names[@]%%/*}" | awk '!seen[$0]++'
}

# Sets "chosen" to the parts that STAGES names, the shortest first.
choose_parts()
{
	local all=" ${names[*]} " wanted name
	wanted=${STAGES-}
	read -ra wanted <<<"${wanted//[,$'\n']/ }"
	[ ${#wanted[@]} -gt 0 ] || wanted=("${names[@]}")
	for name in "${wanted[@]}"; do
		[[ $all != *" $name"[/\ ]* ]] || continue
		[[ $all != *" ${name%%/*}/"* ]] ||
			die "there is no part \"$name\"; that stage has: $(grep -o " ${name%%/*}/[^ ]*" <<<"$all" | xargs)"
		die "there is no stage \"$name\"; the stages are: $(stage_names | xargs)"
	done
	mapfile -t chosen < <(
		for name in "${names[@]}"; do
			[[ " ${wanted[*]} " != *" $name "* && " ${wanted[*]} " != *" ${name%%/*} "* ]] ||
				echo "${minutes[$name]} $name"
		done | sort -s -k 1,1n | cut -d ' ' -f 2)
}

# run_command TREE COMMAND LIMIT: runs it for so many seconds at most, or without a limit if that is 0.
run_command()
{
	local name environment=(OPTIMIZE=1 NO_SKIP=1) group tenths status=0
	for name in $(compgen -e | grep -xE "$passed_on"); do
		environment+=("$name=${!name}")
	done

	# timeout begins a process group, which the terminal's signals do not reach.  The shell would
	# have a background job ignore INT and QUIT, which tests send.
	env -i -C "$1" --default-signal=INT,QUIT "${environment[@]}" timeout "$3" bash -c "{ $2; } || exit 1" &
	group=$!
	trap 'kill "$group" 2>/dev/null' TERM HUP
	wait "$group" || status=$?

	# A part that is interrupted has to stop its servers, and to remove their data.
	for ((tenths = 0; tenths < 1200; tenths++)); do
		pgrep --pgroup "$group" --runstates R,S,D >/dev/null || break
		sleep 0.1
	done
	trap - TERM HUP
	return "$status"
}

# renew_copy FOLDER: makes it a copy of the tree, but keeps what has been built there.
renew_copy()
{
	mkdir -p "$1/build/long"
	(cd "$1" && tree_files | xargs -r -d '\n' rm)
	tree_files | tar --format=posix -T - -cf - | tar -C "$1" --no-same-owner -xf -
	[ ! -e .git ] || ln -sfn "$top/.git" "$1/.git"
}

# run_part NAME TREE: fails if it is interrupted, in which case it has neither passed nor failed.
run_part()
{
	local name=$1 tree=$2 logs=build/long/logs/${1//\//-} former key began=$SECONDS left=0 status=0 outcome=passed
	former=$(in_turn outcome_of "$name")
	[ "$limit" -eq 0 ] || left=$((limit > SECONDS ? limit - SECONDS : 1))
	heading "$name"
	find_keys "$name"
	key=${keys[$name]}
	[ "$tree" = . ] || renew_copy "$tree"
	rm -rf "$logs" "$tree/tmp_check"
	run_command "$tree" "${commands[$name]}" "$left" || status=$?
	[ "$status" -ne 124 ] || heading "The time is up, and so the last part was stopped."
	[ "$status" -le 1 ] || return 1

	[[ $former != *fail* ]] || outcome=passed-after-failure
	[ "$status" -eq 0 ] || outcome=failed
	[ "$status" -eq 0 ] || [ ! -d "$tree/tmp_check" ] || mv "$tree/tmp_check" "$logs"
	find_keys "$name"
	if [ "${keys[$name]}" = "$key" ]; then
		in_turn record "$name" "$outcome" $(((SECONDS - began + 59) / 60))
	else
		echo "the tree has changed, so this result is not kept"
	fi
}

# run_job NUMBER COUNT NAME...: runs those of the parts that none of the other jobs has taken.  Where there are
# several jobs, the output of a part is printed when it has ended.
run_job()
{
	local tree=. name output status=0
	[ "$1" -eq 1 ] || tree=build/long/tree$1
	[ "$1" -eq 1 ] || [ -z "${CHROOT-}" ] || CHROOT+=-$1
	for name in "${@:3}"; do
		output=build/long/output/${name//\//-}
		(set -o noclobber && : >"$output") 2>/dev/null || continue
		if [ "$2" -eq 1 ]; then
			run_part "$name" "$tree" || status=1
		else
			echo "$name has begun; see $output"
			run_part "$name" "$tree" >>"$output" 2>&1 || status=1
			in_turn cat "$output"
		fi
		[ "$status" -eq 0 ] || return 1
	done
}

# run_jobs COUNT NAME...: fails if they are interrupted.
run_jobs()
{
	local number running=() status=0
	for ((number = 1; number <= $1; number++)); do
		run_job "$number" "$@" &
		running+=($!)
	done
	trap 'kill "${running[@]}" 2>/dev/null || true' INT TERM HUP
	for number in "${running[@]}"; do
		wait "$number" || status=1
	done
	wait
	trap - INT TERM HUP
	return "$status"
}

# Runs the chosen parts that have not passed, and last those that need the machine to themselves.
run_parts()
{
	local limit name together=() apart=()
	limit=$(awk "BEGIN { print int(${MINUTES:-0} * 60 + 0.999) }")
	for name in "${chosen[@]}"; do
		[[ $(outcome_of "$name") != passed* || ${AGAIN:-0} == 1 ]] || continue
		if [ -n "${is_alone[$name]-}" ]; then apart+=("$name"); else together+=("$name"); fi
	done
	rm -rf build/long/output
	mkdir -p build/long/output build/long/logs
	SECONDS=0
	run_jobs $((${#together[@]} > 1 ? job_count : 1)) "${together[@]}" || return 0
	run_jobs 1 "${apart[@]}" || true
}

# Fails if a part is left.
report()
{
	local name left=0 minutes_left=0 weight
	heading "make check-long, with SEED=$seed"
	for name in "${chosen[@]}"; do
		case $(outcome_of "$name") in
			passed) echo "passed  $name" && continue ;;
			passed-after-failure) echo "passed  $name, but has failed on this product before" && continue ;;
			failed) echo "FAILED  $name" ;;
			*) echo "left    $name (about ${minutes[$name]} min)" ;;
		esac
		left=$((left + 1))
		[ -n "${is_alone[$name]-}" ] && weight=$job_count || weight=1
		minutes_left=$((minutes_left + weight * ${minutes[$name]}))
	done
	echo "$((${#chosen[@]} - left)) of ${#chosen[@]} parts have passed on this product."
	minutes_left=$(((minutes_left + job_count - 1) / job_count))
	[ "$left" -eq 0 ] || echo "The rest takes about $minutes_left min, and the next run goes on with it."
	[ "$left" -eq 0 ]
}

[[ ${MINUTES:-0} =~ ^[0-9]+(\.[0-9]+)?$ ]] || die "\"$MINUTES\" is no number of minutes"
[[ ${SEED:-1} =~ ^[1-9][0-9]{0,9}$ ]] || die "\"$SEED\" is no seed, which is a number of one to ten digits"
[[ ${AGAIN:-0} == [01] ]] || die "AGAIN is 0 or 1"
job_count=${JOBS:-2}
[[ $job_count == [1-9] ]] || die "JOBS is a number from 1 to 9"
if [ -n "${TEST_DATA-}" ]; then
	[ -d "$TEST_DATA" ] || die "TEST_DATA=$TEST_DATA is not a directory"
	TEST_DATA=$(realpath "$TEST_DATA")
fi
product=$(hashes)
seed=${SEED:-$((16#${product:0:7} + 1))}
results=script/dev/test/long_results.txt
[ -z "${SEED-}" ] || results=build/long/results-$SEED.txt
. script/dev/test/long_parts.sh

case ${1-} in
	'') ;;
	--list) stage_names && exit ;;
	--commands) for name in "${names[@]}"; do echo "$name: ${commands[$name]}"; done && exit ;;
	*) die "usage: check_long.sh [--list | --commands]" ;;
esac
choose_parts
find_keys "${chosen[@]}"

trap return_build_to_owner EXIT
mkdir -p build/long
[ -e "$results" ] || : >"$results"
if [[ ! ${MINUTES-} =~ ^[0.]+$ ]]; then
	run_parts
	find_keys "${chosen[@]}"
fi
report
