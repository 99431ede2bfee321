#!/bin/bash
# list_typedefs.sh: the contents of typedefs.list, which tells pg_bsd_indent
# which words are types: those that the sources define, and those of the headers
# of PostgreSQL and of the system that the sources mention.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# typedefs_of_headers FIRST_HEADER FILE...: those of the foreign headers that these files include.
# They are read from the debugging information, in the way of PostgreSQL's build farm.
typedefs_of_headers()
{
	local first=$1 header
	shift
	{
		# As in the sources, so that the headers of these libraries are not needed.
		printf '%s\n' "#include <$first>" '#undef ENABLE_GSS' '#undef USE_OPENSSL' '#undef USE_SSL'
		sed -nE 's/^#[[:blank:]]*include [<"](.*\.h)[>"].*/\1/p' "$@" | awk '!is_seen[$0]++' |
			while read -r header; do
				[ -f "src/$header" ] || [[ $header == postgres.h || $header == postgres_fe.h ]] ||
					printf '#if __has_include(<%s>)\n#include <%s>\n#endif\n' "$header" "$header"
			done
	} | gcc -g -w -fno-eliminate-unused-debug-types -D_GNU_SOURCE \
		-isystem "$("$PG_CONFIG" --includedir-server)" -isystem "$("$PG_CONFIG" --includedir)" \
		-isystem "$("$PG_CONFIG" --pkgincludedir)/internal" -c -o "$scratch/headers.o" -x c -
	readelf --debug-dump=info "$scratch/headers.o" |
		awk '/DW_TAG_/ { in_typedef = /DW_TAG_typedef/ }
			in_typedef && /DW_AT_name/ { print $NF; in_typedef = 0 }'
}

mapfile -t files < <(tree_files | grep -E '^src/.*\.[ch]$')
mapfile -t of_client < <(printf '%s\n' "${files[@]}" | grep ^src/bin/)
mapfile -t of_server < <(printf '%s\n' "${files[@]}" | grep -v ^src/bin/)

# Without comments and strings: a type's name may be an English word.
perl -0777 -pe 's{"(?:[^"\\\n]++|\\.)*+"|\x27(?:[^\x27\\\n]|\\.)*+\x27|/\*.*?\*/}{ }gs' "${files[@]}" >"$scratch/code"
grep -oE '[A-Za-z_][A-Za-z0-9_]*' "$scratch/code" | LC_ALL=C sort -u >"$scratch/words"

{
	typedefs_of_headers postgres.h "${of_server[@]}"
	typedefs_of_headers postgres_fe.h "${of_client[@]}"

	# After a macro or members in braces, the name is the first word that a bracket or the end follows.
	perl -0777 -ne '
		my $type = qr/\s+[A-Z_]+\([^()]*\)|[\w\s]*(\{(?:[^{}]++|(?-1))*\})/;
		print "$2\n" while /\btypedef\b(?:$type)?[^;{]*?(\w+)\s*(?:[;)[]|\((?!\*))/g' "$scratch/code"
} | LC_ALL=C sort -u >"$scratch/typedefs"

# Less the typedefs of system and server whose names are variables of ours.
LC_ALL=C comm -12 "$scratch/typedefs" "$scratch/words" |
	grep -vxE 'date|interval|iterator|pointer|reference|string|text|timestamp|type'
