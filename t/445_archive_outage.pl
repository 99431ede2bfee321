# Changes of the primary during a long outage of the archive.
#
# If this broke, a change of the primary during a long outage of the archive would cost
# the WAL that only the former primary had, and no earlier backup could be recovered past it.

use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# The archive is away while its directory has another name.
my $archive = PostgreSQL::Test::Utils::tempdir() . '/archive';
mkdir $archive or die "could not create $archive: $!";

my $database = PgLeader::Cluster->new(wal_segment_mb => 1, conf => <<"END");
archive_mode = on
archive_command = 'cp %p $archive/new\$\$ && mv $archive/new\$\$ $archive/%f'
wal_keep_size = 3MB
max_slot_wal_keep_size = 3MB
autovacuum = off
END
my $primary = $database->start_database;
like(
	slurp_file($database->node(1)->data_dir . '/backup_label.old'),
	qr/^LABEL: pg_leader clone$/m,
	'setup takes no backup that would excuse a gap in the archive');

sub await_note
{
	my ($id, $test) = @_;

	$database->wait_for_sql($id,
		"SELECT coalesce(note, '') $test FROM pg_leader_status");
	return;
}

sub others
{
	return $database->others($primary);
}

sub switch_segment
{
	return $database->node($primary)->safe_psql(
		'postgres', q{
		SELECT FROM pg_logical_emit_message(false, 'test', '');
		SELECT pg_walfile_name(pg_switch_wal() - 1)}) =~ s/\s//gr;
}

sub catch_up
{
	my $end = $database->node($primary)
	  ->safe_psql('postgres', 'SELECT pg_current_wal_lsn()');

	$database->wait_for_sql($_, "SELECT pg_last_wal_replay_lsn() >= '$end'")
	  foreach others();
	return;
}

sub remove_old_wal
{
	$database->node($primary)->safe_psql('postgres', 'CHECKPOINT');
	catch_up();
	$database->node($_)->safe_psql('postgres', 'CHECKPOINT') foreach others();
	return;
}

# The number of the first segment that the node does not know to be archived.
sub first_unconfirmed
{
	my ($id) = @_;
	my $file = $database->node($id)->data_dir . '/pg_leader.archived';

	return -s $file ? unpack('Q', slurp_file($file)) : 0;
}

# The primary tells of its progress once a second.  A segment that it has archived without
# saying so would be part of its successor's gap, and no node would hold it to close that.
sub begin_outage
{
	my $last   = switch_segment();
	my $number = hex substr $last, -8;

	foreach my $id ($database->ids)
	{
		$database->wait_for(
			sub { first_unconfirmed($id) > $number },
			"node $id to learn that $last is archived");
	}
	$database->wait_for_sql($primary,
		'SELECT count(*) = 2 FROM pg_leader_peers WHERE rank IS NOT NULL');
	rename $archive, "$archive.away" or die "could not rename: $!";
	return;
}

sub end_outage
{
	rename "$archive.away", $archive or die "could not rename: $!";
	$database->wait_for_sql($_, 'SELECT pg_reload_conf()')
	  foreach $database->ids;
	return;
}

sub fingerprint { return unpack '%64Q*', slurp_file(shift) }

# Returns the fingerprints of the segments by name.  Only the primary has the first one.
sub build_backlog
{
	my %backlog;

	begin_outage();
	foreach (1 .. 7)
	{
		my $name = switch_segment();
		$backlog{$name} =
		  fingerprint($database->node($primary)->data_dir . "/pg_wal/$name");
		catch_up();
	}
	my ($first) = sort keys %backlog;

	# A standby exceeds its limit until it has learned that the other one has caught up.
	$database->wait_for(
		sub {
			remove_old_wal();
			return !grep { -e $database->wal_file($_, $first) } others();
		},
		"the standbys to remove $first");
	return \%backlog;
}

sub switch_over
{
	my ($id) = @_;
	my @everybody = (
		'-h', join(',', map { $database->node($_)->host } $database->ids),
		'-p', join(',', map { $database->node($_)->port } $database->ids));

	$database->wait_for(sub { (ctl(@everybody, 'switchover', $id))[0] == 0 },
		'a switchover');
	$primary = $id;
	$database->wait_for_sql($id, 'SELECT takes_writes FROM pg_leader_status');
	return;
}

# Returns a complete segment that no other node has received.
sub crash_diverged
{
	PgLeader::Process::suspend(
		split ' ',
		$database->node($primary)
		  ->safe_psql('postgres', 'SELECT pid FROM pg_stat_replication'));
	my $diverged = switch_segment();
	$database->power_off($primary);
	$primary = $database->wait_for_primary;
	return $diverged;
}

