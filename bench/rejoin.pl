# rejoin.pl ROUNDS: how long until a killed primary is a standby again?
#
# The primary of three servers is killed while pgbench writes, and started again at
# once, as by systemd or an operator.  Nobody does anything else.  The time is that
# from the start until all three have the same and could take over.

use strict;
use warnings;

use IPC::Run;
use List::Util    qw(max);
use PgLeaderBench qw(percentile report);
use PgLeaderDatabase;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(time);

use constant SCALE   => 10;
use constant CLIENTS => 4;
use constant ENOUGH  => 500;    # transactions

my ($rounds) = @ARGV;

my $database =
  PgLeaderDatabase->new(settings => { PgLeaderBench::default_timings() });

sub pgbench
{
	my ($primary, @options) = @_;
	my $node = $database->node($primary);

	return [
		'pgbench',   '-h',     $node->host, '-p',
		$node->port, @options, 'postgres'
	];
}

sub transactions
{
	my ($primary) = @_;
	return $database->value($primary, 'SELECT count(*) FROM pgbench_history');
}

my %times   = ('as it was' => [], 'rewound' => []);
my $primary = $database->start_database;
system_or_bail(@{ pgbench($primary, '-i', '-q', '-s', SCALE) });

foreach my $round (1 .. $rounds)
{
	my $log   = '';
	my $count = transactions($primary);
	my $load =
	  IPC::Run::start(pgbench($primary, '-n', '-c', CLIENTS, '-T', 1000),
		'<', \undef, '>', \$log, '2>', \$log);
	$database->wait_for(sub { transactions($primary) >= $count + ENOUGH },
		'transactions');

	my $former = $primary;
	my $from   = $database->log_size($former);
	$round % 2 ? $database->kill9($former) : $database->power_off($former);
	$load->finish;
	my $began = time;
	$database->start($former);
	$primary = $database->wait_until_whole;
	my $how =
	  $database->log_of($former, $from) =~ /can follow its leader again/
	  ? 'rewound'
	  : 'as it was';
	push @{ $times{$how} }, time - $began;
}

report "$rounds primaries killed under pgbench, and all are standbys again.";
report sprintf '%-26s %7s %8s %8s', 's until three are whole', 'rounds',
  'median', 'maximum';
foreach my $how (grep { @{ $times{$_} } } sort keys %times)
{
	my @sample = @{ $times{$how} };

	report sprintf '%-26s %7d %8.1f %8.1f', $how, scalar @sample,
	  percentile(0.5, @sample), max(@sample);
}
