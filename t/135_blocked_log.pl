# A leader whose server log accepts no lines.
#
# If this broke, a frozen file system or a logging collector that stands still would stop the
# heartbeats, and cause an election; or lines would vanish without a trace.

use strict;
use warnings;

use Fcntl qw(O_NONBLOCK O_WRONLY);
use File::Spec;
use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);

# A collector, which can be stopped, writes the same file as the server would.
foreach my $node (map { $cluster->node($_) } $cluster->ids)
{
	my ($directory, $name) =
	  File::Spec->rel2abs($node->logfile) =~ m{(.*)/(.*)};

	$node->append_conf('postgresql.conf', <<"END");
logging_collector = on
log_directory = '$directory'
log_filename = '$name'
log_rotation_size = 0
log_statement = none
END
}
$cluster->start_all;
my ($leader, $term) = $cluster->wait_for_leader;
my ($follower) = grep { $_ != $leader } $cluster->ids;
my $ticker     = $cluster->status($leader)->{ticker_pid};
my $collector  = $cluster->wait_for_process($leader, qr/: logger/);
my $conflict   = qr/ignoring conflicting pg_leader settings/;

END { kill 'CONT', $collector if $collector; }

# With these settings, each reload makes the ticker log.
$cluster->node($leader)->append_conf('postgresql.conf', <<'END');
log_line_prefix = 'new prefix '
pg_leader.election_timeout_max = '100ms'
END
kill 'HUP', $ticker or die "could not signal the ticker: $!";
$cluster->log_ok(
	$leader,
	qr/^new prefix LOG:  $conflict.*\nnew prefix DETAIL: .*\nnew prefix HINT: /m,
	'the lines of the ticker follow a reload of the settings of the log');

# The pipe is filled to its last byte.
PgLeader::Process::suspend($collector);
sysopen my $pipe, "/proc/$ticker/fd/2", O_WRONLY | O_NONBLOCK
  or die "could not open the log's pipe: $!";
1 while syswrite $pipe, "\n";
close $pipe;

# The receiver logs this datagram.
IO::Socket::INET->new(
	Proto    => 'udp',
	PeerAddr => '127.0.0.1:' . $cluster->udp_port($leader))->send('noise');

# The queue holds the lines of a few hundred reloads.  Signals that come at once count as one.
my $socket_buffer = slurp_file('/proc/sys/net/core/wmem_default');
for (1 .. $socket_buffer / 400)
{
	kill 'HUP', $ticker;
	1 until slurp_file("/proc/$ticker/status") =~ /^State:\s*S/m;
}

# That takes longer than an election timeout.
$cluster->wait_for_heartbeats($follower, 70);
is_now(
	$cluster->value(
		$leader, 'SELECT pg_leader_term() WHERE pg_leader_is_leader()'),
	$term,
	'the leader keeps its lease while its log accepts no lines');

kill 'CONT', $collector;
$cluster->log_ok(
	$leader,
	qr/$conflict.*\n.*\n.*\n.*CONTEXT:  reported [\d.]+ s before it could be logged/,
	'the lines of the ticker follow, and say that they are late');
$cluster->log_ok(
	$leader,
	qr/dropped a datagram/,
	'so does that of the receiver');
$cluster->wait_for(
	sub {
		kill 'HUP', $ticker;
		return $cluster->log_of($leader) =~
		  /has dropped messages.*\n.*Messages that were lost: [1-9]/;
	},
	'the log to count the messages that found no room');
pass('those that found no room are counted');

$cluster->stop_all;
done_testing();
