#!/bin/bash
# nodelaunch.sh [NODE_ID]
#
# Starts a node of the cluster that config/pg_leader.config (or the file that
# PGLD_CONFIG names) describes: a PostgreSQL server with pg_leader, on the host
# that has the node's address.  Without NODE_ID, the one node whose address this
# host has.
#
# At the node's first start its data directory is made, and the node is declared
# a member of a cluster that is being born.  Later starts take over what has
# changed in the configuration file, and leave alone what you have edited.
#
# With FAILOVER=on all nodes have one database: node 0 makes it, the others copy it
# from a node that runs.
set -euo pipefail
. "$(dirname "$0")/lib/server.sh"

# Launcher, receiver, ticker, sender, hook runner; with FAILOVER=on, one more.
count_workers()
{
	[ "$FAILOVER" = on ] && echo 6 || echo 5
}

# can_bind PROTOCOL ADDRESS PORT: nothing, or why not ("away": no address of
# this host; "used").
can_bind()
{
	perl -MIO::Socket::INET -e '
		my ($protocol, $address, $port) = @ARGV;
		exit if IO::Socket::INET->new(Proto => $protocol,
			LocalAddr => $address, LocalPort => $port,
			$protocol eq "tcp" ? (Listen => 1, ReuseAddr => 1) : ());
		print $!{EADDRNOTAVAIL} ? "away" : $!{EADDRINUSE} ? "used" : $!;' "$@"
}

has_address()
{
	[ -z "$(can_bind udp "$1" 0)" ]
}

# Whether all nodes have addresses of this host.
is_on_one_host()
{
	local address
	for address in "${node_address[@]}"; do
		has_address "$address" || return 1
	done
}

# The one node that can only be meant.
find_node()
{
	local candidate found=()
	for ((candidate = 0; candidate < N_NODES; candidate++)); do
		! has_address "${node_address[candidate]}" || found+=("$candidate")
	done
	case ${#found[@]} in
		0) die "this host has no address of IPv4_CLUSTER ($IPv4_CLUSTER)" ;;
		1) id=${found[0]} ;;
		*) die "specify a node: this host has the addresses of nodes ${found[*]}" ;;
	esac
}

check_port()
{
	local reason
	reason=$(can_bind "$@")
	case $reason in
		'') ;;
		away) die "$2, the address of node $id, is not an address of this host" ;;
		used) die "${1^^} port $3 of $2, which node $id needs, is in use" ;;
		*) die "${1^^} port $3 of $2, which node $id needs, cannot be used: $reason" ;;
	esac
}

# A secret that each host made for itself would be none.
check_secret()
{
	local other others=()
	[ -e "$PGLD_SECRET_FILE" ] && return 0
	is_on_one_host && return 0
	for other in "${node_address[@]}"; do
		case " $address ${others[*]} " in
			*" $other "*) ;;
			*) others+=("$other") ;;
		esac
	done
	cat >&2 <<-END_OF_TEXT
		nodelaunch.sh: secret file "$PGLD_SECRET_FILE" does not exist
		Every host of the cluster needs the same one.  Make it once:
		    install -D -m 0600 -o $server_user /dev/null $(printf '%q' "$PGLD_SECRET_FILE")
		    head -c 32 /dev/urandom | base64 > $(printf '%q' "$PGLD_SECRET_FILE")
		and copy it, to the same place with the same owner and mode, to: ${others[*]}
	END_OF_TEXT
	exit 1
}

