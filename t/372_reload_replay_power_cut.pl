# Commits across a reload of all nodes, a failover with slow replay, and a power cut of all nodes.
#
# If this broke, a changed setting would cost a database its writes, and a power cut
# of the whole rack, or a replay that takes its time, would cost clients what they
# were told to be committed.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;

#
# Reload of all nodes: nobody notices, and it is in effect.
#
{
	my $writer = PgLeader::Writer->start($database);
	my $term   = $database->status($primary)->{term};

	foreach my $id ($database->ids)
	{
		$database->set(
			$id,
			heartbeat_interval   => '150ms',
			election_timeout_max => '5s');
		$database->node($id)
		  ->append_conf('postgresql.conf',
			"work_mem = '5MB'\nprimary_conninfo = 'connect_timeout=9'");
	}
	$database->reload($_) foreach $database->ids;
	foreach my $id ($database->ids)
	{
		$database->wait_for(
			sub {
				my $rows =
				  $database->session($id)
				  ->query("SELECT settings_in_force"
					  . " AND heartbeat_interval = '150ms'"
					  . " AND election_timeout_max = '5s'"
					  . " AND current_setting('work_mem') = '5MB'"
					  . ' FROM pg_leader_status');
				return defined $rows && $rows->[0][0] eq 't';
			},
			"the new settings to be in effect on node $id");
	}
	$writer->wait_for_rows(20);
	$database->wait_for_standbys($database->wait_for_primary);
	$writer->wait_for_rows(20);
	is_now($database->status($database->wait_for_primary)->{term},
		$term, 'reload: the primary stays');
	$writer->check('...');
	is($writer->{refused}, '', '... and refused none');
	$primary = $database->wait_for_primary;
}

#
# Standbys that have received all, and replayed little of it
#
{
	my $writer = PgLeader::Writer->start($database);
	my $former = $primary;
	my @others = $database->standbys($primary);
	my @replay =
	  map { $database->wait_for_process($_, qr/: startup/) } @others;

	PgLeader::Process::suspend(@replay);
	$database->ask($former,
		'INSERT INTO written SELECT -generate_series(1, 100000)');
	$writer->wait_for_rows(20);
	$database->kill9($former);

	# The elected node may hand over to the other one, which is no further.
	my $status = $database->wait_for(
		sub {
			my ($elected) = $database->wait_for_leader(among => \@others);
			my $now = $database->status($elected);
			return $now->{role} eq 'leader'
			  && $now->{database_role} eq 'promoting' ? $now : undef;
		},
		'the elected node to say that it is to be promoted');
	pass('slow replay: the next primary says that it is to be promoted');
	cmp_ok($status->{behind_bytes}, '>', 0, '... and how much is left');
	kill 'CONT', @replay;
	$primary = $database->wait_for_primary;
	$writer->wait_for_rows(20);
	is( $database->value(
			$primary, 'SELECT count(*) FROM written WHERE id < 0'),
		100000,
		'... then it has all');
	$writer->check('...');
	$database->rejoin($former);
	$primary = $database->wait_until_healthy;
}

#
# Power cut of all nodes at once
#
foreach my $late ('a standby', 'the former primary')
{
	my $writer = PgLeader::Writer->start($database);
	my $former = $primary;
	my ($one, $other) = $database->standbys($primary);

	$writer->wait_for_rows(20);
	if ($late eq 'the former primary')
	{
		# It has something that nobody else has.
		PgLeader::Process::suspend(
			map { $database->wait_for_process($_, qr/walreceiver/) } $one,
			$other);
		$database->ask($former, $_)
		  foreach
		  q{SELECT pg_logical_emit_message(false, 'own', repeat(' ', 1000000))},
		  'CHECKPOINT';
	}
	$database->freeze($_)    foreach $former, $one, $other;
	$database->power_off($_) foreach $former, $one, $other;

	# Two are enough for a primary, and whoever is late follows that.
	my $last = $late eq 'a standby' ? $other : $former;
	$database->start(grep { $_ != $last } $database->ids);
	$primary = $database->wait_for_primary;
	$database->start($last);
	$writer->wait_for_rows(20);
	$database->wait_for_standbys($primary);
	$writer->check("power cut of all, $late comes back last");
}

done_testing();
