# files.pl ROUNDS: how soon after a switchover does the former primary stream again, with many files?
#
# Two clusters of three servers take turns, so that a change in the machine's load affects both.  One
# is empty.  The other has 100,000 files that are named like those of tables, but are made directly,
# as the first checkpoint of so many new tables would take minutes.  The time is that from the request
# until the former primary streams.  It fails if the ratio of the medians is above 3.
#
# SIZE is a percentage of the files.

use strict;
use warnings;

use PgLeaderBench qw(median);
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

use constant MOST_RATIO => 3;

my ($rounds) = @ARGV;
my $files = 1000 * ($ENV{SIZE} || 100);

sub make_database
{
	my ($count) = @_;
	my $database = PgLeader::Cluster->new(
		steady   => 0,
		settings => { PgLeaderBench::default_timings() },
		conf     => "shared_buffers = 128MB\nlog_timezone = 'UTC'");
	my $oid = $database->value($database->start_database,
		'SELECT oid FROM pg_database WHERE datname = current_database()');

	foreach my $data (map { $database->node($_)->data_dir } $database->ids)
	{
		append_to_file("$data/base/$oid/" . (1_000_000 + $_), '')
		  foreach 1 .. $count;
		PgLeaderBench::run_or_die('sync', '--file-system', $data);
	}
	return $database;
}

# Returns milliseconds.
sub measure
{
	my ($database) = @_;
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

my @databases = map { make_database($_) } $files, 0;
my (@many, @empty);
foreach (1 .. $rounds)
{
	push @many,  measure($databases[0]);
	push @empty, measure($databases[1]);
}

PgLeaderBench::compare(
	'ms until it streams',
	"$files files" => \@many,
	empty          => \@empty);
cmp_ok(median(@many) / median(@empty),
	'<=', MOST_RATIO, 'many files do not hold the former primary up');
$_->stop_all('immediate') foreach @databases;
done_testing();
