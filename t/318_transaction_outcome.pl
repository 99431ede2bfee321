# pg_leader_commit_outcome() and pg_leader.stale_reads.
#
# If this broke, a client that follows docs/guide/clients.md would take a lost transaction
# for committed or make one twice, or would read old data from a deposed primary
# although pg_leader.stale_reads is off.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeader::Runbook;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my @blocks =
  map { $_->{text} }
  PgLeader::Runbook::blocks('clients.md',
	'A commit whose outcome is unknown');
is(scalar @blocks, 4, 'what the document shows is tested here');
my ($create_request, $payment, $get_token, $get_outcome) = @blocks;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my $clients  = PgLeader::Clients->new($database, $primary);
$database->ask($primary,
		"$create_request CREATE ROLE app;"
	  . ' CREATE TABLE account AS SELECT 1 AS number, 1000 AS balance');

sub payment
{
	my ($number) = @_;
	return $payment =~ s/:'id'/md5('$number')::uuid/r;
}

sub outcome
{
	my ($token, $id) = @_;
	my @values = @$token;
	return $database->value(
		$id // $primary,
		'SET LOCAL ROLE app; ' . $get_outcome =~
		  s/:'\w+'/"'" . shift(@values) . "'"/ger);
}

#
# One transaction of each recipe lasts, and one is lost with the primary.
#
my $kept = $database->ask($primary, $get_token)->[0];
$database->ask($primary, payment(1));
is(outcome($kept), 'committed', 'a transaction of this term is committed');

my $node    = $database->node($primary);
my $session = PgLeaderSession->new(host => $node->host, port => $node->port);
my $open    = $session->query("BEGIN; $get_token")->[0];
is(outcome($open), 'in progress', '... or in progress');

# Its first record reaches the standbys, with this commit.
$database->ask($primary, 'INSERT INTO written VALUES (1)');
$clients->hold_standbys;
my @waiting =
  map { $clients->start(@$_) }[ 'BEGIN', $get_token, 'COMMIT' ],
  [ payment(2) ];
is($clients->outcome($_), 'waits', 'a commit waits') foreach @waiting;
$database->power_off($primary);
$clients->release_standbys;
my ($heard) = map { $clients->finish($_) } @waiting;
my $gone = [ $heard =~ /^(\d+)\|(\S+)\|(\d+)$/m ];

$primary = $database->wait_for_primary(not => $primary);
$database->ask($primary, 'INSERT INTO written VALUES (2)')
  until $database->value($primary,
	"SELECT pg_snapshot_xmax(pg_current_snapshot()) > '$gone->[2]'") eq 't';
is($database->value($primary, "SELECT pg_xact_status('$gone->[2]')"),
	'committed', 'pg_xact_status() calls a lost transaction committed');
is(outcome($gone), 'aborted',   'the function does not');
is(outcome($open), 'aborted',   '... nor one that never committed');
is(outcome($kept), 'committed', '... and knows the one that has lasted');
is(outcome($kept, grep { $_ != $primary } $database->running),
	'in progress', 'a standby does not judge');
is( $database->error(
		$primary, "SELECT pg_leader_commit_outcome(0, '0/0', '3')"),
	'22023',
	'a term must be valid');

my $history = sprintf '%s/pg_wal/%08X.history',
  $database->node($primary)->data_dir,
  $database->value($primary, 'SELECT pg_leader_term()');
$database->wait_for_standbys($primary);
rename $history, "$history.away" or die "could not rename $history: $!";
is( $database->error(
		$primary, "SELECT pg_leader_commit_outcome($kept->[0], '0/1', '3')"),
	'58P01',
	'without the history, no commit is called lost');
rename "$history.away", $history;

is($database->error($primary, payment(1)),
	'23505', 'a payment that has lasted is not repeated');
$database->ask($primary, 'ROLLBACK');
$database->ask($primary, payment(2));
is($database->value($primary, 'SELECT balance FROM account'),
	800, '... and one that was lost is');

#
# Reads on a primary without a lease
#
$database->ask($primary, "SELECT lo_from_bytea(1, 'x')");
$database->reload($primary, stale_reads => 'off');

is($database->value($primary, 'SELECT balance FROM account'),
	800, 'with stale_reads = off, a primary with a lease serves reads');
$database->session($primary)->close;

my ($standby) = grep { $_ != $primary } $database->running;
$database->freeze($standby);
$database->wait_for(
	sub { $database->value($primary, 'SELECT pg_leader_is_leader()') eq 'f' },
	'the lease to end');

# The setting is about sessions that begin now.
$database->session($primary)->close;
$database->ask($primary, 'PREPARE balance AS SELECT balance FROM account');
foreach my $sql (
	'TABLE account',
	'EXECUTE balance',
	'COPY account TO STDOUT',
	'SELECT lo_get(1)',
	'DO $$BEGIN PERFORM FROM account; END$$')
{
	my $session = $database->session($primary);

	$session->query($sql);
	is($session->sqlstate, '55000', "without one it refuses $sql");
}
is_now(
	$database->value($primary, 'SELECT database_role FROM pg_leader_status'),
	'primary',
	'... and answers monitoring');
$database->reload($primary, stale_reads => 'on');
is($database->value($primary, 'EXECUTE balance'),
	800, 'with stale_reads = on, it serves reads');
$database->thaw($standby);

#
# A commit that was confirmed is answered, even if the standby has gone by the time
# that its process runs.  The workers that also count copies are held meanwhile.
#
$primary = $database->wait_for_standbys($database->wait_for_primary);
$clients = PgLeader::Clients->new($database, $primary);
$clients->hold_standbys;
my $late = $clients->start('INSERT INTO written VALUES (1)');
$clients->outcome($late) eq 'waits' or die 'the commit does not wait';
my $end     = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
my $backend = $clients->of_process($late, 'pid');
my %titles  = $database->processes($primary);
my @workers =
  grep { $titles{$_} =~ /pg_leader (ticker|failover)/ } keys %titles;
PgLeader::Process::suspend($backend, @workers);
$clients->release_standbys;
$database->wait_for(
	sub {
		!@{
			$database->ask($primary,
				"SELECT FROM pg_stat_replication WHERE flush_lsn < '$end'")
		};
	},
	'the standby to confirm the commit');
$database->power_off($_) foreach grep { $_ != $primary } $database->running;
$database->wait_for(
	sub { !@{ $database->ask($primary, 'SELECT FROM pg_stat_replication') } },
	'its walsender to exit');
kill 'CONT', $backend;
is($clients->finish($late), '', 'a confirmation outlasts its standby');
kill 'CONT', @workers;

$database->stop_all;
done_testing();
