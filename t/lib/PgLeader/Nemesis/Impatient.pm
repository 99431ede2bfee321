
=head1 NAME

PgLeader::Nemesis::Impatient - an application that has more clients than connections, and does not wait

=head1 SYNOPSIS

  my $application = PgLeader::Nemesis::Impatient->new($database, seed => 7, history => $history);
  $application->create_objects;
  my @clients = $application->start(@hosts);
  ...
  $application->finish;

=head1 DESCRIPTION

Its clients (impatient.c) take the place of the usual ones of L<PgLeader::Nemesis>.  They
have ordinary roles, and append to the same lists.  Beside them, each node has a reader, and
a scheduler holds an advisory lock.  Three further writers wait for their answers.  Each
request is a line of a file, for script/dev/test/check_impatient.pl to judge.

The nodes need the lines of C<CONF>.

=cut

package PgLeader::Nemesis::Impatient;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Build;
use PgLeader::Chronicle;
use PgLeader::Process;
use PostgreSQL::Test::Utils;

# That leaves 17 to the application, less those that the nemesis uses.
use constant CONF => "max_connections = 20\n";

# As many as impatient.c has.
use constant KINDS_OF_READS => 11;

my @writers = (
	qw(patient manager inquirer prepared async plain),
	qw(plain extended retry block outcome procedure) x 3);

# The sizes and the large object's number are those of impatient.c.
my $objects = <<'END';
CREATE ROLE app LOGIN;
CREATE TABLE documents (id int PRIMARY KEY, body text);
INSERT INTO documents SELECT generate_series(1, 600), repeat('x', 500);
CREATE FUNCTION document(wanted int) RETURNS text LANGUAGE plpgsql
	AS 'BEGIN RETURN (SELECT body FROM documents WHERE id = wanted); END';
SELECT lo_from_bytea(4242, repeat('x', 300000)::bytea);
GRANT SELECT ON LARGE OBJECT 4242 TO app;
CREATE TABLE loads (id bigint, filler text);
GRANT ALL ON lists, documents, loads TO app;
CREATE FUNCTION append(list bigint, number bigint) RETURNS text LANGUAGE sql AS $$
	INSERT INTO lists VALUES (list, number || ',')
	ON CONFLICT (id) DO UPDATE SET content = lists.content || excluded.content RETURNING content $$;
CREATE PROCEDURE append_and_commit(list bigint, number bigint, commits_twice bool,
	INOUT node int DEFAULT NULL, INOUT term bigint DEFAULT NULL, INOUT content text DEFAULT NULL)
LANGUAGE plpgsql AS $$
BEGIN
	IF commits_twice THEN
		INSERT INTO loads VALUES (0);
		COMMIT;
	END IF;
	SELECT append(list, number), pg_leader_node_id(), pg_leader_term() INTO content, node, term;
	COMMIT;
END $$;
END

# The distance is that of script/dev/test/check_impatient.pl.
my $permission = <<'END';
CREATE ROLE loader LOGIN;
ALTER ROLE loader SET pg_leader.max_unconfirmed_wal = '64kB';
GRANT ALL ON loads TO loader;
END

=head1 METHODS

=over

=item PgLeader::Nemesis::Impatient->new($database, seed => 7, history => $path, loaders => 1)

With C<loaders>, further clients have the permission C<pg_leader.max_unconfirmed_wal>.

=item $application->create_objects

Creates the roles and tables.  The table C<lists> has to exist.

=item $application->requests

The path of the file of requests.

=item $application->start(@hosts)

Starts the clients, and returns their harnesses.  The hosts are in the order of the nodes.

=item $application->load_bulk($session, $id, $bytes)

Commits a row and that much WAL without waiting, in a superuser's session on node $id, and notes
the request.  Returns whether it was acknowledged.

=item $application->finish

Once the clients have ended, notes which of these rows and of the loaders' exist.

=cut

sub new
{
	my ($class, $database, %params) = @_;
	my $requests = "$PostgreSQL::Test::Utils::log_path/requests";

	append_to_file($requests, '');
	return bless { %params, database => $database, requests => $requests },
	  $class;
}

sub create_objects
{
	my ($self) = @_;

	$self->{database}
	  ->ask_primary($objects . ($self->{loaders} ? $permission : ''));
	return;
}

sub requests
{
	my ($self) = @_;
	return $self->{requests};
}

sub start
{
	my ($self, @hosts) = @_;
	my $database = $self->{database};
	my @ports    = map { $database->node($_)->port } $database->ids;
	my @ways     = (
		('reader') x @ports,
		'scheduler', @writers, $self->{loaders} ? ('loader') x 3 : ());
	my @program = (
		PgLeader::Build::program('impatient'),
		join(',', @hosts),
		join(',', @ports));

	$self->{clients} = [
		map {
			IPC::Run::start(
				[
					@program, $_, $ways[$_], @$self{qw(seed history requests)}
				])
		} 0 .. $#ways
	];
	return @{ $self->{clients} };
}

# The loaders' rows have positive numbers.
sub load_bulk
{
	my ($self, $session, $id, $bytes) = @_;
	my $begin = PgLeader::Chronicle::now();
	my $row   = -++$self->{bulk_rows};
	my $rows  = $session->query(<<"END") // return 0;
SET pg_leader.max_unconfirmed_wal = '64MB';
SET synchronous_commit = local;
INSERT INTO loads VALUES ($row)
RETURNING pg_leader_term(), pg_logical_emit_message(true, 'bulk', repeat('x', $bytes))
END

	append_to_file($self->{requests},
		sprintf "%.6f %.6f nemesis bulk $id ok $row $rows->[0][0]\n",
		$begin, PgLeader::Chronicle::now());
	return 1;
}

sub finish
{
	my ($self) = @_;
	my $now = PgLeader::Chronicle::now();

	append_to_file(
		$self->{requests},
		join '',
		map { "$now $now nobody final -1 ok $_->[0]\n" }
		  @{ $self->{database}->ask_primary('SELECT DISTINCT id FROM loads') }
	);
	return;
}

=item $application->rest_during($code)

The clients send nothing while that code runs.

=item $application->wait_for_request($seconds, $accepts)

Calls the function with the act, node, result and detail of each request that begins from
now on, until it returns true.  Returns false if it has not after that time.

=item $application->wait_for_reads($seconds, @ids)

Likewise waits until each of these nodes has answered each kind of read.

=back

=cut

sub rest_during
{
	my ($self, $code) = @_;

	$_->signal('STOP') foreach @{ $self->{clients} };
	my $has_run = eval { $code->(); 1 };
	my $error   = $@;
	$_->signal('CONT') foreach @{ $self->{clients} };
	die $error unless $has_run;
	return;
}

sub wait_for_request
{
	my ($self, $seconds, $accepts) = @_;
	my $since  = PgLeader::Chronicle::now();
	my $offset = -s $self->{requests} || 0;

	return PgLeader::Process::within(
		$seconds,
		sub {
			return grep { $_->[0] > $since && $accepts->(@$_[ 3 .. 6 ]) }
			  map       { [split] } split /\n/,
			  PgLeader::Chronicle::_new_lines($self->{requests}, \$offset);
		});
}

sub wait_for_reads
{
	my ($self, $seconds, @ids) = @_;
	my %kinds = map { $_ => {} } @ids;

	return $self->wait_for_request(
		$seconds,
		sub {
			my ($act, $id, $result, $kind) = @_;

			$kinds{$id}{$kind} = 1 if $act eq 'read' && $result eq 'ok';
			return !grep { keys %{ $kinds{$_} } < KINDS_OF_READS } @ids;
		});
}

1;