# quoted VALUE: as in postgresql.conf.
quoted()
{
	local value=${1//\\/\\\\}
	printf "'%s'" "${value//\'/\'\'}"
}

settings()
{
	cat <<-END_OF_TEXT
		# Settings of node $id of pg_leader, made from
		#     $(readlink -f "$config_file")
		# by nodelaunch.sh, again at each start.  Once you have edited this file, it is
		# left alone.

		listen_addresses = '$address'
		port = ${server_port[id]}
		unix_socket_directories = $(quoted "$(socket_directory "$id")")
		cluster_name = 'node $id'

		shared_preload_libraries = 'pg_leader'
		pg_leader.node_id = $id
		pg_leader.cluster = '$IPv4_CLUSTER'
		pg_leader.secret_file = $(quoted "$PGLD_SECRET_FILE")
		pg_leader.state_directory = $(quoted "$(state_directory "$id")")
		pg_leader.heartbeat_interval = ${PGLD_HEARTBEAT_INTERVAL}ms
		pg_leader.election_timeout_min = ${PGLD_ELECTION_TIMEOUT_MIN}ms
		pg_leader.election_timeout_max = ${PGLD_ELECTION_TIMEOUT_MAX}ms
	END_OF_TEXT
	# room for all to stream, and to be copied to, which takes two
	[ "$FAILOVER" = off ] || cat <<-END_OF_TEXT
		pg_leader.failover = on
		wal_log_hints = on
		max_wal_senders = $((N_NODES > 3 ? 3 * N_NODES : 10))
		primary_conninfo = 'user=$standby_role passfile=$standby_password_file'
	END_OF_TEXT
	[ -z "$PGLD_ON_LEADER_CHANGE" ] ||
		echo "pg_leader.on_leader_change = $(quoted "$PGLD_ON_LEADER_CHANGE")"
	[ "$ENABLE_LOG" = off ] || cat <<-END_OF_TEXT
		pg_leader.enable_log = $ENABLE_LOG
		pg_leader.log_file = $(quoted "$(algorithm_log "$id")")
	END_OF_TEXT
}

# write_file FILE: standard input, as the server's user, all of it or nothing.
write_file()
{
	local error
	# shellcheck disable=SC2016 # for the inner shell
	error=$("${as_server_user[@]}" bash -c 'umask 077 && cat >"$1.new" && mv "$1.new" "$1"' - "$1" 2>&1) ||
		die "could not write file \"$1\": $(reason "$error")"
}

# The last line of a file of ours is the checksum of all before it.
is_edited()
{
	local last
	last=$(tail -n 1 "$1")
	[ "$last" != "# checksum $(head -n -1 "$1" | sha256sum | cut -d ' ' -f 1)" ]
}

write_settings()
{
	local file=$1/pg_leader.conf text
	if [ -f "$file" ] && is_edited "$file"; then
		echo "node $id: $file was edited, and is left as it is"
		return
	fi
	text=$(settings)
	{
		printf '%s\n' "$text"
		echo "# checksum $(printf '%s\n' "$text" | sha256sum | cut -d ' ' -f 1)"
	} | write_file "$file"
}

# What the watcher may do: what pg_leaderctl needs to look, which is less than a
# member of pg_monitor may.
watcher_rights()
{
	cat <<-END_OF_SQL
		GRANT EXECUTE ON FUNCTION pg_leader_get_status(), pg_leader_get_peers(), pg_leader_get_history() TO $watch_role;
		GRANT SELECT ON pg_leader_status, pg_leader_peers, pg_leader_history TO $watch_role;
	END_OF_SQL
}

# Extension and roles, before any server runs: a primary's commits wait for
# standbys, and these cannot log in before the commit.
fill_replicated_database()
{
	local new=$1 output

	write_file "$new/$standby_password_file" <<<"*:*:*:$standby_role:$(password_of "$standby_role")"
	output=$({
		echo "CREATE EXTENSION pg_leader;"
		echo "CREATE ROLE $watch_role LOGIN PASSWORD '$(watch_password)';"
		echo "CREATE ROLE $standby_role LOGIN REPLICATION PASSWORD '$(password_of "$standby_role")';"
		watcher_rights
	} | "${as_server_user[@]}" postgres --single -D "$new" -c exit_on_error=true -c lc_messages=C postgres 2>&1) || {
		rm -rf "$new"
		die "could not create data directory \"$data\":" \
			"$(grep -E -m 1 '(ERROR|FATAL|PANIC): ' <<<"$output" || tail -n 1 <<<"$output")"
	}
}

# make_database DIRECTORY: a new one.
make_database()
{
	local new=$1 output other
	output=$("${as_server_user[@]}" initdb -D "$new" -U postgres \
		--auth-local=trust --auth-host=scram-sha-256 --no-instructions 2>&1 >/dev/null) || {
		rm -rf "$new"
		die "could not create data directory \"$data\": ${output%%$'\n'*}"
	}
	[ "$FAILOVER" = off ] || fill_replicated_database "$new"

	{
		cat "$new/postgresql.conf"
		cat <<-END_OF_TEXT

			# Added by nodelaunch.sh: the workers of pg_leader, besides those that there are
			# by default, and all that follows from the cluster's configuration file.
			max_worker_processes = $((8 + $(count_workers)))
			include = 'pg_leader.conf'
		END_OF_TEXT
	} | write_file "$new/postgresql.conf"
	{
		cat "$new/pg_hba.conf"
		echo
		echo "# Added by nodelaunch.sh: script/watchpsql.sh from the hosts of the cluster."
		printf '%s\n' "${node_address[@]}" | sort -u |
			while read -r other; do
				echo "host    postgres        $watch_role    $other/32    scram-sha-256"
				[ "$FAILOVER" = off ] ||
					echo "host    replication     $standby_role  $other/32    scram-sha-256"
			done
	} | write_file "$new/pg_hba.conf"
}

# copy_from read-write | any: the first of the others that is so; output says why not.
copy_from()
{
	output=$(PGPASSWORD=$(password_of "$standby_role") LC_ALL=C "${as_server_user[@]}" \
		pg_basebackup -w -c fast -D "$new" \
		-d "host=$hosts port=$ports user=$standby_role target_session_attrs=$1 connect_timeout=2 \
			tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1 keepalives_count=3" 2>&1)
}

# copy_database DIRECTORY: from the primary.  A node that is new takes any node's,
# as there is no primary before the first election; one that is not may lack what it
# has confirmed.  Fails if there is none to copy yet, and this node is to make it.
copy_database()
{
	local new=$1 other hosts='' ports='' output='' end=$((SECONDS + 30))

	for ((other = 0; other < N_NODES; other++)); do
		[ "$other" -ne "$id" ] || continue
		hosts+="${hosts:+,}${node_address[other]}"
		ports+="${ports:+,}${server_port[other]}"
	done
	[ -n "$hosts" ] || return 1
	until copy_from read-write || { [ ! -e "$state/state" ] && copy_from any; }; do
		# they may be about to elect one
		if [[ $output != *read-only* ]] || ((SECONDS >= end)); then
			explain_missing_copy
			return 1
		fi
		sleep 0.2
	done
	rm -f "$new/pg_leader.conf" # the other node's
}

# Returns if there is nothing wrong.
explain_missing_copy()
{
	local answer
	# In any language, two blanks follow the severity of a server's message.
	answer=$(sed -n '/^\(DETAIL\|HINT\|CONTEXT\|NOTICE\|WARNING\):/d; s/.*:  //p' <<<"$output" | tail -n 1)
	[ -n "$answer" ] || [[ $output = *'connection to server'* ]] || answer=$(reason "$output")
	[ -n "$answer" ] || [ "$id" -ne 0 ] || [ -e "$state/state" ] || return 0

	rm -rf "$new"
	[ -z "$answer" ] || die "node $id could not copy the database of another node: $answer"
	[ ! -e "$state/state" ] ||
		die "node $id has lost its data, and there is no primary to clone: start the other nodes first"
	die "node $id has no data yet, and no running node to clone:" \
		"start node 0 first, which creates the database (on ${node_address[0]}: script/nodelaunch.sh 0)"
}

# Made beside its place and moved there, so that there is a whole one or none.
make_data_directory()
{
	local new=$data.new
	rm -rf "$new"
	make_private_directory "$new"
	if [ "$FAILOVER" = off ] || ! copy_database "$new"; then
		make_database "$new"
	fi
	write_file "$new/pg_leader.first_start" <<<"This node has not been started yet."

	mv -T "$new" "$data"
}

# From the log's offset on: what kept the server from starting.  The severities may be
# translated, and then it is the last three messages.
reason_of_failure()
{
	local lines line text=''
	lines=$(tail -c "+$(($1 + 1))" "$log" | grep -a ':  ') || return 0
	while read -r line; do
		text+=${text:+; }${line#*:  }
	done < <(grep -a -m 1 -E '(FATAL|PANIC|ERROR):  ' <<<"$lines" || tail -n 3 <<<"$lines")
	echo "$text"
}

start_server()
{
	local offset options=() reason
	offset=$(stat -c %s "$log")

	# A state file that is there, of a node whose data directory was recreated,
	# has the vote that counts.
	if [ -f "$data/pg_leader.first_start" ] && [ ! -e "$state/state" ]; then
		options=(-o "-c pg_leader.initial_state=new")
	fi
	"${as_server_user[@]}" pg_ctl -s -w -D "$data" -l "$log" "${options[@]}" start >/dev/null 2>&1 9>&- || {
		reason=$(reason_of_failure "$offset")
		die "node $id could not start${reason:+: $reason}; its log is $log"
	}
}

# A standby has what it needs from its primary.
finish_first_start()
{
	[ -f "$data/pg_leader.first_start" ] || return 0
	if [ "$FAILOVER" = off ] && [ "$(socket_psql "$id" -c 'SELECT pg_is_in_recovery()')" = f ]; then
		socket_psql "$id" <<-END_OF_SQL
			SET client_min_messages = warning;
			CREATE EXTENSION IF NOT EXISTS pg_leader;
			SELECT NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '$watch_role') AS missing \gset
			\if :missing
			CREATE ROLE $watch_role LOGIN PASSWORD '$(watch_password)';
			\endif
			$(watcher_rights)
		END_OF_SQL
	fi
	rm -f "$data/pg_leader.first_start"
}

if [ $# -gt 1 ] || [ "${1-}" = --help ] || [ "${1-}" = -h ]; then
	echo "usage: nodelaunch.sh [NODE_ID]"
	[ $# -eq 1 ] || exit 2
	exit 0
fi
read_config
find_programs
find_server_user
need perl perl-base

id=${1-}
[ -n "$id" ] || find_node
check_node_id "$id"
address=${node_address[id]}
data=$(data_directory "$id")
state=$(state_directory "$id")
log=$(server_log "$id")

pid=$(postmaster_pid "$id")
[ -z "$pid" ] || die "node $id is already running (process $pid)"
check_port udp "$address" "${election_port[id]}"
check_port tcp "$address" "${server_port[id]}"
if [ -f "$data/PG_VERSION" ] && ! grep -q "^[[:blank:]]*include.*pg_leader\.conf" "$data/postgresql.conf"; then
	die "data directory \"$data\" was not made by nodelaunch.sh:" \
		"add the line \"include = 'pg_leader.conf'\" to its postgresql.conf"
fi
if [ -d "$data" ] && [ ! -f "$data/PG_VERSION" ] && [ -n "$(ls -A "$data")" ]; then
	die "directory \"$data\" is neither a data directory nor empty"
fi
if [ "$FAILOVER" = on ] && [ -f "$data/PG_VERSION" ] && [ ! -f "$data/$standby_password_file" ]; then
	die "data directory \"$data\" was made with FAILOVER=off, so it is not a copy of the cluster's database:" \
		"move it away, or set FAILOVER to off"
fi
check_secret
cd /

make_common_files
make_private_directory "$(socket_directory "$id")"
exec 9<"$(socket_directory "$id")"
flock -n 9 || die "node $id is being started by another process"
make_private_directory "$state"
make_private_file "$log"
[ "$ENABLE_LOG" = off ] || make_private_file "$(algorithm_log "$id")"

if [ ! -f "$data/PG_VERSION" ]; then
	make_data_directory
fi
write_settings "$data"
start_server
finish_first_start

cat <<END
node $id runs on $address, process $(postmaster_pid "$id")
    connect:  psql -h $(printf '%q' "$(socket_directory "$id")") -p ${server_port[id]} -U postgres
    log:      $log
    stop:     ${as_server_user[0]:+runuser -u $server_user -- }$(command -v pg_ctl) -D $(printf '%q' "$data") stop
END
