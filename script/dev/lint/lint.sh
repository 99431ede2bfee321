#!/bin/bash
# lint.sh [PATTERN]: what a reviewer should not have to look for.  A line for each
# check, findings below it; the last line is "lint ok" if there are none.  With a
# pattern, only the checks whose titles match it run.
#
# A check is a function that prints what it finds: no output, no finding.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
failures=0
wanted=${1-.}

run()
{
	local title=$1 findings
	shift
	[[ $title =~ $wanted ]] || return 0
	findings=$("$@" 2>&1) || findings=${findings:-"exit status $?"}
	if [ -z "$findings" ]; then
		echo "ok      $title"
	else
		echo "FAILED  $title"
		printf '%s\n' "$findings" | sed 's/^/        /'
		failures=$((failures + 1))
	fi
}

# What fuzz targets are given is no source: any bytes at all.
mapfile -t files < <(tree_files | grep -v '^src/test/fuzz/corpus/')
mapfile -t c_files < <(printf '%s\n' "${files[@]}" | grep -E '^src/.*\.[ch]$')
mapfile -t product_files < <(printf '%s\n' "${c_files[@]}" | grep -v /test/)
mapfile -t shell_files < <(printf '%s\n' "${files[@]}" | grep -E '\.sh$|^\.ci/run$')

build=$(script/dev/build.sh --folder)

# Says something only if it fails.
build_extension()
{
	script/dev/build.sh >"$scratch/build.out" 2>&1 || ! cat "$scratch/build.out"
}

# What a file includes as "...".
includes_of()
{
	sed -nE 's/^[[:blank:]]*#[[:blank:]]*include[[:blank:]]+"([^"]+)".*/\1/p' "$1"
}

# --- layout -----------------------------------------------------------------

check_format()
{
	script/dev/lint/format.sh --check
}

check_typedefs()
{
	script/dev/lint/list_typedefs.sh | diff -u typedefs.list - || echo "make format renews typedefs.list"
}

check_lifecycle_page()
{
	script/dev/lint/lifecycle_page.sh | diff -u docs/internals/lifecycle.md - ||
		echo "make format renews docs/internals/lifecycle.md"
}

check_findings_page()
{
	perl script/dev/lint/findings_page.pl docs/reference/findings.md | diff -u docs/reference/findings.md - ||
		echo "make format renews docs/reference/findings.md"
}

check_text()
{
	printf '%s\n' "${files[@]}" | grep -v ^expected/ |
		perl -wnle '
			open my $file, "<", $_ or die "$_: $!\n";
			while (my $line = <$file>)
			{
				print "$_:$.: blanks at the end" if $line =~ /[ \t]$/;
				print "$_: no newline at the end" if $line !~ /\n\z/;
			}'
}

