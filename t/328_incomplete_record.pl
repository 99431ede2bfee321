# An incomplete WAL record across restarts, in a paused cluster.
#
# If this broke, a paused cluster would stay without a primary after a crash during a
# write, or a restarted standby would claim WAL that it does not have.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Files;
use PgLeader::WalEnd;
use PostgreSQL::Test::Utils;
use Test::More;

my $database =
  PgLeader::Cluster->new(initdb => 1, conf => 'autovacuum = off');
my $primary = $database->start_database;
my ($standby, $other) = $database->standbys($primary);

$database->ask($primary, 'SELECT pg_leader_alter_cluster(paused => true)');

sub number
{
	my ($id, $lsn) = @_;
	return $database->value($id, "SELECT $lsn - '0/0'");
}

sub position
{
	my ($id) = @_;

	$database->wait_for_sql($id,
		q{SELECT server_state NOT IN ('recovering', 'starting') FROM pg_leader_status}
	);
	return number($id, '(SELECT lsn FROM pg_leader_status)');
}

sub commits_again
{
	my ($about) = @_;

	is(eval { $database->wait_for_primary } // $@, $primary, $about);
	$database->ask($primary, 'INSERT INTO written DEFAULT VALUES');
	my $end = number($primary, 'pg_current_wal_flush_lsn()');
	$database->wait_for_sql($_,
		"SELECT pg_last_wal_replay_lsn() - '0/0' >= $end")
	  foreach $standby, $other;
	return;
}

sub leave_part
{
	my ($size, $offset) = @_;

	return write_part($database->node($primary),
		$size, $offset, map { $database->node($_) } $standby, $other);
}

sub files_of
{
	my ($id, $lsn) = @_;
	my $segment = sprintf '%08X%08X', $lsn >> 32, ($lsn % 2**32) / SEGMENT;

	return glob $database->node($id)->data_dir . "/pg_wal/????????$segment";
}

#
# The beginning of a record, within one page, after which no file follows
#

my $part = leave_part(PAGE, SEGMENT - 4000);
my ($whole, $end) = @$part{qw(whole end)};
ok( $database->node($standby)->poll_query_until(
		'postgres', q{SELECT behind_bytes = 0 FROM pg_leader_status}),
	'part of a record is no lag');

$database->power_off($primary);
$database->power_off($standby);
unlink files_of($standby, $end);
$database->start($standby);
is(position($standby), $end, 'a standby has it again after a restart');

# What a recycled file can hold there: a header that follows another record.
$database->power_off($standby);
overwrite(
	(files_of($standby, $whole + 8))[-1],
	($whole + 8) % SEGMENT,
	pack 'Q', $whole - 3 * PAGE);
$database->start($standby);
is(position($standby), $whole, '... but the header of an old record is none');

# The other standby has the part, and its vote is needed.
$database->power_off($standby);
$database->start($primary);
is($database->wait_for_primary,
	$primary, 'a paused primary is elected again');
$database->start($standby);
commits_again('... and all follow it');

#
# One process dies.
#

foreach my $case (
	[ 'the part fills a segment',     2 * SEGMENT, 4000 ],
	[ 'its header spans two sectors', PAGE,        4096 - 8 ])
{
	my ($about, $size, $offset) = @$case;

	$part = leave_part($size, $offset);
	kill 'KILL', $part->{background_writer};
	$database->wait_for_sql($primary,
		"SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = $part->{background_writer}"
	);
	commits_again("likewise if $about");
}

is($database->value($_, 'SELECT count(*) FROM written'), 3, 'no row is lost')
  foreach $database->ids;
unlike_now(
	join('', map { $database->log_of($_) } $database->ids),
	qr/less WAL than|is damaged|has diverged/,
	'no node has taken a part for damage');

#
# A node is removed with a part before which the next timeline forks.
#

$part = leave_part(PAGE, 4000);
$database->power_off($_) foreach $other, $primary;
$database->start($primary);
$database->wait_for_primary;
$database->change("SELECT pg_leader_remove_node($other)");
$database->start($other);
$database->wait_for_sql($other,
	"SELECT node_role = 'removed' AND lsn - '0/0' = $part->{end} FROM pg_leader_status"
);
is((ctl('-D', $database->node($other)->data_dir, 'leave'))[0],
	0, 'it can become a plain standby');

done_testing();
