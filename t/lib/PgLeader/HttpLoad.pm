
=head1 NAME

PgLeader::HttpLoad - many requests and idle connections at a primary's HTTP endpoint

=head1 SYNOPSIS

  my $result = PgLeader::HttpLoad::run($database, $http, $seconds);

=cut

package PgLeader::HttpLoad;

use strict;
use warnings;

use IO::Select;
use PgLeader::Poller;
use PostgreSQL::Test::Utils;
use Socket;
use Time::HiRes qw(sleep time);

use constant RATE    => 1000;
use constant AT_ONCE => 20;
use constant IDLE    => 200;

my @paths = qw(/primary /metrics /patroni /cluster);

# The modules for sockets and HTTP would cost more than the server's answer.
sub _connect
{
	my ($port) = @_;

	socket my $socket, PF_INET, SOCK_STREAM, 0 or die "no socket: $!";
	connect $socket, pack_sockaddr_in($port, INADDR_LOOPBACK)
	  or die "could not connect to port $port: $!";
	return $socket;
}

# On a new connection, as load balancers do.
sub _ask
{
	my ($port, $path) = @_;
	my $socket = _connect($port);

	setsockopt $socket, SOL_SOCKET, SO_RCVTIMEO,
	  pack('l!l!', $PostgreSQL::Test::Utils::timeout_default, 0);
	syswrite $socket, "GET $path HTTP/1.0\r\n\r\n";
	return $socket;
}

sub _has_failed
{
	my ($socket) = @_;
	my $answer = '';

	1 while sysread $socket, $answer, 65536, length $answer;
	return $answer !~ m{\AHTTP/1\.. 200 };
}

# Returns how many failed.  The server closes idle connections, which are then replaced.
sub _send
{
	my ($port, $idle, $count) = @_;
	my $began  = time;
	my $failed = 0;

	for (my $sent = 0; $sent < $count; $sent += AT_ONCE)
	{
		$idle->remove($idle->can_read(0));
		$idle->add(_connect($port)) while $idle->count < IDLE;
		my $early = $began + $sent / RATE - time;
		sleep $early if $early > 0;
		$failed += grep { _has_failed($_) }
		  map { _ask($port, $paths[ $_ % @paths ]) } 1 .. AT_ONCE;
	}
	return $failed;
}

# In kB; shared memory does not count.
sub _memory
{
	return (slurp_file("/proc/$_[0]/status") =~ /^RssAnon:\s*(\d+)/m)[0];
}

sub _terms
{
	my ($database) = @_;
	return join ' ', map { $database->status($_)->{term} } $database->ids;
}

=head1 FUNCTIONS

=over

=item PgLeader::HttpLoad::run($database, $http, $seconds)

After a second to warm up, sends so many seconds' worth of requests, 1,000 a second if the
machine allows it, beside 200 idle connections.  Meanwhile another process asks for
F</primary>.  Returns C<requests>, how many C<failed>, the C<seconds> they took, the
health C<checks> as L<PgLeader::Poller> has them, the C<pid> of the HTTP process, its
C<memory> at the start and after each third, and the nodes' C<terms> before and after.

=back

=cut

sub run
{
	my ($database, $http, $seconds) = @_;
	my $primary = $database->wait_for_primary;
	my $address = $http->address($primary);

	$http->wait_for_code($primary, '/primary', 200);
	my %processes = $database->processes($primary);
	my ($pid) = grep { $processes{$_} =~ /pg_leader http/i } keys %processes
	  or die 'there is no HTTP process';
	my %result = (
		requests => $seconds * RATE,
		pid      => $pid,
		terms    => [ _terms($database) ]);

	# It would inherit the idle connections if it came later.
	my $poller = PgLeader::Poller->start('/primary', $address);
	my $idle   = IO::Select->new;

	my $port = $http->port($primary);

	$result{failed} = _send($port, $idle, RATE);
	$result{memory} = [ _memory($pid) ];
	my $began = time;
	foreach (1 .. 3)
	{
		$result{failed} += _send($port, $idle, $result{requests} / 3);
		push @{ $result{memory} }, _memory($pid);
	}
	$result{seconds} = time - $began;
	$database->wait_for(sub { my @answers = $poller->answers },
		'a health check');
	$result{checks} = [ $poller->stop ];
	push @{ $result{terms} }, _terms($database);
	return \%result;
}

1;
