# With a stored membership, the postmaster of a primary that stops sends its
# resignation.
#
# If this broke, each shutdown of a primary would cost an election timeout.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use Test::More;

# An upgrade from a fixed list, which has one node fewer than the cluster has in the end.
my $cluster = PgLeader::Cluster->new(fixed_list => 1);
$cluster->start_database;
$cluster->store;
my $added = $cluster->add(role => 'witness');
$cluster->wait_for_roles;

sub resignations
{
	my ($id) = @_;
	return $cluster->value($id,
		"SELECT received FROM pg_stat_leader_messages WHERE type = 'resign'");
}

my ($primary) = $cluster->wait_for_leader;
my $before = resignations($added);
$cluster->stop('fast', $primary);
ok( $cluster->wait_for(
		sub { resignations($added) > $before },
		"node $added to receive a resignation"),
	'a node that was added later is told of the shutdown');

$cluster->stop_all('immediate');
done_testing();
