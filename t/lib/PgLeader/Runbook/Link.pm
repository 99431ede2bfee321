
=head1 NAME

PgLeader::Runbook::Link - a slow link between two groups of a runbook's hosts

=head1 DESCRIPTION

The far hosts get a bridge of their own, and a L<PgLeader::DelayLine> connects the two
bridges.

=over

=item PgLeader::Runbook::Link::start($round_trip_s, @far_hosts)

=item PgLeader::Runbook::Link::cut(), PgLeader::Runbook::Link::mend()

=back

=cut

package PgLeader::Runbook::Link;

use strict;
use warnings;

use PgLeader::DelayLine;
use PostgreSQL::Test::Utils;

sub start
{
	my ($round_trip_s, @far) = @_;

	system_or_bail(qw(ip link add bridge1 up type bridge));
	system_or_bail(qw(ip link set), "link$_", qw(master bridge1))
	  foreach @far;
	system_or_bail('sh', '-ec',
			"ip link add port$_ type veth peer name end$_;"
		  . " ip link set port$_ master bridge$_ up;"
		  . " ip link set end$_ arp off up")
	  foreach 0, 1;
	PgLeader::DelayLine::start(
		$round_trip_s / 2,
		sub { $_[0] eq 'end0' ? 'end1' : 'end0' },
		qw(end0 end1));
	return;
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
