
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
a scheduler holds an advisory lock.  Each request is a line of a file, for
script/dev/test/check_impatient.pl to judge.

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

# That leaves 13 to the application, less those that the nemesis uses.
use constant CONF => "max_connections = 16\n";

# As many as impatient.c has.
use constant KINDS_OF_READS => 11;

my @writers =
  (qw(prepared async), qw(plain extended retry block outcome) x 3, 'plain');

# The sizes and the large object's number are those of impatient.c.
my $objects = <<'END';
CREATE ROLE app LOGIN;
CREATE TABLE documents (id int PRIMARY KEY, body text);
INSERT INTO documents SELECT generate_series(1, 600), repeat('x', 500);
CREATE FUNCTION document(wanted int) RETURNS text LANGUAGE plpgsql
	AS 'BEGIN RETURN (SELECT body FROM documents WHERE id = wanted); END';
SELECT lo_from_bytea(4242, repeat('x', 300000)::bytea);
GRANT SELECT ON LARGE OBJECT 4242 TO app;
GRANT ALL ON lists, documents TO app;
END

# The distance is that of script/dev/test/check_impatient.pl.
my $permission = <<'END';
CREATE ROLE loader LOGIN;
ALTER ROLE loader SET pg_leader.max_unconfirmed_wal = '64kB';
CREATE TABLE loads (id bigint, filler text);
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

=item $application->finish

Once the clients have ended, notes which rows of the loaders exist.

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

sub finish
{
	my ($self) = @_;
	my $now = PgLeader::Chronicle::now();

	return unless $self->{loaders};
	append_to_file(
		$self->{requests},
		join '',
		map { "$now $now nobody final -1 ok $_->[0]\n" }
		  @{ $self->{database}->ask_primary('SELECT id FROM loads') });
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
