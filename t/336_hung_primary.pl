# A primary that resigns because its disk or postmaster hangs, or its sessions fail.
#
# If this broke, a primary whose disk or postmaster hangs, or that waits in a smart
# shutdown, would keep its lease while no client can write.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(sick_hosts => 1);
$database->start_database;

# The restart of a primary that gives way must not overtake the line that says why.
$database->begin_fault($_, 'log_is_slow') foreach $database->ids;

# Only the node under test gets a short limit, so a busy machine deposes no other.
sub gives_way
{
	my ($what, $reason, $begin, $end) = @_;
	my $former = $database->wait_until_healthy;
	my $starts = $database->starts($former);
	my $from   = $database->log_size($former);

	$database->ask($former, 'INSERT INTO written VALUES (1)');
	$database->reload($former, stall_timeout => '3s');
	$begin->($former);
	my $next = $database->wait_for_primary(not => $former);
	$database->ask($next, 'INSERT INTO written VALUES (1)');
	$database->wait_for_log($former,
		qr/resigns because it cannot serve clients\n.*$reason/, $from);
	pass("$what: another node accepts writes, and the log says why");

	$database->set($former, stall_timeout => '10s');
	$end->($former);
	$database->wait_for_restart($former, $starts);
	return;
}

gives_way(
	'the disk of an idle primary hangs',
	qr/The disk of directory ".*" does not respond|A write of WAL/,
	sub { $database->begin_fault(shift, 'disk_hangs') },
	sub { $database->end_fault(shift, 'disk_hangs') });

# Like troubles are kept apart, as the second would seem to have followed the failover.
gives_way(
	'the postmaster is stopped',
	qr/the postmaster does not respond/,
	sub { kill 'STOP', $database->node(shift)->{_pid} },
	sub { kill 'CONT', $database->node(shift)->{_pid} });

my $client;
gives_way(
	'only the syncs of WAL hang',
	qr/A write of WAL does not finish/,
	sub {
		my ($id) = @_;

		$database->begin_fault($id, 'wal_hangs');
		$client = IPC::Run::start(
			[
				'psql', '-X',
				'-d',   $database->node($id)->connstr('postgres'),
				'-c',   'INSERT INTO written VALUES (0)'
			],
			'<',
			\undef,
			'>&',
			\my $output);
	},
	sub {
		$database->end_fault(shift, 'wal_hangs');
		ok(!$client->finish, '... the commit that hung is not acknowledged');
	});

# Clients go on trying.  The test's own session stays open.
{
	my $former = $database->wait_until_healthy;
	my $node   = $database->node($former);
	my $starts = $database->starts($former);
	my $from   = $database->log_size($former);
	my $file   = $node->data_dir . '/global/pg_filenode.map';

	$database->reload($former, stall_timeout => '3s');
	$database->set($former, stall_timeout => '10s');
	chmod 0, $file;
	$database->wait_for(
		sub {
			PgLeaderSession->new(host => $node->host, port => $node->port)
			  ->query('SELECT 1');
			return $database->log_of($former, $from) =~
			  /resigns because it cannot serve clients\n.*new sessions fail/;
		},
		'a primary on which every session fails to resign');
	chmod 0600, $file;
	$database->wait_for_restart($former, $starts);
	isnt($database->wait_for_primary(not => $former),
		$former, 'new sessions fail: another node accepts writes');
}

# The test's own session stays open, as that of a connection pool would.
{
	my $former = $database->wait_until_healthy;
	my $node   = $database->node($former);
	my $from   = $database->log_size($former);

	$database->ask($former, 'INSERT INTO written VALUES (1)');
	$database->reload($former, stall_timeout => '1h');
	kill 'TERM', $node->{_pid};
	$database->wait_for_primary(not => $former);
	$database->wait_for_log($former,
		qr/changes its smart shutdown.*database system is shut down/s, $from);
	pass('a smart shutdown hands over without waiting for stall_timeout');

	$database->wait_for(sub { !-e $node->data_dir . '/postmaster.pid' },
		'the postmaster to end');
	$node->_update_pid(0);
	$database->start($former);
	$database->wait_until_healthy;
	unlike_now($database->log_of($former, $from),
		qr/pg_rewind|pg_basebackup/,
		'... and the former primary follows without a rewind');
}

is($database->ask_primary('SELECT sum(id) FROM written')->[0][0],
	7, 'no acknowledged row was lost');

done_testing();
