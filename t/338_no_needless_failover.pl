# A primary that stays although it is busy, or in trouble without a successor.
#
# If this broke, load would cause a failover; or a primary in trouble would resign
# although no other node can take over, or would not say what its trouble is.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

# With few buffers, a new session would wait for WAL in order to evict a page.
my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "log_connections = on\nshared_buffers = 32MB\n");
my $primary   = $database->start_database;
my $node      = $database->node($primary);
my ($standby) = grep { $_ != $primary } $database->ids;

# Nothing commits, and the primary does not give way for that.
sub is_reported
{
	my ($what, $sql, $pattern, $verdict, $repair) = @_;
	my $client = IPC::Run::start(
		[ qw(psql -Xq -d), $node->connstr('postgres'), '-c', $sql ]);

	$database->wait_for_note($primary, $pattern);
	ctl_answers([ 'check', '--verbose', $database->connstr($database->ids) ],
		1, qr/$pattern.*$verdict/s, "$what: \"check\" says so");
	$repair->();
	ok($client->finish, '... and the commit ends with the fault');
	$database->note_ok($primary, qr/\A(?!.*$pattern)/s,
		'... as does the note');
	return;
}

$database->wait_until_healthy;
$database->reload($primary, stall_timeout => '1h');
$database->begin_fault($primary, 'wal_hangs');
is_reported(
	'WAL hangs within a long stall_timeout',
	'INSERT INTO written VALUES (1)',
	qr/nothing\s+can\s+commit/,
	qr/takes no writes: commits wait for the primary's disk/,
	sub { $database->end_fault($primary, 'wal_hangs') });

# The same path is another directory for each server.
mkdir $database->node($_)->basedir . '/volume' foreach $database->ids;
symlink '../volume', $database->node($_)->data_dir . '/volume'
  foreach $database->ids;
$database->ask($primary,
	q{CREATE TABLESPACE brief LOCATION '/proc/self/cwd/volume'});

$database->wait_for_standbys($primary);
$database->ask($_, 'SELECT pg_wal_replay_pause()')
  foreach $database->others($primary);
is_reported(
	'commits wait for standbys that have all WAL',
	'SET synchronous_commit = remote_apply; INSERT INTO written VALUES (1)',
	qr/nothing\s+has\s+committed/,
	qr/needs attention|might not survive/,
	sub {
		$database->ask($_, 'SELECT pg_wal_replay_resume()')
		  foreach $database->others($primary);
	});

# All connection slots are taken, and a tablespace that has had test writes is dropped.
{
	$database->wait_until_healthy;
	my $term = $database->status($primary)->{term};
	my @sessions;

	# A reload also makes it check the role of a rejoin, by a real connection.
	my $reloaded = $database->log_size($primary);
	$database->reload($primary, stall_timeout => '4s');
	$database->wait_for_log($primary, qr/application_name=pg_leader check/,
		$reloaded);
	do
	{
		push @sessions,
		  PgLeaderSession->new(host => $node->host, port => $node->port);
	} while (defined $sessions[-1]->query('SELECT 1'));
	like($sessions[-1]->error, qr/too many clients/, 'no slot is left');

	my $from = $database->log_size($primary);
	$database->ask($primary, 'DROP TABLESPACE brief');

	# The checks of logins and of the certificate are logged, and may come at any
	# time, but seldom.  Each round outlasts stall_timeout, and thus several probes.
	$database->wait_for(
		sub {
			my $round = $database->log_size($primary);
			$database->ask($primary,
				'INSERT INTO written SELECT 1 FROM pg_sleep(0.4)')
			  foreach 1 .. 13;
			return $database->log_of($primary, $round) !~
			  /connection received: host=127|too many clients/;
		},
		'a round in which the probes leave nothing in the log');
	is_now($database->status($primary)->{term}, $term,
		'a busy primary stays');
	unlike_now(
		$database->log_of($primary, $from),
		qr/cannot serve/,
		'... and reports no trouble');
	$_->close foreach @sessions;
}

# From here on the remaining standby would be alone.
$database->stop('fast', $standby);
$database->reload($primary, stall_timeout => '3s');

sub stays
{
	my ($what, $reason) = @_;

	$reason = qr/$reason.*no other node can take over/;
	$database->wait_for_note($primary, $reason);
	$database->wait_for_log($primary, qr/cannot serve clients\n.*$reason/);
	ok($database->takes_writes($primary),
		"$what: without a successor the primary stays, and says so");
	return;
}

my $directory = $database->state_directory($primary);
chmod 0500, $directory or die "could not protect \"$directory\": $!";
stays('a read-only directory', qr/cannot write to directory/);
chmod 0700, $directory or die "could not open \"$directory\": $!";

# A real tablespace would be one directory for all servers of this machine.
my $link = $node->data_dir . '/pg_tblspc/99999';
symlink $database->broken_tablespace($primary), $link
  or die "could not create \"$link\": $!";
stays('a read-only tablespace', qr{directory "pg_tblspc/99999/PG_});
unlink $link or die "could not remove \"$link\": $!";

$database->begin_fault($primary, 'fork_fails');
stays('no process can be started', qr/cannot start a process/);
my $from = $database->log_size($primary);
$database->end_fault($primary, 'fork_fails');
$database->wait_for_log($primary, qr/can serve clients again/, $from);
$database->wait_for_note($primary, qr/^(?!.*accepts no connections)/s);
pass('the note ends with the fault');

$database->begin_fault($primary, 'port_closes');
stays('the listening socket is gone', qr/its port is closed/);
$database->end_fault($primary, 'port_closes');

$database->reload($primary, stall_timeout => 0);
$database->start($standby);
$database->wait_for(
	sub {
		$database->value($primary, 'SELECT count(rank) FROM pg_leader_peers')
		  == 2;
	},
	'two successors');
$database->wait_for_note($primary,
	qr/its port is closed.*stall_timeout is 0/);
ok($database->takes_writes($primary), 'with stall_timeout = 0 it stays');

$database->reload($primary, stall_timeout => '3s');
isnt($database->wait_for_primary(not => $primary),
	$primary, 'otherwise it gives way once another node can take over');
$database->wait_until_healthy;

done_testing();
