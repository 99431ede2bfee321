#!/bin/bash
# package_life.sh: what check_deb.sh runs in a Debian that has PostgreSQL, but not
# pg_leader: installs /packages/old.deb, sets up a cluster of three as
# docs/other/election_only.md says, upgrades to new.deb under it, removes it, and looks
# for what is left.
set -Eeuo pipefail
cd /
export DEBIAN_FRONTEND=noninteractive

version=$(ls /usr/lib/postgresql)
package=$(dpkg-deb --field /packages/new.deb Package)
installed=/usr/share/pg_leader
sockets=/var/run/postgresql
servers="host=$sockets,$sockets,$sockets port=5440,5441,5442 dbname=postgres"
nodes=(0 1 2)

step()
{
	printf '== %s\n' "$*"
}

fail()
{
	printf 'FAILED: %s\n' "$*"
	tail -n 20 /var/log/postgresql/*.log
	exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

as_postgres()
{
	runuser -u postgres -- "$@"
}

restart()
{
	systemctl restart "postgresql@$version-node$1"
}

# until_agreed ARGUMENT...: asks until all of them agree, and shows it.
until_agreed()
{
	as_postgres pg_leaderctl wait --timeout=60 "$@"
	until as_postgres pg_leaderctl status "$@" >/tmp/status 2>&1; do
		sleep 0.2
	done
	cat /tmp/status
}

leader_id()
{
	as_postgres psql -XAtq -p 5440 -c "SELECT pg_leader_leader_id() FROM pg_leader_wait('60 s')"
}

files()
{
	find / -xdev \( -path /proc -o -path /sys -o -path /dev -o -path /run -o -path /tmp \
		-o -path /var/lib/dpkg -o -path /var/log -o -path /var/cache \) -prune -o -print | sort
}

for program in gcc cc clang make; do
	! command -v "$program" || fail "there is a compiler"
done

step "three servers of PostgreSQL $version, made by pg_createcluster"
for node in "${nodes[@]}"; do
	pg_createcluster --port "$((5440 + node))" "$version" "node$node" >/dev/null
	systemctl start "postgresql@$version-node$node"
done
files >/tmp/before

step "the package is installed; servers run on"
dpkg -i /packages/old.deb >/dev/null

step "the links of the installed manual lead to files"
links=$(grep -roP --include='*.md' '\]\(\K[^):#]+(?=[)#])' "/usr/share/doc/$package")
while IFS=: read -r page target; do
	[ -e "${page%/*}/$target" ] || fail "$page links to $target, which is not installed"
done <<<"$links"

step "they become a cluster"
install -m 0600 -o postgres /dev/null /etc/postgresql/pg_leader.secret
head -c 32 /dev/urandom | base64 >/etc/postgresql/pg_leader.secret
for node in "${nodes[@]}"; do
	hook="$installed/script/hooks/proxy_target.sh haproxy /var/lib/postgresql/leader$node.cfg true"
	cat >"/etc/postgresql/$version/node$node/conf.d/pg_leader.conf" <<-END_OF_TEXT
		shared_preload_libraries = 'pg_leader'
		pg_leader.node_id = $node
		pg_leader.cluster = '127.0.0.1:7400, 127.0.0.1:7401, 127.0.0.1:7402'
		pg_leader.secret_file = '/etc/postgresql/pg_leader.secret'
		pg_leader.initial_state = 'new'
		pg_leader.enable_log = on
		pg_leader.log_file = '/var/log/postgresql/node$node.events'
		pg_leader.on_leader_change = '$hook'
	END_OF_TEXT
	restart "$node"
done
for node in "${nodes[@]}"; do
	as_postgres psql -Xq -p "$((5440 + node))" -c 'CREATE EXTENSION pg_leader'
done
until_agreed "$servers"

step "leadership is handed over, and the hook that came with the package hears of it"
target=$((($(leader_id) + 1) % 3))
as_postgres pg_leaderctl transfer "$target" --timeout=30 "$servers"
for node in "${nodes[@]}"; do
	until grep -qs "server node$target " "/var/lib/postgresql/leader$node.cfg"; do
		sleep 0.1
	done
done
cat "/var/lib/postgresql/leader0.cfg"

step "the timeline, drawn by the package's script"
"$installed/script/timeline.sh" /var/log/postgresql/node?.events | grep -A 4 '^term'

step "the manual"
zcat /usr/share/man/man1/pg_leaderctl.1.gz | sed -n '/^.SH NAME/{n;p;}'
readlink -e /usr/share/man/man1/pg_leaderctl.1.gz /usr/bin/pg_leaderctl

step "the package is upgraded under the running cluster, then the servers, one by one"
term=$(as_postgres psql -XAtq -p 5440 -c 'SELECT pg_leader_term()')
dpkg -i /packages/new.deb >/dev/null
[ "$(as_postgres psql -XAtq -p 5440 -c 'SELECT pg_leader_term()')" = "$term" ] ||
	fail "the upgrade disturbed the cluster"
for node in "${nodes[@]}"; do
	restart "$node"
	as_postgres pg_leaderctl wait --timeout=60 "$servers"
done
until_agreed "$servers"

step "another cluster of three, by the launch script"
cat >/etc/postgresql/nodes.config <<-'END_OF_TEXT'
	N_NODES=3
	IPv4_CLUSTER="127.0.0.1:7410, 127.0.0.1:7411, 127.0.0.1:7412"
	PGLD_PORT_START=5450
	PGLD_DB_PATHNAME_PREFIX="/var/lib/postgresql/pg_leader/node"
END_OF_TEXT
export PGLD_CONFIG=/etc/postgresql/nodes.config
for node in "${nodes[@]}"; do
	"$installed/script/nodelaunch.sh" "$node" | head -n 1
done
until_agreed --config="$PGLD_CONFIG"
for node in "${nodes[@]}"; do
	as_postgres "/usr/lib/postgresql/$version/bin/pg_ctl" -s -D "/var/lib/postgresql/pg_leader/node$node" stop
done

step "the cluster is dissolved, and the package removed"
for node in "${nodes[@]}"; do
	as_postgres psql -Xq -p "$((5440 + node))" -c 'DROP EXTENSION pg_leader'
	rm "/etc/postgresql/$version/node$node/conf.d/pg_leader.conf"
	restart "$node"
done
dpkg --purge "$package" >/dev/null

files >/tmp/after
echo "what there is that was not there before, without data below /var/lib/postgresql:"
comm -13 /tmp/before /tmp/after | grep -v '^/var/lib/postgresql/' | tee /tmp/left || true
! grep -v '^/etc/postgresql/' /tmp/left || fail "the package has left something behind"
for node in "${nodes[@]}"; do
	restart "$node"
	summary="'node $node serves, ' || count(*) || ' functions of pg_leader'"
	as_postgres psql -XAtq -p "$((5440 + node))" -c "SELECT $summary FROM pg_proc WHERE proname ~ '^pg_leader'"
done
echo "ok: installed, elected, upgraded, removed"
