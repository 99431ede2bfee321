# A primary that stays although it is busy, or in trouble without a successor.
#
# If this broke, load would cause a failover; or a primary in trouble would resign
# although no other node can take over, or would not say what its trouble is.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "log_connections = on\n");
my $primary   = $database->start_database;
my $node      = $database->node($primary);
my ($standby) = grep { $_ != $primary } $database->ids;

# All connection slots are taken.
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
