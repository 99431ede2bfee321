# Replicas, a paused cluster, and pg_leader_init() with force.
#
# If this broke, a replica would not follow a failover, a pause would not keep the
# primary and the data as they are, or the survivor of a lost majority could not go on.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

use constant REPLICA => 3;

my $database = PgLeader::Cluster->new(
	roles    => [qw(voter voter voter replica)],
	settings => { stall_timeout => 0, failover_slots => 'on' },
	conf     => "wal_level = logical\n");
my $rewound = qr/can follow its leader again\n.*Rewinding its data/;

sub rows_of
{
	my ($id, $row) = @_;
	my $rows = $database->session($id)
	  ->query("SELECT count(*) FROM written WHERE id = $row");

	return defined $rows ? $rows->[0][0] : undef;
}

$database->start_database;
$database->wait_until_healthy;
$database->ask_primary(
	q{SELECT pg_create_logical_replication_slot('changes', 'test_decoding')});
my $slot_status =
  q{SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'changes'};
my $former = $database->wait_for_standbys($database->wait_for_primary);

#
# Only the replica receives the primary's last commit.
#

PgLeader::Process::suspend(
	map { $_->[0] } @{
		$database->ask($former,
			q{SELECT pid FROM pg_stat_replication WHERE application_name !~ '^pg_leader_3'}
		)
	});
my $client = IPC::Run::start(
	[
		'psql',                                        '-d',
		$database->node($former)->connstr('postgres'), '-c',
		'INSERT INTO written VALUES (1)'
	],
	'<',
	\undef,
	'>',
	\my $answer,
	'2>',
	\my $error);
$database->wait_for(sub { rows_of(REPLICA, 1) }, 'the replica to have it');
$database->power_off($former);
$client->finish;
unlike($answer, qr/INSERT/, 'a replica confirms no commit');
ok(eval { $database->wait_for_log(REPLICA, $rewound) }, '... is rewound')
  or die $@;
my $primary = $database->wait_for_standbys($database->wait_for_primary);
is(rows_of(REPLICA, 1), 0, '... and follows the next primary');

#
# A pause
#

$database->change('SELECT pg_leader_alter_cluster(paused => true)');
$primary = $database->wait_for_primary;
my $from = $database->log_size($former);
$database->start($former);
$database->wait_for_note($former, qr/not rewound or cloned until/);

my $primary_from = $database->log_size($primary);
$database->stop('fast', $primary);
$database->start($primary);
is($database->wait_for_primary,
	$primary, 'a paused primary returns after a stop');
$database->ask_primary('INSERT INTO written VALUES (2)');
$database->power_off($primary);
$database->start($primary);
is($database->wait_for_primary, $primary, '... also after a crash');
unlike_now($database->log_of($primary, $primary_from),
	qr/diverged|"rewinding"/, '... without a rewind');

$database->wait_for_state($primary, 'primary');
like(
	($database->error($primary, 'SELECT pg_leader_step_down()'))[0],
	qr/the successor must be named/,
	'it chooses no successor');
my ($other) = grep { $_ != $primary && $_ != $former } 0 .. 2;
$database->wait_for(
	sub {
		$database->session($primary)
		  ->query("SELECT pg_leader_transfer($other)");
		return $database->wait_for_primary == $other;
	},
	'a switchover to a named node');
unlike_now($database->log_of($former, $from),
	qr/"marking"/, 'a diverged node keeps its data, also after a switchover');

$database->change('SELECT pg_leader_alter_cluster(paused => false)');
$database->wait_for_log($former, $rewound, $from);
$primary = $database->wait_until_healthy;

#
# A standby loses its state, but not its data.
#

my ($survivor) = grep { $_ != $primary } 0 .. 2;
$database->stop('fast', $survivor);
system_or_bail('rm', '-r', $database->state_directory($survivor));
$from = $database->log_size($survivor);
$database->start($survivor);
$database->wait_for_state($survivor, 'streaming');
$database->wait_until_healthy;
unlike_now($database->log_of($survivor, $from),
	qr/"marking"/, 'a node without state is a voter again with its own data');

#
# Two of three voters are lost, with a commit that the third lacks.
#

is($database->ask_primary($slot_status)->[0][0],
	'reserved', 'a logical slot has survived all that');
$database->wait_for_standbys($database->wait_for_primary);
$database->stop('fast', $survivor, REPLICA);
$database->ask_primary('INSERT INTO written VALUES (3)');
my @lost = $database->running;

# Until each knows that to be committed.
my $end = hex(
	$database->ask_primary(
		q{SELECT to_hex((pg_current_wal_flush_lsn() - '0/0')::bigint)})
	  ->[0][0]);
foreach my $id (@lost)
{
	$database->wait_for(
		sub {
			my @fields = split ' ',
			  slurp_file($database->state_directory($id) . '/progress');
			return hex($fields[10] // 0) >= $end;
		},
		"node $id to record the commit");
}
$database->power_off($_) foreach @lost;
$database->start($survivor);
$database->ask(
	$survivor,
	sprintf "SELECT pg_leader_init('%s', true)",
	$database->address($survivor));
$database->ask_primary('INSERT INTO written VALUES (4)');
is( $database->value(
		$survivor, 'SELECT array_agg(id ORDER BY id) FROM written'),
	'{2,4}',
	'force makes the survivor a primary, with what it had');
is($database->value($survivor, $slot_status),
	'lost',
	'... and invalidates a logical slot, whose consumer may be ahead');

foreach my $id (@lost)
{
	unlink grep { !m{/progress$} }
	  glob $database->state_directory($id) . '/*';
	my $address = $database->address($id);
	$database->change("SELECT pg_leader_add_node('$address')",
		qr/has that address/);
	$database->start($id);
}
foreach my $id (@lost)
{
	my ($fork) =
	  $database->wait_for_note($id,
		qr/the leader lacks \d+ acknowledged commit/) =~
	  /allow_discard = '(.*?)'/;
	is(rows_of($id, 3), 1, 'a former member keeps the lost commit');
	$database->reload($id, allow_discard => $fork);
}
$database->wait_until_healthy;
is(join(' ', map { rows_of($_, 3) . rows_of($_, 4) } @lost),
	'01 01', '... until that may be discarded, and is a voter again');

$database->stop_all('immediate');
done_testing();
