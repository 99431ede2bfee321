# check_containers.pl WORK PART: one part of check_containers.sh.
#
# Podman and runc run the containers that Compose makes of the shipped recipe, while a client
# writes through the proxy.  The commands are those of docs/guide/containers.md.
#
#	compose		the life of a cluster of compose.yaml: updates, kills, and the loss of volumes
#	creation	kills and lost volumes while the cluster is created
#	variants	a witness, and starts from existing data
#	processes	orphans and commands beside another process 1, under a user ID without a name
#	changes		TLS turned on and off, restored volumes, and the cluster's own dump

use strict;
use warnings;

use HTTP::Tiny;
use IPC::Run;
use JSON::PP;
use List::Util qw(max uniq);
use PgLeaderImage;
use Test::More;
use Time::HiRes qw(sleep);

my ($work, $part) = @ARGV;
my $logs     = "$work/log/$part";
my $firewall = 'ipproto tcp dport 5432 prohibit';
my $options  = 'dbname=postgres connect_timeout=3 tcp_user_timeout=5000';
my (@nodes, $proxy, $writer, $database);

sub shell    { return PgLeaderImage::shell(@_) }
sub start    { return PgLeaderImage::start(@_) }
sub stop     { return PgLeaderImage::stop(@_) }
sub wait_for { return PgLeaderDebian::wait_for(@_) }

my $manual = shell('cat docs/guide/containers.md');

sub block
{
	return ($manual =~ /^ *```sh\n *(\Q$_[0]\E.*?)^ *```/ms)[0] // die;
}

PgLeaderImage::prepare($work, $logs);
shell(block('mkdir') . <<'END');
mkdir scripts
echo 'CREATE TABLE written (id bigint, pause text DEFAULT pg_sleep(0.01))' | gzip >scripts/1.sql.gz
echo 'CREATE USER app' | xz >scripts/2.sql.xz
echo "(true &); psql -c 'GRANT ALL ON written TO app'" >scripts/3.sh
echo "ALTER USER app PASSWORD 'app'" | zstd >scripts/4.sql.zst
END
chomp($ENV{PGPASSWORD} = shell('cat secrets/password'));

# --- The recipe

sub read_compose
{
	@nodes = PgLeaderImage::load('compose.yaml', qw(db0 db1 db2 proxy));
	$proxy = pop @nodes;
	mount($_, '/mnt/scripts', '/docker-entrypoint-initdb.d') foreach @nodes;
	return;
}

sub mount
{
	my ($node, $source, $target) = @_;
	my $mounts = $node->{service}{volumes};

	@$mounts = (
		(grep { $_->{target} ne $target } @$mounts),
		{ type => 'bind', source => $source, target => $target });
	return;
}

# From their next start on, only the test starts the nodes.
sub turn_off_restarts
{
	delete $_->{service}{restart} foreach @nodes;
	return;
}

# --- The cluster and its client

