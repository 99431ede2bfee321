#!/bin/bash
# explore.sh: every interleaving of small clusters of cores, within bounds.
#
#	explore.sh [default]	closes the default spaces, in some minutes
#	explore.sh big			larger ones: an hour or two, and up to 10 gigabytes
#	explore.sh check		tiny ones, under sanitizers, with checks of the explorer
#	explore.sh planted		checks that it finds the mutants that have an "Explore:" line
#	explore.sh [KEY=VALUE]... RUN	one run, with changed bounds (explore.c)
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

build()
{
	make -s -f script/dev/mk/explore.mk WERROR="${WERROR-}" "$@"
}

# What a run of that program finds, on one line.
find_bug()
{
	local output

	output=$("$@") || true
	sed -n 's/^broken: //p; s/^wedged: /wedged: /p; s/^found after /after /p' \
		<<< "$output" | paste -sd ' '
}

# "Explore:" in a mutant names the run that has to find it.  The second line
# shows what the checks of the whole cluster find without those of single nodes.
explore_planted()
{
	local mutant name run found harm missed=0
	local base=build/explore/planted/base tree=build/explore/planted/mutant

	rm -rf "$base"
	mkdir -p "$base/src/test"
	cp -r src/raft src/wire "$base/src"
	cp -r src/test/{core,explore} "$base/src/test"
	build SOURCE="$base/src" BUILD="$base"

	printf '%-33s %-19s %s\n' "planted bug" run "found"
	for mutant in src/test/mutants/*.mutant; do
		name=$(basename "$mutant" .mutant)
		run=$(sed -n 's/^Explore: //p' "$mutant")
		[[ -n $run ]] || continue
		rm -rf "$tree"
		cp -a "$base" "$tree"
		script/dev/test/mutate.pl apply "$name" "$tree"
		build SOURCE="$tree/src" BUILD="$tree" WERROR=
		# shellcheck disable=SC2086 # several words
		found=$(find_bug "$tree/explore" $run)
		# shellcheck disable=SC2086
		harm=$(find_bug "$tree/explore" whole=1 $run)
		[[ -n $found ]] || missed=1
		printf '%-33s %-19s %s\n' "$name" "$run" "${found:-MISSED}"
		[[ $harm = "$found" ]] || printf '%-33s %-19s %s\n' "" "  seen from outside" \
			"${harm:-(nothing, within these bounds)}"
	done
	[[ $missed = 0 ]] || die "a planted bug was missed"
}

case ${1-default} in
	check)
		build BUILD=build/explore/sanitized \
			SANITIZE="-fsanitize=address,undefined -fno-sanitize-recover=all"
		exec build/explore/sanitized/explore check
		;;
	planted)
		explore_planted
		;;
	*)
		build
		exec build/explore/plain/explore "${@:-default}"
		;;
esac
