# rejoin.pl ROUNDS: how long until a former primary that has diverged is a standby again?
#
# After a checkpoint the primary of three servers updates pgbench's accounts, and is killed
# with a few rows that no standby has.  When its successor has made its first checkpoint it
# is started again, and nobody does anything else.  The time is that from this start until
# all three have the same and could take over.  With a BASE, the two versions take turns.
#
# SIZE is a percentage of the 500,000 accounts, whose update makes 220 MB of WAL.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

my ($rounds) = @ARGV;
my $scale = int(($ENV{SIZE} || 100) / 20) || 1;

# PostgreSQL's defaults, which its test modules replace; and no checkpoint by itself.
my $conf = <<'END';
shared_buffers = 128MB
max_wal_size = 1GB
checkpoint_timeout = 1h
autovacuum = off
log_timezone = 'UTC'
END

# The steps, and the line in the log that ends each.
my @steps = (
	[ 'replay'  => qr/makes its data that of its leader/ ],
	[ 'prepare' => qr/pg_rewind: connected/ ],
	[ 'copy'    => qr/pg_rewind: syncing/ ],
	[ 'sync'    => qr/pg_rewind: Done/ ],
	[ 'replay'  => qr/can follow its leader again/ ]);

sub describe_steps
{
	my ($log, $before) = @_;
	my @parts;

	foreach my $step (@steps)
	{
		my $at = PgLeaderBench::time_of_line($log, $step->[1]) // next;

		push @parts, sprintf '%s %.1f', $step->[0], $at - $before;
		$before = $at;
	}
	return join ', ', @parts;
}

# Each round has a new cluster, as pg_rewind copies all WAL that earlier ones would leave.
sub measure
{
	my ($name, %params) = @_;
	my $database = PgLeader::Cluster->new(
		# The commit to compare with may have only the fixed list.
		fixed_list => defined $ENV{BASE_BINDIR},
		steady     => 0,
		%params,
		settings => { PgLeaderBench::default_timings() },
		conf     => $conf);
	my $former = $database->start_database;

	system_or_bail(qw(pgbench -i -q -s),
		$scale, $database->connection($former));
	PgLeaderBench::checkpoint($database, $former);
	$database->ask($former,
		'UPDATE pgbench_accounts SET abalance = abalance + 1');
	$database->wait_for_standbys($former);
	PgLeaderBench::checkpoint($database, $database->let_diverge($former));

	my $from  = $database->log_size($former);
	my $began = time;
	$database->start($former);
	$database->wait_for_log($former, qr/can follow its leader again/, $from);
	my $primary = $database->wait_until_healthy;
	my $seconds = time - $began;

	my $log = $database->log_of($former, $from);
	my ($copied) = $log =~ /need to copy (\d+) MB/;
	die "$name: node $former was not rewound\n"
	  if $log !~ /Rewinding its data took/;
	my $sum =
		'SELECT (count(*), sum(abalance), (SELECT count(*) FROM written))'
	  . ' FROM pgbench_accounts';
	die "$name: node $former has other rows than the primary\n"
	  if $database->value($former, $sum) ne $database->value($primary, $sum);
	report sprintf '%-10s %5.1f s  (%s; %d MB copied)', $name, $seconds,
	  describe_steps($log, $began), $copied;

	$database->stop_all('immediate');
	system_or_bail('rm', '-rf',
		map { $database->node($_)->data_dir } $database->ids);
	return $seconds;
}

my (@own, @base);
foreach (1 .. $rounds)
{
	push @own, measure('pg_leader');
	push @base, measure('base', PgLeaderBench::base_installation())
	  if $ENV{BASE_BINDIR};
}
PgLeaderBench::compare(
	's until three are whole',
	pg_leader => \@own,
	@base ? (base => \@base) : ());
done_testing();
