
=head1 NAME

PgLeader::Stalled - clients that keep their sessions waiting

=head1 DESCRIPTION

Each function returns the client's socket.  The session waits until that is closed.

=over

=item stall_reader($database, $id, $name)

The client asks for a large result, and does not read it.  With a name, which becomes its
application_name, the rows are short, so that a little reading lets the session go on.

=item stall_login($database, $id)

The client is asked for its password, and does not answer.

=back

=cut

package PgLeader::Stalled;

use strict;
use warnings;

use Exporter 'import';
use IO::Socket::UNIX;

our @EXPORT = qw(stall_reader stall_login);

sub _begin_login
{
	my ($node, $user, @parameters) = @_;
	my $socket =
	  IO::Socket::UNIX->new(Peer => $node->host . '/.s.PGSQL.' . $node->port)
	  or die "could not connect: $!";
	my $body = pack 'N (Z*)*', 3 << 16,
	  user     => $user,
	  database => 'postgres',
	  @parameters, '';

	$socket->syswrite(pack('N', 4 + length $body) . $body);
	return $socket;
}

sub stall_reader
{
	my ($database, $id, $name) = @_;
	my $width = defined $name ? 100 : 100_000;
	my $rows  = 100_000_000 / $width;

	$name //= 'stalled';
	my $socket = _begin_login(
		$database->node($id),
		$database->value($id, 'SELECT session_user'),
		application_name => $name);
	my $query =
	  "COPY (SELECT repeat('x', $width), generate_series(1, $rows)) TO STDOUT\0";

	$socket->syswrite(pack('a N', 'Q', 4 + length $query) . $query);
	$database->wait_for_sql($id,
		"SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'ClientWrite' AND application_name = '$name'"
	);
	return $socket;
}

sub stall_login
{
	my ($database, $id) = @_;

	$database->prepend_hba($id, 'local all stalled scram-sha-256');
	my $socket = _begin_login($database->node($id), 'stalled');
	$socket->sysread(my $type, 1);
	die 'the server has not asked for a password' if $type ne 'R';
	return $socket;
}

1;
