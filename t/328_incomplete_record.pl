# If this broke, a paused cluster would stay without a primary after a crash during a
# write, or a restarted standby would claim WAL that it does not have.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Setup;
use PgLeader::WalEnd;
use PostgreSQL::Test::Utils;
use Test::More;

my @nodes   = set_up_cluster([qw(voter voter voter)], '--set=autovacuum=off');
my $primary = primary_among(@nodes);
my ($standby, $other) = grep { $_ != $primary } @nodes;

$primary->safe_psql('postgres',
	'CREATE TABLE t (); SELECT pg_leader_alter_cluster(paused => true)');

sub number
{
	my ($server, $lsn) = @_;
	return $server->safe_psql('postgres', "SELECT $lsn - '0/0'");
}

sub position
{
	my ($server) = @_;

	wait_until($server,
		q{SELECT server_state NOT IN ('recovering', 'starting') FROM pg_leader_status}
	);
	return number($server, '(SELECT lsn FROM pg_leader_status)');
}

sub commits_again
{
	my ($about) = @_;

	is(eval { primary_among(@nodes) } // $@, $primary, $about);
	$primary->safe_psql('postgres', 'INSERT INTO t DEFAULT VALUES');
	my $end = number($primary, 'pg_current_wal_flush_lsn()');
	wait_until($_, "SELECT pg_last_wal_replay_lsn() - '0/0' >= $end")
	  foreach $standby, $other;
	return;
}

sub files_of
{
	my ($server, $lsn) = @_;
	my $segment = sprintf '%08X%08X', $lsn >> 32, ($lsn % 2**32) / SEGMENT;

	return glob $server->data_dir . "/pg_wal/????????$segment";
}

sub overwrite_wal
{
	my ($server, $lsn, $bytes) = @_;
	my $path = (files_of($server, $lsn))[-1];

	open my $file, '+<:raw', $path or die "could not open $path: $!";
	seek $file, $lsn % SEGMENT, 0;
	print $file $bytes;
	close $file or die "could not write $path: $!";
	return;
}

#
# The beginning of a record, within one page, after which no file follows
#

my $part = write_part($primary, PAGE, SEGMENT - 4000, $standby, $other);
my ($whole, $end) = @$part{qw(whole end)};
ok( $standby->poll_query_until(
		'postgres', q{SELECT behind_bytes = 0 FROM pg_leader_status}),
	'part of a record is no lag');

crash_server($primary);
crash_server($standby);
unlink files_of($standby, $end);
start_server($standby);
is(position($standby), $end, 'a standby has it again after a restart');

# What a recycled file can hold there: a header that follows another record.
crash_server($standby);
overwrite_wal($standby, $whole + 8, pack 'Q', $whole - 3 * PAGE);
start_server($standby);
is(position($standby), $whole, '... but the header of an old record is none');

# The other standby has the part, and its vote is needed.
crash_server($standby);
start_server($primary);
is(primary_among($primary, $other),
	$primary, 'a paused primary is elected again');
start_server($standby);
commits_again('... and all follow it');

#
# One process dies.
#

foreach my $case (
	[ 'the part fills a segment',     2 * SEGMENT, 4000 ],
	[ 'its header spans two sectors', PAGE,        4096 - 8 ])
{
	my ($about, $size, $offset) = @$case;

	$part = write_part($primary, $size, $offset, $standby, $other);
	kill 'KILL', $part->{background_writer};
	wait_until($primary,
		"SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = $part->{background_writer}"
	);
	commits_again("likewise if $about");
}

is($_->safe_psql('postgres', 'SELECT count(*) FROM t'), 3, 'no row is lost')
  foreach @nodes;
unlike(
	join('', map { server_log($_) } @nodes),
	qr/less WAL than|is damaged|has diverged/,
	'no node has taken a part for damage');

#
# A node is removed with a part before which the next timeline forks.
#

$part = write_part($primary, PAGE, 4000, $standby, $other);
crash_server($_) foreach $other, $primary;
start_server($primary);
primary_among($primary);
$primary->safe_psql('postgres',
		'SELECT pg_leader_remove_node(node_id) FROM pg_leader_nodes'
	  . " WHERE address LIKE '%:@{[ $other->port ]}'");
start_server($other);
wait_until($other,
	"SELECT node_role = 'removed' AND lsn - '0/0' = $part->{end} FROM pg_leader_status"
);
is((ctl('-D', $other->data_dir, 'leave'))[0],
	0, 'it can become a plain standby');

done_testing();
