# The upgrade of a cluster with failover and a fixed list of nodes from version 0.2.
#
# check_upgrade_failover.pl TREE OLD-TREE HOSTS: run by check_upgrade.sh.
#
# A replicated database of version 0.2 is upgraded node by node under a writing
# client.  If this broke, the new version would take the data that it finds for
# foreign or incomplete, and replace it.  Then it stores its membership, and grows.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my ($new_tree, $old_tree, $hosts, $new_build) = @ARGV;
my %program_of = (
	$old_tree => "$old_tree/src/bin/pg_leaderctl",
	$new_tree => "$new_build/src/bin/pg_leaderctl");

my $bindir = $ENV{STAGE_BINDIR} =~ s{^.*/build/stage/}{}r;

# Version 0.2 has only the fixed list.
my $database = PgLeader::Cluster->new(
	nodes          => 3,
	fixed_list     => 1,
	wal_segment_mb => 1,
	install_paths  => [ map { "$hosts/$_/$bindir/.." } 0 .. 2 ]);
my $first  = $database->start_database;
my $writer = PgLeader::Writer->start($database);

sub upgrade
{
	my ($id, $stop_mode) = @_;

	$database->stop($stop_mode, $id);
	system_or_bail("$new_tree/script/dev/stage.sh", "$hosts/$id");
	$database->rejoin($id);
	$database->wait_for(sub { defined $database->status($id)->{rank} },
		"node $id to be able to take over");
	$writer->wait_for_rows(20);
	return;
}

my ($second, $third) = map { ($first + $_) % 3 } 1, 2;
upgrade($second, 'immediate');

# Each version follows the other.
$database->ask($first, "SELECT pg_leader_transfer($second)");
$database->wait_for_standbys($database->wait_for_primary(not => $first));
upgrade($first, 'fast');
upgrade($third, 'fast');
$writer->check('an upgrade from 0.2');
$database->wait_until_healthy;

foreach my $id ($database->ids)
{
	ok(-s $database->state_directory($id) . '/progress',
		"node $id runs the new version");
	unlike_now(
		$database->log_of($id),
		qr/pg_rewind|pg_basebackup|cannot be used|has less WAL/,
		'... with the data that it had');
}

sub is_writable
{
	my ($when) = @_;

	foreach my $tree ($old_tree, $new_tree)
	{
		command_ok(
			[
				$program_of{$tree}, 'wait',
				'--for=writable',   $database->patient_connection
			],
			"$when: pg_leaderctl finds the primary");
	}
	return;
}

# The extension goes to the new version, and back.
my $columns = sub { join ' ', sort keys %{ $database->status($_[0]) } };
my $primary = $database->wait_for_primary;
my $before  = $columns->($primary);
is_writable('not updated');
$database->ask_primary('ALTER EXTENSION pg_leader UPDATE');
$primary = $database->wait_until_healthy;
is($database->wait_for_state($primary, 'primary')->{takes_writes},
	't', 'updated: the primary shows its state');
is_writable('updated');
$database->ask_primary("ALTER EXTENSION pg_leader UPDATE TO '0.2'");
$primary = $database->wait_for_standbys($primary);
is($columns->($primary), $before, 'set back: the view is that of 0.2');

my $back = ($primary + 1) % 3;
$database->stop('fast', $back);
system_or_bail("$old_tree/script/dev/stage.sh", "$hosts/$back");
$database->rejoin($back);
$database->value_is(
	$back, 'SELECT pg_leader_version() FROM pg_leader_status',
	'0.2', 'the library of 0.2 follows again, and serves the view');

# A node of 0.2 could not read a stored membership.
$primary = $database->wait_until_healthy;
$database->ask($primary, 'ALTER EXTENSION pg_leader UPDATE');
my $session = $database->session($primary);
$database->reload($_) foreach grep { $_ != $back } $database->running;
$database->wait_for(
	sub {
		die 'the membership was stored'
		  if defined $session->query('SELECT pg_leader_store_membership()');
		return $session->error !~ /initial_state/;
	},
	'the primary to hear that no node is new');
like($session->error, qr/\b$back\b.*version/s,
	'the membership is not stored beside a node of 0.2');

$writer = PgLeader::Writer->start($database);
upgrade($back, 'fast');
$database->store;
$database->add foreach 1, 2;
$primary = $database->wait_until_healthy;
$database->status_is($primary, 'copies', 3,
	'grown to five nodes: each commit is on three');

# Only with the new nodes is there a majority.
$database->kill9($_) foreach $primary, ($primary + 1) % 3;
$database->wait_for_primary(not => $primary);
$writer->wait_for_rows(20);
$writer->check('the growth of an upgraded cluster');

$database->stop_all;
done_testing();
