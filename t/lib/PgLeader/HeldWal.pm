
=head1 NAME

PgLeader::HeldWal - keeps the members of a database from getting WAL, for tests

=head1 SYNOPSIS

  my $database = PgLeader::Cluster->new(conf => held_wal_conf());
  my $primary  = $database->start_database;
  hold_wal($database, $primary);
  my $client = start_commit($database, $primary, 'INSERT INTO written VALUES (1)');
  wait_until_held($database, $primary, 'pg_receivewal');
  release_wal();

=cut

package PgLeader::HeldWal;

use strict;
use warnings;

use Exporter 'import';
use IPC::Run;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

our @EXPORT = qw(held_wal_conf hold_wal release_wal start_client start_commit
  start_stream wait_until_held start_outsider);

# The wait event has a name from PostgreSQL 17 on.
use constant IS_HELD => q{wait_event_type = 'Extension' AND wait_event =}
  . q{ CASE WHEN current_setting('server_version_num')::int >= 170000}
  . q{ THEN 'PgLeaderQuorum' ELSE 'Extension' END};

my $conf = <<'END';
wal_level = logical
max_wal_senders = 20
wal_keep_size = 64MB
autovacuum = off
pg_leader.stall_timeout = 0
END

my @suspended;
my $commits = 0;

=head1 FUNCTIONS

=over

=item held_wal_conf()

The settings of a database with logical decoding, whose primary keeps its lease while
its WAL is held.

=cut

sub held_wal_conf
{
	return $conf;
}

=item hold_wal($database, $primary, @ids), release_wal()

Suspends the walsenders of these members, or of all; and resumes them.

=cut

sub hold_wal
{
	my ($database, $primary, @ids) = @_;

	@ids = grep { $_ != $primary } $database->running unless @ids;
	$database->wait_for_standbys($primary);
	foreach my $id (@ids)
	{
		my $pid = $database->value($primary,
			"SELECT pid FROM pg_stat_replication WHERE application_name = 'pg_leader_$id'"
		);
		PgLeader::Process::suspend($pid);
		push @suspended, $pid;
	}
	return;
}

sub release_wal
{
	kill 'CONT', splice @suspended;
	return;
}

=item start_client($database, $id, $name, $sql, $options)

Runs psql with that application_name.  Returns a hash of C<run>, the harness, and
C<output>, which has the errors too.

=cut

sub start_client
{
	my ($database, $id, $name, $sql, $options) = @_;
	my $client = { output => '' };

	$client->{run} = IPC::Run::start(
		[
			'psql',
			'-XAt',
			'-c',
			$sql,
			'-d',
			join ' ',
			$database->node($id)->connstr('postgres'),
			"application_name=$name",
			$options // ()
		],
		'<',
		'/dev/null',
		'>&',
		\$client->{output});
	return $client;
}

=item start_commit($database, $primary, $sql)

Likewise, and returns when its commit is flushed and waits for the standbys.

=cut

sub start_commit
{
	my ($database, $primary, $sql) = @_;
	my $name   = 'commit' . ++$commits;
	my $client = start_client($database, $primary, $name, $sql);

	_wait_for_process($database, $primary, $name, q{wait_event = 'SyncRep'});
	return $client;
}

=item start_stream($database, $id, $program, @options)

Runs pg_receivewal or pg_recvlogical until its connection ends, and returns when it
streams.  The hash also has C<folder>, into which it writes.

=cut

sub start_stream
{
	my ($database, $id, $program, @options) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir();
	my $client = { output => '', folder => $folder };

	unshift @options,
	  $program eq 'pg_receivewal'
	  ? ('--synchronous', "--directory=$folder")
	  : ('--start', "--file=$folder/decoded");
	$client->{run} = IPC::Run::start(
		[
			$program, '--no-loop',
			'--dbname=' . $database->node($id)->connstr('postgres'), @options
		],
		'<',
		'/dev/null',
		'>&',
		\$client->{output});
	$database->wait_for_sql($id,
		"SELECT count(*) > 0 FROM pg_stat_replication WHERE application_name = '$program' AND state <> 'startup'"
	);
	return $client;
}

=item wait_until_held($database, $id, @names)

Waits until the processes with these application names wait for a quorum.

=cut

sub wait_until_held
{
	my ($database, $id, @names) = @_;

	_wait_for_process($database, $id, $_, IS_HELD) foreach @names;
	return;
}

sub _wait_for_process
{
	my ($database, $id, $name, $condition) = @_;

	$database->wait_for_sql($id,
		"SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = '$name' AND $condition"
	);
	return;
}

=item start_outsider($database, $primary, $connection)

Starts and returns a standby without pg_leader that is named C<outsider>.

=back

=cut

sub start_outsider
{
	my ($database, $primary, $connection) = @_;
	my $node = PostgreSQL::Test::Cluster->new('outsider');

	$database->node($primary)->backup('outsider');
	$node->init_from_backup($database->node($primary), 'outsider');
	$node->append_conf('postgresql.conf', <<"END");
shared_preload_libraries = ''
listen_addresses = ''
fsync = off
wal_retrieve_retry_interval = 200ms
primary_conninfo = '$connection application_name=outsider'
END
	$node->set_standby_mode;
	$node->start;
	return $node;
}

1;
