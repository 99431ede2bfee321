
=head1 NAME

PgLeaderBootstrapped - a cluster whose nodes are members for good

=cut

package PgLeaderBootstrapped;

use strict;
use warnings;

use PgLeaderCluster;

=over

=item PgLeaderBootstrapped::start(%options)

Starts three nodes, which B<new> of PgLeaderCluster gets the options for, and
returns their cluster once all are members.  From then on a node without a
state file is not taken for a new one.

=back

=cut

sub start
{
	my %options = @_;

	my $cluster = PgLeaderCluster->new(nodes => 3, %options);
	$cluster->start_all;
	$cluster->wait_for_leader;
	foreach my $id ($cluster->ids)
	{
		$cluster->wait_for(
			sub { $cluster->state_of($id)->{standing} eq 'member' },
			"node $id to be a member");
	}
	return $cluster;
}

1;