sub answers
{
	my ($node, $path, $port) = @_;
	return HTTP::Tiny->new(timeout => 3)
	  ->get("http://$node->{address}:" . ($port // 8008) . $path)->{success};
}

# Compose publishes the proxy's ports.
sub through_proxy
{
	return "host=127.0.0.1 port=$_[0] $options";
}

sub start_client
{
	$writer = IPC::Run::start(
		[
			"$work/appender", '--rows',
			through_proxy(5000) . ' user=app password=app',
			1, 100
		],
		'<',
		'/dev/null',
		'>>', 'rows', '2>',
		"$logs/client.log");
	return;
}

# The query goes to a node, or to a port of the proxy.
sub sql
{
	my ($query, $where) = @_;

	IPC::Run::run(
		[
			qw(timeout 20 psql -XAtq -U postgres -d),
			ref $where
			? "host=$where->{address} $options"
			: through_proxy($where // 5000),
			'-c',
			$query
		],
		\undef,
		\my $rows,
		\my $errors);
	chomp $rows;
	return $rows;
}

# As sql(), for a query that has rows.  A busy machine may miss the time limit of a connection.
sub answer_to
{
	my ($query, $where) = @_;
	return wait_for("an answer to $query", sub { sql($query, $where) });
}

sub database_in
{
	my ($node) = @_;
	my $command = 'pg_controldata "$PGDATA/pg_leader.data" || pg_controldata';

	return ($node->execute($command) =~ /identifier: *(\d+)/)[0] // die;
}

sub acknowledged
{
	return map { [split] } shell('cat rows') =~ /(.*)\n/g;
}

sub says
{
	my ($node, $pattern) = @_;
	return wait_for("$node->{name} to say $pattern",
		sub { $node->said =~ $pattern });
}

sub lose
{
	my @lost = @_;

	stop('kill', @lost);
	PgLeaderImage::remove(@lost);
	return;
}

sub await_ready
{
	my ($node) = @_;
	return wait_for("$node->{name} to be ready", sub { $node->is_healthy });
}

sub await_rows
{
	my $wanted = 20 + acknowledged();
	return wait_for('more rows', sub { acknowledged() >= $wanted });
}

my $checked = 0;

sub is_whole
{
	my ($about) = @_;

	wait_for(
		'three voters',
		sub {
			sql("SELECT count(*) FROM pg_leader_nodes WHERE role = 'voter'")
			  eq '3'
			  && sql(
				"SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
			  ) eq '2';
		});
	await_ready($_) foreach @nodes;
	await_rows();

	my @rows  = acknowledged();
	my %there = map { $_ => 1 } split ' ',
	  wait_for('all rows',
		sub { sql('SELECT id FROM written WHERE NOT pg_is_in_recovery()') });
	my @databases = uniq
	  map {
		answer_to('SELECT system_identifier FROM pg_control_system()', $_)
	  } @nodes;
	my $gap =
	  max map { $rows[$_][2] - $rows[ $_ - 1 ][2] } $checked + 1 .. $#rows;

	$checked = $#rows;
	is_deeply(
		[ grep { !$there{ $_->[0] } } @rows ],
		[],     sprintf '%s: none of %d rows is lost (longest pause %.1f s)',
		$about, scalar @rows, $gap);
	is( "@databases",
		$database //= $databases[0],
		'... and all nodes have the one database');
	return;
}

sub start_in_order
{
	my @order = @nodes[@_];
	my $last  = pop @order;

	foreach my $node (@order)
	{
		start($node);
		says($node, qr/\b$last->{name}\b\S*:5432 does not answer/);
	}
	start($last);
	return;
}

sub start_over
{
	lose(@nodes);
	shell(': >rows');
	($database, $checked) = (undef, 0);
	return;
}

sub make_primary
{
	my ($node) = @_;

	return wait_for(
		"$node->{name} to lead",
		sub {
			$node->execute("pg_leaderctl switchover $node->{name}");
			return answers($node, '/primary');
		});
}

# --- The parts

sub check_life
{
	ok( wait_for(
			'a good check',
			sub { $nodes[1]->execute('pg_leaderctl check') !~ /^failed/ }),
		'check finds nothing');
	is($nodes[0]->execute('cat /proc/1/comm'),
		'pg_leaderctl', 'the server is not process 1');
	like(
		$nodes[0]->execute('cat /proc/1/status /proc/1/mounts'),
		qr/^Uid:\s999\s.* ^CapBnd:\s0+$ \s.* ^NoNewPrivs:\s1$ \s ^Seccomp:\s2$ .* ^\S+\ \/\ \S+\ ro,/msx,
		'it has no privileges, a seccomp filter, and a read-only root');
	like(
		$nodes[1]->execute('pg_leaderctl list'),
		qr/ $nodes[2]{name} /,
		'nodes have the names of their hosts');
	ok( wait_for(
			'a standby',
			sub { sql('SELECT pg_is_in_recovery()', 5001) eq 't' }),
		'reads reach a standby');

	foreach my $node (reverse @nodes)
	{
		ok(stop('stop', $node), "$node->{name} stops cleanly");
		start($node);
		is_whole('rolling update');
	}

	stop('kill', @nodes);
	start(@nodes);
	is_whole('all killed at once');

	make_primary($nodes[0]);
	like(
		$nodes[2]->execute('pg_leaderctl reinit --yes'),
		qr/cannot stop the server of a container/,
		'reinit does not end a container');
	lose($nodes[0]);
	start($nodes[0]);
	is_whole("the primary's volume lost");

	stop('kill', @nodes[ 1, 2 ]);
	lose($nodes[0]);
	start_in_order(0, 1);
	start($nodes[2]);
	is_whole('the first volume lost while the others are down');

	# Only the primary is sure to have every commit.
	make_primary($nodes[2]);
	lose(@nodes[ 0, 1 ]);

	# Until then, the empty nodes could still clone it.
	wait_for('the lease to end', sub { !answers($nodes[2], '/primary') });
	start(@nodes[ 0, 1 ]);
	says($_, qr/could not join/) foreach @nodes[ 0, 1 ];
	unlike($nodes[2]->execute(block('pg_leaderctl recover')),
		qr/^failed/, 'two empty nodes wait for a force');
	is_whole('two volumes lost');

	ok(stop('stop', @nodes), 'all nodes stop cleanly at once');
	is(shell("cat '$logs'/db*.log | grep -c 'so this node creates'"),
		"1\n", 'one cluster was created in all');
	stop('stop', $proxy);
	isnt($proxy->{status}, 137, 'the proxy stops without being killed');
	return;
}

sub primary
{
	return wait_for(
		'a primary',
		sub {
			(grep { $_->{pid} && answers($_, '/primary') } @nodes)[0];
		});
}

# A crash of a backend ends all sessions, and the server's other processes.
sub is_undisturbed
{
	my ($node, $about, $function) = @_;
	my $query =
	  "SELECT backend_start FROM pg_stat_activity WHERE backend_type = 'checkpointer' AND NOT pg_is_in_recovery()";
	my $start = answer_to($query, $node);

	$function->();
	await_rows();
	is(answer_to($query, $node), $start, "$about leaves the primary running");
	unlike(
		$node->execute('cat /proc/[0-9]*/stat 2>&1 || true'),
		qr/\((?:psql|pg_leaderctl|sh)\) Z /,
		'... and no zombie');
	return;
}

# The runtime kills the shell of a terminal that is gone, and psql dies of the hangup.
sub kill_terminal
{
	my ($node) = @_;
	my $has_psql = sub {
		sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'terminal'",
			$node);
	};
	my $terminal = IPC::Run::start(
		[
			qw(podman exec -it),
			$node->{id},
			qw(bash --norc -ic),
			'echo $$ >/tmp/shell; PGAPPNAME=terminal psql; exit'
		],
		'<pipe',
		\*KEYBOARD,
		'>&',
		"$logs/terminal.log");

	wait_for('psql', $has_psql);
	$node->execute('kill -KILL $(cat /tmp/shell)');
	wait_for('the end of psql', sub { $has_psql->() eq '0' });
	close KEYBOARD;
	$terminal->finish;
	return;
}

sub check_orphans
{
	my ($node, $where) = @_;

	is_undisturbed(
		$node,
		"$where, a killed terminal",
		sub { kill_terminal($node) });
	is_undisturbed(
		$node,
		"$where, a background job that is killed",
		sub {
			is($node->execute(<<'END'), '', "$where, an orphan is reaped");
job=$(sh -c 'sleep 1000 >/dev/null 2>&1 & echo $!')
kill -KILL $job
while [ -e /proc/$job ]; do sleep 0.1; done
END
		});
	return;
}

# Docker forwards the name of a stopped container to the host's DNS servers, which may be out of
# reach.  Podman denies such a name at once, so its own DNS server has to be silent.
sub check_slow_dns
{
	my $primary = primary();
	my ($down) = grep { $_ != $primary } @nodes;

	stop('stop', $down);
	is_undisturbed(
		$primary,
		'list with a silent DNS server',
		sub {
			PgLeaderImage::without_dns(
				sub {
					like(
						$primary->execute(
							"timeout 3 getent hosts $down->{name} || echo \$?; pg_leaderctl list"
						),
						qr/\b124$ .* \s$primary->{name}\s .* \sprimary\s/msx,
						'list shows the primary while a lookup hangs');
				});
		});
	start($down);
	is_whole('the stopped node is back');
	return;
}

sub check_compose
{
	like(
		PgLeaderImage::start_by(block('docker compose up'), @nodes, $proxy),
		qr/ db2:5432 /,
		'Compose starts the nodes, waits for their health, and runs list');
	start_client();
	is_whole('first start');
	check_orphans(primary(), 'as process 1');

	my $primary = primary();

	kill 'KILL', $primary->{pid};
	wait_for(
		'a restart',
		sub {
			PgLeaderImage::inspect($primary);
			return $primary->{restarts} && $primary->{pid};
		});
	is_whole('the primary killed, and restarted by Podman');
	turn_off_restarts();
	check_slow_dns();
	check_life();
	return;
}

# Each start gets a little further than the one before.
sub kill_until
{
	my ($node, $beginning, $end) = @_;

	for (my $delay = 0;; $delay += rand(0.1 + $delay / 4))
	{
		says($node, qr/$beginning|$end/);
		sleep $delay;
		stop('kill', $node);
		my $said = $node->said;
		note 'killed after: ', substr(($said =~ /(.*)\n\z/)[0] // '', 0, 70);
		start($node);
		return if $said =~ $end;
	}
}

sub check_creation
{
	note 'seed ', srand $ENV{SEED};

	# As for the official image, the volume is the data directory, and there is no other place to write.
	foreach my $service (map { $_->{service} } @nodes)
	{
		$service->{volumes}[0]{target} = '/var/lib/postgresql/data';
		$service->{tmpfs} =
		  [ map { "$_:ro" } qw(/tmp /run/postgresql /var/lib/postgresql) ];
	}
	start_in_order(2, 0, 1);
	says($nodes[0], qr/running "/);
	ok(stop('stop', $nodes[0]), 'process 1 stops during a creation');
	start($nodes[0]);
	kill_until($nodes[0], qr/creates the cluster/, qr/starting PostgreSQL/);
	is_whole('the creator killed again and again');

	lose($nodes[1]);
	start($nodes[1]);
	kill_until($nodes[1], qr/this server is node/, qr/starting PostgreSQL/);
	is_whole('a joining node killed again and again');

	# The firewall of the others keeps them from their clones.
	start_over();
	foreach my $node (@nodes[ 1, 2 ])
	{
		start($node);
		shell("nsenter -n -t $node->{pid} ip rule add $firewall");
	}
	start($nodes[0]);
	says($nodes[0], qr/ready to accept connections/);
	like(
		$nodes[0]
		  ->execute('timeout 5 psql -c "INSERT INTO written VALUES (0)"'),
		qr/^failed/, 'the creator alone acknowledges nothing');
	$database = database_in($nodes[0]);
	stop('kill', @nodes);
	shell(
		"mv $nodes[0]{volume} unmounted; install -d -o 999 -g 999 $nodes[0]{volume}"
	);
	start(@nodes);
	ok( says(
			$nodes[0],
			qr/db1:5432 has no data, but knows.*db2:5432 has no data/),
		'without its volume, it creates no second cluster');
	stop('kill', $nodes[0]);
	shell("rm -r $nodes[0]{volume}; mv unmounted $nodes[0]{volume}");
	shell("nsenter -n -t $nodes[2]{pid} ip rule add $firewall");
	start($nodes[0]);
	wait_for('a commit on two nodes', sub { acknowledged() > 0 });
	lose($nodes[0]);
	start($nodes[0]);
	says($nodes[0], qr/could not join/);
	$nodes[1]->execute(block('pg_leaderctl recover'));
	shell("nsenter -n -t $nodes[2]{pid} ip rule delete $firewall");
	is_whole(
		'that volume has returned, and is lost before the third node joins');
	return;
}

sub start_from_data
{
	my ($procedure, $about) = @_;
	my $first = $nodes[0];

	$first->{service}{entrypoint} = [ 'bash', '-ec', block($procedure) ];
	start($first);
	stop('wait', $first) or die $first->said;
	shell(
		"cat $first->{volume}/data.pg_leader/cluster.join >secrets/cluster");
	delete $first->{service}{entrypoint};
	start(@nodes);
	is_whole($about);
	return;
}

sub check_variants
{
	my ($first, $second, $third) = @nodes;

	$third->{service}{command} =
	  [qw(--role=witness --set=pg_leader.tags=zone=c)];
	start_in_order(1, 2, 0);
	wait_for(
		'a witness',
		sub {
			sql("SELECT string_agg(role, ' ' ORDER BY node_id) FROM pg_leader_nodes"
			) eq 'voter voter witness';
		});
	like($second->execute('pg_leaderctl list'),
		qr/zone=c/, 'a witness has joined, with its tag');
	make_primary($first);
	make_primary($second);
	make_primary($first);
	like(
		$second->execute('pg_leaderctl run'),
		qr/another pg_leaderctl is working/,
		'a volume stays locked, also after a restart in place');
	delete $third->{service}{command};

	start_over();
	$first->{service}{entrypoint} = [qw(sleep infinity)];
	start($first);
	$first->execute(<<'END');
initdb --pwfile=/run/secrets/password
echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf
{ zcat /docker*/1*; echo "CREATE USER app SUPERUSER PASSWORD 'app'"; } | postgres --single
END
	$database = database_in($first);
	stop('kill', $first);
	$first->{service}{environment}{PGDATA} = '/var/lib/postgresql/15/main';
	delete $first->{service}{entrypoint};
	start($first);
	ok( says($first, qr/this node has files/),
		'a database elsewhere in the volume counts');
	stop('stop', $first);
	delete $first->{service}{environment}{PGDATA};
	start_from_data('pg_leaderctl setup --nodes', 'an existing database');

	make_primary($second);
	stop('kill', @nodes);
	shell("rm -r $first->{volume}; cp -a $second->{volume} $first->{volume}");
	PgLeaderImage::remove($second, $third);
	start_from_data('rm -r', "a snapshot of another node's volume");
	return;
}

# Docker fills a new volume from the image, and adds no user.  Podman would give the volume to the
# container's user, and invent a name for it.
sub use_nameless_user
{
	my $image = shell('podman mount $(podman create pg_leader)') =~ s/\n//r;

	foreach my $node (@nodes)
	{
		$node->{service}{user} = '54321:0';
		$node->{volume} = "/mnt/$node->{name}";
		shell("cp -a $image/var/lib/postgresql $node->{volume}");
		mount($node, $node->{volume},     '/var/lib/postgresql');
		mount($node, "$image/etc/passwd", '/etc/passwd');
	}
	return;
}

sub check_processes
{
	my ($with_init, $sharing, $plain) = @nodes;

	# As in a pod with shareProcessNamespace, process 1 outlives the node's container.
	shell(
		'podman run --detach --name=pause --network=none --init --entrypoint=sleep pg_leader infinity'
	);
	$with_init->{service}{init} = JSON::PP::true;
	$sharing->{service}{pid}    = 'container:pause';
	use_nameless_user();
	start_in_order(0, 1, 2);
	is_whole('a user ID without a name');
	is( $plain->execute(
			'getent passwd $UID || psql -XAtc "SELECT $UID, current_user"'),
		'54321|postgres',
		'... for which psql needs no arguments');

	foreach my $node ($with_init, $sharing)
	{
		my $where =
		  $node == $sharing ? 'in a shared namespace' : 'under an init';

		make_primary($node);
		is($node->execute('cat /proc/1/comm'),
			'podman-init', "$where, process 1 is another program");
		check_orphans($node, $where);
		is_undisturbed(
			$node,
			'the refusal',
			sub {
				like(
					$node->execute('pg_leaderctl leave --yes'),
					qr/^failed.*cannot stop the server of a container/s,
					"$where, leave is refused");
			});
		stop('kill', $node);
		start($node);
		is_whole("$where, the primary killed");
		ok(stop('stop', $node), "$where, the node stops cleanly");
		start($node);
		await_ready($node);
	}
	return;
}

sub update_in_turn
{
	my ($about, $options) = @_;

	foreach my $node (reverse @nodes)
	{
		$node->{service}{command} = $options;
		PgLeaderImage::start_by(
			block('docker compose exec db1') =~ s/db1/$node->{name}/gr,
			$node);
	}
	is_whole($about);
	return;
}

sub check_tls
{
	my $streams =
	  'SELECT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)';
	my @certificate =
	  qw(--set=ssl=on --set=ssl_cert_file=/tls/tls.crt --set=ssl_key_file=/tls/tls.key);

	update_in_turn(
		'TLS turned on',
		[
			@certificate,
			qw(--sslmode=verify-full --sslrootcert=/tls/tls.crt)
		]);
	ok( wait_for(
			'TLS',
			sub {
				sql($streams) eq "t\nt"
				  && !
				  grep { sql('SHOW primary_conninfo', $_) !~ /verify-full/ }
				  @nodes;
			}),
		'all nodes demand TLS, and stream with it');
	update_in_turn('no authority demanded',   \@certificate);
	update_in_turn('the certificate removed', undef);
	is(answer_to($streams), "t\nt", 'the nodes still stream with TLS');
	return;
}

# The node in which the command runs has the oldest data.
sub check_restored_volumes
{
	my $primary = primary();
	my ($behind, $other) = grep { $_ != $primary } @nodes;

	stop('stop', $behind);
	await_rows();
	stop('stop', $other, $primary);
	shell("mv $_ former; cp -a former $_; rm -r former")
	  foreach map { $_->{volume} } @nodes;
	start(@nodes);
	await_ready($_) foreach @nodes;
	unlike($behind->execute(block('pg_leaderctl recover')),
		qr/^failed/, 'one command brings restored volumes back');
	is_whole('all volumes restored');
	return;
}

sub check_own_dump
{
	make_primary($nodes[0]);
	kill 'STOP', $writer->{KIDS}[0]{PID};
	shell(block('docker compose exec -T')
		  . 'rm scripts/*; mv dump.sql scripts');
	lose(@nodes);
	kill 'CONT', $writer->{KIDS}[0]{PID};
	undef $database;
	start(@nodes);
	is_whole("a new cluster from the former one's dump");
	return;
}

sub check_changes
{
	shell(<<'END');
mkdir tls
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db \
	-addext subjectAltName=DNS:db0,DNS:db1,DNS:db2 -keyout tls/tls.key -out tls/tls.crt 2>&1
chgrp 999 tls/tls.key; chmod 640 tls/tls.key
END
	mount($_, '/mnt/tls', '/tls') foreach @nodes;
	start(@nodes);
	is_whole('first start');
	check_tls();
	check_restored_volumes();
	check_own_dump();
	return;
}

my $check = main->can("check_$part") or die "there is no part \"$part\"\n";

read_compose();
if ($part ne 'compose')
{
	turn_off_restarts();
	start($proxy);
	start_client();
}
$check->();
done_testing();
