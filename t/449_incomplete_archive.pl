# "pg_leaderctl recover" from an archive that is absent, has a gap, or lacks the history of a skipped timeline.
#
# If this broke, the command would succeed without commits that the archive has.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Copy;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($lost, $repaired, $shortened) =
  map { server($_) } qw(lost repaired shortened);
my $archive = $lost->archive_dir;
my @recover = qw(recover --yes --set=archive_mode=off);

# Returns the name of the segment that has the row, when that is archived.
sub archive_row
{
	my ($row) = @_;

	$lost->safe_psql('postgres', "INSERT INTO kept VALUES ($row)");
	my $segment =
	  $lost->safe_psql('postgres', 'SELECT pg_walfile_name(pg_switch_wal())');
	wait_until($lost,
		"SELECT last_archived_wal >= '$segment' FROM pg_stat_archiver");
	return $segment;
}

sub rows
{
	my ($server) = @_;
	return $server->safe_psql('postgres',
		q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM kept});
}

$lost->init(
	allows_streaming => 1,
	has_archiving    => 1,
	extra            => ['--wal-segsize=1']);
$lost->append_conf('postgresql.conf', 'autovacuum = off');
$lost->start;
$lost->safe_psql('postgres', 'CREATE TABLE kept (id int)');
$lost->backup('backup');
my $begun = $lost->safe_psql('postgres',
	'SELECT checkpoint_time FROM pg_control_checkpoint()');
my @segments = map { archive_row($_) } 1 .. 5;

# Timeline 2 is skipped, and its file is not archived, as with pg_receivewal.
$lost->stop;
$lost->append_conf('pg_wal/00000002.history', '# skipped');
$lost->append_conf('postgresql.conf', 'recovery_target_timeline = current');
$lost->set_standby_mode;
$lost->start;
$lost->promote;
archive_row(6);
my $time = $lost->safe_psql('postgres', 'SELECT now()');
$lost->safe_psql('postgres', 'DELETE FROM kept');
$lost->stop;
ok(-e "$archive/00000003.history" && !-e "$archive/00000002.history",
	'the archive has skipped a timeline');

# The shutdown has archived the DELETE, which is to be lost with its host.
my $last = (sort glob "$archive/00000003????????????????")[-1];
unlink $last or die "could not remove \"$last\": $!";

$_->init_from_backup($lost, 'backup', has_restoring => 1, standby => 0)
  foreach $repaired, $shortened;

# --- Targets that are too early

$lost->set_recovery_mode;
$lost->append_conf('postgresql.conf', "recovery_target_time = '$time'");
set_up_fails(
	$lost, \@recover,
	qr/^1 .*has passed recovery target/s,
	'a time before a commit in pg_wal is refused');
$shortened->append_conf('postgresql.conf', "recovery_target_time = '$begun'");
set_up_fails(
	$shortened, \@recover,
	qr/^1 .*may have passed recovery target/s,
	'so is the second in which a backup began');
$shortened->adjust_conf('postgresql.conf', 'recovery_target_time', undef);

# --- An empty mount point

rename $archive, "$archive.volume" or die "could not rename the archive: $!";
mkdir $archive or die "could not make the mount point: $!";
set_up_fails(
	$repaired, \@recover,
	qr/^1 .*archive has none of the WAL/s,
	'an empty archive is refused');
rename "$archive.volume", $archive or die "could not rename the archive: $!";

# --- A gap

my @missing = map { "$archive/$_" } @segments[ 1 .. 3 ];
rename $_, "$_.away" or die "could not rename \"$_\": $!" foreach @missing;
my $gap = qr/^1 .*stopped at a gap.*set recovery_target_lsn to "(\S+)"/s;
my ($status, undef, $errors) = set_up($shortened, @recover);
like("$status $errors", $gap, 'a gap is an error');
my ($lsn) = "$status $errors" =~ $gap;
$shortened->append_conf('postgresql.auto.conf',
	"recovery_target_lsn = '$lsn'");
set_up_ok($shortened, @recover);
is(rows($shortened), '1', '... unless the target of its hint is given');
halt($shortened);

copy("$_.away", $_) or die "could not copy \"$_\": $!" foreach @missing;
truncate $missing[1], $_
  or die "could not truncate: $!"
  foreach 50, 1024 * 1024;
set_up_fails($repaired, \@recover, $gap, 'so is a damaged segment');
copy("$missing[1].away", $missing[1]) or die "could not copy: $!";
set_up_ok($repaired, @recover);
is( rows($repaired),
	'1 2 3 4 5 6',
	'after the repair, the recovery goes on, and across the skipped timeline'
);

done_testing();
