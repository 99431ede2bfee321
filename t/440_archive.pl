# The WAL archive across failovers: history files and partial segments.
#
# If this broke, a restore from the archive would end before a failover, without
# a word, and lose what was committed since; or a full pg_wal would stop the
# primary, as nothing is archived any more.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Archive;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $archive  = PgLeader::Archive->new($database);
my $first    = $database->start_database;
$archive->take_backup($first);

# The leader that follows the primary cannot be promoted, and dies.  Returns the
# primary after that, and the term that nobody followed.
sub hand_over_twice
{
	my ($former, $meanwhile) = @_;
	my @standbys = grep { $_ != $former } $database->ids;
	my @startup;

	$database->wait_for_standbys($former);
	foreach my $id (@standbys)
	{
		my %processes = $database->processes($id);
		push @startup, grep { $processes{$_} =~ /: startup/ } keys %processes;
	}
	is(scalar @startup, 2, 'both standbys replay');
	PgLeader::Process::suspend(@startup);

	# A switchover would wait for their replay.
	$database->stop('fast', $former);
	my ($elected, $term) =
	  $database->wait_for_leader(among => \@standbys, not => $former);
	$database->power_off($elected);

	# No sooner, or the elected node could hand over.
	$database->start($former);
	$meanwhile->($term) if defined $meanwhile;
	kill 'CONT', @startup;
	$database->start($elected);
	my $next = $database->wait_for_primary;
	cmp_ok($database->timeline($next),
		'>', $term, "nobody was promoted to timeline $term");
	return ($next, $term);
}

$archive->archive_rows($first);
my $second = $database->hand_over($first);
$archive->archive_rows($second);
my ($third, $unused) = hand_over_twice($second);
$archive->archive_rows($third);
$archive->wait_for_archive($archive->archived_history($unused));
like(
	slurp_file($archive->archived_history($unused)),
	qr/\A# pg_leader: .*\n\z/,
	'... whose file in the archive is a comment');
my ($comment, $history) =
  map { sprintf '%08X', $_ } $unused, $database->timeline($third);
like(
	slurp_file($archive->archived('order')),
	qr/^$history\.history$ .* ^$comment\.history$/msx,
	'... and never the newest, on which a restore would fail');
my $fourth = $database->hand_over($third);
$archive->archive_rows($fourth);
$archive->check_restore($fourth, 'after failovers');

# The archive has a real file of that number: a restore test's, or that of a leader
# that was promoted unseen.
my $parent = $database->timeline($fourth);
my $real =
  slurp_file($archive->archived_history($parent)) . "$parent\t0/0\tunseen\n";
my ($last, $unseen) = hand_over_twice($fourth,
	sub { append_to_file($archive->archived_history($_[0]), $real) });
$archive->archive_rows($last);
is(slurp_file($archive->archived_history($unseen)),
	$real, 'a comment neither holds up WAL nor replaces a real file');
$archive->check_restore($last, 'after a leader that nobody saw');

# The comment takes its place when it is removed, also under a later primary.
my $clash = sprintf '"%08X.history": the server log has the error', $unseen;
$database->note_ok($last, qr/\Q$clash/);
$last = $database->hand_over($last);
$archive->archive_rows($last);
$database->note_ok($last, qr/\Q$clash/);
unlink $archive->archived_history($unseen)
  or die "could not remove the history file: $!";
$database->reload($last);
$archive->check_restore($last, 'after the removal of a foreign file');
$database->note_ok($last, qr/\A\z/);
$database->stop('immediate', $database->running);

# A broken stream does not make a standby archive the segment that it is receiving.
# Autovacuum could fill that segment.
$database =
  PgLeader::Cluster->new(conf => "wal_keep_size = 3MB\nautovacuum = off\n");
$archive = PgLeader::Archive->new($database, mode => 'always');
$first   = $database->start_database;
$archive->take_backup($first);
$database->ask($first, 'SELECT pg_switch_wal()');
$database->ask($first, 'CREATE TABLE before_the_break ()');
$database->wait_for_standbys($first);
my $open = $database->current_segment;
$database->ask(
	$first,
	q{SELECT pg_terminate_backend(min(pid), 180000) FROM pg_stat_replication
	  WHERE application_name !~ '^probe_'});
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

# Nor when a standby streams to the end of its timeline, or restartpoints remove it.
my ($behind) = grep { $_ != $first } $database->ids;
my $starts = $database->starts($first);
$database->stop('fast', $behind);
$database->ask($first, 'CREATE TABLE before_the_fork ()');
$database->session($first)->query('SELECT pg_leader_step_down()');
$database->wait_for_restart($first, $starts);
$first = $database->rejoin($behind);

# Nor by a former primary that has more of it than the others, and is rewound.
my $diverged = $database->current_segment;
$second = $database->let_diverge($first);
$database->rejoin($first);
$database->remove_wal;
ok(!-e $archive->archived($open),     '... nor when its timeline ends');
ok(!-e $archive->archived($diverged), '... nor by a rewind');

# What a primary has not archived when it dies, the others do.
$archive->begin_outage;
my $unarchived = $archive->add_rows($second);
$database->kill9($second);
my $heir = $database->wait_for_primary(not => $second);
$archive->add_rows($heir);
$archive->end_outage;
$archive->archive_rows($heir);
$archive->wait_for_archive($archive->archived($unarchived));
$archive->check_restore($heir, 'after a crash while the archive was away');

# pg_basebackup marks the segments that it has streamed to their end as archived.  Only
# a longer backup is sure to get that far, so the test does it.
$archive->begin_outage;
$database->reclone($second);
$database->wait_until_healthy;
my $data     = $database->node($second)->data_dir;
my ($marked) = slurp_file("$data/backup_label.old") =~ /\(file (\w+)\)/;
my $mark     = "$data/pg_wal/archive_status/$marked.done";
append_to_file($mark, '');
$heir = $database->hand_over($heir, $second) until $heir == $second;

# The other nodes could archive it as well.
ok( $database->wait_for(sub { !-e $mark }, 'the mark to be removed'),
	'a clone that is promoted does not take its first segment for archived');
$archive->end_outage;
$archive->archive_rows($heir);
$archive->wait_for_archive($archive->archived($marked));

done_testing();
