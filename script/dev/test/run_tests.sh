#!/bin/bash
# run_tests.sh regress 'NAME...' | tap FILE...
#
# Runs regression or TAP tests on a temporary installation, as an ordinary user.
# Logs go to tmp_check: log, regress/regression.diffs.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

# A UDP port for pg_leader that nobody uses, below those that the kernel hands
# out by itself.
free_udp_port()
{
	perl -MIO::Socket::INET -e '
		for (1 .. 1000)
		{
			my $port = 10200 + int(rand(22000));
			next unless IO::Socket::INET->new(Proto => "udp",
				LocalAddr => "127.0.0.1", LocalPort => $port);
			print $port;
			exit;
		}
		die "no free UDP port\n";'
}

# Once more at the end, which may be all that is kept of a long run's output.
show_failed_checks()
{
	local name
	sed -nE 's!^t/([^ ]+)\.pl +\(Wstat: .*!\1!p' tmp_check/log/prove.out |
		while read -r name; do
			heading "t/$name.pl"
			awk '/#   Failed test/ && ++failed <= 3 { left = 20 }
				!/^(\[[^ ]* )?#( |$)/ { left = 0 }
				left-- > 0 || /# died: /' "tmp_check/log/regress_log_${name##*/}" || true
		done | cut -c 1-300
}

run_regress()
{
	mkdir tmp_check/regress
	echo "pg_leader.cluster = '127.0.0.1:$(free_udp_port)'" >tmp_check/regress/port.conf
	# shellcheck disable=SC2086 # the names are words
	"$PG_REGRESS" --inputdir=. --outputdir=tmp_check/regress --bindir="$STAGE_BINDIR" \
		--temp-instance=tmp_check/regress/instance --no-locale --encoding=UTF8 \
		--temp-config=regress.conf --temp-config=tmp_check/regress/port.conf $1
}

remove_data()
{
	trap '' INT TERM HUP
	stop_servers "$data" || true
	if [ -n "${PG_TEST_NOCLEAN-}" ]; then
		echo "The data directories are kept in $data."
	else
		rm -rf "$data"
	fi
}

run_tap()
{
	local place jobs=3
	place=$(test_data_folder)
	data=$(mktemp -d "$place/pg_leader-data.XXXXXX")
	trap remove_data EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	mkdir "$data/tmp_check"
	ln -s "$top/tmp_check/log" "$data/tmp_check/log"
	set_test_folders "$data"

	# Each promotion and each rewind copies whole segments.
	export PG_LEADER_WAL_SEGMENT_MB=1

	# The tests mostly wait, so a disk limits their number sooner than the processors.
	[ "$(stat -f -c %T "$data")" != tmpfs ] || jobs=$(($(nproc) > 2 ? 8 : 3 * $(nproc)))

	# shellcheck disable=SC2086 # options are words
	HARNESS_PERL_SWITCHES=-MPgLeader::Failure \
		prove -I "$PG_TEST_PERL" -I t/lib -I "$PWD/script/test_stand/lib" \
			--timer -j $((jobs < $# ? jobs : $#)) ${PROVE_FLAGS-} "$@" |
		tee tmp_check/log/prove.out || {
		show_failed_checks
		exit 1
	}
	refuse_skips tmp_check/log/prove.out
}

[[ $# -ge 2 && $1 =~ ^(regress|tap)$ ]] || die "usage: run_tests.sh regress 'NAME...' | tap FILE..."
use_temporary_installation
"$STAGE_BINDIR/postgres" --version
"run_$1" "${@:2}"
