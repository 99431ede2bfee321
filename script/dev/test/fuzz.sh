#!/bin/bash
# fuzz.sh SECONDS [NAME...]: libFuzzer on each target of src/test/fuzz, or on these,
# one after the other, for so many seconds in all; with AddressSanitizer and UBSan.
#
# What it learns stays in build/fuzz/learnt.  An input that breaks something is kept in
# build/fuzz/findings, and the exit status is 1: mend the code, and add the input to
# src/test/fuzz/corpus/NAME, under a name that says what it is.
#
# "check" is what make check-all runs: each file of the corpus once.  It needs no
# libFuzzer, and uses the objects of the unit tests.
#
# "keep [NAME...]" adds to the corpus the fewest inputs that reach what it does not.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

corpus=src/test/fuzz/corpus
build=build/fuzz

has_fuzzer()
{
	echo 'int LLVMFuzzerTestOneInput(void) { return 0; }' |
		clang-22 -fsanitize=fuzzer,address,undefined -x c -o /dev/null - >/dev/null 2>&1
}

build_with_fuzzer()
{
	make -s -j"$(nproc)" -f script/dev/mk/fuzz.mk CC=clang-22 "BUILD=$build" \
		'SANITIZE=-fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all' all-fuzzers
}

# names_of [NAME...]: these, or all that were built.
names_of()
{
	local name
	if [ $# -eq 0 ]; then
		(cd "$build/fuzz" && printf '%s\n' *)
		return
	fi
	for name; do
		[ -x "$build/fuzz/$name" ] || die "there is no target \"$name\""
		echo "$name"
	done
}

# fuzz NAME FOLDER OPTION...: what is learnt goes to that folder.
fuzz()
{
	local name=$1 learnt=$2 log=$build/$1.log
	shift 2
	mkdir -p "$learnt" "$build/findings"
	if ! "$build/fuzz/$name" -max_len=4096 -len_control=10 -timeout=20 -rss_limit_mb=4096 \
		-close_fd_mask=1 -print_final_stats=1 "-artifact_prefix=$PWD/$build/findings/$name-" \
		"$@" "$learnt" "$corpus/$name" >"$log" 2>&1; then
		grep -v '^#' "$log" | tail -n 60
		echo "$name: FAILED; the whole output is in $log"
		return 1
	fi
	awk -v name="$name" '
		/ cov: / { for (i = 1; i < NF; i++) if ($i == "cov:") reached = $(i + 1) }
		/^stat::number_of_executed_units/ { runs = $2 }
		END { printf "%-12s %10d inputs, %5d edges reached\n", name, runs, reached }' "$log"
}

check()
{
	local name status=0
	make -s -j"$(nproc)" -f script/dev/mk/fuzz.mk all-fuzzers
	mkdir -p "$build"
	for name in build/core/fuzz/*; do
		name=${name##*/}
		if "build/core/fuzz/$name" "$corpus/$name"/* >"$build/$name.log" 2>&1; then
			echo "fuzz corpus of $name: ok"
		else
			tail -n 60 "$build/$name.log"
			echo "fuzz corpus of $name: FAILED"
			status=1
		fi
	done
	return "$status"
}

keep()
{
	local name
	build_with_fuzzer
	for name in $(names_of "$@"); do
		"$build/fuzz/$name" -merge=1 -set_cover_merge=1 -use_counters=0 -max_len=512 -close_fd_mask=1 \
			"$corpus/$name" "$build/learnt/$name" >"$build/$name.log" 2>&1
		echo "$name: $(find "$corpus/$name" -type f | wc -l) files"
	done
}

case ${1-} in
	check)
		check
		;;
	keep)
		shift
		keep "$@"
		;;
	*)
		check_count "${1-}" seconds
		seconds=$1
		shift
		has_fuzzer || die "clang cannot link libFuzzer"
		build_with_fuzzer
		mapfile -t names < <(names_of "$@")
		[ ${#names[@]} -gt 0 ] || exit 1
		status=0
		for name in "${names[@]}"; do
			fuzz "$name" "$build/learnt/$name" "-max_total_time=$((seconds / ${#names[@]} + 1))" || status=1
		done
		exit "$status"
		;;
esac
