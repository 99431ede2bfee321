# environment.sh: what every script below this directory starts with (to source).
#
# Goes to the top of the source tree and remembers it as "top".  Gives
# PG_CONFIG a value.  Takes the job server out of MAKEFLAGS, which a make that
# the script starts cannot reach, and leaves the variables of the command line.
# shellcheck shell=bash

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$top" || exit 1

export PG_CONFIG="${PG_CONFIG:-pg_config}"

case ${MAKEFLAGS-} in
	*' -- '*) export MAKEFLAGS=" -- ${MAKEFLAGS#* -- }" ;;
	*) unset MAKEFLAGS ;;
esac
unset MFLAGS MAKELEVEL

heading()
{
	printf '\n== %s\n' "$*"
}

die()
{
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}

# check_may_install WHAT: ends the script if NO_INSTALL is set, and not 0.  Whatever installs
# packages, on this machine or into a directory, calls this first.
check_may_install()
{
	[ "${NO_INSTALL:-0}" = 0 ] || die "NO_INSTALL forbids the installation of $*"
}

# claim_prefix PREFIX MARK WHAT: for a script that installs WHAT into the directory PREFIX, and then makes the file
# MARK.  Ends the script if that has been done, or must not be.
claim_prefix()
{
	[ ! -e "$2" ] || exit 0
	[ ! -e "$1" ] || die "$1 exists, but is not a complete installation of $3; remove it"
	check_may_install "$3"
}

# check_count VALUE WHAT
check_count()
{
	case $1 in
		'' | *[!0-9]* | 0) die "\"$1\" is no number of $2" ;;
	esac
}

# The major version of the PostgreSQL that PG_CONFIG names.
pg_version()
{
	[[ $("$PG_CONFIG" --version) =~ ^PostgreSQL\ ([0-9]+) ]] || die "\"$PG_CONFIG\" names no version of PostgreSQL"
	echo "${BASH_REMATCH[1]}"
}

