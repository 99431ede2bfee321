# If this broke, a paused cluster would stay without a primary after a crash during a
# write, or a restarted standby would claim WAL that it does not have.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderProcess;
use PgLeaderSession;
use PgLeaderSetup;
use PostgreSQL::Test::Utils;
use Test::More;

use constant { PAGE => 8192, SEGMENT => 16 << 20 };

my @nodes   = set_up_cluster([qw(voter voter voter)], '--set=autovacuum=off');
my $primary = primary_among(@nodes);
my ($standby, $other) = grep { $_ != $primary } @nodes;
my ($writer, $background_writer);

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

sub emit
{
	my ($size) = @_;

	$writer->query(
		"SELECT pg_logical_emit_message(true, '', repeat('x', $size))")
	  or die $writer->error;
	return number($primary, 'pg_current_wal_insert_lsn()');
}

# It would complete the record within 15 s.  It must not be stopped with a lock.
sub stop_background_writer
{
	my $which =
	  q{FROM pg_stat_activity WHERE backend_type = 'background writer'};

	$background_writer = $primary->safe_psql('postgres', "SELECT pid $which");
	while (1)
	{
		PgLeaderProcess::suspend($background_writer);
		return
		  if $primary->safe_psql('postgres', "SELECT wait_event_type $which")
		  eq 'Activity';
		kill 'CONT', $background_writer;
	}
}

# Opens a transaction, and brings the WAL to the middle of a page and of a sector.
sub begin_writing
{
	$primary->safe_psql('postgres', 'CHECKPOINT');
	stop_background_writer();
	$writer =
	  PgLeaderSession->new(host => $primary->host, port => $primary->port);
	$writer->query('BEGIN');

	my $begin = emit(100);
	$begin = emit(300)
	  until abs($begin % PAGE - PAGE / 2) < 1000 && $begin % 512 < 400;
	return $begin;
}

# Leaves all nodes with part of a record of that size.  Returns where both end.
sub write_part
{
	my ($size) = @_;
	my $whole  = begin_writing();
	my $end    = emit($size);

	$end -= $end % PAGE;
	wait_until($_,
			"SELECT pg_last_wal_receive_lsn() - '0/0' = $end"
		  . " AND pg_last_wal_replay_lsn() - '0/0' = $whole")
	  foreach $standby, $other;
	return ($whole, $end);
}

sub commits_again
{
	my ($about) = @_;

	is(primary_among(@nodes), $primary, $about);
	$primary->safe_psql('postgres', 'INSERT INTO t DEFAULT VALUES');
	my $end = number($primary, 'pg_current_wal_flush_lsn()');
	wait_until($_, "SELECT pg_last_wal_replay_lsn() - '0/0' >= $end")
	  foreach $standby, $other;
	return;
}

sub overwrite_wal
{
	my ($server, $lsn, $bytes) = @_;
	my $segment = sprintf '%08X%08X', $lsn >> 32, ($lsn % 2**32) / SEGMENT;
	my $path = (sort glob $server->data_dir . "/pg_wal/????????$segment")[-1];

	open my $file, '+<:raw', $path or die "could not open $path: $!";
	seek $file, $lsn % SEGMENT, 0;
	print $file $bytes;
	close $file or die "could not write $path: $!";
	return;
}

#
# The beginning of a record, within one page
#

my ($whole, $end) = write_part(PAGE);
ok( $standby->poll_query_until(
		'postgres', q{SELECT behind_bytes = 0 FROM pg_leader_status}),
	'part of a record is no lag');

crash_server($primary);
crash_server($standby);
start_server($standby);
is(position($standby), $end, 'a standby has it again after a restart');
like(
	$standby->safe_psql(
		'postgres',
		'SHOW pg_leader.wal_position',
		replication => 'true'),
	qr/^\w+ @{[ sprintf '%X', $end ]}$/,
	'... and tells that to a node that would clone it');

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
# A record that is larger than a segment
#

write_part(2 * SEGMENT);
kill 'KILL', $background_writer;
wait_until($primary,
	"SELECT NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $background_writer)"
);
commits_again('likewise if a process dies, and the part fills a segment');

is($_->safe_psql('postgres', 'SELECT count(*) FROM t'), 2, 'no row is lost')
  foreach @nodes;
unlike(
	join('', map { server_log($_) } @nodes),
	qr/less WAL than|is damaged|has diverged/,
	'no node has taken a part for damage');

done_testing();
