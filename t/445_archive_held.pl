# If this broke, a change of the primary during a long outage of the archive would cost
# the WAL that only the former primary had, and no earlier backup could be recovered past it.

use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

# The archive is away while its directory has another name.
my $archive = PostgreSQL::Test::Utils::tempdir() . '/archive';
mkdir $archive or die "could not create $archive: $!";

my @nodes = map { server("node$_") } 0 .. 2;
system_or_bail(
	qw(initdb --no-sync --data-checksums --wal-segsize=1 -A trust -D),
	$nodes[0]->data_dir);
set_up_ok(
	$nodes[0],
	'init',
	map { "--set=$_" } 'archive_mode=on',
	"archive_command=cp %p $archive/new\$\$ && mv $archive/new\$\$ $archive/%f",
	'wal_keep_size=3MB',
	'max_slot_wal_keep_size=3MB',
	'autovacuum=off');
set_up_ok($_, 'join', join_file($nodes[0])) foreach @nodes[ 1, 2 ];
my $primary = $nodes[0];
like(
	slurp_file($nodes[1]->data_dir . '/backup_label.old'),
	qr/^LABEL: pg_leader clone$/m,
	'join takes no backup that would excuse a gap in the archive');

sub await
{
	my ($what, $condition) = @_;

	PgLeader::Process::poll($condition) or die "waited in vain for $what";
	return;
}

sub await_note
{
	my ($server, $test) = @_;

	wait_until($server,
		"SELECT coalesce(note, '') $test FROM pg_leader_status");
	return;
}

sub others
{
	return grep { $_ != $primary } @nodes;
}

sub switch_segment
{
	return $primary->safe_psql(
		'postgres', q{
		SELECT FROM pg_logical_emit_message(false, 'test', '');
		SELECT pg_walfile_name(pg_switch_wal() - 1)}) =~ s/\s//gr;
}

sub catch_up
{
	my $end = $primary->safe_psql('postgres', 'SELECT pg_current_wal_lsn()');

	wait_until($_, "SELECT pg_last_wal_replay_lsn() >= '$end'")
	  foreach others();
	return;
}

sub remove_old_wal
{
	$primary->safe_psql('postgres', 'CHECKPOINT');
	catch_up();
	$_->safe_psql('postgres', 'CHECKPOINT') foreach others();
	return;
}

sub begin_outage
{
	my $last = switch_segment();
	my $done = $primary->data_dir . "/pg_wal/archive_status/$last.done";

	await("$last to be archived", sub { -e $done });
	wait_until($primary,
		'SELECT count(*) = 2 FROM pg_leader_peers WHERE rank IS NOT NULL');
	rename $archive, "$archive.away" or die "could not rename: $!";
	return;
}

sub end_outage
{
	rename "$archive.away", $archive or die "could not rename: $!";
	wait_until($_, 'SELECT pg_reload_conf()') foreach @nodes;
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
		$backlog{$name} = fingerprint($primary->data_dir . "/pg_wal/$name");
		catch_up();
	}
	remove_old_wal();
	my ($first) = sort keys %backlog;
	die "a standby has kept $first"
	  if grep { -e $_->data_dir . "/pg_wal/$first" } others();
	return \%backlog;
}

sub switch_over
{
	my ($id) = @_;
	my @everybody = (
		'-h', join(',', map { $_->host } @nodes),
		'-p', join(',', map { $_->port } @nodes));

	await('a switchover',
		sub { (ctl(@everybody, 'switchover', $id))[0] == 0 });
	$primary = primary_among($nodes[$id]);
	return;
}

# Returns a complete segment that no other node has received.
sub crash_diverged
{
	kill 'STOP', split ' ',
	  $primary->safe_psql('postgres', 'SELECT pid FROM pg_stat_replication');
	my $diverged = switch_segment();
	crash_server($primary);
	$primary = primary_among(others());
	return $diverged;
}