sub check_refusals
{
	my ($holder, $about) = @_;
	my $refusal = qr/error: .* holds WAL segments that the archive may lack/;

	command_fails_like(
		[
			qw(pg_leaderctl leave --yes --timeout=0 -D),
			$database->node($holder)->data_dir
		],
		$refusal,
		"$about: leave does not strand the held segments");

	# It first asks whether the cluster can do without the node.
	$database->wait_for(
		sub {
			my (undef, undef, $errors) = $database->try_set_up(
				$holder,
				qw(setup --replace-data --dry-run),
				'--secret-file=' . $database->join_file($holder));
			return $errors =~ $refusal;
		},
		'setup to refuse');
	return;
}

sub check_backlog
{
	my ($former, $backlog, $about) = @_;

	# The former primary passes the limit, too.
	await_note($primary, "~ 'archive'");
	foreach (1 .. 2)
	{
		catch_up();
		switch_segment();
	}
	remove_old_wal();
	await_note($former, "~ 'holds \\d+ WAL segment'");
	check_refusals($former, $about);

	end_outage();
	$database->wait_for(sub { -e "$archive/$_" }, "$_ to be archived")
	  foreach sort keys %$backlog;
	is_deeply({ map { $_ => fingerprint("$archive/$_") } keys %$backlog },
		$backlog, "$about: the archive gets the whole backlog");
	await_note($_, "!~ 'archive'") foreach $database->ids;
	$database->wait_for(
		sub {
			!grep { -e }
			  glob $database->node($former)->data_dir
			  . '/{,pg_wal/}*.unarchived';
		},
		'the held files to be removed');
	return;
}

# --- A third node has what the new primary lacks, and the former one has lost

begin_outage();
my $rare = switch_segment();
switch_segment();
catch_up();
await_note(0, "~ 'refuses file'");
unlink(map { $database->node($_)->data_dir . "/pg_wal/$rare" } 0, 2) == 2
  or die "could not remove $rare: $!";
switch_over(2);
await_note(1, "~ 'holds 1 WAL segment'");
end_outage();
$database->wait_for(sub { -e "$archive/$rare" }, "$rare to be archived");
await_note($_, "!~ 'archive'") foreach $database->ids;
pass('a standby archives what it alone has');

# --- A switchover, and a restart of the holder

my $former  = $primary;
my $backlog = build_backlog();
switch_over(0);
catch_up();
$database->power_off($former);
ok($database->try_start($former), 'the former primary restarts');
check_backlog($former, $backlog, 'after a switchover');

# --- A rewind, with pg_wal on the same file system and on another

my ($elsewhere) =
  grep { -w && (stat)[0] != (stat $database->node($primary)->data_dir)[0] }
  qw(/dev/shm /tmp);
my $volume = $elsewhere && File::Temp->newdir(DIR => $elsewhere);
foreach my $place (undef, $volume // ())
{
	$former  = $primary;
	$backlog = build_backlog();
	my $diverged = crash_diverged();
	my $wal      = $database->node($former)->data_dir . '/pg_wal';
	my $logged   = $database->log_size($former);
	if (defined $place)
	{
		system_or_bail('cp', '-a', "$wal/.", "$place");
		system_or_bail('rm', '-r', $wal);
		symlink "$place", $wal or die "could not link $wal: $!";
	}
	$database->start_without_waiting($former);
	check_backlog($former, $backlog, 'after a rewind');
	like_now(
		$database->log_of($former, $logged),
		qr/\A(?!.*takes a base backup).*pg_rewind/s,
		'... which was one');
	ok(!-e "$archive/$diverged", '... and no diverged segment');
}

# --- A clone, and an archive library

$former  = $primary;
$backlog = build_backlog();
crash_diverged();
append_to_file(
	$database->node($former)->data_dir . '/pg_wal/prevents_a_rewind', '');
append_to_file(
	$database->node($former)->data_dir . '/postgresql.auto.conf', qq{
archive_command = ''
archive_library = 'basic_archive'
basic_archive.archive_directory = '$archive'
});
my $logged = $database->log_size($former);
$database->start_without_waiting($former);
check_backlog($former, $backlog, 'after a clone');
$database->log_ok(
	$former,
	qr/takes a base backup/,
	'... which was one', $logged);

# --- The holder is the primary again

$former  = $primary;
$backlog = build_backlog();
$database->stop('immediate', $former);
$primary = $database->wait_for_primary;
$database->start_without_waiting($former);
await_note($former, "~ 'holds \\d+ WAL segment'");
switch_over($former);
await_note($former, "~ 'holds \\d+ WAL segment'");
end_outage();
$database->wait_for(sub { -e "$archive/$_" }, "$_ to be archived")
  foreach sort keys %$backlog;
await_note($former, "!~ 'archive'");
pass('a primary archives what it holds');

$database->stop_all('immediate');
done_testing();