# No line of C, Perl, shell or make is wider than 120 columns.  A tab stop is at every fourth column.
check_width()
{
	printf '%s\n' "${files[@]}" | grep -E '\.([ch]|p[lm]|sh|bash|mk)$|(^|/)Makefile$|^debian/rules$|^\.ci/run$' |
		perl -wnle '
			open my $file, "<:utf8", $_ or die "$_: $!\n";
			while (my $line = <$file>)
			{
				chomp $line;
				next if length($line) + 3 * ($line =~ tr/\t//) <= 120;
				1 while $line =~ s/\t/" " x (4 - $-[0] % 4)/e;
				print "$_:$.: ", length $line, " columns" if length $line > 120;
			}'
}

# --- layers -----------------------------------------------------------------

core_headers='stdbool\.h|stddef\.h|stdint\.h|string\.h|limits\.h|inttypes\.h'

# check_layers [FOLDER]: the order of src/, or of that folder in it, is what
# src/README.md says.  Each line of a block "layers" there is a layer, of folders
# and of modules beside them.  A file may include headers of its own folder and
# of the layers above.
check_layers()
{
	printf '%s\n' "${product_files[@]}" | perl -we '
		my $top = shift;
		my $prefix = $top ? "$top/" : "";
		my $title = $top ? "layers $top" : "layers";
		my (%layer, $count);

		sub slurp { open my $file, "<", shift or die $!; local $/; <$file> }
		sub room_of { shift =~ m!^\Q$prefix\E([^/.]+)! ? $1 : undef }

		my ($block) = slurp("src/README.md") =~ /^```\Q$title\E\n(.*?)^```/ms
		  or die "src/README.md has no block \"$title\"\n";
		for my $line (split /\n/, $block) { $count++; $layer{$_} = $count for split " ", $line }
		print "src/README.md lists src/$prefix$_, which does not exist\n"
		  for grep { !-d "src/$prefix$_" && !-f "src/$prefix$_.h" && !-f "src/$prefix$_.c" } sort keys %layer;

		while (my $file = <STDIN>)
		{
			chomp $file;
			my $room = room_of($file =~ s!^src/!!r) // next;
			next if !$top && $room eq "bin";
			print "$file belongs to no layer; src/README.md lists them\n" and next unless $layer{$room};
			for my $header (slurp($file) =~ /^\s*#\s*include\s+"([^"]+)"/mg)
			{
				my $other = room_of($header);
				next if !-f "src/$header" || !defined $other || $other eq $room;
				print "$file includes $header, which is no layer above\n" if ($layer{$other} // 99) >= $layer{$room};
			}
		}' "${1-}"
}

# The rest of the extension sees the core and the wire through six headers.
check_private_includes()
{
	printf '%s\n' "${product_files[@]}" | grep -vE '^src/(raft|wire|bin)/' |
		xargs grep -HoE '^#include "(raft|wire)/[^"]+"' |
		{ grep -vE '"(raft/raft|wire/(wire|session|pieces|offers|value_report))\.h"' || true; } |
		sed -E 's/:#include "(.*)"/ includes \1, which is private to core or wire/'
}

# A file and its header are one module.  The files of the core call each other,
# as parts of one algorithm.
check_circles()
{
	local module header
	grep -HoE '^#include "[^"]+"' "${product_files[@]}" | grep -v '^src/raft/' |
		sed -E 's!^src/(.*)\.[ch]:#include "(.*)\.h"!\1 \2!' |
		while read -r module header; do
			[ ! -f "src/$header.h" ] || echo "$header $module"
		done | { tsort >/dev/null; } 2>&1
}

# The files of bin/check share one header, so only their symbols show who calls whom.
check_call_circles()
{
	local file
	mkdir "$scratch/calls"
	for file in src/bin/check/*.c; do
		gcc -w -D_GNU_SOURCE -Isrc -I"$("$PG_CONFIG" --includedir)" -I"$("$PG_CONFIG" --includedir-server)" \
			-I"$("$PG_CONFIG" --pkgincludedir)/internal" -c -o "$scratch/calls/${file##*/}.o" "$file"
	done
	(cd "$scratch/calls" && nm --print-file-name --portability --extern-only -- *.o) |
		awk '$3 == "U" { callers[$2] = callers[$2] " " $1; next }
			{ home[$2] = $1 }
			END { for (name in home) for (i = split(callers[name], files); i > 0; i--) print files[i], home[name] }' |
		{ tsort >/dev/null; } 2>&1
}

check_core_includes()
{
	local file header
	for file in src/raft/*.[ch] src/wire/*.[ch]; do
		sed -nE "/<($core_headers)>/d; s!^[[:blank:]]*#[[:blank:]]*include[[:blank:]]+<(.*)>!$file includes <\1>!p" \
			"$file"
		for header in $(includes_of "$file"); do
			case $file:$header in
				src/raft/quorum.*:raft_node.h) ;;
				src/raft/*:*/*) ;;
				src/raft/*:*) [ ! -f "src/raft/$header" ] || continue ;;
				src/wire/*:raft/raft.h | src/wire/*:wire/*.h) continue ;;
			esac
			echo "$file includes $header"
		done
	done
}

# A program of libpq's, to be built on a machine without the extension.  It shares two pure decoders.
check_program_includes()
{
	local file header
	for file in src/bin/*.c src/bin/*/*.[ch]; do
		for header in $(includes_of "$file"); do
			case $file:$header in
				*/stored_state.h:members/member_list.h | */stored_state.h:state/state_record.h) continue ;;
			esac
			[[ $header == bin/* || $header == common/* || ! -f src/$header ]] ||
				echo "$file includes $header, of the extension"
			[[ $header != ../* ]] || echo "$file includes $header"
		done
	done
}

# Compiled without the server's headers, core and wire need nothing from
# outside but four functions on memory.  Unlike the tests, they also have to be C99; see CONTRIBUTING.md.
check_core_symbols()
{
	local file object
	for file in src/raft/*.c src/wire/*.c; do
		object=$scratch/$(basename "$file" .c).o
		gcc -std=gnu99 -O2 -Wall -Wextra -Werror -Wdeclaration-after-statement \
			-fno-pic -fno-stack-protector -U_FORTIFY_SOURCE -Isrc -c -o "$object" "$file"
		nm -u "$object" | awk '{ print $NF }' >>"$scratch/wanted"
		nm --defined-only -g "$object" | awk '{ print $NF }' >>"$scratch/defined"
	done
	sort -u "$scratch/wanted" |
		{ grep -vxE -f "$scratch/defined" -e 'mem(cpy|move|set|cmp)' || true; } |
		sed 's/^/core or wire need the symbol /'
}

# These rules of failover are pure too, and so compile without the server's headers.
pure_rules=(src/failover/consumers/whole_records.c src/failover/data/origin_rules.c
	src/failover/replay/replay_plan.c src/failover/retention/retention_rules.c
	src/process/schedule.c src/shared/lifecycle_rules.c)

check_pure_rules()
{
	gcc -std=gnu99 -fsyntax-only -Wall -Wextra -Werror -Isrc "${pure_rules[@]}"
}

# What the library exports is what the sources mean to: the functions that the
# SQL script names, the workers' entry points, and what every library has.
check_exports()
{
	build_extension || return
	{
		printf '%s\n' _PG_init Pg_magic_func
		cat "${c_files[@]}" | sed -nE 's/^PG_FUNCTION_INFO_V1\((\w+)\).*/\1\npg_finfo_\1/p'
		cat "${c_files[@]}" | grep -oE 'PGDLLEXPORT[^;()]*\(' | sed -E 's/.*\W(\w+)\($/\1/'
	} | sort -u >"$scratch/meant"
	nm -D --defined-only "$build/pg_leader.so" | awk '{ print $NF }' | sort >"$scratch/exported"
	comm -13 "$scratch/meant" "$scratch/exported" | sed 's/$/ is exported, but no entry point/'
	comm -23 "$scratch/meant" "$scratch/exported" | sed 's/$/ is an entry point, but not exported/'

	sed -nE "s/.*'MODULE_PATHNAME', *'(\w+)'.*/pg_finfo_\1/p" sql/pg_leader--*.sql | sort -u >"$scratch/in_sql"
	grep '^pg_finfo_' "$scratch/meant" | comm -3 - "$scratch/in_sql" |
		sed -E 's/^\t(.*)/\1 is in the SQL script only/; t; s/$/ is in no SQL script/'
}

# A server refuses to start with a library that wants a function which it does
# not have, and minor releases do bring functions.  So what the library takes
# from the server is a list that somebody has looked at.  Another major version
# has other names behind its macros: the list is that of the oldest one, 15.
check_imports()
{
	"$PG_CONFIG" --version | grep -q ' 15\.' || return 0
	build_extension || return
	grep -v '^#' src/imports.txt | LC_ALL=C sort >"$scratch/reviewed"
	nm -D --undefined-only "$build/pg_leader.so" | awk '$NF !~ /@|^_/ { print $NF }' |
		LC_ALL=C sort >"$scratch/imported"
	LC_ALL=C comm -13 "$scratch/reviewed" "$scratch/imported" |
		sed 's/$/ is not in src\/imports.txt: does PostgreSQL 15.0 have it?/'
	LC_ALL=C comm -23 "$scratch/reviewed" "$scratch/imported" |
		sed 's/$/ is in src\/imports.txt, but not imported/'
}

# Only src/internals touches PostgreSQL's internals, or switches by its version.
check_internals()
{
	build_extension || return
	script/dev/lint/internals.pl "$build" "${product_files[@]}"
}

# --- static analysis; of C, only what runs in the server --------------------

check_shell()
{
	shellcheck -x -P SCRIPTDIR "${shell_files[@]}"
}

# "make check-deb" runs the role.  This only finds what is no YAML, or has a key twice.
check_yaml()
{
	yamllint --strict --format parsable \
		--config-data '{extends: default, rules: {line-length: {max: 120}}}' config/ansible
}

check_cppcheck()
{
	# Declarations stand at the start of a function or block.  In quorum.c, it
	# does not see that a value is kept before it is compared.  pg_leaderctl has
	# one thread, and in POSIX the NULL that ends its lists of arguments is a pointer.
	# The lists of findings, actions and statements have a meaning only where they are included.
	cppcheck --quiet -j "$(nproc)" --std=c99 --inline-suppr \
		--library=posix --library=script/dev/lint/cppcheck.cfg \
		--enable=warning,performance,portability,style \
		--suppress=variableScope --suppress=uninitvar:src/raft/quorum.c \
		--suppress=unknownMacro:src/common/finding_list.h --suppress=unknownMacro:src/common/action_list.h \
		--suppress=unknownMacro:src/common/hint_list.h \
		--suppress=unknownMacro:src/bin/client/statement_list.h \
		--suppress={varFuncNullUB,getpwnamCalled,getpwuidCalled,fgetpwentCalled}:'src/bin/*' \
		--template='{file}:{line}: {id}: {message}' -Isrc "${product_files[@]}"
}

# The applications of t/814.  Those in other languages than Python are checked where their drivers are
# installed, which "install_packages.sh drivers" does, and "make check-long" before it runs this check.
check_drivers()
{
	local folder=t/programs/drivers modules=/usr/local/lib/node_modules
	/usr/bin/python3 -m mypy --strict --no-error-summary --cache-dir=build/mypy $folder/pool_writer.py
	if command -v javac >/dev/null && [ -e /usr/share/java/HikariCP.jar ]; then
		javac -J-XX:TieredStopAtLevel=1 -Xlint:all,-path -Werror -cp /usr/share/java/HikariCP.jar -d "$scratch" \
			$folder/PoolWriter.java
	fi
	if command -v go >/dev/null && [ -d /usr/share/gocode/src/github.com/jackc/pgx/v4 ]; then
		gofmt -d $folder/pool_writer.go
		GO111MODULE=off GOPATH=/usr/share/gocode go vet $folder/pool_writer.go
	fi
	if [ -d $modules/typescript ] && [ -d $modules/@types/pg ]; then
		node $modules/typescript/bin/tsc --noEmit --checkJs --strict --skipLibCheck --module nodenext --lib esnext \
			--typeRoots $modules/@types,$modules/@types/pg/node_modules/@types --types node,pg $folder/pool_writer.js
	fi
}

# Overflow, locale, hidden state, or a shell: each has a better relative.
check_banned()
{
	local banned='strcpy|strcat|strncpy|strncat|sprintf|vsprintf|gets|scanf|sscanf|atoi|atol|atof|strtok'
	banned+='|rand|srand|random|srandom|drand48|system|popen|alloca|gethostbyname|tmpnam|mktemp'
	banned+='|sleep|usleep|asctime|ctime|localtime|gmtime'
	grep -nHE "\\b($banned)[[:blank:]]*\\(" "${product_files[@]}" || true

	# A server may lack libxml, and pg_leaderctl has to limit each wait for an answer.
	grep -nHE '_to_xml|\bxpath\(|\bxmltable\(' "${product_files[@]}" || true
	grep -rnE --include='*.c' '\bPQexec(Params)?\([a-z]' src/bin || true

	# pg_leaderctl waits by lib/wait.h, except for its own children.
	grep -rnE --include='*.c' --exclude={clock,child,program}.c '\bpg_usleep\(' src/bin || true
	grep -rnE --include='*.c' --exclude={main,arguments}.c '[>.]timeout_us\b' src/bin || true

	# pg_leaderctl reaps only the children that ctl_child_fork() has started.
	grep -rnE --include='*.c' --exclude=child.c '\b(v?fork|posix_spawnp?)\(' src/bin || true
}

# No decision may depend on the words of a finding or of an error.  Only old_words.c reads those of released versions.
check_finding_words()
{
	local words='(->|\.)(text|detail|remedy|sentence|obstacle|(takeover|needed)_reason)\b'
	grep -rnE --include='*.[ch]' "\b(strstr|strcasestr|strn?cmp)\(.*$words" \
		src/bin/check src/bin/show src/report src/sql src/http src/failover/lifecycle || true
	grep -rnE --include='*.c' --exclude=old_words.c \
		'\bstr(case)?str\((\w+->)?(message|hint|note|remedy|ctl_answer_error)\b' \
		src/bin/{change,check,cluster,init,join,leave,node,reinit,repair_login,restart,setup,show} || true
	grep -rnE --include='*.[ch]' --exclude=remedy.c '(\]\.|kind->)remedy\b' src || true
}

# --- the repository ---------------------------------------------------------

check_versions()
{
	local control script changelog library
	control=$(sed -n "s/^default_version = '\(.*\)'/\1/p" pg_leader.control)
	script=$(find sql -name 'pg_leader--*.sql' | sed 's/.*--//; s/\.sql$//' | sort -V | tail -1)
	changelog=$(sed -nE 's/^## \[?v?([0-9][0-9.]*).*/\1/p' CHANGELOG.md | head -1)
	library=$(sed -nE 's/^#define PG_LEADER_VERSION[[:blank:]]+"(.*)"/\1/p' src/pg_leader.c)
	if [ "$control" != "$script" ] || [ "$control" != "$changelog" ] || [ "$control" != "$library" ]; then
		echo "control file: $control, newest script: $script, CHANGELOG.md: $changelog, src/pg_leader.c: $library"
	fi

	# PGXN wants three numbers, Debian one of its own.
	perl -MJSON::PP -0777 -ne '
		my $meta = decode_json($_);
		my $provided = $meta->{provides}{pg_leader};
		print "META.json: $_ is missing, which PGXN wants\n"
		  for grep { !$meta->{$_} } qw(name version abstract maintainer license provides meta-spec);
		print "META.json: $_\n"
		  for grep { $_ ne "'"$control"'.0" } $meta->{version}, $provided->{version};
		print "META.json: $provided->{file} is missing\n" unless -f $provided->{file};' META.json
	sed -n "1 { /^pg-leader ($control-[0-9]*) /! s/^/debian\/changelog: /p }" debian/changelog
	grep -qxE "Version:[[:blank:]]+$control\.0" rpm/pg_leader.spec || echo "rpm/pg_leader.spec is not of $control.0"
}

check_mutants()
{
	script/dev/test/mutate.pl check && script/dev/test/guards.pl check
}

# Continuous integration runs on the newest PostgreSQL what this script prints.
check_tests_of_internals()
{
	script/dev/test/internals_tests.sh >/dev/null
}

check_test_map()
{
	script/dev/lint/test_map.pl
}

check_paths()
{
	grep -nHE '(^|[^[:alnum:]_.$}-])/(home|root|work|farm|Users)(/|\b)' "${files[@]}" || true
}

check_marks()
{
	grep -nHwE 'TO[D]O|FIX[M]E|X[X]X|HA[C]K' "${files[@]}" || true
}

# Everything is either found by a pattern of build or tests, or named by
# another file.
check_dead()
{
	local file name
	for file in "${files[@]}"; do
		name=${file##*/}
		case $file in
			Makefile | LICENSE | META.json | *.md | .[a-z]* | debian/* | pg_leader.control) continue ;;
			t/*.pl | bench/*.pl | src/*.c) continue ;;
			sql/pg_leader--*.sql | src/test/mutants/*.mutant) continue ;;
			src/test/stories/refused/*.txt | script/test_stand/scenarios/*.txt) continue ;;
			sql/*.sql)
				[ -f "expected/${name%.sql}.out" ] || echo "$file has no expected output"
				continue
				;;
			expected/*.out)
				name=$(sed -E 's/(_[0-9])?\.out$//' <<<"$name")
				[ -f "sql/$name.sql" ] || echo "$file has no input"
				continue
				;;
			t/lib/*.pm | bench/*.pm | script/*/*.pm) name=${name%.pm} ;;
		esac
		printf '%s\t%s\n' "$name" "$file"
	done >"$scratch/to_be_named"
	grep -v "	" "$scratch/to_be_named" || true

	# Who names whom, in one reading of all files.
	grep "	" "$scratch/to_be_named" | cut -f 1 | sort -u >"$scratch/names"
	grep -HowF -f "$scratch/names" -- "${files[@]}" | sort -u |
		awk -F '\t' '
			NR == FNR { if (NF == 2) wanted[$2] = $1; next }
			{
				colon = index($0, ":")
				names[substr($0, colon + 1)] = names[substr($0, colon + 1)] "\t" substr($0, 1, colon - 1)
			}
			END {
				for (file in wanted) {
					others = names[wanted[file]] "\t"
					at = index(others, "\t" file "\t")
					if (at)
						others = substr(others, 1, at) substr(others, at + length(file) + 2)
					if (others !~ /[^\t]/)
						print file " is mentioned nowhere"
				}
			}' "$scratch/to_be_named" -
}

run "layout of C and Perl" check_format
run "typedefs.list" check_typedefs
run "table of states" check_lifecycle_page
run "tables of findings" check_findings_page
run "ends of lines and files" check_text
run "width of lines" check_width
run "layers: includes of the extension" check_layers
run "layers: includes within failover/" check_layers failover
run "layers: includes within bin/" check_layers bin
run "layers: private headers of core and wire" check_private_includes
run "layers: includes of core and wire" check_core_includes
run "layers: includes of pg_leaderctl" check_program_includes
run "layers: no circle of includes" check_circles
run "layers: no circle of calls within bin/check/" check_call_circles
run "layers: symbols of core and wire" check_core_symbols
run "layers: pure rules without the server's headers" check_pure_rules
run "exports of the library" check_exports
run "imports of the library" check_imports
run "internals of PostgreSQL only in src/internals" check_internals
run "shellcheck" check_shell
run "yamllint" check_yaml
run "cppcheck" check_cppcheck
run "types of the applications that try drivers" check_drivers
run "banned functions" check_banned
run "no search in the words of findings" check_finding_words
run "hints are rows of the table of actions" script/dev/lint/hints.pl
run "a mutant for each rule, and all apply" check_mutants
run "a test in CI for each internal of PostgreSQL" check_tests_of_internals
run "map and subjects of the TAP tests" check_test_map
run "checks of views, notes and logs wait" script/dev/lint/waiting_assertions.pl
run "a test for each wait of pg_leaderctl" perl -It/lib -MPgLeader::Waits -e 'print PgLeader::Waits::gaps()'
run "one version" check_versions
run "no path of one machine" check_paths
run "no marks of unfinished work" check_marks
run "no dead files" check_dead

if [ "$failures" -gt 0 ]; then
	echo "lint: $failures failed"
	exit 1
fi
echo "lint ok"
