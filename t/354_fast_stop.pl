# The fast shutdown of a primary, with and without a checkpoint.
#
# If this broke, stopping a primary would stop writes for as long as its checkpoint
# takes, or a stopped cluster would have no directory that pg_upgrade accepts.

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

my $database = PgLeader::Cluster->new(conf => <<'END');
shared_buffers = 64MB
bgwriter_lru_maxpages = 0
max_wal_size = 1GB
wal_keep_size = 0
autovacuum = off
END
$database->start_database;

# 24 MB, in little WAL.
sub dirty_buffers
{
	$database->ask_primary('CHECKPOINT');
	$database->ask_primary(
		'INSERT INTO sparse SELECT repeat(\'x\', 500) FROM generate_series(1, 3000)'
	);
	return $database->wait_until_healthy;
}

sub control_state
{
	my ($id) = @_;
	local $ENV{LC_ALL} = 'C';
	my ($text) =
	  run_command([ 'pg_controldata', $database->node($id)->data_dir ]);

	return ($text =~ /^Database cluster state:\s+(.*)$/m)[0];
}

sub is_standby
{
	my ($id) = @_;

	# That of a primary has a text.
	return -z $database->node($id)->data_dir . '/standby.signal';
}

$database->ask_primary('CREATE TABLE sparse (x text) WITH (fillfactor = 10)');

# In the first case a checkpoint would end in time, so only the buffers decide.
foreach my $case ('many dirty buffers', 'a checkpoint that hangs')
{
	my $former = $database->wait_until_healthy;

	if ($case =~ /dirty/) { $former = dirty_buffers(); }
	else                  { $database->ask($former, 'CHECKPOINT'); }
	my $writer       = PgLeader::Writer->start($database);
	my $checkpointer = $database->value($former,
		"SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"
	);

	PgLeader::Process::suspend($checkpointer) if $case =~ /hangs/;
	kill 'INT', $database->node($former)->{_pid};
	$database->wait_for_log($former,
		qr/stopping this server without a checkpoint/);
	kill 'CONT', $checkpointer if $case =~ /hangs/;
	$database->wait_for_primary(not => $former);
	$writer->wait_for_rows(20);
	$writer->check($case);

	$database->wait_for(
		sub { !-e $database->node($former)->data_dir . '/postmaster.pid' },
		'the former primary to stop');
	$database->node($former)->_update_pid(0);
	ok(is_standby($former), '... the former primary stays a standby');
	$database->start($former);
	$database->wait_until_healthy;
	unlike_now($database->log_of($former),
		qr/diverged|\bforeign\b/,
		'... and follows with the data that it has');
	truncate $database->node($former)->logfile, 0;
}

# After a crash, the standby that would rank first has more to replay.
{
	my $former = $database->wait_until_healthy;
	my ($slow, $quick) = grep { $_ != $former } $database->ids;

	$database->ask($slow, 'SELECT pg_wal_replay_pause()');
	$database->ask_primary(
		'INSERT INTO written SELECT generate_series(1, 50000)');
	my $end = $database->value($former, 'SELECT pg_current_wal_flush_lsn()');
	$database->wait_for(
		sub {
			$database->value($slow,
				"SELECT pg_last_wal_receive_lsn() >= '$end'") eq 't';
		},
		"node $slow to receive all WAL");
	$database->wait_for_standbys($former, $quick);

	# Ranks follow from acknowledgements, of which the latest may be old.
	$database->wait_for(
		sub {
			my $peers = $database->peers($former);
			return ($peers->[$quick]{rank} // -1) == 0
			  && ($peers->[$slow]{rank} // -1) == 1;
		},
		"node $quick to rank before node $slow");
	pass('the standby with the least WAL to replay ranks first');
	$database->ask($slow, 'SELECT pg_wal_replay_resume()');
}

# Whether another node could take over changes after the failover worker's last turn.
foreach my $change (qw(pause resume))
{
	my $former = $database->wait_for_primary;
	my $node   = $database->node($former);

	$database->wait_for_standbys($former);
	my $worker = $database->wait_for_process($former, qr/failover worker/);
	my $from   = $database->log_size($former);

	PgLeader::Process::suspend($worker);
	$database->ask($former,
		"SELECT pg_leader_alter_cluster(paused => '$change' = 'pause')");
	kill 'INT', $node->{_pid};
	$database->wait_for_log($former, qr/"pg_leader launcher" .* exited/,
		$from);
	kill 'CONT', $worker;
	$database->wait_for(sub { !-e $node->data_dir . '/postmaster.pid' },
		'the primary to stop');
	$node->_update_pid(0);
	is( is_standby($former) ? 'standby' : 'primary',
		$change eq 'pause'  ? 'primary' : 'standby',
		"a stop heeds a $change that has only just happened");
	$database->start($former);
}

# The whole cluster, the primary first.
{
	my $first = dirty_buffers();

	$database->stop('fast', $first);
	my $last = $database->wait_for_primary(not => $first);
	$database->ask_primary('UPDATE sparse SET x = x');
	$database->stop('fast', $last);
	$database->stop_all;
	is(control_state($last), 'shut down',
		'the last primary of a cluster that stops makes its checkpoint');
	ok(!is_standby($last), '... and remains a primary');
}

done_testing();
