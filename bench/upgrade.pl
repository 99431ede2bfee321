# upgrade.pl ROUNDS: what does a major upgrade cost, with some data and with ten times as much?
#
# Three servers are upgraded under a client that writes 20 rows a second.  The time without writes
# is the longest between two of its commits.  It is compared with a bare "pg_upgrade --link" of a
# base backup of the same database, made in the same round.  The bytes are all that the loopback
# device carries from the start of the commands to their end, so the machine has to be quiet.
#
# It fails unless the median of the time is at most twice that of pg_upgrade plus 5 s, and the
# bytes are the same within a fifth.  SIZE is a percentage of the 500,000 accounts of the smaller
# database, and TO is the new version (18).

use strict;
use warnings;

use IPC::Run;
use List::Util    qw(max);
use PgLeaderBench qw(percentile report);
use PgLeader::Cluster;
use PgLeader::Major;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

my ($rounds) = @ARGV;
my $scale    = int(($ENV{SIZE} || 100) / 20) || 1;
my $new      = $PgLeader::Major::bindir;

sub loopback_bytes
{
	return (slurp_file('/proc/net/dev') =~ /^\s*lo:\s*(\d+)/m)[0];
}

# The seconds that pg_upgrade takes for a copy of the primary.
sub time_of_pg_upgrade
{
	my ($node) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir_short();
	my $old    = `pg_config --bindir` =~ s/\n//r;

	PgLeaderBench::run_or_die(qw(pg_basebackup --checkpoint=fast -D),
		"$folder/old", '-d', $node->connstr);
	unlink glob "$folder/old/{postgresql*.conf,standby.signal}";
	append_to_file("$folder/old/postgresql.conf", '');

	# pg_upgrade by itself cannot carry over an extension that was created in single-user mode.
	IPC::Run::run(
		[ qw(postgres --single -D), "$folder/old", 'postgres' ],
		'<',  \"DROP EXTENSION pg_leader CASCADE\n",
		'>&', \my $log) or die 'could not recover the copy';
	PgLeaderBench::run_or_die("$new/initdb",
		qw(--data-checksums --no-sync -A trust -D),
		"$folder/new");

	my $began = time;
	IPC::Run::run(
		[
			"$new/pg_upgrade", '--link',
			'-b',              $old,
			'-d',              "$folder/old",
			'-D',              "$folder/new"
		],
		'>&',
		\$log,
		init => sub { chdir $folder }) or die "pg_upgrade has failed: $log";
	my $seconds = time - $began;
	PgLeaderBench::run_or_die('rm', '-r', "$folder/old", "$folder/new");
	return $seconds;
}

# Returns the seconds without writes, those of pg_upgrade, and the megabytes.
sub measure
{
	my ($factor) = @_;
	my $cluster = PgLeader::Cluster->new(
		steady   => 0,
		initdb   => 1,
		settings => { PgLeaderBench::default_timings() });
	my $primary = $cluster->start_database;

	PgLeaderBench::run_or_die(
		qw(pgbench -i -q -I dtGvp -s),
		$factor * $scale,
		$cluster->node($primary)->connstr('postgres'));
	my $major = PgLeader::Major->new($cluster);
	my $bare  = time_of_pg_upgrade($cluster->node($primary));
	$cluster->wait_for_standbys($primary);

	$major->begin($_) foreach $cluster->ids;
	my $bytes = loopback_bytes();
	my @commits;
	my $is_done = 0;
	until ($is_done)
	{
		$is_done = !grep { !$major->has_ended($_) } $cluster->ids;
		push @commits, time
		  if defined $cluster->session($primary)
		  ->query('INSERT INTO written VALUES (1)');
		Time::HiRes::sleep(0.05);
	}
	$bytes = loopback_bytes() - $bytes;
	$major->upgraded_ok($cluster->ids);
	$cluster->stop_all('immediate');
	PgLeaderBench::run_or_die('rm', '-r', $cluster->node($_)->data_dir)
	  foreach $cluster->ids;
	return [
		max(map { $commits[$_] - $commits[ $_ - 1 ] } 1 .. $#commits),
		$bare, $bytes / 1e6
	];
}

my (%results, %megabytes);
foreach my $round (1 .. $rounds)
{
	push @{ $results{$_} }, measure($_) foreach 1, 10;
}
report("from PostgreSQL $PgLeader::Major::from to $PgLeader::Major::to");
report('  accounts  no writes  pg_upgrade     limit   network');
foreach my $factor (1, 10)
{
	my ($outage, $bare, $sent) = map {
		my $column = $_;
		percentile(0.5, map { $_->[$column] } @{ $results{$factor} })
	} 0 .. 2;

	report(
		sprintf '%10d %8.1f s %9.1f s %7.1f s %6.1f MB',
		100_000 * $factor * $scale,
		$outage, $bare, 2 * $bare + 5, $sent);
	cmp_ok($outage, '<=', 2 * $bare + 5, 'the time without writes');
	$megabytes{$factor} = $sent;
}
report(sprintf 'ten times the data takes %.2f times the bytes',
	$megabytes{10} / $megabytes{1});
cmp_ok(abs($megabytes{10} / $megabytes{1} - 1), '<=', 0.2, 'the bytes');

done_testing();