# Where this machine's apt gets Debian from, unless MIRROR says otherwise.
debian_mirror()
{
	local mirror
	# shellcheck disable=SC2016 # a field of apt's
	mirror=${MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' \
		"Codename: $(. /etc/os-release && echo "${VERSION_CODENAME-}")" | sed -n 1p)}
	[ -n "$mirror" ] || die "apt on this machine knows no mirror of Debian; say MIRROR=..."
	echo "$mirror"
}

# own_apt FOLDER ARGUMENT...: apt-get with the files of FOLDER/sources, and with FOLDER/preferences if that
# exists.  It keeps its lists and downloads in FOLDER and regards nothing as installed, so it needs no root.
own_apt()
{
	mkdir -p "$1/lists/partial" "$1/cache"
	apt-get -qq -o Dir::Etc::SourceList=/dev/null -o "Dir::Etc::SourceParts=$1/sources" \
		-o "Dir::Etc::Preferences=$1/preferences" -o Dir::State::Status=/dev/null -o Debug::NoLocking=1 \
		-o "Dir::State::Lists=$1/lists" -o "Dir::Cache=$1/cache" "${@:2}"
}

# use_compiler COMPILER MAKEFILE: makes the Makefile.global of a PostgreSQL that was built elsewhere name
# that compiler, and none of the warnings that it does not know.
use_compiler()
{
	local compiler=$1 makefile=$2 flag cflags
	sed -i -E -e "s|^CC\s*=.*|CC = $compiler|" -e "s|^CPP\s*=.*|CPP = $compiler -E|" "$makefile"
	read -ra cflags < <(sed -n 's/^CFLAGS = //p' "$makefile")
	for flag in "${cflags[@]}"; do
		if [[ $flag == -W* ]] && ! "$compiler" "$flag" -fsyntax-only -x c /dev/null 2>/dev/null; then
			sed -i "/^CFLAGS = /s/ $flag / /" "$makefile"
		fi
	done
}

# The files of the tree, without what is built.
tree_files()
{
	find . \( -path ./.git -o -path ./build -o -path './tmp_*' -o -path ./results -o -path ./log \) -prune \
		-o -type f ! -name '*.o' ! -name '*.so' ! -name '*.bc' ! -name '*.a' ! -path './src/*.d' \
		! -path ./src/exports.list ! -path ./src/bin/pg_leaderctl ! -path './regression.*' -printf '%P\n' | sort
}

# Where PostgreSQL's TAP test modules work, and write logs: below FOLDER.  Those
# of 15 read the first variable, later ones the others.
set_test_folders()
{
	export TESTDIR=$1 TESTDATADIR=$1/tmp_check TESTLOGDIR=$1/tmp_check/log
}

# Make the temporary installation, and put it into the environment of what
# follows.  Logs of tests go to tmp_check, which is emptied.
use_temporary_installation()
{
	script/dev/stage.sh build/stage
	# shellcheck source=/dev/null
	. build/stage/env
	set_test_folders "$top"
	rm -rf tmp_check
	mkdir -p tmp_check/log
}

# stage_other_commit TREE FOLDER: makes the temporary installation of another commit's tree.  Up to
# version 0.6, the makefiles leave NO_INSTALL to PGXS, which then installs nothing.
stage_other_commit()
{
	find "$1" -name Makefile -exec sed -i '1i override NO_INSTALL =' {} +
	"$1/script/dev/stage.sh" "$2"
}

# use_programs_of [ARCHIVE]: the same, but with the programs of the commit that with_commit.sh has
# put into that archive, if one is named.
use_programs_of()
{
	if [ -n "${1-}" ]; then
		rm -rf build/commit
		mkdir -p build/commit
		tar -C build/commit -xf "$1"
		stage_other_commit build/commit "$top/build/commit/build/stage"
	fi
	use_temporary_installation
	# shellcheck source=/dev/null
	[ -z "${1-}" ] || . build/commit/build/stage/env
}

# copy_tree FOLDER [PATH...]: the sources, and these paths below build.  Without paths, the shared
# build is brought up to date here and copied, so that no copy has to compile it.
copy_tree()
{
	local folder=$1 path
	shift
	if [ $# -eq 0 ]; then
		[ ! -w . ] || script/dev/build.sh || return
		set -- "$(script/dev/build.sh --folder)"
	fi

	# The POSIX format keeps the fractions of seconds, which make compares.  The lock is that of build.sh.
	{
		tree_files
		for path; do
			[ ! -e "$path" ] || echo "$path"
		done
	} | flock --shared "$([ -d "$1" ] && echo "$1" || echo .)" tar --format=posix --mode=u+w -T - -cf - |
		tar -C "$folder" --no-same-owner -xf -
}

# After sudo, the tree's owner must be able to build again.  A file with several links may
# belong to micromamba's cache too, and installed systems must keep their owners.
return_build_to_owner()
{
	[ "$(id -u)" -ne 0 ] || [ -O "$top" ] || [ ! -d "$top/build" ] ||
		find "$top/build" \( -path '*/build/chroot*' -o -path '*/build/containers' \) -prune \
			-o -uid 0 \( -type d -o -links 1 \) -exec chown -h --reference="$top" {} +
}

# The TAP tests among these that need root.
root_tests()
{
	grep -lE '^use PgLeader::(Stand|Systemd)\b' /dev/null "$@" || true
}

# longest_first FILE...: by the times of record_times.sh, so that no long test
# runs alone at the end.  A new file may be long, too.
longest_first()
{
	printf '%s\n' "$@" |
		awk 'NR == FNR { seconds[$2] = $1; next } NF { print ($1 in seconds ? seconds[$1] : 9999), $1 }' \
			script/dev/test/times.txt - |
		sort -s -k 1,1nr | cut -d ' ' -f 2
}

# Where servers under test keep their data: in memory if there is room, because
# on a shared disk one test's fsync can outlast another test's election timeout.
# TEST_DATA=folder overrides that.
test_data_folder()
{
	local needed_kb=$((3 * 1024 * 1024))
	if [ -n "${TEST_DATA-}" ]; then
		(cd "$TEST_DATA" && pwd)
	elif [ -w /dev/shm ] && [[ $(findmnt -n -o OPTIONS -T /dev/shm) != *noexec* ]] &&
		[ "$(df -k --output=avail /dev/shm | tail -n 1)" -ge "$needed_kb" ]; then
		echo /dev/shm
	else
		echo "${TMPDIR:-/tmp}"
	fi
}

# refuse_skips FILE: with NO_SKIP=1, fails if prove's output has a skipped test file.
refuse_skips()
{
	if [ -n "${NO_SKIP-}" ] && grep -E '\.\. skipped: ' "$1" >&2; then
		die "test files were skipped"
	fi
}

random_seed()
{
	echo $((RANDOM * 32768 + RANDOM + 1))
}

# works_below FOLDER PID.  A process that has ended, but was not yet waited for,
# has no working directory.
works_below()
{
	case $(readlink "/proc/$2/cwd") in
		"$1"/*) return 0 ;;
		*) return 1 ;;
	esac
}

# stop_servers FOLDER: those that tests have left running below it.  Stopped
# processes are continued first, or they could not end.
stop_servers()
{
	local pidfile pid tenths process
	for process in $(find /proc/[0-9]*/cwd -maxdepth 0 -lname "$1/*" 2>/dev/null | cut -d / -f 3); do
		kill -CONT "$process" || true
	done
	find "$1" -name postmaster.pid |
		while read -r pidfile; do
			pid=$(head -1 "$pidfile" 2>/dev/null) || continue
			works_below "$1" "$pid" || continue
			kill -QUIT "$pid" || continue
			for ((tenths = 0; tenths < 100; tenths++)); do
				works_below "$1" "$pid" || continue 2
				sleep 0.1
			done
			kill -KILL "$pid" || true
		done
}
