# files.pl ROUNDS: how soon after a switchover does the former primary stream again, with many files?
#
# Three servers switch over in turn, first with an empty database, and then with 100,000 files, which
# belong to empty tables.  The time is that from the request until the former primary streams.  It
# fails if the ratio of the medians is above 3.
#
# SIZE is a percentage of the files.

use strict;
use warnings;

use PgLeaderBench qw(median);
use PgLeader::Cluster;
use Test::More;
use Time::HiRes qw(time);

use constant MOST_RATIO => 3;

my ($rounds) = @ARGV;
my $database = PgLeader::Cluster->new(
	steady   => 0,
	settings => { PgLeaderBench::default_timings() },
	conf     =>
	  "shared_buffers = 128MB\nmax_wal_size = 1GB\nautovacuum = off\nlog_timezone = 'UTC'"
);

# Returns milliseconds.
sub measure
{
	my $former = $database->wait_until_healthy;

	PgLeaderBench::checkpoint($database, $former);
	$database->wait_for_standbys($former);
	$database->node($_)->safe_psql('postgres', 'CHECKPOINT')
	  foreach $database->standbys($former);

	my $from    = $database->log_size($former);
	my $streams = qr/to "streaming"/;
	my $began   = time;
	$database->hand_over($former, ($former + 1) % 3);
	$database->wait_for_log($former, $streams, $from);
	return 1000 * (
		PgLeaderBench::time_of_line($database->log_of($former, $from),
			$streams) - $began);
}

$database->start_database;
my @empty = map { measure() } 1 .. $rounds;

my $thousands = $ENV{SIZE} || 100;
$database->ask_primary(<<"END") foreach 1 .. $thousands;
DO \$\$BEGIN
	FOR i IN 1 .. 1000 LOOP
		EXECUTE format('CREATE TABLE IF NOT EXISTS t%s_%s ()', $_, i);
		IF i % 100 = 0 THEN COMMIT; END IF;
	END LOOP;
END\$\$
END
my @many = map { measure() } 1 .. $rounds;

PgLeaderBench::compare(
	'ms until it streams',
	"$thousands,000 files" => \@many,
	empty                  => \@empty);
cmp_ok(median(@many) / median(@empty),
	'<=', MOST_RATIO, 'many files do not hold the former primary up');
$database->stop_all('immediate');
done_testing();
