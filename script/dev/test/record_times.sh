#!/bin/bash
# record_times.sh OUTPUT: renews times.txt from what a run of "make check-all" or
# .ci/run has printed.  A file that did not run there keeps its time.
set -euo pipefail
output=$(realpath -e "${1:?usage: record_times.sh OUTPUT}")
. "$(dirname "$0")/../environment.sh"

times=script/dev/test/times.txt
renewed=$(
	sed -nE 's/^\[[0-9:]+\] (t\/[^ ]+\.pl) \.+ ok +([0-9]+) ms.*/\2 \1/p' "$output" |
		awk '{ print int($1 / 1000), $2 }' | cat "$times" - |
		awk '{ seconds[$2] = $1 } END { for (file in seconds) print seconds[file], file }' | sort -k 2
)
while read -r seconds file; do
	[ ! -f "$file" ] || echo "$seconds $file"
done <<<"$renewed" >"$times"
