#!/bin/bash
# check_long.sh: runs the parts of "make check-long" that have not passed on this build yet, and
# says what is left.  script/dev/mk/long_parts.mk lists them.
#
#	MINUTES=n		stop after that time, also within a part; with 0, only say what is left
#	STAGES='...'	only these stages, or these parts
#	SEED=n			for the random parts; otherwise one is drawn for each build, so that a
#					part that has failed is not passed by mere luck
#	AGAIN=1			also run those that have passed
#
# A build is known by a hash of the tree's files and of the versions of PostgreSQL and the compiler.
# Its results are files in build/long.  The exit status is 0 only if all chosen parts have passed.
#
# "check_long.sh --list" prints the names of the stages.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

# Other variables could narrow a part, which would then be remembered as passed.
passed_on='PATH|HOME|USER|LOGNAME|LANG|TERM|TZ|TMPDIR|PG_CONFIG|CHROOTS?|MIRROR|TEST_DATA|NO_INSTALL'
passed_on+='|(CONDA|MAMBA|SSL_|XDG_).*|.*_(proxy|PROXY|CA_BUNDLE)'

# results_folder code|manual: a change of the manual keeps the results of parts that do not read it.
results_folder()
{
	local left_out='^$'
	[ "$1" = manual ] || left_out='^docs/|\.md$'
	{
		tree_files | grep -vE "$left_out" | LC_ALL=C sort | xargs -d '\n' sha1sum
		"$PG_CONFIG" --version
		gcc -dumpfullversion
	} | sha1sum | sed -E "s|^(.{12}).*|build/long/$1-\\1|"
}

# Prints the minutes, the name and the target of each part.
all_parts()
{
	env -u MAKEFLAGS make -s -f script/dev/mk/long.mk "${variables[@]}" list
}

stage_names()
{
	all_parts | cut -d ' ' -f 2 | cut -d / -f 1 | uniq
}

# Sets "parts" to the lines of all_parts that STAGES chooses, the shortest first.
choose_parts()
{
	local all names name
	all=$(all_parts)
	names=${STAGES-}
	read -ra names <<<"${names//[,$'\n']/ }"
	[ ${#names[@]} -gt 0 ] || mapfile -t names < <(stage_names)
	for name in "${names[@]}"; do
		[[ $all != *" $name"[/\ ]* ]] || continue
		[[ $all != *" ${name%%/*}/"* ]] ||
			die "there is no part \"$name\"; that stage has: $(grep -o " ${name%%/*}/[^ ]*" <<<"$all" | xargs)"
		die "there is no stage \"$name\"; the stages are: $(stage_names | xargs)"
	done
	mapfile -t parts < <(
		awk -v names=" ${names[*]} " '
			{ split($2, path, "/") }
			index(names, " " $2 " ") || index(names, " " path[1] " ")' <<<"$all" | sort -s -k 1,1n)
}

# Makes the targets of the parts, for MINUTES at most.
run_parts()
{
	local name environment=(OPTIMIZE=1 NO_SKIP=1) tenths status=0
	for name in $(compgen -e | grep -xE "$passed_on"); do
		environment+=("$name=${!name}")
	done

	# timeout begins a process group, which the terminal's signals do not reach.  The shell would
	# have a background job ignore INT and QUIT, which tests send.
	env -i --default-signal=INT,QUIT "${environment[@]}" timeout "${MINUTES:-0}m" \
		make -s -k -f script/dev/mk/long.mk "${variables[@]}" "${parts[@]##* }" &
	group=$!
	trap 'kill "$group" 2>/dev/null' INT TERM HUP
	wait "$group" || status=$?

	# A part that is interrupted has to stop its servers, and to remove their data.
	for ((tenths = 0; tenths < 1200; tenths++)); do
		pgrep --pgroup "$group" --runstates R,S,D >/dev/null || break
		sleep 0.1
	done
	trap - INT TERM HUP
	[ "$status" -ne 124 ] || heading "The time is up, and so the last part was stopped."
}

# Fails if a part is left.
report()
{
	local part minutes name target remark left=0 minutes_left=0
	heading "make check-long, with SEED=$seed"
	for part in "${parts[@]}"; do
		read -r minutes name target <<<"$part"
		if [ -e "$target" ]; then
			remark=
			[ ! -e "${target%.passed}.failed" ] || remark=', but has failed on this build before'
			echo "passed  $name$remark"
			continue
		fi
		left=$((left + 1))
		minutes_left=$((minutes_left + minutes))
		if [ -e "${target%.passed}.failed" ]; then
			echo "FAILED  $name"
		else
			echo "left    $name (about $minutes min)"
		fi
	done
	echo "$((${#parts[@]} - left)) of ${#parts[@]} parts have passed on this build."
	[ "$left" -eq 0 ] || echo "The rest takes about $minutes_left min, and the next run goes on with it."
	[ "$left" -eq 0 ]
}

case ${1-} in
	--is-current)
		[ "$(results_folder "$2")" = "${3%/seed-*}" ] || die "the tree has changed, so this result is not kept"
		exit
		;;
	--list)
		variables=(code=code manual=manual seed=1)
		stage_names
		exit
		;;
	?*) die "usage: check_long.sh [--list]" ;;
esac

[[ ${MINUTES:-0} =~ ^[0-9]+(\.[0-9]+)?$ ]] || die "\"$MINUTES\" is no number of minutes"
[[ ${SEED:-1} =~ ^[1-9][0-9]{0,9}$ ]] || die "\"$SEED\" is no seed, which is a number of one to ten digits"
[[ ${AGAIN:-0} == [01] ]] || die "AGAIN is 0 or 1"
if [ -n "${TEST_DATA-}" ]; then
	[ -d "$TEST_DATA" ] || die "TEST_DATA=$TEST_DATA is not a directory"
	TEST_DATA=$(realpath "$TEST_DATA")
fi
code=$(results_folder code)
seed=${SEED:-$(cat "$code/seed" 2>/dev/null || random_seed)}
variables=("code=$code/seed-$seed" "manual=$(results_folder manual)/seed-$seed" "seed=$seed")
choose_parts

trap return_build_to_owner EXIT
mkdir -p "$code"
[ -n "${SEED-}" ] || echo "$seed" >"$code/seed"
[ "${AGAIN:-0}" = 0 ] || rm -f "${parts[@]##* }"
[[ ${MINUTES-} =~ ^[0.]+$ ]] || run_parts
report
