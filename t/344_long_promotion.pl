# The promotion timeout, while a standby is being cloned and when nothing advances.
#
# If this broke, a leader that needs a standby's clone would resign, and cut it off,
# each time that it takes longer than the promotion timeout; or nodes that cannot log in
# at each other would be promoted in turn until their disks are full.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(sum);
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(time);

use constant TIMEOUT_S => 3;
local $ENV{PG_LEADER_TEST_PROMOTION_TIMEOUT} = TIMEOUT_S;

my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "wal_keep_size = 1MB\n");
my $leader = $database->start_database;
my ($cloned, $third) = grep { $_ != $leader } $database->ids;
my $rows = 0;

sub lock_out
{
	my ($id) = @_;

	$database->node($id)
	  ->append_conf('postgresql.auto.conf',
		"primary_conninfo = 'user=nobody'");
	return;
}

# A restart of the leader would end the process, and each attempt after it.
sub wait_for_long_copy
{
	my %since;

	return $database->wait_for(
		sub {
			my %titles = $database->processes($leader);
			my ($pid) = grep { $titles{$_} =~ /sending backup/ } keys %titles;

			return
			  defined $pid && time - ($since{$pid} //= time) > TIMEOUT_S + 1
			  ? $pid
			  : undef;
		},
		'a base backup to outlast the promotion timeout');
}

# A session that has begun before the leader accepts writes may be read-only.
sub wait_for_commit
{
	return $database->wait_for(
		sub {
			$database->session($database->wait_for_primary)
			  ->query('INSERT INTO written VALUES (' . ++$rows . ')');
		},
		'a commit');
}

# One standby is too far behind, the other down, and the primary is elected again.
$database->stop('fast', $cloned);
$database->remove_wal;
$database->stop('fast', $third, $leader);
$database->begin_fault($leader, 'copy_waits');
$database->start($leader, $cloned);
my $copy = wait_for_long_copy();
pass('a leader without a successor waits for a clone');

# This one could be elected, but cannot confirm anything.
lock_out($third);
$database->start($third);
$database->wait_for(
	sub { defined(($database->try_status($third) // {})->{rank}) },
	'a successor');
is(wait_for_long_copy(), $copy, '... and so does one with a successor');

# The clone's own recovery may take longer than this test's timeout.
$database->stop('fast', $third);
$database->end_fault($leader, 'copy_waits');
$database->wait_for_state($cloned, 'streaming');
wait_for_commit();
pass('it accepts writes when the clone is complete');
$database->start($third);

# Now nobody can confirm the next leader's first record.
my $primary = $database->wait_for_primary;
my %from    = map { $_ => $database->log_size($_) } $database->ids;

sub count_in_logs
{
	my ($pattern) = @_;

	return sum map { $database->count_in_log($_, $pattern, $from{$_}) }
	  $database->ids;
}

foreach my $id ($database->ids)
{
	lock_out($id);
	$database->reload($id);
}
$database->stop('immediate', $primary);
$database->start($primary);
$database->wait_for(sub { count_in_logs(qr/took no writes in time/) },
	'a leader to resign');
pass('a promotion without progress is timed out');

my ($promotions, $counted) = (0, time);
$database->wait_for(
	sub {
		my $count = count_in_logs(qr/selected new timeline/);

		($promotions, $counted) = ($count, time) if $count != $promotions;
		return time - $counted > 3 * TIMEOUT_S;
	},
	'the promotions to end');

# A node that has only just started may not know of the first.
cmp_ok($promotions, '<=', 3,
	'a later leader stays, since more promotions would be as vain');

foreach my $id ($database->ids)
{
	$database->node($id)
	  ->adjust_conf('postgresql.auto.conf', 'primary_conninfo', undef);
	$database->reload($id);
}
wait_for_commit();
pass('writes resume when the standbys can log in again');

done_testing();
