#!/bin/bash
# check_memory.sh [TOOL...]
#
# Servers under a tool that watches each access to memory, through a failover and a
# rewind (script/dev/test/memory.pl):
#
#	asan		the extension and pg_leaderctl are built with AddressSanitizer
#	valgrind	memcheck watches the server's programs as they are; ten times slower
#
# Both, unless one is named.  Of memcheck's errors only those near a call of the extension
# count, as it also complains about PostgreSQL, which is built without its hints.  Works on a
# copy of the tree, build/memory/TOOL; reports go to tmp_check/log/TOOL.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

make_copy()
{
	rm -rf "${1:?}"
	mkdir -p "$1"
	tree_files | tar -cf - -T - | tar -C "$1" -xf -
}

# wrap_server BINDIR COMMAND PATTERN: replaces "postgres" with a script, which runs the program
# under COMMAND if its first argument matches PATTERN, and otherwise alone.
wrap_server()
{
	mv "$1/postgres" "$1/postgres.bin"
	cat >"$1/postgres" <<-END_OF_SCRIPT
		#!/bin/sh
		program=\${0%/*}/postgres.bin
		case \$1 in
			$3) exec $2 "\$program" "\$@" ;;
		esac
		exec "\$program" "\$@"
	END_OF_SCRIPT
	chmod +x "$1/postgres"
}

run()
{
	local tool=$1 copy=$top/build/memory/$1 command flags watched
	local reports=$top/tmp_check/log/$tool

	heading "$tool"
	make_copy "$copy"
	rm -rf "$reports"
	mkdir -p "$reports"
	case $tool in
		asan)
			flags='-fsanitize=address -fno-omit-frame-pointer'
			gcc -shared -fPIC -o "$copy/early_locale.so" t/programs/early_locale.c
			command="env LD_PRELOAD=$(gcc -print-file-name=libasan.so):$copy/early_locale.so"

			# The extension cannot be loaded without the runtime, and "postgres -C" loads it too.
			watched='*'

			# Like PostgreSQL's programs, pg_leaderctl does not free its memory before it exits.
			local -x ASAN_OPTIONS=detect_leaks=0:log_path=$reports/process
			;;
		valgrind)
			flags=-O1
			command="valgrind --quiet --trace-children=yes --trace-children-skip=/bin/*,/usr/bin/*,*/bin/pg_* \
--fullpath-after= --num-callers=30 --error-limit=no --log-file=$reports/process.%p"

			# Only servers: initdb and others that run the program for a moment would take too long.
			watched=-D
			;;
	esac
	(
		cd "$copy"
		export COPT="$flags ${COPT-}"
		script/dev/stage.sh build/stage
		# shellcheck source=/dev/null
		. build/stage/env
		[ "$tool" = valgrind ] || [[ $(nm -D pg_leader.so) == *__asan_init* ]] ||
			die "the extension was built without AddressSanitizer"
		wrap_server "$STAGE_BINDIR" "$command" "$watched"
		set_test_folders "$copy"
		mkdir -p tmp_check/log
		perl -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" -I bench \
			script/dev/test/memory.pl "$tool" "$reports"
	)
}

export PG_TEST_TIMEOUT_DEFAULT=${PG_TEST_TIMEOUT_DEFAULT:-1000}

tools=("$@")
[ ${#tools[@]} -gt 0 ] || tools=(asan valgrind)
for tool in "${tools[@]}"; do
	[[ $tool =~ ^(asan|valgrind)$ ]] || die "there is no tool \"$tool\", only asan and valgrind"
done
for tool in "${tools[@]}"; do
	run "$tool"
done
