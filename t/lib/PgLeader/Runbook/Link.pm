
=head1 NAME

PgLeader::Runbook::Link - a slow link between two groups of a runbook's hosts

=head1 DESCRIPTION

Not every kernel has netem.  So the far hosts get a bridge of their own, and a process
carries each Ethernet frame from one bridge to the other, after a delay.

=over

=item PgLeader::Runbook::Link::start($round_trip_s, @far_hosts)

=item PgLeader::Runbook::Link::cut(), PgLeader::Runbook::Link::mend()

=back

=cut

package PgLeader::Runbook::Link;

use strict;
use warnings;

use IO::Select;
use List::Util qw(max);
use POSIX      ();
use PostgreSQL::Test::Utils;
use Socket      qw(SOCK_RAW SOL_SOCKET SO_RCVBUF);
use Time::HiRes qw(time);

my ($AF_PACKET, $ETH_P_ALL, $SOL_PACKET, $PACKET_VNET_HDR) = (17, 3, 263, 15);

# With that header, a frame may be long and lack its checksum, as a veth leaves it.
sub _open_end
{
	my ($side) = @_;

	system_or_bail('sh', '-ec',
			"ip link add port$side type veth peer name end$side;"
		  . " ip link set port$side master bridge$side up;"
		  . " ip link set end$side arp off up");
	my ($index) = `ip -o link show end$side` =~ /^(\d+)/;
	my $end;
	socket($end, $AF_PACKET, SOCK_RAW, 0)
	  and setsockopt($end, $SOL_PACKET, $PACKET_VNET_HDR, 1)
	  and setsockopt($end, SOL_SOCKET,  SO_RCVBUF,        1 << 24)
	  and bind($end, pack('S n i x12', $AF_PACKET, $ETH_P_ALL, $index))
	  or die "could not open the link: $!";
	return $end;
}

sub start
{
	my ($round_trip_s, @far) = @_;
	my $test = $$;
	my @queue;

	system_or_bail(qw(ip link add bridge1 up type bridge));
	system_or_bail(qw(ip link set), "link$_", qw(master bridge1))
	  foreach @far;
	my @ends   = map { _open_end($_) } 0, 1;
	my $select = IO::Select->new(@ends);

	return if fork // die "could not fork: $!";
	while (getppid == $test)
	{
		foreach my $end (
			$select->can_read(@queue ? max($queue[0][0] - time, 0) : 0.1))
		{
			sysread($end, my $frame, 1 << 17) or next;
			push @queue,
			  [ time + $round_trip_s / 2, $ends[ $end == $ends[0] ], $frame ];
		}
		while (@queue && $queue[0][0] <= time)
		{
			my (undef, $end, $frame) = @{ shift @queue };
			syswrite $end, $frame;
		}
	}
	return POSIX::_exit(0);
}

sub cut
{
	return system_or_bail(qw(ip link set port1 nomaster));
}

sub mend
{
	return system_or_bail(qw(ip link set port1 master bridge1));
}

1;
