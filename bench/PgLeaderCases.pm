
=head1 NAME

PgLeaderCases - the states in which a database meets a fault in size.pl

=head1 DESCRIPTION

A case is a hash with a C<title>, and optionally:

=over

=item C<build>, C<drop>

make its tables before the first round, and remove them after the last; both take the
database and its primary

=item C<begin>

takes the same, and brings the database into the state.  Returns a few words on the state
that was reached, a function that ends the load, and any figures as pairs of name and value.

=back

=cut

package PgLeaderCases;

use strict;
use warnings;

use IPC::Run;
use List::Util qw(head);
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep time);

# Percent of the full size, for a quick trial of the benchmark itself.
my $percent = $ENV{SIZE} || 100;

sub _scaled { return int($_[0] * $percent / 100) || 1; }

my $dirty_pages     = _scaled(196_608);
my $backlog_batches = _scaled(100);
my $load_seconds    = 10 * $percent / 100;

use constant ROWS_PER_BATCH => 10_000;

# Their WAL is about twice what slow_disk.c lets a standby replay.
use constant LOAD_ROWS => 200;
use constant LOAD_TPS  => 280;

=head1 FUNCTIONS

=over

=item settings()

Those of PostgreSQL that the cases need.  No checkpoint comes by itself.

=cut

sub settings
{
	return (
		shared_buffers     => (128 + _scaled(1920)) . 'MB',
		max_wal_size       => '8GB',
		checkpoint_timeout => '1h',
		wal_keep_size      => '256MB');
}

sub _session
{
	my ($database, $id) = @_;
	my $node = $database->node($id);

	return PgLeaderSession->new(
		host    => $node->host,
		port    => $node->port,
		timeout => $PostgreSQL::Test::Utils::timeout_default);
}

# Each statement in a transaction of its own, however long it takes.
sub _run
{
	my ($database, $id, @statements) = @_;
	my $session = _session($database, $id);

	$session->query($_) // die "node $id, $_: " . $session->error
	  foreach @statements;
	$session->close;
	return;
}

sub _standbys
{
	my ($database, $primary) = @_;
	return grep { $_ != $primary } $database->running;
}

#
# Dirty buffers
#

=item install_slow_disk()

To be called before servers start, if they are to run the case C<dirty> or C<load>.

=cut

sub install_slow_disk
{
	my $folder = PostgreSQL::Test::Utils::tempdir();

	system_or_bail(
		$ENV{CC} // 'cc',
		qw(-O2 -shared -fPIC -D_GNU_SOURCE -o),
		"$folder/slow_disk.so", 'bench/slow_disk.c', '-ldl');
	@ENV{qw(LD_PRELOAD SLOW_DISK SLOW_REPLAY)} =
	  map { "$folder/$_" } qw(slow_disk.so disk replay);
	return;
}

=item end_slow_disk()

Makes the disk fast again, also after a round that has failed.

=cut

sub end_slow_disk
{
	unlink @ENV{qw(SLOW_DISK SLOW_REPLAY)} if defined $ENV{SLOW_DISK};
	return;
}

# One short row on each page, so that little WAL makes many pages dirty.
sub _build_wide
{
	_run(@_, <<"END", 'UPDATE wide SET pad = NULL', 'VACUUM wide');
CREATE EXTENSION pg_buffercache;
CREATE EXTENSION pg_prewarm;
CREATE TABLE wide (n int, pad text) WITH (fillfactor = 10, autovacuum_enabled = off);
INSERT INTO wide SELECT 0, repeat('x', 420) FROM generate_series(1, $dirty_pages)
END
	return;
}

# A scan of a large table would use a small ring of buffers, unless it is cached.
sub _make_dirty
{
	my ($database, $primary) = @_;

	_run(
		$database, $primary,
		"SELECT pg_prewarm('wide')",
		'UPDATE wide SET n = n + 1');
	$database->wait_for_standbys($primary);
	my $megabytes = $database->value($primary,
		'SELECT count(*) / 128 FROM pg_buffercache WHERE isdirty');
	append_to_file($ENV{SLOW_DISK}, '');
	return ("$megabytes MB dirty", \&end_slow_disk);
}

#
# Replay that reports hold up
#

