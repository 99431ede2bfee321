# A failover in the middle of a WAL record.
#
# If this broke, a primary that dies in the middle of a WAL record, as is likely in
# a bulk load, would leave a cluster that accepts no writes, and a standby that wins
# the next election with WAL that it does not have.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use Test::More;

my $segment_size = 1024 * 1024;

# Nothing else is to flush WAL, as a session would that evicts a buffer; a standby's
# report wakes its walsender.
my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => <<'END');
autovacuum = off
shared_buffers = 16MB
wal_buffers = 64kB
wal_receiver_status_interval = 1s
END
$database->start_database;

my $rows = 0;
foreach my $case (
	[ 'a segment', 'idle' ],
	[ 'a segment', 'busy' ],
	[ 'a page',    'idle' ])
{
	my ($where, $clients) = @$case;
	my $former   = $database->wait_until_healthy;
	my @standbys = grep { $_ != $former } $database->ids;
	my $writer   = $database->wal_writer($former);
	my $emit     = "SELECT pg_logical_emit_message(%s, '', repeat('x', %d))";

	$database->ask($former, $_)
	  foreach sprintf($emit, 'true', 1), 'CHECKPOINT',
	  'SELECT pg_switch_wal()',
	  sprintf($emit, 'true', 1);

	# A backend flushes each segment that it completes, the WAL writer whole pages.
	PgLeader::Process::suspend($writer) if $where eq 'a segment';
	my $end =
	  $database->value($former, sprintf $emit, 'false', 1.5 * $segment_size);
	my $missing = $where eq 'a segment' ? $segment_size : 8192;
	foreach my $id (@standbys)
	{
		$database->wait_for(
			sub {
				$database->value($id,
					"SELECT '$end' - pg_last_wal_receive_lsn()") < $missing;
			},
			"node $id to receive part of the record");
	}
	my %from = map { $_ => $database->log_size($_) } @standbys;
	$database->power_off($former);

	$database->ask_primary('INSERT INTO written VALUES (' . ++$rows . ')');
	if ($clients eq 'busy')
	{
		$database->ask_primary('SELECT pg_switch_wal()');
		$database->ask_primary(
			'INSERT INTO written VALUES (' . ++$rows . ')');
	}
	my $primary = $database->wait_for_standbys($database->wait_for_primary);
	is($database->value($_, 'SELECT count(*) FROM written'),
		$rows, "torn at the end of $where: node $_ has the next commit")
	  foreach @standbys;
	my $log = join '', map { $database->log_of($_, $from{$_}) } @standbys;
	if ($clients eq 'busy')
	{
		unlike_now(
			$log,
			qr/waits for the rest of a record/,
			'... without a restart, if the WAL goes on beyond that segment');
	}
	elsif ($where eq 'a segment')
	{
		like_now(
			$log,
			qr/waits for the rest of a record/,
			'... after a restart of the standby');
	}

	$database->rejoin($former);
	$primary = $database->wait_until_healthy;
	$database->power_off($primary);
	is($database->ask_primary('SELECT count(*) FROM written')->[0][0],
		$rows, '... and so has the primary after another failover');
	$database->rejoin($primary);
}
unlike_now(
	$database->log_of($_),
	qr/is damaged|PANIC/,
	"node $_ takes that for no damage") foreach $database->ids;

done_testing();
