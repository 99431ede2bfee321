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
# count, as it also complains about PostgreSQL, which is built without its hints.  Works in
# build/memory/TOOL; reports go to tmp_check/log/TOOL.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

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
	local tool=$1 work=$top/build/memory/$1 command watched
	local reports=$top/tmp_check/log/$tool

	heading "$tool"
	rm -rf "$reports" "$work/stage" "$work/tmp_check"
	mkdir -p "$reports" "$work/tmp_check/log"
	case $tool in
		asan)
			local -x BUILD_FOLDER=$work/build COPT="-fsanitize=address -fno-omit-frame-pointer ${COPT-}"
			gcc -shared -fPIC -o "$work/early_locale.so" t/programs/early_locale.c
			command="env LD_PRELOAD=$(gcc -print-file-name=libasan.so):$work/early_locale.so"

			# The extension cannot be loaded without the runtime, and "postgres -C" loads it too.
			watched='*'

			# Like PostgreSQL's programs, pg_leaderctl does not free its memory before it exits.
			local -x ASAN_OPTIONS=detect_leaks=0:log_path=$reports/process
			;;
		valgrind)
			command="valgrind --quiet --trace-children=yes --trace-children-skip=/bin/*,/usr/bin/*,*/bin/pg_* \
--fullpath-after= --num-callers=30 --error-limit=no --log-file=$reports/process.%p"

			# Only servers: initdb and others that run the program for a moment would take too long.
			watched=-D
			;;
	esac
	(
		script/dev/stage.sh "$work/stage"
		# shellcheck source=/dev/null
		. "$work/stage/env"
		[ "$tool" = valgrind ] || [[ $(nm -D "$BUILD_FOLDER/pg_leader.so") == *__asan_init* ]] ||
			die "the extension was built without AddressSanitizer"
		wrap_server "$STAGE_BINDIR" "$command" "$watched"
		set_test_folders "$work"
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
