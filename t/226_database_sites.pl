# The loss of a site, with four voters and a witness.
#
# If this broke, a cluster of two servers at each of two sites, and a witness at a
# third, would lose commits or stay down when a site fails.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Writer;
use Test::More;

my $database =
  PgLeader::Cluster->new(roles => [qw(voter voter voter voter witness)]);
$database->start_database;

my $writer = PgLeader::Writer->start($database);
$writer->wait_for_rows(20);

sub are_left_behind
{
	my @ids = @_;

	return !grep {
		(($database->try_status($_) // {})->{node_role} // '') ne 'witness'
	} @ids;
}

# On a busy machine, the primary may have left the other site behind at the last
# moment.  Then nobody can take over.
my ($lost, $left);
while (1)
{
	($lost, $left) = ([ 0, 1 ], [ 2, 3 ]);
	($lost, $left) = ($left, $lost) if $database->wait_for_roles >= 2;
	$database->freeze($_)    foreach @$lost;
	$database->power_off($_) foreach @$lost;
	$database->wait_for(
		sub {
			are_left_behind(@$left)
			  || grep { $database->takes_writes($_) } @$left;
		},
		'the other site to take over');
	last if !are_left_behind(@$left);
	$database->start(@$lost);
}
$database->wait_for_roles(map { $_ => 'witness' } @$lost);
$writer->wait_for_rows(20);
is( $database->ask_primary('SHOW synchronous_standby_names')->[0][0],
	"ANY 1 (pg_leader_$left->[0], pg_leader_$left->[1])",
	'without the site of the primary, each commit is on both other servers');
$writer->check('after the loss of a site');

$database->stop_all;
done_testing();
