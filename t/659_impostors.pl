# The nodes give nothing to a stranger on their network, with no option for TLS.
#
# If this broke, whoever can listen at the port of a stopped member would learn the nodes' password,
# feed a node with his own data, or take a login over.  Whoever can watch the network would read the rows.

use strict;
use warnings;

use List::Util qw(sum0);
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Impostor;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# The name of each, its act in the words of impostor.c, and what it gets from a client that trusts it.
my @impostors = (
	[ 'asks for the password, without TLS', 'ask 0 0',     'password' ],
	[ 'asks for the password, with TLS',    'ask 1 0',     'password' ],
	[ 'admits everybody, without TLS',      'admit 0 0',   'query' ],
	[ 'admits everybody, with TLS',         'admit 1 0',   'query' ],
	[ 'passes the login on, without TLS',   'forward 0 0', 'query' ],
	[ 'passes the login on, with TLS to the client', 'forward 1 0', 'query' ],
	[ 'passes the login on, with TLS to both',       'forward 1 1', 'query' ]
);

# Each kind of client has a pattern for the title of its process, and one for its application_name.
my %kinds = (
	'a walreceiver' => [ 'walreceiver', qr/^pg_leader_\d/ ],
	'a trial login' => [
		'pg_leader login check', qr/^(?:probe_pg_leader_\d|pg_leader check)/
	],
	'pg_leader_check()' =>
	  [ '\[local\] SELECT', qr/^(?:probe_pg_leader_\d|pg_leader check)/ ],
	'a fetch of settings' =>
	  [ 'pg_leader configuration', qr/^pg_leader config/ ],
	'a fetch of names' => [ 'pg_leader names',       qr/^pg_leader names/ ],
	'a fetch of WAL'   => [ 'pg_leader slot repair', qr/^pg_leader slots/ ],
	'a login of a rejoin'     => [ 'postgres -D',    qr/^pg_leader rejoin/ ],
	'pg_rewind'               => [ 'pg_rewind ',     qr/^pg_leader rejoin/ ],
	'the clone of a rejoin'   => [ 'pg_basebackup ', qr/^pg_leader rejoin/ ],
	'the clone of a new host' => [ 'pg_basebackup ', qr/^pg_basebackup/ ],
	'setup of a new host'     => [ 'pg_leaderctl setup', qr/^pg_leaderctl/ ],
	'pg_leaderctl list'  => [ 'pg_leaderctl list',  qr/^(?:pg_leaderctl)?$/ ],
	'pg_leaderctl check' => [ 'pg_leaderctl check', qr/^(?:pg_leaderctl)?$/ ],
	'a trusting client'  => [ 'psql .*trusting',    qr/^trusting$/ ]);

my $row      = 'a row that only members may read';
my $impostor = PgLeader::Impostor->new;
my $cluster  = PgLeader::Cluster->new(
	roles          => [qw(voter voter witness)],
	wal_segment_mb => 1,
	settings       => { failover_slots => 'on', member_wal_keep_size => 0 },
	conf           => 'wal_retrieve_retry_interval = 100ms');
local %ENV = (%ENV, $impostor->environment);

# It would replace the names that the programs give themselves.
delete $ENV{PGAPPNAME};

# Has each impostor wait for one connection of these kinds, at the ports of these nodes.
sub lie_in_wait
{
	my ($ids, @kinds) = @_;
	my $ports = join '|', map { $cluster->node($_)->port } @$ids;

	foreach my $kind (@kinds)
	{
		$impostor->order("$kind $_", $impostors[$_][1],
			"^($ports) .*$kinds{$kind}[0]")
		  foreach keys @impostors;
	}
	return;
}

# Calls the function until each impostor has met that kind of client, and checks what they have got.
# A client that is refused TLS leaves before it says its name, so only its process is known.
sub meet
{
	my ($kind, $provoke) = @_;
	my $waiting = sub {
		scalar grep { !(my @result = $impostor->result("$kind $_")) }
		  keys @impostors;
	};

	$cluster->wait_for(
		sub {
			my $before = $waiting->() or return 1;

			# Another call would cancel a login that is under way.
			$provoke->() if $provoke;
			PgLeader::Process::within(3, sub { $waiting->() < $before });
			return !$waiting->();
		},
		"each impostor to meet $kind");
	foreach my $i (keys @impostors)
	{
		my ($what, $act, $of_trusting) = @{ $impostors[$i] };
		my ($loot, $name) = $impostor->result("$kind $i");
		my $expected = $kind =~ /trusting/ ? $of_trusting : 'nothing';

		$loot .= qq{ from "$name"}
		  if ($name ne '' || $act =~ /^\w+ 1/) && $name !~ $kinds{$kind}[1];
		is($loot, $expected, "$kind gives $expected to one who $what");
	}
	return;
}

my $primary   = $cluster->start_database;
my ($standby) = $cluster->standbys($primary);
my ($witness) = $cluster->witnesses;
my ($password) =
  slurp_file($cluster->node_directory($primary) . '/pgpass') =~ /([^:]+)\n/;
my ($secret) =
  slurp_file($cluster->node_directory($primary) . '/secret') =~ /(.+)/;
my $verifier = $cluster->value($primary,
	"SELECT rolpassword FROM pg_authid WHERE rolname = 'pgleader'");
$cluster->ask_primary("CREATE TABLE early AS SELECT text '$row'");

