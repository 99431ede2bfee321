# A plain standby that has more WAL than the one from which the cluster was made.
#
# If this broke, "pg_leaderctl setup" or the rewind after it would discard the only copy of
# commits that the former primary has acknowledged.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($lost, $promoted, $newer) = map { server($_) } qw(lost promoted newer);

$lost->init(allows_streaming => 1, extra => ['--wal-segsize=1']);
$lost->append_conf('postgresql.conf',
	"autovacuum = off\nwal_keep_size = 64MB");
$lost->start;
$lost->safe_psql('postgres', 'CREATE TABLE kept (id int)');
$lost->backup('backup');
foreach my $standby ($promoted, $newer)
{
	$standby->init_from_backup($lost, 'backup', has_streaming => 1);
	$standby->start;
	$lost->wait_for_catchup($standby);
}

# Neither the control file nor the position of replay is to show the commits.
$newer->safe_psql('postgres', 'SELECT pg_wal_replay_pause()');
wait_until($newer, "SELECT pg_get_wal_replay_pause_state() = 'paused'");
my $wal = $newer->data_dir . '/pg_wal';
my ($early, $late) = map { $newer->basedir . "/$_" } qw(early late);
system_or_bail('cp', '-a', $wal, $early);
$lost->wait_for_catchup($promoted);
$promoted->promote;
$lost->safe_psql(
	'postgres', q{
	INSERT INTO kept VALUES (1);
	SELECT pg_switch_wal();
	SELECT pg_logical_emit_message(false, '', repeat('x', 1500000));
	INSERT INTO kept VALUES (2)});
$lost->wait_for_catchup($newer, 'flush');
$lost->stop('immediate');
set_up_ok($promoted, to_create());

my @join    = to_join(join_file($promoted));
my $refusal = qr/^1 .*has diverged.*at least 2 commits/s;
set_up_fails($newer, \@join, $refusal, 'setup counts what was only received');
halt($newer);
set_up_fails($newer, \@join, $refusal, '... also after a crash');

# The commits arrive only after that check.
rename $wal,   $late or die "could not rename $wal: $!";
rename $early, $wal  or die "could not rename $early: $!";
my ($status, undef, $output) =
  ctl_interrupted("run cp -a '$late/.' '$wal'", 1, options_of($newer), @join);
my $loss = qr/a rejoin would discard 2 commits from outside/;
like(
	"$status $output",
	qr/^1 .*keeps its data.*$loss/s,
	'the server refuses too, and setup says so');
is($newer->safe_psql('postgres', 'SELECT count(*) FROM kept'),
	2, '... the rows can be read');
like((ctl('list', '-D', $newer->data_dir))[1] =~ s/\s+/ /gr,
	$loss, '... and list tells of them, although the data has no extension');

is((ctl('reinit', '-D', $newer->data_dir))[0], 0, 'reinit is the way on');
is($newer->safe_psql('postgres', 'SELECT count(*) FROM kept'),
	0, '... and discards them');

done_testing();
