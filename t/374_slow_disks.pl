# Elections when the disks of all nodes are slow.
#
# If this broke, a cluster whose disks are slow would commit until its primary is lost,
# and then elect nobody, without having said a word about the disks.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

# With the default timeouts, two syncs outlast a lease.
my $database = PgLeader::Cluster->new(sick_hosts => 1, steady => 0);
$database->start_database;
$database->wait_until_healthy;
$database->begin_fault($_, 'syncs_are_slow', 700) foreach $database->ids;

my $finding = qr/a sync in state directory "[^"]+" takes [\d.]+ m?s/;
$database->note_ok($_, $finding, "node $_ names its slow disk")
  foreach $database->ids;
foreach my $command (qw(list check))
{
	my (undef, $output) = ctl_until(
		$database, sub { $_[1] =~ /slow/ },
		$command,  $database->connstr($database->ids));

	like($output =~ s/\s+/ /gr, $finding, "$command shows it");
}

$database->ask_primary('INSERT INTO written VALUES (-1)');
my $former    = $database->wait_for_primary;
my @survivors = $database->others($former);
$database->kill9($former);

# A write that began during the long promotion would wait for its end, and fail if the lease were lost meanwhile.
$database->wait_for(
	sub {
		grep {
			(($database->try_status($_) // {})->{server_state} // '') eq
			  'primary'
		} @survivors;
	},
	'the promotion of another node');
$database->ask_primary('INSERT INTO written VALUES (-2)');
is($database->ask_primary('SELECT count(*) FROM written')->[0][0],
	2, 'another node accepts writes, and has the earlier commit');

$database->end_fault($_, 'syncs_are_slow') foreach $database->ids;
$database->wait_for(
	sub {
		!grep { $database->note_of($_) =~ /\Adown\z|$finding/ } @survivors;
	},
	'the finding to end');
pass('the finding ends when the disks are quick again');

done_testing();
