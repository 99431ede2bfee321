# A full disk on the primary or on its successor.
#
# If this broke, a full disk would stop a database that has two good servers left,
# or would cost clients what they were told to be committed.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Files;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

# Each node gets a small file system of its own.
BEGIN { allow_mounts() }

my $database = PgLeader::Cluster->new(conf => 'autovacuum = off');
my @disks    = map { PostgreSQL::Test::Utils::tempdir() } $database->ids;

# Both the data and the node directory
foreach my $id ($database->ids)
{
	my $base = $database->node($id)->basedir;

	system_or_bail('mount', '-t', 'tmpfs', '-o', 'size=200m', 'none',
		$disks[$id]);
	system_or_bail('mv', $base, "$disks[$id]/node");
	symlink "$disks[$id]/node", $base
	  or die "could not make a link \"$base\": $!";
}
my $primary = $database->start_database;

# Fills the node's disk, and what it gives back of it.
sub fill
{
	my ($id) = @_;

	system "cat /dev/zero >>'$disks[$id]/filler' 2>/dev/null";
	return;
}

# Fills the primary's, until a row finds no room.
sub fill_primary
{
	my ($writer) = @_;

	$database->wait_for(
		sub {
			fill($primary);
			$writer->{run}->pump_nb;
			return $writer->{refused} =~ /No space left on device/;
		},
		'a row that finds no room');
	return;
}

sub wait_until_fit
{
	foreach my $id (grep { $_ != $primary } $database->ids)
	{
		$database->wait_for(
			sub { defined $database->peers($primary)->[$id]{rank} },
			"node $id to be able to take over");
	}
	return;
}

# Gives a node room again.  A server that could not go on without has ended, and
# has to be started.
sub make_room
{
	my ($id) = @_;
	my $node = $database->node($id);

	unlink "$disks[$id]/filler" or die "could not make room: $!";
	my $answer = $database->wait_for(
		sub {
			return 'has ended' unless -e $node->data_dir . '/postmaster.pid';
			return
			  defined $database->session($id)->query('SELECT 1')
			  ? 'runs'
			  : undef;
		},
		"node $id to answer, or to have ended");
	note "node $id $answer";
	return if $answer eq 'runs';
	$node->stop('fast', fail_ok => 1);
	$database->start($id);
	return;
}

#
# There is room again soon: the same server goes on.
#
{
	my $writer = PgLeader::Writer->start($database);

	fill_primary($writer);
	make_room($primary);
	$writer->wait_for_rows(20);
	is($database->wait_for_primary,
		$primary, 'room again: the same server goes on');
	$writer->check('...');
}

#
# At the next checkpoint, or when it needs a new WAL file, PostgreSQL ends without
# room: another server goes on.
#
foreach my $need ('CHECKPOINT', 'SELECT pg_switch_wal()')
{
	my $writer = PgLeader::Writer->start($database);
	my $former = $primary;
	my $size   = $database->log_size($former);

	wait_until_fit();
	fill_primary($writer);
	$database->wait_for(
		sub {
			$database->session($former)->query($need);
			return $database->log_of($former, $size) =~
			  /PANIC: .* No space left on device/;
		},
		"node $former to end without room");
	$primary = $database->wait_for_primary(not => $former);
	$writer->wait_for_rows(100);
	ok(!$database->takes_writes($former),
		"$need on a full disk: only another server accepts writes");
	make_room($former);
	$database->wait_for_standbys($primary);
	$writer->check('...');
}

#
# Whoever is to be the next primary has no room for that: another server goes on.
#
{
	my $writer = PgLeader::Writer->start($database);
	my ($full) = grep { $_ != $primary } $database->ids;
	my $size   = $database->log_size($full);

	wait_until_fit();

	# The disk fills before the node notices, or the primary would refuse.
	my $measurer = $database->room_pid($full);
	kill 'STOP', $measurer or die "could not stop the measurement: $!";
	fill($full);
	$database->session($primary)->query("SELECT pg_leader_transfer($full)");
	kill 'CONT', $measurer;
	$database->wait_for_log($full,
		qr/shutting down due to startup process failure/, $size);
	$primary = $database->wait_for_primary(not => $full);
	$writer->wait_for_rows(20);
	make_room($full);
	$database->wait_for_standbys($primary);
	$writer->check('elected with a full disk');
}

done_testing();
