# The resignation of a primary that shuts down.
#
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

sub resignations
{
	my ($cluster, $id) = @_;
	return $cluster->value($id,
		"SELECT received FROM pg_stat_leader_messages WHERE type = 'resign'");
}

sub check_shutdown
{
	my ($cluster, $about) = @_;
	my $added = $cluster->add(role => 'witness');
	$cluster->wait_for_roles;

	my ($primary) = $cluster->wait_for_leader;
	my $before = resignations($cluster, $added);
	$cluster->stop('fast', $primary);
	ok( $cluster->wait_for(
			sub { resignations($cluster, $added) > $before },
			"node $added to receive a resignation"),
		"$about, a node that was added later is told of the shutdown");
	$cluster->stop_all('immediate');
	return;
}

my $database = PgLeader::Cluster->new;
$database->start_database;
check_shutdown($database, 'after setup');

# An upgrade from a fixed list, which has one node fewer than the cluster has in the end.
my $upgraded = PgLeader::Cluster->new(fixed_list => 1);
$upgraded->start_database;
$upgraded->store;
check_shutdown($upgraded, 'after an upgrade');

done_testing();
