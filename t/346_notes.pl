# The notes of pg_leader_status while writes or redundancy are lost.
#
# If this broke, a cluster could be without writes or redundancy while its note is
# empty and its lag is 0, or a healthy one would raise an alarm.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeaderSession;
use PgLeader::Process;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

# The primary is to stay while its standbys are held up.
my $database = PgLeader::Cluster->new(settings => { stall_timeout => 0 });
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($one, $other) = grep { $_ != $primary } $database->ids;

my $healthy = qr/\A\z/;
my $at_risk = qr/might not survive the loss of its primary/;

sub state_of { return "$_[0]{server_state} $_[0]{takes_writes}" }

is(state_of($database->note_ok($primary, $healthy, 'healthy')),
	'primary t', '... on the primary');
is(state_of($database->note_ok($one, $healthy, 'healthy')),
	'streaming f', '... on a standby');

my $writer = PgLeader::Writer->start($database);
$writer->wait_for_rows(50);
$database->note_ok($_, $healthy, "busy, on node $_") foreach $database->ids;
$writer->check('busy');

$database->reload($primary, commit_quorum => 'off');
$database->note_ok($primary, qr/commit_quorum is off/, 'asynchronous');
$database->reload($primary, commit_quorum => 'on');

foreach my $value ('on', 'off')
{
	$database->node($primary)
	  ->append_conf('postgresql.conf',
		"default_transaction_read_only = $value");
	$database->reload($primary);
	$database->note_ok(
		$_,
		$value eq 'on' ? qr/default_transaction_read_only is on/ : $healthy,
		"read-only by default: $value, on node $_") foreach $primary, $one;
}

# One standby is down, and the other has a stream that carries nothing.
$database->wait_for_standbys($primary);
$database->stop('fast', $other);
my $receiver = $database->value($one, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
my $client = IPC::Run::start(
	[
		'psql', '-X',
		'-d',   $database->node($primary)->connstr('postgres'),
		'-c',   'INSERT INTO written VALUES (0)'
	],
	'<',
	\undef,
	'>&',
	\my $answer);
my $waiting = $database->wait_for(
	sub {
		$database->value($primary,
			q{SELECT min(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'}
		);
	},
	'the commit to wait');
$database->ask($primary, "SELECT pg_cancel_backend($waiting)");
$client->finish;
my $status = $database->note_ok(
	$primary,
	[
		qr/commits wait because/,
		qr/confirm 1 canceled commit/,
		qr/node $one has reported no new WAL/,
		qr/node $other silent/
	],
	'no standby confirms');
is(state_of($status), 'primary t', '... the state is answered meanwhile');
is_now($database->peers($primary)->[$other]{behind_bytes},
	undef, '... the lag of the silent node is unknown');
$database->note_ok(
	$one,
	[ $at_risk, qr/node $other silent/ ],
	'a node is down');

kill 'CONT', $receiver;
$database->note_ok(
	$primary,
	[
		$at_risk,
		qr/node $other silent/,
		qr/\A(?!.*(?:commits wait|queries wait|node $one))/
	],
	'commits go on');

# A standby that was in step when it last heard anybody.
$database->wait_for_standbys($primary, $one);
$database->freeze($primary);
$status =
  $database->note_ok($one,
	[ qr/state "awaiting leader"/, qr/1 of 2 needed votes/ ],
	'no leader');
is_deeply(
	[ @$status{qw(behind_bytes behind_time)} ],
	[ undef, undef ],
	'... its lag is unknown');

# A primary that is alone.
$database->stop('immediate', $one);
$database->thaw($primary);
$status = $database->note_ok(
	$primary,
	[
		qr/accepts no writes because it does not hold the lease/,
		qr/state "read-only"/
	],
	'no majority');
is(state_of($status), 'read-only f', '... as the columns say');

# Nothing is written on the way back, which must not keep a note alive.
$database->start($one, $other);
$database->note_ok($_, $healthy, "healthy again, on node $_")
  foreach $database->ids;

# A session keeps each of these servers in its smart shutdown.
$primary = $database->wait_until_healthy;
($one, $other) = grep { $_ != $primary } $database->ids;
my @sessions =
  map { PgLeaderSession->new(host => $_->host, port => $_->port) }
  map { $database->node($_) } $primary, $one;
$_->query('SELECT') // die $_->error foreach @sessions;

kill 'TERM', $database->node($one)->{_pid};
$database->note_ok(
	$_,
	[ $at_risk, qr/node $one is shutting down/ ],
	"a standby in a smart shutdown, on node $_") foreach $primary, $other;
kill 'TERM', $database->node($primary)->{_pid};
$database->note_ok(
	$other,
	qr/the leader, node $primary, is shutting down/,
	'the primary in a smart shutdown');

$database->stop_all('immediate');
done_testing();
