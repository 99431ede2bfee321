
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
that was reached, and a function that ends the load.

=back

=cut

package PgLeaderCases;

use strict;
use warnings;

use IPC::Run;
use PgLeaderBench qw(run_or_die);
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep);

# Percent of the full size, for a quick trial of the benchmark itself.
my $percent = $ENV{SIZE} || 100;

sub _scaled { return int($_[0] * $percent / 100) || 1; }

my $scale        = _scaled(50);
my $dirty_pages  = _scaled(196_608);
my $backlog_rows = _scaled(1_000_000);
my $sessions     = _scaled(500);
my $tables       = _scaled(10_000);
my $load_seconds = 5 * $percent / 100;

use constant TABLES_PER_TRANSACTION => 500;

=head1 FUNCTIONS

=over

=item settings()

Those of PostgreSQL that the cases need.  No checkpoint comes by itself.

=cut

sub settings
{
	return (
		shared_buffers     => (128 + _scaled(1920)) . 'MB',
		max_connections    => 600,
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

To be called before servers start, if they are to run the case C<dirty>.

=cut

sub install_slow_disk
{
	my $folder = PostgreSQL::Test::Utils::tempdir();

	system_or_bail(
		$ENV{CC} // 'cc',
		qw(-O2 -shared -fPIC -D_GNU_SOURCE -o),
		"$folder/slow_disk.so", 'bench/slow_disk.c', '-ldl');
	@ENV{qw(LD_PRELOAD SLOW_DISK)} = ("$folder/slow_disk.so", "$folder/slow");
	return;
}

=item end_slow_disk()

Makes the disk fast again, also after a round that has failed.

=cut

sub end_slow_disk
{
	unlink $ENV{SLOW_DISK} if defined $ENV{SLOW_DISK};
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
	my ($database, $primary) = @_;
	my @standbys = _standbys($database, $primary);

	_run($database, $primary,
		'TRUNCATE backlog; INSERT INTO reported VALUES (1)');
	$database->wait_for_standbys($primary);
	my @reports = map { _session($database, $_) } @standbys;
	$_->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE reported')
	  // die $_->error
	  foreach @reports;
	_run(
		$database,
		$primary,
		'DELETE FROM reported',
		'VACUUM (TRUNCATE off) reported',
		"INSERT INTO backlog SELECT generate_series(1, $backlog_rows)");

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

#
# Sessions, load, and tables
#

sub _open_sessions
{
	my @held = map { _session(@_) } 1 .. $sessions;

	$_->query('SELECT') // die $_->error foreach @held;
	return ("$sessions sessions", sub { $_->close foreach @held });
}

# The cases that use these tables share them.
sub _build_pgbench
{
	my ($database, $primary) = @_;

	return
	  if defined $database->value($primary,
		"SELECT to_regclass('pgbench_accounts')");
	run_or_die(qw(pgbench -i -q -s), $scale, $database->connection($primary));
	return;
}

sub _load
{
	my ($what, @command) = @_;
	my $load = IPC::Run::start(\@command, '<', '/dev/null', '>', '/dev/null',
		'2>', '/dev/null');

	sleep $load_seconds;
	die "$what has ended before the fault\n" unless $load->pumpable;
	return ("$what for $load_seconds s", sub { $load->kill_kill });
}

sub _run_pgbench
{
	my ($database, $primary) = @_;

	return _load(
		'pgbench',
		qw(pgbench -n -c 16 -M prepared -T 600),
		$database->connection($primary));
}

sub _run_update
{
	my ($database, $primary) = @_;

	return _load(
		'UPDATE', 'psql', '-X', '-c',
		'UPDATE pgbench_accounts SET abalance = abalance + 1',
		$database->connection($primary));
}

sub _build_tables
{
	my ($database, $primary) = @_;
	my @statements =
	  map { "CREATE TABLE t$_ (a text PRIMARY KEY);" } 1 .. $tables;

	_run($database, $primary, join '', splice @statements,
		0, TABLES_PER_TRANSACTION)
	  while @statements;
	return;
}

=item all()

The cases, as pairs of name and hash.  Those whose tables stay come last.

=back

=cut

sub all
{
	return (
		empty    => { title => 'empty' },
		sessions =>
		  { title => '500 idle sessions', begin => \&_open_sessions },
		replay => {
			title => 'replay held up by reports',
			build => sub {
				_run(@_, <<'END');
CREATE TABLE reported (n int) WITH (autovacuum_enabled = off);
CREATE TABLE backlog (n int PRIMARY KEY) WITH (autovacuum_enabled = off)
END
			},
			begin => \&_hold_up_replay,
			drop  => sub { _run(@_, 'DROP TABLE reported, backlog') }
		},
		dirty => {
			title => '1.5 GB dirty, disk of 125 MB/s',
			build => \&_build_wide,
			begin => \&_make_dirty,
			drop  => sub { _run(@_, 'DROP TABLE wide') }
		},
		pgbench => {
			title => '`pgbench`, 16 clients',
			build => \&_build_pgbench,
			begin => \&_run_pgbench
		},
		update => {
			title => 'a long `UPDATE`',
			build => \&_build_pgbench,
			begin => \&_run_update
		},
		tables => { title => '10,000 tables', build => \&_build_tables });
}

1;
