# The states of a server's life cycle, in the log and in pg_leader_status.
#
# If this broke, the log and pg_leader_status would not tell what a server is
# doing, or its data would change before its position is recorded.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;

# The states that a node has entered, once it has logged the last of them.
sub states_until
{
	my ($id, $last, $from) = @_;

	$database->wait_for_log($id, qr/changes from "[^"]+" to "$last"/, $from);
	return join ', ',
	  $database->log_of($id, $from) =~ /changes from "[^"]+" to "([^"]+)"/g;
}

like(
	states_until($primary, 'primary', 0),
	qr/^recovering, awaiting leader, .*draining, promoting, awaiting quorum, primary/,
	'the way of a primary');
like(
	states_until($_, 'streaming', 0),
	qr/^recovering, awaiting leader, .*catching up, streaming/,
	'the way of a standby') foreach $database->standbys($primary);
$database->wait_for_state($primary, 'primary');
$database->wait_for_state($_,       'streaming')
  foreach $database->standbys($primary);
$database->status_is(
	$_, 'takes_writes',
	$_ == $primary ? 't' : 'f',
	"node $_ tells whether it accepts writes") foreach $database->ids;

# A new failover worker goes on in the same state.
my $from      = $database->log_size($primary);
my %processes = $database->processes($primary);
my ($worker) =
  grep { $processes{$_} =~ /pg_leader failover/ } keys %processes;
kill 'TERM', $worker;
$database->wait_for(
	sub {
		%processes = $database->processes($primary);
		return
		  grep { $_ != $worker && $processes{$_} =~ /pg_leader failover/ }
		  keys %processes;
	},
	'another failover worker');

my ($next) = $database->standbys($primary);
$database->wait_until_healthy;
$database->hand_over($primary, $next);
like(
	states_until($primary, 'streaming', $from),
	qr/^(switchover, (handed over, )?primary, )*switchover, handed over, demoting, recovering, /,
	'the way through a switchover');
$primary = $database->wait_until_healthy;

# While the state file cannot be written, diverged data stays as it is.
my $former = $primary;
$database->set($former, rejoin => 'off');
$primary = $database->let_diverge($former);
$database->start($former);
$database->wait_for_state($former, 'diverged');
my $disk = $database->disk_pid($former);
$from = $database->log_size($former);
kill 'STOP', $disk;
$database->set($former, rejoin => 'on');
$database->node($former)->reload;
my $goes_on = qr/changes from "marking"/;
$database->wait_for(
	sub {
		return 1 if $database->log_of($former, $from) =~ $goes_on;
		my $status = $database->try_status($former) // return 0;
		return $status->{role} eq 'down'
		  && $status->{server_state} eq 'marking';
	},
	'the ticker to wait for the disk');
unlike_now($database->log_of($former, $from),
	$goes_on, 'a rejoin waits for the mark');
kill 'CONT', $disk;
like(
	states_until($former, 'streaming', $from),
	qr/^marking, restarting, rewinding, restarting, recovering, .*streaming/,
	'the way through a rewind');

# Without a majority, a primary stays one, but accepts no writes.
$primary = $database->wait_until_healthy;
$database->freeze($_) foreach $database->standbys($primary);
$database->wait_for_state($primary, 'read-only');
is_now($database->status($primary)->{takes_writes},
	'f', 'a primary without a lease accepts no writes');
$database->thaw($_) foreach $database->standbys($primary);
$primary = $database->wait_until_healthy;
$database->wait_for_state($primary, 'primary');

$from = $database->log_size($primary);
$database->stop('fast', $primary);
like(
	states_until($primary, 'stopped', $from),
	qr/stopping, stopped$/,
	'the way through a shutdown');

done_testing();
