#!/bin/bash
# format.sh [--check] [FILE...]
#
# Lays out C as PostgreSQL's pgindent does (pg_bsd_indent and typedefs.list),
# and Perl with perltidy (.perltidyrc).  Without files: all of the tree's,
# except for the Perl files that have not changed since they were last checked.
# --check changes nothing, shows the differences, and fails if there are any.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

indent_options=(-bad -bap -bbb -bc -bl -cli1 -cp33 -cdb -nce -d0 -di12 -nfc1 -i4
	-l79 -lp -lpl -nip -npro -sac -tpg -ts4)

check=
if [ "${1-}" = --check ]; then
	check=yes
	shift
fi

# perltidy takes minutes for the whole tree.  In this commit, all Perl files have passed the check.
checked_in=fd3cc08f4607a68e37c92c9eb3a32478ea7bcdb9

# Prints those that are still the same.  Without that commit, or with other options, there are none.
checked_perl_files()
{
	git diff --quiet "$checked_in" -- .perltidyrc 2>/dev/null || return 0
	comm -23 <(git ls-tree -r --name-only "$checked_in" | grep '\.p[lm]$' | sort) \
		<(git diff --no-renames --name-only "$checked_in" | sort)
}

if [ $# -eq 0 ]; then
	mapfile -t files < <(tree_files | grep -E '\.([ch]|p[lm])$' | grep -vxF -f <(checked_perl_files))
	set -- "${files[@]}"
fi

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
{
	cat typedefs.list
	echo bool
} >"$scratch/typedefs"

# pg_bsd_indent, with what pgindent does before and after: comments that begin
# with a line of dashes keep their layout, two comments on a line are parted by
# a tab, and a pointer type on the line before a function's name gets one blank.
indent_c()
{
	sed -E 's!/\* +---!/*---X_X!g' "$1" >"$2"
	(cd "${2%/*}" && pg_bsd_indent "${indent_options[@]}" -U"$scratch/typedefs" "$2") >"$2.said" 2>&1 || true
	if [ -s "$2.said" ]; then
		sed "s!^!$1: !" "$2.said" >&2
		return 1
	fi
	sed -i -E 's!/\*---X_X!/* ---!g
		s!\*/(/\*.*\*/)$!*/\t\1!
		s!^([A-Za-z_][^[:space:]]*)[[:blank:]]+\*$!\1 *!' "$2"
}

tidy_perl()
{
	perltidy --profile=.perltidyrc --standard-error-output "$1" -o "$2"
}

# format_some PLACE FILE...: works in that folder of its own.
format_some()
{
	local place=$1 file formatted status=0
	shift
	mkdir "$place"
	for file; do
		formatted=$place/${file##*/}
		case $file in
			*.[ch]) indent_c "$file" "$formatted" || { status=1; continue; } ;;
			*.p[lm]) tidy_perl "$file" "$formatted" || { status=1; continue; } ;;
			*) continue ;;
		esac
		cmp -s "$file" "$formatted" && continue
		if [ -n "$check" ]; then
			diff -u --label "$file" --label "$file, formatted" "$file" "$formatted" || true
			status=1
		else
			cat "$formatted" >"$file"
			echo "formatted $file"
		fi
	done
	return "$status"
}

# As many at a time as there are processors, each with every so-many-th file.
workers=()
count=$(nproc)
for ((worker = 0; worker < count; worker++)); do
	share=()
	for ((i = worker + 1; i <= $#; i += count)); do
		share+=("${!i}")
	done
	format_some "$scratch/$worker" "${share[@]}" >"$scratch/$worker.output" 2>&1 &
	workers+=("$!")
done

status=0
for worker in "${!workers[@]}"; do
	wait "${workers[worker]}" || status=1
	cat "$scratch/$worker.output"
done
exit "$status"
