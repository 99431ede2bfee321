# If this broke, a restore from the archive would end before a failover, without
# a word, and lose what was committed since; or a full pg_wal would stop the
# primary, as nothing is archived any more.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderDatabase;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($archive, $database, $rows, $first);

# One archive for all.  It takes a file that it has, but no other of that name,
# and nothing while it is away.
sub begin
{
	my ($mode) = @_;

	$archive = PostgreSQL::Test::Utils::tempdir();
	my $there = "$archive/%f";
	my $command =
	  qq{[ ! -e "$archive/away" ] && if [ -e "$there" ]; then cmp -s "%p" "$there"; }
	  . qq{else cp "%p" "$there.\$\$" && mv "$there.\$\$" "$there"; fi};

	$database = PgLeaderDatabase->new(
		nodes => 3,
		conf  => "archive_mode = $mode\narchive_command = '$command'\n");
	$rows  = 0;
	$first = $database->start_database;
	$database->node($first)->backup('base');
	return;
}

sub restore_command
{
	return qq{restore_command = 'cp "$archive/%f" "%p"'};
}

sub history_file
{
	my ($timeline) = @_;
	return sprintf '%s/%08X.history', $archive, $timeline;
}

sub timeline
{
	my ($id) = @_;
	return $database->value($id, 'SELECT timeline FROM pg_leader_status');
}

# Returns the WAL segment in which they end.
sub add_rows
{
	my ($primary) = @_;

	$database->ask($primary,
		"INSERT INTO written SELECT generate_series($rows + 1, $rows + 100)");
	$rows += 100;
	my $segment =
	  $database->value($primary, 'SELECT pg_walfile_name(pg_switch_wal())');
	$database->wait_for_standbys($primary);
	return $segment;
}

sub archive_rows
{
	my ($primary) = @_;

	my $segment = add_rows($primary);
	$database->wait_for(sub { -e "$archive/$segment" },
		"$segment in the archive");
	return;
}

sub hand_over
{
	my ($former) = @_;

	$database->ask($former, 'SELECT pg_leader_step_down()');
	return $database->wait_for_primary(not => $former);
}

# The leader that follows the primary cannot be promoted, and dies.  Returns the
# primary after that, and the term that nobody followed.
sub hand_over_twice
{
	my ($former, $meanwhile) = @_;
	my @standbys = grep { $_ != $former } $database->ids;
	my @startup;

	foreach my $id (@standbys)
	{
		my %processes = $database->processes($id);
		push @startup, grep { $processes{$_} =~ /startup/ } keys %processes;
	}
	is(scalar @startup, 2, 'both standbys replay');
	kill 'STOP', @startup;
	$database->ask($former, 'SELECT pg_leader_step_down()');
	my ($elected, $term) =
	  $database->wait_for_leader(among => \@standbys, not => $former);
	$database->power_off($elected);
	$meanwhile->($term) if defined $meanwhile;
	kill 'CONT', @startup;
	$database->start($elected);
	my $next = $database->wait_for_primary;
	cmp_ok(timeline($next), '>', $term,
		"nobody was promoted to timeline $term");
	return ($next, $term);
}

my $restores = 0;

# What a server without pg_leader makes of backup and archive
sub check_restore
{
	my ($primary, $about) = @_;
	my $newest   = timeline($primary);
	my $restored = PostgreSQL::Test::Cluster->new('restored_' . $restores++);

	$restored->init_from_backup($database->node($first), 'base');
	$restored->append_conf(
		'postgresql.conf',
		join "\n",
		"shared_preload_libraries = ''",
		'archive_mode = off',
		'recovery_target_timeline = latest',
		restore_command());
	$restored->set_recovery_mode;
	$restored->start;
	$restored->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()')
	  or die 'recovery does not end';

	is($restored->safe_psql('postgres', 'SELECT count(*) FROM written'),
		$rows, "$about: a restore has all rows");
	like(
		slurp_file($restored->logfile),
		qr/selected new timeline ID: ${\($newest + 1)}$/m,
		"... and ends on timeline $newest, the newest");
	$restored->stop;
	return;
}

begin('on');
archive_rows($first);
my $second = hand_over($first);
archive_rows($second);
my ($third, $unused) = hand_over_twice($second);
archive_rows($third);
like(
	-e history_file($unused) ? slurp_file(history_file($unused)) : 'missing',
	qr/\A# pg_leader: .*\n\z/,
	'... whose file in the archive is a comment');
my $fourth = hand_over($third);
archive_rows($fourth);
check_restore($fourth, 'after failovers');

# The leader of that term was promoted, and archived its file, but nobody saw it.
my $parent = timeline($fourth);
my $real   = slurp_file(history_file($parent)) . "$parent\t0/0\tunseen\n";
my ($last, $unseen) = hand_over_twice($fourth,
	sub { append_to_file(history_file($_[0]), $real) });
my $name = sprintf '%08X.history', $unseen;
$database->wait_for_log($last, qr/"$name" could not be archived/);
$database->node($last)->append_conf('postgresql.conf', restore_command());
$database->reload($last);
archive_rows($last);
like(
	$database->log_of($last),
	qr/"$name" is not archived, as the archive has another one/,
	'a comment does not hold up WAL if the archive has a real file');
is(slurp_file(history_file($unseen)), $real, '... which stays');
check_restore($last, 'after a leader that nobody saw');
$database->stop('immediate', $database->running);

# A broken stream does not make a standby archive the segment that it is receiving.
begin('always');
$database->ask($first, 'SELECT pg_switch_wal()');
$database->ask($first, 'CREATE TABLE before_the_break ()');
$database->wait_for_standbys($first);
my $open =
  $database->value($first, 'SELECT pg_walfile_name(pg_current_wal_lsn())');
$database->ask($first,
	'SELECT pg_terminate_backend(min(pid), 180000) FROM pg_stat_replication');
$database->ask($first, 'CREATE TABLE after_the_break ()');
$database->wait_for_standbys($first);
is( join(
		' ',
		map {
			glob $database->node($_)->data_dir
			  . "/pg_wal/archive_status/$open.*"
		} $database->ids),
	'',
	'a partial segment is not archived when a stream breaks');

# What a primary has not archived when it dies, the others do: if they are to.
append_to_file("$archive/away", '');
my $unarchived = add_rows($first);

# A standby replays the switch before it has the rest of the segment, and archives only
# whole ones.
foreach my $data (map { $database->node($_)->data_dir } $database->ids)
{
	$database->wait_for(
		sub { -e "$data/pg_wal/archive_status/$unarchived.ready" },
		"$unarchived to be whole");
}
$database->kill9($first);
my $heir = $database->wait_for_primary(not => $first);
add_rows($heir);
unlink "$archive/away" or die "could not remove \"$archive/away\": $!";
$database->reload($_) foreach $database->running;
archive_rows($heir);
check_restore($heir, 'after a crash while the archive was away');

done_testing();
