# check_hosts.pl ROOT empty|primary|tls|patroni|move: run by check_deb.sh.
#
# Three Debian hosts with the package become a cluster, by one command on each.
# They begin empty, with a primary that is in use, with certificates, or as a cluster of
# Patroni's.  Then primaries fail and hosts reboot, while a client writes.  Patroni's
# cluster goes back to it in the end.
#
# With "move", Patroni's database moves to three further hosts instead, and back again.  That and the
# takeover may stop the client for 5 s at most, so these two need a quiet machine.

use strict;
use warnings;

use HTTP::Tiny;
use IPC::Run;
use List::Util qw(first max);
use PgLeaderDebian;
use Test::More;

END { PgLeaderDebian::finish() }

my ($root, $start) = @ARGV;
my %starts = (
	empty   => \&start_empty,
	primary => \&start_with_primary,
	tls     => \&start_with_certificates,
	patroni => \&start_with_patroni,
	move    => \&start_with_move);
die "usage: check_hosts.pl ROOT empty|primary|tls|patroni|move\n"
  unless $starts{ $start // '' };

my $version = (glob "$root/usr/lib/postgresql/*")[0] =~ s{.*/}{}r;
my $config  = "/etc/postgresql/$version/main";
my $data    = "/var/lib/postgresql/$version/main";
my $unit    = "postgresql\@$version-main";
my $hba     = 'host shop,postgres shop 10.9.0.0/24 scram-sha-256';

my $host_count = $start eq 'move' ? 6 : 3;

# The string of docs/guide/clients.md
my $conninfo =
	'host='
  . join(',', map { "10.9.0.1$_" } 0 .. $host_count - 1)
  . ' dbname=shop user=shop password=secret'
  . ' target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=5000'
  . ' keepalives_idle=2 keepalives_interval=1 keepalives_count=3';

# The client runs on this machine, whose PostgreSQL need not be that of the hosts.
my $psql         = (glob '/usr/lib/postgresql/*/bin/psql')[-1];
my $acknowledged = '/mnt/acknowledged';

my $virtual_ip = '10.9.0.100';

# In seconds
my $max_pause = 5;

# "hosts" are the three that serve the database at the time.
my (@all_hosts, @hosts, $client);

sub wait_for
{
	my (@arguments) = @_;
	return PgLeaderDebian::wait_for(@arguments);
}

# Passes as soon as the query is true; a server may be restarting.
sub comes_true
{
	my ($host, $query, $what) = @_;

	wait_for("this: $host->{name} $what", sub { $host->answers($query) });
	pass("$host->{name} $what");
	return;
}

# The application

sub create_application
{
	my ($host) = @_;

	$host->sql(<<'END');
CREATE ROLE shop LOGIN PASSWORD 'secret' IN ROLE pg_monitor;
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE orders (id integer PRIMARY KEY);
END
	return;
}

sub admit_application
{
	my ($host) = @_;

	$host->run("echo '$hba' >>$config/pg_hba.conf; systemctl reload $unit");
	return;
}

sub start_client
{
	$client = IPC::Run::start(
		[ 'bash', '-c', <<'END', $psql, $conninfo, $acknowledged ]);
: >"$2"
for ((id = 1; ; id++)); do
	"$0" -Xq "$1" -c "INSERT INTO orders VALUES ($id)" 2>"$2.error" && echo "$id ${EPOCHREALTIME/,/.}" >>"$2"
	[ ! -e "$2.enough" ] || break
	sleep 0.2
done
END
	await_writes('before any failure');
	return;
}

# Returns the ID and the time of each.
sub acknowledgments
{
	open my $file, '<', $acknowledged or return ();
	return map { /^(\d+) (\S+)\n/ ? [ $1, $2 ] : () } readline $file;
}

sub acknowledged_ids
{
	return map { $_->[0] } acknowledgments();
}

# The first may have been committed earlier.
sub await_writes
{
	my ($when) = @_;
	my $goal = 3 + (() = acknowledged_ids());

	wait_for("writes $when", sub { (() = acknowledged_ids()) >= $goal });
	pass("the client writes $when");
	return;
}

# Calls the function, and checks the longest time between two acknowledgments meanwhile.
sub check_pause
{
	my ($what, $steps) = @_;
	my $first = () = acknowledgments();

	$steps->();
	await_writes("after $what");
	my @times = map     { $_->[1] } acknowledgments();
	my $pause = max map { $times[$_] - $times[ $_ - 1 ] } $first .. $#times;
	cmp_ok($pause, '<=', $max_pause,
		sprintf('the longest pause in %s is %.1f s', $what, $pause));
	return;
}

# Neither a clone nor a rewind keeps a file that only this host has.
sub mark_data
{
	$_->run("runuser -u postgres touch $data/of_$_->{name}") foreach @_;
	return;
}

sub check_marks
{
	my ($when) = @_;

	is($_->run("cd $data; echo of_*"),
		"of_$_->{name}", "$_->{name} was neither cloned nor rewound $when")
	  foreach @hosts;
	return;
}

sub check_rows
{
	system('touch', "$acknowledged.enough");
	$client->finish;

	my @ids = acknowledged_ids();
	my $query =
		"\\connect shop\nSELECT count(*) = "
	  . @ids
	  . ' FROM orders WHERE id IN ('
	  . join(',', @ids) . ')';
	comes_true($_, $query, 'has all ' . @ids . ' acknowledged rows')
	  foreach @hosts;
	return;
}

# The setup

sub type_command
{
	my ($host, $command, $input) = @_;
	return judge_command($host, $command, $host->attempt($command, $input));
}

sub judge_command
{
	my ($host, $command, $is_done, $output) = @_;

	note("root\@$host->{name}:~# $command\n$output");
	die "the command failed\n" unless $is_done;

	# The joins of the standbys settle the first, and the others only inform.
	my $expected = join '|', 'commits do not wait',
	  $command =~ /pg_leaderctl leave/   ? 'proxies that check'       : (),
	  $command =~ /config reset/         ? 'the change ends the runs' : (),
	  $command =~ /pg_leaderctl recover/ ? 'a new cluster lacks'      : ();
	unlike(
		$output,
		qr/^pg_leaderctl: warning: (?!$expected)/m,
		"$host->{name}: \"$command\" leaves nothing to do");
	return $output;
}

# "options" are those of the first host.
sub set_up_cluster
{
	my ($options) = @_;
	my ($first, @others) = @hosts;
	my $address = $start eq 'tls' ? ' --address=$(hostname)' : '';
	my $entry   = $start eq 'tls' ? '$(hostname)'            : '10.9.0.10';
	my ($path) =
	  type_command($first,
		"pg_leaderctl setup --nodes=$entry" . ($options // '')) =~
	  m{(/\S+)\z};
	my $text = $first->run("cat $path");

	foreach my $host (@others)
	{
		$host->run('umask 077; cat >~/join', "$text\n");
		type_command($host,
			"pg_leaderctl setup$address --secret-file ~/join");
	}

	# The login is that of the application.
	type_command($first,
		"pg_leaderctl check -t 30 'host=10.9.0.10,db1,db2 dbname=postgres user=shop password=secret'"
	) if $client;
	return;
}

# What the installation of the server's package does
sub create_default_clusters
{
	$_->run("pg_createcluster $version main; systemctl start $unit")
	  foreach @hosts;
	return;
}

sub start_empty
{
	create_default_clusters();
	set_up_cluster();
	create_application(await_whole('after the setup'));
	restore_copy(wait_for('a primary', \&find_primary));
	type_command($hosts[1],
		"{ pg_leaderctl config hba; echo '$hba'; } >rules; chmod 600 rules; pg_leaderctl config hba rules"
	);
	start_client();

	# setup has repeated the second in postgresql.auto.conf.
	type_command($hosts[2], "pg_leaderctl $_")
	  foreach 'config set shared_buffers=64MB max_worker_processes=20',
	  'restart', 'list', 'check';
	comes_true($_, <<'END', 'has the shared settings') foreach @hosts;
SELECT current_setting('shared_buffers') = '64MB' AND current_setting('max_worker_processes') = '20'
END
	type_command($hosts[0], 'runuser -u nobody pg_lsclusters');
	return;
}

# The other hosts have to get all of this from the primary.
sub start_with_primary
{
	my $primary = $hosts[0];

	create_default_clusters();
	$primary->run(<<"END");
pg_conftool $version main set listen_addresses '*'
pg_conftool $version main set shared_preload_libraries pg_stat_statements
echo 'max_connections = 150' >$config/conf.d/shop.conf
systemctl restart $unit
END
	$primary->sql(<<'END');
CREATE EXTENSION pg_stat_statements;
ALTER SYSTEM SET work_mem = '12MB';
CREATE TABLE articles AS SELECT generate_series(1, 10000) AS id;
END
	create_application($primary);
	admit_application($primary);
	start_client();
	set_up_cluster();
	await_whole('after the setup');
	comes_true($_,
		<<'END', "has the primary's settings, library and data") foreach @hosts;
SELECT current_setting('work_mem') = '12MB' AND current_setting('max_connections') = '150'
	AND count(*) = 10000 AND EXISTS (SELECT FROM pg_stat_statements) FROM articles
END
	return;
}

# A backup has only the data directory, and the new cluster only Debian's defaults.
sub restore_copy
{
	my ($host) = @_;
	my $copy = "/var/lib/postgresql/$version/copy";

	$host->run(<<"END");
pg_createcluster --start-conf=manual --port=5440 $version copy
rm -r $copy
runuser -u postgres -- pg_basebackup --checkpoint=fast -D $copy
runuser -u postgres touch $copy/recovery.signal
pg_conftool $version copy set restore_command false
pg_ctlcluster $version copy start
END
	comes_true(
		$host,
		"\\connect - - - 5440\nSELECT NOT pg_is_in_recovery()",
		'recovers a backup with no further setting');
	$host->run("pg_dropcluster --stop $version copy");
	return;
}

# Each host has a certificate for its name, under a path of its own.
sub start_with_certificates
{
	my $request = 'openssl req -x509 -newkey rsa:2048 -nodes';

	create_default_clusters();
	my $authority =
	  $hosts[0]->run("$request -subj /CN=authority -keyout - 2>/dev/null");
	$_->run(<<"END", "$authority\n") foreach @hosts;
cd /etc/ssl
cat >authority.pem
openssl x509 -in authority.pem -out db-ca.crt
$request -subj /CN=$_->{name} -CA authority.pem -keyout $_->{name}.key -out $_->{name}.crt
chown postgres $_->{name}.key
pg_conftool $version main set ssl on
pg_conftool $version main set ssl_cert_file /etc/ssl/$_->{name}.crt
pg_conftool $version main set ssl_key_file /etc/ssl/$_->{name}.key
pg_conftool $version main set listen_addresses '*'
systemctl restart $unit
END
	create_application($hosts[0]);
	admit_application($hosts[0]);
	start_client();
	set_up_cluster(' --sslmode=verify-full --sslrootcert=/etc/ssl/db-ca.crt');
	my $primary = await_whole('after the setup');
	comes_true(
		$_,
		"SELECT conninfo ~ 'sslmode=verify-full' FROM pg_stat_wal_receiver",
		'verifies the primary') foreach grep { $_ != $primary } @hosts;
	return;
}

# Does what the "ssh" and "scp" in a block of commands would do.  Returns the other commands, and their input.
sub reach_other_hosts
{
	my ($commands, $definition) = @_;
	my $input = '';

	if (   $commands =~ s/^ssh db(\d) (.*?) \|\s+//m
		|| $commands =~
		s/^scp -p db(\d):(\S+) \.$/install -m 600 \/dev\/stdin $2/m)
	{
		my ($other, $remote) = ($all_hosts[$1], $2);
		$input = $other->run(
			$definition . ($remote =~ / / ? $remote : "cat $remote"))
		  . "\n";
	}
	return ($commands, $input);
}

# Types the commands in a section of the guide, on the hosts that the sentence before each
# block names, and among "every node" on the primary last.  "after" is called with each host, block and output.
sub follow
{
	my ($page, $heading, $primary, $after) = @_;
	my @standbys = grep { $_ != $primary } @hosts;
	my %hosts_of = (
		'any node'     => [ $standbys[0] ],
		'each standby' => \@standbys,
		'the primary'  => [$primary],
		'every node'   => [ @standbys, $primary ]);
	my ($section) = `cat $page` =~ /^## \Q$heading\E\n(.*?)(?:^## |\z)/ms
	  or die "$page has no section \"$heading\"\n";

	# The page on setup tells the reader to set this variable.
	my $definition = join '',
	  map { "$_\n" } `cat docs/guide/setup.md` =~ /`(PG_MAJOR=.*?)`/;

	# Ends a command that waits for the next block.
	my $finish_waiting;

	while ($section =~ /([^.]*?):\n\n```sh\n(.*?)\n```$/msg)
	{
		my ($where, $block) = ($1, $2);
		my $is_parallel = $where =~ s/, at the same time$//;
		my @named       = map { $all_hosts[$_] } $where =~ /`db(\d)`/g;
		my @typing =
			@named
		  ? @named
		  : @{ $hosts_of{ ($where =~ /(\w+ \w+)$/)[0] }
			  // die "no host is named: $where\n" };
		my ($commands, $input) =
		  reach_other_hosts($block =~ s/192\.0\.2\.10/$virtual_ip/gr,
			$definition);
		my @arguments = ($definition . $commands, $input);
		my @jobs = $is_parallel ? map { $_->begin(@arguments) } @typing : ();
		my $finish = sub {
			my ($host, $job) = @_;
			my $output = judge_command($host, $commands, $job->());
			$after->($host, $commands, $output) if $after;
		};

		if ($commands =~ /pg_leaderctl recover .*--timeout/)
		{
			my $job =
			  $typing[0]->begin(@arguments, qr/^waiting for the source/m);
			$finish_waiting = sub { $finish->($typing[0], $job) };
			next;
		}
		$finish->($_, shift(@jobs) // $_->begin(@arguments)) foreach @typing;
		$finish_waiting->() if $finish_waiting;
		undef $finish_waiting;
	}
	return;
}

sub await_virtual_ip
{
	my ($when) = @_;

	wait_for(
		"the virtual IP address $when",
		sub {
			my @holders =
			  grep { $_->run("ip address show to $virtual_ip") } @hosts;
			return @holders == 1
			  && $holders[0]->answers('SELECT NOT pg_is_in_recovery()');
		});
	pass("only the primary has the virtual IP address $when");
	return;
}

sub ask_endpoint
{
	my ($host, $path) = @_;
	return HTTP::Tiny->new(proxy => undef, http_proxy => undef)
	  ->get("http://$host->{address}:8008$path");
}

# As the README of Debian's package has it, but with synchronous commits.  Debian's
# vip-manager needs version 2 of etcd's protocol.
sub start_patroni
{
	my ($host) = @_;

	# Patroni's logging collector outlives the postmaster.  With version 1 of control groups,
	# systemd in a namespace can miss its end, and would wait for an hour.
	$host->run(<<"END");
mkdir -p /etc/systemd/system/$unit.service.d
printf '[Service]\\nTimeoutStopSec=60\\n' >/etc/systemd/system/$unit.service.d/stop.conf
printf 'etcd:\\n  host: $hosts[0]{address}:2379\\n' >/etc/patroni/dcs.yml
sed -i -e 's/^#    synchronous_mode: false/    synchronous_mode: true/' -e 's/loop_wait: 10/loop_wait: 2/' \\
	-e '/^      pg_hba:/a\\      - $hba' /etc/patroni/config.yml.in
pg_createconfig_patroni --hostip=$host->{address} --network=10.9.0.0/24 $version main
printf 'VIP_%s\\n' IP=$virtual_ip NETMASK=24 INTERFACE=eth0 DCS_TYPE=etcd \\
	DCS_ENDPOINTS=http://$hosts[0]{address}:2379 \\
	TRIGGER_KEY=/postgresql-common/$version-main/leader TRIGGER_VALUE=$host->{name} >/etc/patroni/$version-main.vip
systemctl enable --now patroni\@$version-main
END
	return;
}

sub create_patroni_cluster
{
	my ($primary, @standbys) = @hosts;
	my $url = "http://$primary->{address}:2379";

	$primary->run(<<"END");
printf 'ETCD_ENABLE_V2=true\\nETCD_LISTEN_CLIENT_URLS=$url\\nETCD_ADVERTISE_CLIENT_URLS=$url\\n' >/etc/default/etcd
systemctl start etcd
END
	start_patroni($primary);
	wait_for(
		'a primary of Patroni',
		sub {
			$primary->answers("SELECT to_regrole('replicator') IS NOT NULL");
		});
	start_patroni($_) foreach @standbys;
	wait_for(
		'two standbys of Patroni',
		sub {
			$primary->answers(
					"SELECT count(*) = 2 AND bool_or(sync_state = 'sync')"
				  . " FROM pg_stat_replication WHERE state = 'streaming'");
		});
	create_application($primary);
	start_client();
	mark_data(@hosts);
	return;
}

sub start_with_patroni
{
	my ($primary) = @hosts;

	create_patroni_cluster();
	$_->run("systemctl enable --now vip-manager\@$version-main")
	  foreach @hosts;
	await_virtual_ip('under vip-manager');
	check_pause(
		'the takeover',
		sub {
			follow('docs/guide/migration.md', $_, $primary)
			  foreach 'Stop vip-manager', 'Take over the cluster';
		});
	follow('docs/guide/clients.md', 'A virtual IP address', $primary);
	await_virtual_ip('after the takeover');
	like(
		ask_endpoint($_, '/metrics')->{content},
		qr/^patroni_primary\{scope="$version-main"/m,
		"$_->{name} answers in Patroni's place") foreach @hosts;
	check_marks('in the takeover');
	$primary->run('systemctl stop etcd');
	await_whole('after the setup');
	comes_true(
		$_,
		"SELECT count(*) = 0 FROM pg_replication_slots WHERE slot_name ~ '^db'",
		"has no slot of Patroni's") foreach @hosts;
	return;
}

sub await_patroni
{
	my ($host, $primary) = @_;
	my $path = $host == $primary ? '/primary' : '/replica';

	wait_for(
		"Patroni to run the server of $host->{name}",
		sub {
			$host->answers('SELECT true')
			  && ask_endpoint($host, $path)->{success};
		});
	return;
}

sub check_patroni
{
	my ($primary) = @_;

	await_writes('under Patroni again');
	comes_true(
		$primary,
		"SELECT count(*) = 2 AND bool_or(sync_state = 'sync') FROM pg_stat_replication WHERE usename = 'replicator'",
		"has Patroni's standbys");

	wait_for(
		'a switchover by Patroni',
		sub {
			$primary->attempt(
				"patronictl -c /etc/patroni/$version-main.yml switchover --force"
			);
			return !ask_endpoint($primary, '/primary')->{success};
		});
	await_writes('after a switchover by Patroni');
	return;
}

sub return_to_patroni
{
	# Patroni remembers another primary.
	type_command($hosts[0], 'pg_leaderctl switchover db2');
	my $primary = await_whole('after a switchover');

	$hosts[0]->run('systemctl start etcd');
	follow(
		'docs/guide/migration.md',
		'Go back to Patroni',
		$primary,
		sub {
			await_patroni($_[0], $primary)
			  if $_[1] =~ /now patroni|systemctl stop/;
		});
	check_patroni($primary);
	await_virtual_ip('under vip-manager again');
	return;
}

sub await_standby
{
	my ($host) = @_;

	comes_true($host,
		"SELECT status = 'streaming' FROM pg_stat_wal_receiver", 'streams');
	return;
}

sub start_with_move
{
	my $said = '';

	create_patroni_cluster();
	@hosts = @all_hosts[ 3 .. 5 ];
	create_default_clusters();
	check_pause(
		'the move',
		sub {
			follow(
				't/lib/PgLeader/Runbook/variants.md',
				'Move to new hosts',
				$hosts[0],
				sub {
					my ($host, $commands, $output) = @_;

					$said .= $output;
					return if $commands !~ /pg_basebackup/;
					$host->run("rm $data/of_*");
					mark_data($host);
					await_standby($host);
				});
		});
	like(
		$said,
		qr/ends with the shutdown/,
		'recover says that nothing is lost');
	await_whole('after the move');
	check_marks('in the move');
	return;
}

sub move_back
{
	my @former = @all_hosts[ 0 .. 2 ];
	my $said   = '';

	# The former hosts have to follow a change of primary too.
	await_standby($_) foreach @former;
	type_command($hosts[0], 'pg_leaderctl switchover db5');
	my $primary = await_whole('after a switchover');
	await_writes('after a switchover');
	my $last = (acknowledged_ids())[-1];
	comes_true(
		$_,
		"\\connect shop\nSELECT max(id) >= $last FROM orders",
		'follows the new cluster') foreach @former;

	check_pause(
		'the move back',
		sub {
			follow(
				't/lib/PgLeader/Runbook/variants.md',
				'Move back',
				$primary,
				sub {
					$said .= "$_[2]\n";
					await_patroni($_[0], $former[0])
					  if $_[1] =~ /now patroni/;
				});
		});
	my ($checkpoint, $received) = $said =~ m{\b([0-9A-F]+/[0-9A-F]+)$}mg;
	is($former[0]->sql("SELECT pg_lsn '$received' > '$checkpoint'"),
		't', 'db0 had the shutdown checkpoint');

	$primary->reboot;
	ok( !($primary->attempt("test -e $data/postmaster.pid"))[0],
		'the former cluster stays down after a boot');
	@hosts = @former;
	check_marks('in the move back');
	check_patroni($hosts[0]);
	return;
}

# The failures

sub find_primary
{
	return first
	{
			 $_->{init}
		  && $_->answers('SELECT takes_writes FROM pg_leader_status')
	} @hosts;
}

# Returns the primary.
sub await_whole
{
	my ($when) = @_;
	my $is_of_unit =
	  "[ \$(systemctl show --value --property=MainPID $unit) = \$(head -n 1 $data/postmaster.pid) ]";

	foreach my $host (@hosts)
	{
		wait_for(
			"$host->{name} to be a voter $when",
			sub {
				$host->answers("SELECT node_role = 'voter' AND"
					  . " (takes_writes OR server_state = 'streaming') FROM pg_leader_status"
				);
			});
		wait_for("the unit to run the server of $host->{name} $when",
			sub { ($host->attempt($is_of_unit))[0] });
	}
	pass("all three are voters, and run by their units, $when");
	await_virtual_ip($when) if $start eq 'patroni';
	return wait_for("a primary $when", \&find_primary);
}

sub survive_failures
{
	my $primary = wait_for('a primary', \&find_primary);

	$primary->lose_power;
	await_writes("after $primary->{name}, the primary, has lost power");
	$primary->boot(late_network => 1);
	$primary = await_whole('after it has booted');

	$primary->run("kill -KILL \$(head -n 1 $data/postmaster.pid)");
	await_writes("after the server of $primary->{name} was killed");
	$primary = await_whole('after systemd has restarted it');

	$primary->reboot;
	await_writes("after a reboot of $primary->{name}, the primary");
	await_whole('after that');

	$_->lose_power foreach @hosts;
	$_->boot       foreach @hosts;
	await_writes('after all hosts have lost power');
	await_whole('in the end');
	return;
}

my $is_done = eval {
	PgLeaderDebian::prepare($root, $host_count);
	@all_hosts = map { PgLeaderDebian->new($_) } 0 .. $host_count - 1;
	@hosts     = @all_hosts[ 0 .. 2 ];

	# The hosts that a database moves from have no pg_leader.
	$_->run('dpkg -i /packages/new.deb') foreach @all_hosts[ -3 .. -1 ];
	$starts{$start}->();
	$start eq 'move' ? move_back() : survive_failures();
	return_to_patroni() if $start eq 'patroni';
	check_rows();
	1;
};
ok($is_done, "$host_count hosts, from the start \"$start\"") or diag($@);
diag("== the client\n", `cat $acknowledged.error 2>&1`)
  unless Test::More->builder->is_passing;
done_testing();
