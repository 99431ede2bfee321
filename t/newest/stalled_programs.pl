# Programs that hang on a standby, whose promotion waits for each process.
#
# If this broke, an archive on the lost host would keep the cluster without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use Test::More;

my $database = PgLeader::Cluster->new(conf => <<'END');
archive_mode = always
archive_command = 'true'
END
my $primary = $database->start_database;

# With a logical slot, the promotion has something to tell the processes.
$database->reload($_, failover_slots => 'on') foreach $database->ids;
$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('logical', 'test_decoding')});
$primary = $database->wait_until_healthy;

my @standbys = $database->standbys($primary);
my $waiting =
  q{SELECT count(*) FROM pg_stat_activity WHERE wait_event IN ('ArchiveCommand', 'CopyToWrite')};
my @clients;
foreach my $id (@standbys)
{
	$database->reload_with($id, q{archive_command = 'sleep 600'});
	push @clients,
	  IPC::Run::start(
		[
			'psql', '-d', $database->node($id)->connstr('postgres'),
			'-c',
			q{COPY (SELECT repeat('x', 1000000)) TO PROGRAM 'sleep 600'}
		],
		'<',
		\undef,
		'>&',
		'/dev/null');
}
$database->commit_row;
$database->ask($primary, 'SELECT pg_switch_wal()');
$database->commit_row;
$database->value_is($_, $waiting, 2, "two programs hang on node $_")
  foreach @standbys;

$database->power_off($primary);
$primary =
  $database->wait_for_standbys($database->wait_for_primary(not => $primary));
is_now(
	$database->count_in_log($primary,
		qr/holds up recovery while it waits for a program/) >= 2,
	1,
	'a promotion ends them');
is_now($database->value($_, $waiting),
	2, '... but not those of the other standby')
  foreach grep { $_ != $primary } @standbys;

$database->stop_all('immediate');
$_->finish foreach @clients;
done_testing();
