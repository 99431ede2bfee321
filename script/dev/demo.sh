#!/bin/bash
# demo.sh: three servers of one replicated database.  A client inserts rows, the
# primary is killed, another server accepts the writes, and the old primary comes
# back as a standby.  Ends with status 0 only if all of that happened, and no row
# that the client was told to be committed is lost.
#
# Everything lies in one temporary folder that goes away at the end.  With
# KEEP=1 in the environment the servers run on.
set -euo pipefail
. "$(dirname "$0")/environment.sh"

if [ "$(id -u)" -eq 0 ] || [ ! -w . ]; then
	exec script/dev/test/as_test_user.sh script/dev/demo.sh
fi

nodes=(0 1 2)
batch=200 # rows that the client inserts before the crash, and again after it
client_options="target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=5000 \
keepalives_idle=2 keepalives_interval=1 keepalives_count=3"
unset PGDATA PGDATABASE PGHOST PGHOSTADDR PGOPTIONS PGPASSFILE PGPORT PGSERVICE PGUSER

folder=$(mktemp -d "${TMPDIR:-/tmp}/pg_leader-demo.XXXXXX")
kept=
writer=
setups=()

clean_up()
{
	local status=$? node
	trap '' INT TERM HUP
	[ -z "$writer" ] || kill "$writer" 2>/dev/null || true
	[ ${#setups[@]} -eq 0 ] || kill "${setups[@]}" 2>/dev/null || true
	[ ${#setups[@]} -eq 0 ] || wait "${setups[@]}" || true
	[ -z "$kept" ] || exit "$status"
	for node in "${nodes[@]}"; do
		if [ "$status" -ne 0 ] && [ -f "$folder/node$node.pg_leader/server.log" ]; then
			printf '\nlast lines of the log of node %d:\n' "$node" >&2
			tail -n 15 "$folder/node$node.pg_leader/server.log" >&2
		fi
		stop_node "$node" immediate || true
	done
	rm -rf "$folder"
	exit "$status"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# sql NODE COMMAND...
sql()
{
	local node=$1
	shift
	"$STAGE_BINDIR/psql" -XAtq -F ' ' -v ON_ERROR_STOP=1 -d postgres \
		-h "$folder" -p "${ports[node]}" "$@"
}

# wait_until WHAT COMMAND...
wait_until()
{
	local what=$1 give_up=$((SECONDS + 60))
	shift
	until "$@" 2>/dev/null; do
		[ "$SECONDS" -lt "$give_up" ] || die "waited in vain for $what"
		sleep 0.05
	done
}

# set_up_node NODE: starts "pg_leaderctl setup" in the background.  It waits for those of the other nodes.
set_up_node()
{
	local options=(-D "node$1" "--address=127.0.0.1:${ports[$1]}")
	echo "   pg_leaderctl setup --nodes=\$NODES --secret-file=secret ${options[*]}"
	env -C "$folder" "$STAGE_BINDIR/pg_leaderctl" setup -q "--nodes=$node_list" --secret-file=secret "${options[@]}" \
		--set=unix_socket_directories="$folder" &
	setups+=("$!")
}

start_node()
{
	"$STAGE_BINDIR/pg_ctl" -s -w -D "$folder/node$1" -l "$folder/node$1.pg_leader/server.log" start
}

# stop_node NODE MODE
stop_node()
{
	[ -f "$folder/node$1/postmaster.pid" ] || return 0
	"$STAGE_BINDIR/pg_ctl" -s -w -D "$folder/node$1" -m "$2" stop
}

# show_status NODE...: a table, a line for each node as that node sees it.
show_status()
{
	local node row format='   %-5s %-10s %5s %7s  %-10s %-13s %s\n'
	# shellcheck disable=SC2059 # the format is ours
	printf "$format" node role term leader database 'streams from' why
	for node; do
		mapfile -t row < <(sql "$node" -F $'\n' -c "
			SELECT node_id, role, term, coalesce(leader_id::text, '-'),
				database_role, coalesce(streams_from::text, '-'), reason
			FROM pg_leader_status")
		# shellcheck disable=SC2059
		printf "$format" "${row[@]}"
	done
}

# is_replicated NODE...: one of them is the primary, and all others follow it.
# Sets primary and term.
is_replicated()
{
	local node row rows=()
	primary=
	for node; do
		row=$(sql "$node" -c \
			"SELECT database_role, term, coalesce(streams_from, node_id) FROM pg_leader_status") || return 1
		rows+=("$row")
		[ "${row%% *}" != primary ] || primary=$node term=$(cut -d ' ' -f 2 <<<"$row")
	done
	[ -n "$primary" ] || return 1
	for row in "${rows[@]}"; do
		[ "${row#* }" = "$term $primary" ] || return 1
	done
}

# acknowledged NODE...: how many rows the client was told to be committed, by these.
acknowledged()
{
	local node count=0
	for node; do
		count=$((count + $(grep -c " ${ports[node]} " "$folder/acknowledged" || true)))
	done
	echo "$count"
}

# has_written COUNT NODE...
has_written()
{
	[ "$(acknowledged "${@:2}")" -ge "$1" ]
}

# missing_rows NODE: acknowledged ones that it does not have.
missing_rows()
{
	sql "$1" -c 'SELECT id FROM written' | LC_ALL=C sort >"$folder/there"
	cut -d ' ' -f 1 "$folder/acknowledged" | LC_ALL=C sort | LC_ALL=C comm -23 - "$folder/there" | wc -l
}

# longest_gap SINCE: in ms, from the last row before that time on.
longest_gap()
{
	awk -v since="$1" '
		$3 > since && last != "" && $3 - last > longest { longest = $3 - last }
		{ last = $3 }
		END { printf "%.0f", longest * 1000 }' "$folder/acknowledged"
}

# Prints three TCP ports of 127.0.0.1, below those that the kernel hands out by itself.  The next
# port after each is free for UDP.
free_ports()
{
	perl -MIO::Socket::INET -e '
		my @sockets;
		while (@sockets < 3)
		{
			my $port = 10200 + int rand 22000;
			my $socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => $port, Listen => 1);
			push @sockets, $socket if $socket &&
				IO::Socket::INET->new(Proto => "udp", LocalAddr => "127.0.0.1", LocalPort => $port + 1);
		}
		print join(" ", map { $_->sockport } @sockets), "\n";'
}

random_word()
{
	perl -e 'open my $random, "<", "/dev/urandom" or die $!;
		read $random, my $bytes, 32; print unpack("H*", $bytes), "\n";'
}

write_stop_script()
{
	cat >"$folder/stop.sh" <<-END
		#!/bin/bash
		# Stops the three servers of pg_leader's demo and removes this folder.
		cd /
		[ "\$(id -u)" -ne 0 ] || exec setpriv --reuid=$(id -u) --regid=$(id -g) --clear-groups "$folder/stop.sh"
		for node in ${nodes[*]}; do
			"$STAGE_BINDIR/pg_ctl" -s -w -D "$folder/node\$node" -m fast stop &
		done
		wait
		rm -rf "$folder"
	END
	chmod 755 "$folder/stop.sh"
}

heading "Build, and a temporary installation"
script/dev/stage.sh "$folder/stage"
"${CC:-cc}" -o "$folder/writer" -I"$("$PG_CONFIG" --includedir)" t/programs/appender.c \
	-L"$("$PG_CONFIG" --libdir)" -lpq
# shellcheck source=/dev/null
. "$folder/stage/env"
echo "   $("$STAGE_BINDIR/postgres" --version) with pg_leader"

heading "Three servers on 127.0.0.1, with one command each"
read -ra ports < <(free_ports)
echo "   in $folder"
(umask 077 && random_word >"$folder/secret")
node_list=$(IFS=, && echo "${ports[*]/#/127.0.0.1:}")
echo "   NODES=$node_list"
for node in "${nodes[@]}"; do
	set_up_node "$node"
done
for process in "${setups[@]}"; do
	wait "$process" || die "the setup of a node has failed"
done
setups=()

heading "One is the primary, and the others follow it"
any_server="host=127.0.0.1,127.0.0.1,127.0.0.1 port=$(IFS=, && echo "${ports[*]}")"
any_server+=" user=app dbname=postgres $client_options"
PGPASSWORD=$(random_word)
export PGPASSWORD
prepare_database()
{
	is_replicated "${nodes[@]}" && sql "$primary" <<-END
		SELECT to_regclass('written') IS NULL AS is_missing \\gset
		\\if :is_missing
		BEGIN;
		CREATE ROLE app LOGIN PASSWORD '$PGPASSWORD';
		CREATE TABLE written (id bigint);
		GRANT ALL ON written TO app;
		COMMIT;
		\\endif
	END
}
wait_until "a primary" prepare_database
wait_until "standbys that follow it" is_replicated "${nodes[@]}"
show_status "${nodes[@]}"

heading "A client inserts a row after the other"
echo "   $any_server"
"$folder/writer" --rows "$any_server" >"$folder/acknowledged" 2>"$folder/refused" &
writer=$!
wait_until "$batch rows" has_written "$batch" "${nodes[@]}"
wait_until "standbys that follow" is_replicated "${nodes[@]}"
old_primary=$primary
old_term=$term
echo "   $(acknowledged "${nodes[@]}") rows acknowledged by now"

survivors=()
for node in "${nodes[@]}"; do
	[ "$node" -eq "$old_primary" ] || survivors+=("$node")
done
pid=$(head -n 1 "$folder/node$old_primary/postmaster.pid")

heading "SIGKILL for the postmaster of the primary, node $old_primary (process $pid)"
before=$(acknowledged "${survivors[@]}")
killed_at=$(date +%s.%N)
kill -KILL "$pid"
wait_until "another primary to take $batch rows" has_written $((before + batch)) "${survivors[@]}"
kill "$writer"
wait "$writer" || die "the client failed: $(tail -n 1 "$folder/refused")"
writer=
wait_until "the other standby to follow" is_replicated "${survivors[@]}"
new_primary=$primary
new_term=$term
[ "$new_term" -gt "$old_term" ] || die "term $new_term does not follow term $old_term"
show_status "${survivors[@]}"
gap_ms=$(longest_gap "$killed_at")
count=$(acknowledged "${nodes[@]}")
lost=$(missing_rows "$new_primary")
echo "   no row was acknowledged for $gap_ms ms"
echo "   of $count acknowledged rows, node $new_primary lacks $lost"
[ "$lost" -eq 0 ] || die "$lost acknowledged rows are lost"

heading "Node $old_primary comes back as a standby"
is_gone()
{
	[ -z "$(find /proc -maxdepth 2 -name cwd -lname "$folder/node$1" 2>/dev/null)" ]
}
wait_until "the end of its processes" is_gone "$old_primary"
# until init collects the postmaster, a new one would take it for alive
rm -f "$folder/node$old_primary/postmaster.pid" "$folder/.s.PGSQL.${ports[old_primary]}.lock"
start_node "$old_primary"
wait_until "node $old_primary to follow" is_replicated "${nodes[@]}"
has_all_rows()
{
	[ "$(missing_rows "$1")" -eq 0 ]
}
wait_until "node $old_primary to have all rows" has_all_rows "$old_primary"
show_status "${nodes[@]}"

if [ "${KEEP:-0}" != 0 ] && [ -n "${KEEP-}" ]; then
	write_stop_script
	kept=yes
	heading "The servers run on, and admit user $(id -un)"
	for node in "${nodes[@]}"; do
		echo "   connect to node $node:  psql -h $folder -p ${ports[node]} -d postgres"
	done
	echo "   to the primary:     psql 'host=$folder,$folder,$folder" \
		"port=$(IFS=, && echo "${ports[*]}") dbname=postgres $client_options'"
	echo "   log of a node:      $folder/node0.pg_leader/server.log"
	echo "   stop and remove:    $folder/stop.sh"
else
	heading "Stop, and remove the folder"
	stopping=()
	for node in "${nodes[@]}"; do
		stop_node "$node" fast & # at once, so that none takes over from another
		stopping+=("$!")
	done
	for process in "${stopping[@]}"; do
		wait "$process" || die "a server does not stop"
	done
	echo "   stopped"
fi

echo
echo "demo ok: primary $old_primary (term $old_term) crashed," \
	"primary $new_primary (term $new_term) writable after $gap_ms ms, $count rows acknowledged, 0 lost"
