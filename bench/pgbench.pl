# pgbench.pl ROUNDS: does pg_leader slow a database down?
#
# Two clusters of three servers, in both of which a commit waits for one standby of
# two.  One is made by "pg_leaderctl setup", and has pg_leader.max_replay_lag set; the
# other is plain PostgreSQL, with TLS too.  A machine's speed changes more within seconds than pg_leader
# costs.  So they take short turns, and each turn is compared with the one next to it.
#
# With WHAT=inserts, one client inserts single rows instead, which shows the cost of a commit
# itself.  Disks hide that cost, so give it a TMPDIR in memory.  WHAT=reads is "pgbench -S", and
# with WHAT=numbers the clients only call nextval() of one sequence.  WHAT=loop has one such client.
#
# With a BASE, the other cluster is not plain PostgreSQL, but the same as the first with
# pg_leader as of that commit.  Without WHAT, reads, numbers and the loop are then measured too.

use strict;
use warnings;

use PgLeaderBench;
use PgLeader::Certificates;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;

use constant SCALE           => 10;
use constant CLIENTS         => 4;
use constant WARM_UP_SECONDS => 1;
use constant SECONDS         => 2;
use constant TURNS_PER_ROUND => 3;

# The sizes that initdb chooses.  Those of the tests are much smaller.
use constant SIZES => "shared_buffers = 128MB\nmax_wal_size = 1GB\n";

my ($rounds) = @ARGV;

# Returns the option that makes pgbench repeat this statement.
sub script_of
{
	my ($sql) = @_;
	my $script = PostgreSQL::Test::Utils::tempdir() . '/script.sql';

	append_to_file($script, $sql);
	return "--file=$script";
}

# The title, and the options of pgbench.
my %workloads = (
	pgbench => [
		'Commits wait for a standby; transactions a second of pgbench',
		'-c', CLIENTS
	],
	inserts => [
		'Commits wait for a standby; single rows a second',
		'-c', 1, script_of('INSERT INTO pgbench_history (tid) VALUES (1)')
	],
	reads   => [ 'Transactions a second of pgbench -S', '-c', CLIENTS, '-S' ],
	numbers => [
		'Transactions a second of SELECT nextval()',
		'-c', CLIENTS, script_of(q{SELECT nextval('numbers')})
	],
	loop => [
		'Transactions a second of SELECT nextval(), by one client',
		'-c', 1, script_of(q{SELECT nextval('numbers')})
	]);

# WHAT may be meant for another benchmark of the same run.
my @names =
	$workloads{ $ENV{WHAT} // '' }
  ? $ENV{WHAT}
  : ('pgbench', $ENV{BASE_BINDIR} ? qw(reads numbers loop) : ());

my %params = (
	steady   => 0,
	conf     => SIZES,
	settings =>
	  { PgLeaderBench::default_timings(), max_replay_lag => '500ms' });

my $own  = PgLeader::Cluster->new(%params);
my $base = PgLeaderBench::base_cluster(%params);

# Servers without pg_leader are configured by hand.
my $peer = $base // PgLeader::Cluster->new(
	fixed_list => 1,
	steady     => 0,
	conf       => SIZES
	  . (PgLeader::Certificates::make('IP:127.0.0.1'))[0]
	  . "shared_preload_libraries = ''\n"
	  . "wal_keep_size = '1GB'\n"
	  . "synchronous_standby_names = 'ANY 1 (node1, node2)'\n");

sub pgbench
{
	my ($cluster, @options) = @_;
	my $primary = $cluster->node($cluster->wait_for_primary);
	my ($said, $complaints);

	IPC::Run::run(
		[
			'pgbench',      '-h',     $primary->host, '-p',
			$primary->port, @options, 'postgres'
		],
		'<',
		\undef,
		'>',
		\$said,
		'2>',
		\$complaints) or die "pgbench failed: $complaints\n";
	return $said;
}

# Transactions a second; the other cluster stands still meanwhile.  To pg_leader,
# standing still is an outage, from which it recovers during the warm-up.
sub measure
{
	my ($cluster, $other, @workload) = @_;

	$other->freeze($_) foreach $other->ids;
	$cluster->wait_for_standbys($cluster->wait_for_primary);
	pgbench($cluster, @workload, '-T', WARM_UP_SECONDS);
	my ($tps) = pgbench($cluster, @workload, '-T', SECONDS) =~
	  /^tps = ([\d.]+) \(without/m;
	$other->thaw($_) foreach $other->ids;
	return $tps;
}

$own->start_database;
if (defined $base)
{
	$base->start_database;
}
else
{
	$peer->start(0);
	PgLeaderBench::make_plain_standby($peer, 0, $_) foreach 1, 2;
}
pgbench($_, '-i', '-q', '-s', SCALE)       foreach $own, $peer;
$_->ask_primary('CREATE SEQUENCE numbers') foreach $own, $peer;

foreach my $name (@names)
{
	my ($title, @workload) = @{ $workloads{$name} };
	my (@own, @peer);

	foreach my $turn (1 .. $rounds * TURNS_PER_ROUND)
	{
		# Neither is always the first, in case a machine gets slower by and by.
		push @own,  measure($own,  $peer, @workload) if $turn % 2;
		push @peer, measure($peer, $own,  @workload);
		push @own,  measure($own,  $peer, @workload) unless $turn % 2;
	}

	PgLeaderBench::report("$title:");
	PgLeaderBench::compare(
		'',
		'failover = on'                               => \@own,
		(defined $base ? 'base' : 'plain PostgreSQL') => \@peer);
	PgLeaderBench::report(sprintf 'median of the ratios     %.2f',
		PgLeaderBench::median(map { $own[$_] / $peer[$_] } 0 .. $#own));
}
