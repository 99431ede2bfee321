
=head1 NAME

PgLeader::Bootstrapped - a cluster whose nodes are permanent members

=cut

package PgLeader::Bootstrapped;

use strict;
use warnings;

use PgLeader::Cluster;

=over

=item PgLeader::Bootstrapped::start(%options)

Starts three nodes, which B<new> of PgLeader::Cluster gets the options for, and
returns their cluster once all are members.  From then on a node without a
state file is not taken for a new one.

=back

=cut

sub start
{
	my %options = @_;

	my $cluster = PgLeader::Cluster->new(nodes => 3, %options);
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
