# steps.pl ROUNDS: where does the time of a failover go?
#
# The postmaster of a primary is killed while a client writes.  The log of its successor
# says, to a millisecond, when each step was over.  Beside them stands what the same disk
# takes for the writes that the steps wait for.

use strict;
use warnings;

use IO::Handle;
use List::Util    qw(max min);
use PgLeaderBench qw(report);
use PgLeaderDatabase;
use PgLeaderOutage;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep time);
use Time::Local qw(timegm);

use constant BLOCK_BYTES    => 8192;
use constant SEGMENT_BLOCKS => 2048;

# So long nobody writes before a disk is measured: a vote comes after a rest, too.
use constant REST_SECONDS => 0.5;

my ($rounds) = @ARGV;

# What a step is, and the line that ends it.
my @steps = (
	[ 'the others hear of it' => qr/has lost leader/ ],
	[ 'election'              => qr/became leader/ ],
	[ 'replay ends'           => qr/redo done/ ],
	[ 'PostgreSQL promotes'   => qr/ready to accept connections/ ],
	[ 'a standby confirms it' => qr/takes writes/ ]);

my (@names, %times);

sub count
{
	my ($name, $seconds) = @_;

	push @names,             $name unless $times{$name};
	push @{ $times{$name} }, 1000 * $seconds;
	return;
}

sub time_of_line
{
	my ($log, $pattern) = @_;
	my ($year, $month, $day, $hour, $minute, $second) =
	  $log =~ /^(\d+)-(\d+)-(\d+) (\d+):(\d+):([\d.]+) .*$pattern/m
	  or die "the log has no line with $pattern:\n$log";

	return timegm(0, $minute, $hour, $day, $month - 1, $year) + $second;
}

# Seconds to write so many blocks at the beginning of a file, and to sync it.
sub time_of_write
{
	my ($path, $mode, $blocks) = @_;
	my $block = "\0" x BLOCK_BYTES;

	open my $file, $mode, $path or die "could not open \"$path\": $!";
	sleep REST_SECONDS;
	my $began = time;
	syswrite $file, $block
	  or die "could not write \"$path\": $!"
	  foreach 1 .. $blocks;
	$file->sync or die "could not sync \"$path\": $!";
	return time - $began;
}

my $outages  = PgLeaderOutage->new;
my $scratch  = PostgreSQL::Test::Utils::tempdir() . '/segment';
my $database = PgLeaderDatabase->new(
	settings => { PgLeaderBench::default_timings() },
	conf     => "log_timezone = 'UTC'\n");
$database->start_database;
$database->wait_until_whole;

foreach (1 .. $rounds)
{
	my @from   = map { $database->log_size($_) } $database->ids;
	my $former = $outages->measure('pg_leader', 'postmaster killed',
		$database, sub { $database->kill9($_[0]) });
	my $heir = $database->wait_for_primary;
	my $log  = $database->log_of($heir, $from[$heir]);
	my ($began, $ended) = $outages->last_outage;
	my $before = $began;

	foreach my $step (@steps)
	{
		my $at = time_of_line($log, $step->[1]);

		count($step->[0], $at - $before);
		$before = $at;
	}
	count('the client commits', $ended - $before);
	count('in all',             $ended - $began);

	$database->start($former);
	$database->wait_until_whole;
	count('disk: a new WAL segment',
		time_of_write($scratch, '>', SEGMENT_BLOCKS));
	count('disk: one block', time_of_write($scratch, '+<', 1));
}
$database->stop_all('immediate');

report sprintf '%-26s %8s %8s %8s', 'ms', 'minimum', 'median', 'maximum';
report sprintf '%-26s %8.1f %8.1f %8.1f', $_, min(@{ $times{$_} }),
  PgLeaderBench::median(@{ $times{$_} }), max(@{ $times{$_} })
  foreach @names;
exit($outages->wrong_rows('pg_leader') == 0 ? 0 : 1);