sub psql_as_node
{
	my ($options, $query) = @_;

	local $ENV{PGPASSWORD} = $password;
	return run_command(
		[
			qw(psql -X -d), $options,
			qw(-h 127.0.0.1 -U pgleader -p),
			$cluster->node($primary)->port,
			'-c', $query
		]);
}

# --- The impostors are good enough for a client that demands nothing

lie_in_wait([$primary], 'a trusting client');
meet(
	'a trusting client',
	sub {
		psql_as_node(
			'dbname=postgres application_name=trusting channel_binding=disable',
			'SELECT');
	});

# --- A cluster at rest

lie_in_wait(
	[$primary],
	'a walreceiver',
	'a fetch of settings',
	'a fetch of names',
	'a trial login');
$cluster->ask($primary,
	'SELECT pg_terminate_backend(pid) FROM pg_stat_replication');
meet($_, sub { $cluster->reload($_) foreach $primary, $standby })
  foreach 'a fetch of settings', 'a fetch of names', 'a trial login';
meet('a walreceiver');
$cluster->wait_until_healthy;

lie_in_wait([$primary], 'pg_leader_check()');
meet('pg_leader_check()',
	sub { $cluster->ask($standby, 'SELECT pg_leader_check()') });

foreach my $command (qw(list check))
{
	lie_in_wait([ $primary, $witness ], "pg_leaderctl $command");
	meet("pg_leaderctl $command",
		sub { ctl($command, '-D', $cluster->node($standby)->data_dir) });
}

# --- A new host.  A slot needs WAL that its clone will lack.

$cluster->ask_primary($_)
  foreach "SELECT pg_create_physical_replication_slot('consumer', true)",
  'SELECT pg_switch_wal()';

my $new = 3;
$cluster->make_server($new, role => 'replica');
$cluster->empty_data($new);
lie_in_wait(
	[ $primary, $standby, $witness ],
	'setup of a new host',
	'the clone of a new host');
lie_in_wait([ $primary, $standby ], 'a fetch of WAL');
$cluster->wait_for(
	sub {
		my ($status) = $cluster->try_set_up($new, 'setup', '--role=replica',
			'--secret-file=' . $cluster->join_file($primary));
		return $status == 0;
	},
	'the setup of the new host');
meet($_) foreach 'setup of a new host', 'the clone of a new host';
meet('a fetch of WAL');

# --- A failover, and a rewind

$cluster->wait_until_healthy;
my $former = $primary;
$primary = $cluster->let_diverge($former);
$cluster->ask_primary(
	"CREATE TABLE late AS SELECT text '$row'; GRANT SELECT ON late TO pgleader"
);
lie_in_wait([ $primary, $new ], 'a login of a rejoin', 'pg_rewind');
$cluster->start_without_waiting($former);
meet($_) foreach 'a login of a rejoin', 'pg_rewind';
$cluster->wait_until_healthy;

# --- A clone

lie_in_wait([$primary], 'the clone of a rejoin');
$cluster->wait_for(
	sub {
		my ($status) =
		  ctl(qw(reinit --yes -D), $cluster->node($former)->data_dir);
		return $status == 0;
	},
	'the clone');
$cluster->note_whether_running($former);
meet('the clone of a rejoin');
$cluster->wait_until_healthy;

# --- What a listener has seen of all that

my %private = (
	'a row'                   => $row,
	'the password'            => $password,
	"the password's verifier" => $verifier,
	'the secret'              => $secret);
my @capture = $impostor->capture;

# Returns the clients whose traffic has that text.
sub showing
{
	my ($text) = @_;
	return [
		map  { $_->{title} }
		grep { index($_->{bytes}, $text) >= 0 } @capture
	];
}

# A data directory has many megabytes, and a rewind copies at least a segment of WAL.
foreach (
	[ 'the datagrams',           qr/^datagrams$/,                      1e4 ],
	[ 'the logins of the setup', qr/pg_leaderctl setup/,               1e3 ],
	[ 'the clone of the setup',  qr/pg_basebackup of node $new/,       1e7 ],
	[ 'the streams',             qr/walreceiver/,                      1e5 ],
	[ 'the fetch of WAL',        qr/slot repair/,                      1e6 ],
	[ 'the rewind',              qr/pg_rewind /,                       1e6 ],
	[ 'the clone of the rejoin', qr/pg_basebackup .*pg_leader rejoin/, 1e7 ])
{
	my ($what, $title, $least) = @$_;

	cmp_ok(
		sum0(
			map  { length $_->{bytes} }
			grep { $_->{title} =~ $title } @capture),
		'>=', $least,
		"the capture has $what");
}
is_deeply(showing($private{$_}), [], "... but not $_")
  foreach sort keys %private;

# The answer "S" to a client's first message begins TLS.
is_deeply(
	[
		map { $_->{title} }
		  grep {
				 $_->{direction} eq 'received'
			  && $_->{bytes} !~ /\AS(?:\x16\x03|\z)/
		  } @capture
	],
	[],
	'... and each connection in it is encrypted');

psql_as_node('dbname=postgres sslmode=disable',
	"SELECT *, '$password', '$verifier', '$secret' FROM late");
@capture = $impostor->capture;
like("@{ showing($private{$_}) }", qr/psql/, "without TLS, it shows $_")
  foreach sort keys %private;

done_testing();
