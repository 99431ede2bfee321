
=head1 NAME

PgLeader::DelayLine - delays Ethernet frames between interfaces of a test's own network

=head1 DESCRIPTION

Not every kernel has netem.  So a process takes the frames that arrive at some interfaces,
and sends each through another one after a delay.  The caller has to see to it that the
frames get there in no other way.

=over

=item PgLeader::DelayLine::start($delay_s, $route, @interfaces)

Starts that process, which ends with the test, and returns its ID.  The function $route
gets the interface at which a frame has arrived, and the frame.  It returns the interface
through which the frame is to leave, or undef to ignore the frame.

=item PgLeader::DelayLine::stop($pid)

Ends the process.  The frames that it holds are lost.

=back

=cut

package PgLeader::DelayLine;

use strict;
use warnings;

use IO::Select;
use List::Util  qw(max);
use POSIX       ();
use Socket      qw(SOCK_RAW SOL_SOCKET SO_RCVBUF);
use Time::HiRes qw(time);

my ($AF_PACKET, $ETH_P_ALL, $SOL_PACKET) = (17, 3, 263);
my ($PACKET_VNET_HDR, $PACKET_IGNORE_OUTGOING) = (15, 23);

# With this header, a frame may be long and lack its checksum, as a veth leaves it.
use constant VNET_HEADER_SIZE => 10;

sub _open
{
	my ($interface) = @_;
	my ($index)     = `ip -o link show $interface` =~ /^(\d+)/;
	my $end;

	socket($end, $AF_PACKET, SOCK_RAW, 0)
	  and setsockopt($end, $SOL_PACKET, $PACKET_VNET_HDR,        1)
	  and setsockopt($end, $SOL_PACKET, $PACKET_IGNORE_OUTGOING, 1)
	  and setsockopt($end, SOL_SOCKET,  SO_RCVBUF,               1 << 24)
	  and bind($end, pack('S n i x12', $AF_PACKET, $ETH_P_ALL, $index))
	  or die "could not open interface \"$interface\": $!";
	return $end;
}

sub start
{
	my ($delay_s, $route, @interfaces) = @_;
	my $test   = $$;
	my %ends   = map { $_ => _open($_) } @interfaces;
	my %names  = reverse %ends;
	my $select = IO::Select->new(values %ends);
	my $pid    = fork // die "could not fork: $!";
	my @queue;

	return $pid if $pid;
	while (getppid == $test)
	{
		foreach my $end (
			$select->can_read(@queue ? max($queue[0][0] - time, 0) : 0.1))
		{
			sysread($end, my $frame, 1 << 17) or next;
			my $exit =
			  $route->($names{$end}, substr $frame, VNET_HEADER_SIZE) // next;
			push @queue, [ time + $delay_s, $ends{$exit}, $frame ];
		}
		while (@queue && $queue[0][0] <= time)
		{
			my (undef, $end, $frame) = @{ shift @queue };
			syswrite $end, $frame;
		}
	}
	return POSIX::_exit(0);
}

sub stop
{
	my ($pid) = @_;

	kill 'KILL', $pid;
	waitpid $pid, 0;
	return;
}

1;
