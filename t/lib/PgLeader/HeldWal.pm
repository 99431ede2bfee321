
=head1 NAME

PgLeader::HeldWal - a database whose members can be kept from getting WAL, for tests

=head1 SYNOPSIS

  my $database = PgLeader::HeldWal->new(nodes => 3);
  my $primary  = $database->start_database;
  $database->hold_wal($primary);
  my $client = $database->start_commit($primary, 'INSERT INTO written VALUES (1)');
  $database->wait_until_held($primary, 'pg_receivewal');
  $database->release_wal;

=head1 DESCRIPTION

A L<PgLeader::Database> with logical decoding, whose primary keeps its lease meanwhile.

=cut

package PgLeader::HeldWal;

use strict;
use warnings;

use parent qw(PgLeader::Database);

use IPC::Run;
use PgLeader::Process;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;

# The wait event has a name from PostgreSQL 17 on.
use constant IS_HELD => q{wait_event_type = 'Extension' AND wait_event =}
  . q{ CASE WHEN current_setting('server_version_num')::int >= 170000}
  . q{ THEN 'PgLeaderQuorum' ELSE 'Extension' END};

sub new
{
	my ($class, %params) = @_;

	return $class->SUPER::new(
		wal_segment_mb => 1,
		%params,
		settings => { stall_timeout => 0 },
		conf     => <<'END' . ($params{conf} // ''));
wal_level = logical
max_wal_senders = 20
wal_keep_size = 64MB
autovacuum = off
END
}

=head1 METHODS

=over

=item $database->hold_wal($primary, @ids), $database->release_wal

Suspends the walsenders of these members, or of all; and resumes them.

=cut

sub hold_wal
{
	my ($self, $primary, @ids) = @_;

	@ids = grep { $_ != $primary } $self->running unless @ids;
	$self->wait_for_standbys($primary);
	foreach my $id (@ids)
	{
		my $pid = $self->value($primary,
			"SELECT pid FROM pg_stat_replication WHERE application_name = 'pg_leader_$id'"
		);
		PgLeader::Process::suspend($pid);
		push @{ $self->{suspended} }, $pid;
	}
	return;
}

sub release_wal
{
	my ($self) = @_;

	kill 'CONT', @{ delete $self->{suspended} };
	return;
}

=item $database->start_client($id, $name, $sql, $options)

Runs psql with that application_name.  Returns a hash of C<run>, the harness, and
C<output>, which has the errors too.

=cut

sub start_client
{
	my ($self, $id, $name, $sql, $options) = @_;
	my $client = { output => '' };

	$client->{run} = IPC::Run::start(
		[
			'psql',                   '-XAt', '-c', $sql, '-d',
			join ' ',                 $self->node($id)->connstr('postgres'),
			"application_name=$name", $options // ()
		],
		'<',
		'/dev/null',
		'>&',
		\$client->{output});
	return $client;
}

=item $database->start_commit($primary, $sql)

Likewise, and returns when its commit is flushed and waits for the standbys.

=cut

sub start_commit
{
	my ($self, $primary, $sql) = @_;
	my $name   = 'commit' . ++$self->{commits};
	my $client = $self->start_client($primary, $name, $sql);

	$self->_wait_for_process($primary, $name, q{wait_event = 'SyncRep'});
	return $client;
}

=item $database->start_stream($id, $program, @options)

Runs pg_receivewal or pg_recvlogical until its connection ends, and returns when it
streams.  The hash also has C<folder>, into which it writes.

=cut

sub start_stream
{
	my ($self, $id, $program, @options) = @_;
	my $folder = PostgreSQL::Test::Utils::tempdir();
	my $client = { output => '', folder => $folder };

	unshift @options,
	  $program eq 'pg_receivewal'
	  ? ('--synchronous', "--directory=$folder")
	  : ('--start', "--file=$folder/decoded");
	$client->{run} = IPC::Run::start(
		[
			$program,                                            '--no-loop',
			'--dbname=' . $self->node($id)->connstr('postgres'), @options
		],
		'<',
		'/dev/null',
		'>&',
		\$client->{output});
	$self->wait_for_sql($id,
		"SELECT count(*) > 0 FROM pg_stat_replication WHERE application_name = '$program' AND state <> 'startup'"
	);
	return $client;
}

=item $database->wait_until_held($id, @names)

Waits until the processes with these application names wait for a quorum.

=cut

sub wait_until_held
{
	my ($self, $id, @names) = @_;

	$self->_wait_for_process($id, $_, IS_HELD) foreach @names;
	return;
}

sub _wait_for_process
{
	my ($self, $id, $name, $condition) = @_;

	$self->wait_for_sql($id,
		"SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = '$name' AND $condition"
	);
	return;
}

=item $database->start_outsider($primary, $connection)

Starts and returns a standby without pg_leader that is named C<outsider>.

=back

=cut

sub start_outsider
{
	my ($self, $primary, $connection) = @_;
	my $node = PostgreSQL::Test::Cluster->new('outsider');

	$self->node($primary)->backup('outsider');
	$node->init_from_backup($self->node($primary), 'outsider');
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