# The vacuum conflicts with their snapshots, and all later WAL waits behind it.
sub _hold_up_replay
{
	my ($database, $primary, $most) = @_;
	my @standbys = _standbys($database, $primary);

	_run($database, $primary,
		'TRUNCATE backlog; INSERT INTO reported VALUES (1)');
	$database->wait_for_standbys($primary);
	my @reports = map { _session($database, $_) } head $most, @standbys;
	$_->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE reported')
	  // die $_->error
	  foreach @reports;
	_run(
		$database,
		$primary,
		'DELETE FROM reported',
		'VACUUM (TRUNCATE off) reported',
		map {
			sprintf 'INSERT INTO backlog SELECT %d + generate_series(1, %d)',
			  $_ * ROWS_PER_BATCH, ROWS_PER_BATCH
		} 1 .. $backlog_batches);

	my $end = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
	my @lags;
	foreach my $id (@standbys)
	{
		$database->wait_for(
			sub {
				$database->value($id,
					"SELECT pg_last_wal_receive_lsn() >= '$end'") eq 't';
			},
			"node $id to receive the backlog");
		push @lags,
		  $database->value($id,
			"SELECT round(('$end' - pg_last_wal_replay_lsn()) / 2 ^ 20)");
	}
	return (
		join(' and ', @lags) . ' MB to replay',
		sub { $_->close foreach @reports });
}

sub _with_reports
{
	my ($title, $most) = @_;

	return {
		title => $title,
		build => sub {
			_run(@_, <<'END');
CREATE TABLE reported (n int) WITH (autovacuum_enabled = off);
CREATE TABLE backlog (n int PRIMARY KEY) WITH (autovacuum_enabled = off)
END
		},
		begin => sub { _hold_up_replay(@_, $most) },
		drop  => sub { _run(@_, 'DROP TABLE reported, backlog') }
	};
}

#
# Load that replay cannot keep up with
#

sub _build_load
{
	_run(@_, <<'END');
CREATE TABLE loaded (n bigserial PRIMARY KEY) WITH (autovacuum_enabled = off);
CREATE TABLE begun (at timestamptz) WITH (autovacuum_enabled = off)
END
	return;
}

# The time, and the megabytes that the primary has written and a standby has replayed.
sub _progress
{
	my ($database, $primary) = @_;
	my ($standby) = _standbys($database, $primary);

	return (
		time,
		$database->value(
			$primary, "SELECT (pg_current_wal_flush_lsn() - '0/0') / 2 ^ 20"),
		$database->value(
			$standby, "SELECT (pg_last_wal_replay_lsn() - '0/0') / 2 ^ 20"));
}

sub _outrun_replay
{
	my ($database, $primary) = @_;
	my $script = PostgreSQL::Test::Utils::tempdir() . '/load.sql';

	append_to_file($script,
			'WITH noted AS (INSERT INTO begun VALUES (now()))'
		  . ' INSERT INTO loaded SELECT FROM generate_series(1, '
		  . LOAD_ROWS
		  . ')');
	_run($database, $primary, 'TRUNCATE loaded, begun');
	append_to_file($ENV{SLOW_REPLAY}, '');
	my $load = IPC::Run::start(
		[
			qw(pgbench -n -c 4 -T 600 -R), LOAD_TPS,
			'-f',                          $script,
			$database->connection($primary)
		],
		'<',
		'/dev/null',
		'>',
		'/dev/null',
		'2>',
		'/dev/null');

	# The rates are those of the second half, when pacing has settled.
	sleep $load_seconds / 2;
	my @before = _progress($database, $primary);
	sleep $load_seconds / 2;
	my @after = _progress($database, $primary);
	my ($seconds, $written, $replayed) =
	  map { $after[$_] - $before[$_] } 0 .. 2;
	die "pgbench has ended before the fault\n" unless $load->pumpable;

	# A client begins a transaction only when its last one is acknowledged.
	my $gap = $database->value($primary, <<'END');
SELECT 1000 * extract(epoch FROM max(gap))
FROM (SELECT lead(at, 1, now()) OVER (ORDER BY at) - at AS gap FROM begun) AS gaps
END
	return (
		sprintf('%.0f MB to replay', $after[1] - $after[2]),
		sub { $load->kill_kill; end_slow_disk() },
		'WAL written, MB/s'  => $written / $seconds,
		'WAL replayed, MB/s' => $replayed / $seconds,
		'longest time without a commit under load, ms' => $gap);
}

=item all()

The cases, as pairs of name and hash.

=back

=cut

sub all
{
	return (
		empty => { title => 'empty' },
		load  => {
			title => "$load_seconds s of load at twice the rate of replay",
			build => \&_build_load,
			begin => \&_outrun_replay,
			drop  => sub { _run(@_, 'DROP TABLE loaded, begun') }
		},
		replay => _with_reports('reports hold up both standbys', 2),
		report => _with_reports('a report holds up one standby', 1),
		dirty  => {
			title => '1.5 GB dirty, disk of 125 MB/s',
			build => \&_build_wide,
			begin => \&_make_dirty,
			drop  => sub { _run(@_, 'DROP TABLE wide') }
		});
}

1;