sub check_refusals
{
	my ($holder, $about) = @_;
	my $refusal = qr/error: .* holds WAL segments that the archive may lack/;

	command_fails_like(
		[ qw(pg_leaderctl leave --yes --timeout=0 -D), $holder->data_dir ],
		$refusal, "$about: leave does not strand the held segments");

	# It first asks whether the cluster can do without the node.
	await(
		'join to refuse',
		sub {
			my (undef, undef, $errors) =
			  set_up($holder, qw(join --replace-data --dry-run),
				join_file($holder));
			return $errors =~ $refusal;
		});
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
	await("$_ to be archived", sub { -e "$archive/$_" })
	  foreach sort keys %$backlog;
	is_deeply({ map { $_ => fingerprint("$archive/$_") } keys %$backlog },
		$backlog, "$about: the archive gets the whole backlog");
	await_note($_, "!~ 'archive'") foreach @nodes;
	await(
		'the held files to be removed',
		sub {
			!grep { -e } glob $former->data_dir . '/{,pg_wal/}*.unarchived';
		});
	return;
}

# --- A third node has what the new primary lacks, and the former one has lost

begin_outage();
my $rare = switch_segment();
switch_segment();
catch_up();
await_note($nodes[0], "~ 'refuses file'");
unlink(map { $_->data_dir . "/pg_wal/$rare" } @nodes[ 0, 2 ]) == 2
  or die "could not remove $rare: $!";
switch_over(2);
await_note($nodes[1], "~ 'holds 1 WAL segment'");
end_outage();
await("$rare to be archived", sub { -e "$archive/$rare" });
await_note($_, "!~ 'archive'") foreach @nodes;
pass('a standby archives what it alone has');

# --- A switchover, and a restart of the holder

my $former  = $primary;
my $backlog = build_backlog();
switch_over(0);
catch_up();
crash_server($former);
ok(start_server($former), 'the former primary restarts');
check_backlog($former, $backlog, 'after a switchover');

# --- A rewind, with pg_wal on the same file system and on another

my ($elsewhere) =
  grep { -w && (stat)[0] != (stat $primary->data_dir)[0] } qw(/dev/shm /tmp);
my $volume = $elsewhere && File::Temp->newdir(DIR => $elsewhere);
foreach my $place (undef, $volume // ())
{
	$former  = $primary;
	$backlog = build_backlog();
	my $diverged = crash_diverged();
	my $wal      = $former->data_dir . '/pg_wal';
	my $logged   = length server_log($former);
	if (defined $place)
	{
		system_or_bail('cp', '-a', "$wal/.", "$place");
		system_or_bail('rm', '-r', $wal);
		symlink "$place", $wal or die "could not link $wal: $!";
	}
	start_server($former, '--no-wait');
	check_backlog($former, $backlog, 'after a rewind');
	like(
		substr(server_log($former), $logged),
		qr/\A(?!.*takes a base backup).*pg_rewind/s,
		'... which was one');
	ok(!-e "$archive/$diverged", '... and no diverged segment');
}

# --- A clone, and an archive library

$former  = $primary;
$backlog = build_backlog();
crash_diverged();
append_to_file($former->data_dir . '/pg_wal/prevents_a_rewind', '');
append_to_file(
	$former->data_dir . '/postgresql.auto.conf', qq{
archive_command = ''
archive_library = 'basic_archive'
basic_archive.archive_directory = '$archive'
});
my $logged = length server_log($former);
start_server($former, '--no-wait');
check_backlog($former, $backlog, 'after a clone');
like(
	substr(server_log($former), $logged),
	qr/takes a base backup/,
	'... which was one');

# --- The holder is the primary again

$former  = $primary;
$backlog = build_backlog();
halt($former);
$primary = primary_among(others());
start_server($former);
await_note($former, "~ 'holds \\d+ WAL segment'");
switch_over(grep { $nodes[$_] == $former } 0 .. $#nodes);
await_note($former, "~ 'holds \\d+ WAL segment'");
end_outage();
await("$_ to be archived", sub { -e "$archive/$_" })
  foreach sort keys %$backlog;
await_note($former, "!~ 'archive'");
pass('a primary archives what it holds');

halt($_) foreach @nodes;
done_testing();
