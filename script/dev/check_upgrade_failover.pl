# check_upgrade_failover.pl TREE OLD-TREE HOSTS: run by check_upgrade.sh.
#
# A replicated database of version 0.2 is upgraded node by node under a writing
# client.  If this broke, the new version would take the data that it finds for
# foreign or incomplete, and replace it.

use strict;
use warnings;

use PgLeaderDatabase;
use PostgreSQL::Test::Utils;
use Test::More;

my ($new_tree, undef, $hosts) = @ARGV;

my $bindir   = $ENV{STAGE_BINDIR} =~ s{^.*/build/stage/}{}r;
my $database = PgLeaderDatabase->new(
	nodes          => 3,
	steady         => 1,
	wal_segment_mb => 1,
	install_paths  => [ map { "$hosts/$_/$bindir/.." } 0 .. 2 ]);
my $first  = $database->start_database;
my $writer = $database->start_writer;

sub upgrade
{
	my ($id, $stop_mode) = @_;

	$database->stop($stop_mode, $id);
	system_or_bail("$new_tree/script/dev/stage.sh", "$hosts/$id");
	$database->rejoin($id);
	$database->wait_for(sub { defined $database->status($id)->{rank} },
		"node $id to be able to take over");
	$database->wait_for_rows($writer, 20);
	return;
}

my ($second, $third) = map { ($first + $_) % 3 } 1, 2;
upgrade($second, 'immediate');

# Each version follows the other.
$database->ask($first, "SELECT pg_leader_transfer($second)");
$database->wait_for_standbys($database->wait_for_primary(not => $first));
upgrade($first, 'fast');
upgrade($third, 'fast');
$database->check_writer($writer, 'an upgrade from 0.2');
$database->wait_until_whole;

foreach my $id ($database->ids)
{
	ok(-s $database->state_directory($id) . '/progress',
		"node $id runs the new version");
	unlike(
		$database->log_of($id),
		qr/pg_rewind|pg_basebackup|cannot be used|has less WAL/,
		'... with the data that it had');
}

$database->stop_all;
done_testing();
