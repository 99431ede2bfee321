
=head1 NAME

PgLeader::Major::Clients - a client that writes, and clients that read, all through a major upgrade

=head1 SYNOPSIS

  PgLeader::Major::Clients::prepare($cluster);
  my $major   = PgLeader::Major->new($cluster);
  my $clients = PgLeader::Major::Clients->start($cluster, $major);
  $clients->upgrade_ok;

=over

=cut

package PgLeader::Major::Clients;

use strict;
use warnings;

use PgLeader::Major;
use PgLeader::Writer;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(sleep);

# The time between two reads, and between two attempts of the writer to connect.
use constant PAUSE_MS => 50;

my ($from, $to) = ($PgLeader::Major::from, $PgLeader::Major::to);
my $version = q{current_setting('server_version_num')::int / 10000};

=item PgLeader::Major::Clients::prepare($cluster)

Adds a trigger to the table C<written>.  It notes in each row of the writer how far the primary has
written its WAL, and how far any standby has flushed it.  It also limits the writer's rate.

=cut

sub prepare
{
	my ($cluster) = @_;
	my $first = PgLeader::Writer::ROWS_PER_WRITER;

	$cluster->ask_primary(<<"END");
ALTER TABLE written ADD version int, ADD backend int, ADD began pg_lsn, ADD copied pg_lsn;
CREATE FUNCTION note_copies() RETURNS trigger LANGUAGE plpgsql AS \$\$
BEGIN
	SELECT $version, pg_backend_pid(), pg_current_wal_insert_lsn(), max(flush_lsn)
		INTO NEW.version, NEW.backend, NEW.began, NEW.copied
		FROM pg_stat_replication WHERE application_name LIKE 'pg_leader_%';
	PERFORM pg_sleep(0.005);
	RETURN NEW;
END \$\$;
CREATE TRIGGER note_copies BEFORE INSERT ON written FOR EACH ROW WHEN (NEW.id >= $first) EXECUTE FUNCTION note_copies();
END
	return;
}

=item PgLeader::Major::Clients->start($cluster, $major)

Starts the writer.

=cut

sub start
{
	my ($class, $cluster, $major) = @_;
	my $writer = PgLeader::Writer->start(
		$cluster,
		$cluster->connstr($cluster->data_nodes)
		  . ' target_session_attrs=read-write',
		PgLeader::Writer::ROWS_PER_WRITER,
		PAUSE_MS);

	$major->keep_writing($writer);
	return bless {
		cluster => $cluster,
		major   => $major,
		writer  => $writer,
		folder  => PostgreSQL::Test::Utils::tempdir()
	}, $class;
}

# Reads on a standby until the test has ended, and appends a line for each attempt to a file.  The line has
# what the standby was doing, a colon, and the number of rows if there was an answer.
sub _read
{
	my ($self, $id, $test) = @_;
	my $session = $self->{cluster}->open_session($id);
	my $query =
		"SELECT $version, count(*),"
	  . " EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') FROM written";

	while (getppid() == $test)
	{
		my ($row) = @{ $session->query($query) // [] };
		my $line =
			$row && $row->[0] == $to ? "new version:$row->[1]"
		  : $row && $row->[2] eq 't' ? "old version:$row->[1]"
		  : $row                     ? "without a primary:$row->[1]"
		  : $self->{major}->said($id) =~
		  /^fetching the result.*^stopping the server/ms ? 'switch:'
		  : 'error ' . ($session->error =~ tr/:\n/  /r) . ':';

		append_to_file("$self->{folder}/$id", "$line\n");
		sleep PAUSE_MS / 1000;
	}
	return;
}

# Starts a process that reads on a standby, and returns its ID after the first answer.
sub _start_reader
{
	my ($self, $id) = @_;
	my $test = $$;

	append_to_file("$self->{folder}/$id", '');
	my $pid = fork // die "could not fork: $!";

	# The END blocks would stop the test's servers.
	if ($pid == 0)
	{
		eval { $self->_read($id, $test) };
		POSIX::_exit(1);
	}
	$self->_await_read($id, 'old version');
	return $pid;
}

sub _await_read
{
	my ($self, $id, $state) = @_;

	$self->{cluster}
	  ->wait_for(sub { slurp_file("$self->{folder}/$id") =~ /^$state:/m },
		"a read of the $state on node $id");
	return;
}

sub _reads_ok
{
	my ($self, $id) = @_;
	my $reads  = slurp_file("$self->{folder}/$id");
	my @states = $reads =~ /^(.*):\d*\n/mg;
	my @counts = $reads =~ /:(\d+)\n/g;

	like(
		join(', ',
			map    { $states[$_] }
			  grep { $_ == 0 || $states[$_] ne $states[ $_ - 1 ] }
			  0 .. $#states),
		qr/\A(old version, without a primary, )+(switch, )?new version\z/,
		"standby $id refuses reads only during its own switch");
	is(scalar(grep { $counts[$_] < $counts[ $_ - 1 ] } 1 .. $#counts),
		0, '... and no read there has fewer rows than an earlier one');
	return;
}

# The writer leaves its session after an error.  So if a session has also written the next row, the commit of
# a row had been acknowledged by then, and a standby must have flushed it.
sub _copies_ok
{
	my ($self) = @_;
	my $rows = $self->{cluster}->ask_primary(<<'END');
SELECT acknowledged.version, count(*) FILTER (WHERE (later.copied > acknowledged.began) IS NOT TRUE)
FROM written AS acknowledged JOIN written AS later
	ON later.id = acknowledged.id + 1 AND later.backend = acknowledged.backend
GROUP BY 1 ORDER BY 1
END

	is( join(', ', map { "$_->[1] in $_->[0]" } @$rows),
		"0 in $from, 0 in $to",
		'neither version has acknowledged a commit that no standby had');
	return;
}

=item $clients->upgrade_ok($meanwhile)

Upgrades all nodes while a client reads on each standby, ends the clients, and tests what they have
seen.  Each commit is expected to need two copies.  The function, if any, is called when all commands
have begun.

=back

=cut

sub upgrade_ok
{
	my ($self, $meanwhile) = @_;
	my ($cluster, $major, $writer) = @$self{qw(cluster major writer)};
	my $primary  = $cluster->wait_for_primary;
	my @standbys = $cluster->standbys($primary);

	$major->begin($_) foreach $cluster->others($primary);
	my @readers = map { $self->_start_reader($_) } @standbys;
	$writer->wait_for_rows(10);
	$major->begin($primary);
	$meanwhile->() if $meanwhile;
	$major->upgraded_ok($primary, $cluster->others($primary));

	$writer->wait_for_rows(10);
	$self->_await_read($_, 'new version') foreach @standbys;
	kill 'KILL', @readers;
	waitpid $_, 0 foreach @readers;
	$major->keep_writing(undef);
	$writer->check('the upgrade');
	$self->_copies_ok;
	$self->_reads_ok($_) foreach @standbys;
	return;
}

1;
