# The scenarios of the test stand, which split its network.
#
# If this broke, some split of the network would give the cluster two leaders,
# or none where there could be one, or an election for nothing.

use strict;
use warnings;

use File::Basename qw(basename);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Stand;
use Test::More;

plan skip_all => PgLeader::Stand::reason_to_skip()
  if PgLeader::Stand::reason_to_skip();

my $folder = "$PgLeader::Stand::scripts/test_stand/scenarios";
my $wanted = $ENV{SCENARIOS} // '';
my @names =
  $wanted eq 'all'
  ? map { basename($_, '.txt') } sort glob "$folder/*.txt"
  : split ' ', $wanted || 'leader_alone even_split deaf_leader';

# Some of the other scenarios time their faults for the default timeouts.
my $stand = PgLeader::Stand->new(nodes => 5, steady => !$wanted);
is(($stand->net_init)[0], 0, 'a stand of five nodes');
$stand->does('start; wait leader ALL', 'they elect');

foreach my $name (@names)
{
	$stand->start_sampler;
	my ($status) =
	  $stand->run('test_stand/ctl.sh', '-s', "$folder/$name.txt");
	my @samples = $stand->stop_sampler;

	my @violations = PgLeaderSampler::violations(@samples);
	note map { "  $_\n" } PgLeaderSampler::leaders(@samples);
	foreach my $id ($stand->ids)
	{
		my $rate = $stand->{rates}{$id};
		note sprintf
		  '  node %d: %d answers, %.0f a second, at most %.3f s apart',
		  $id, @{$rate}{qw(count per_second stall)};
	}
	is(join("\n", @violations),
		'', "$name: never two leaders, and no term that goes back");
	if (!is($status, 0, "$name: what must hold does"))
	{
		$stand->show_logs;
		$stand->ctl('status; stat; flush; start; wait leader ALL');
	}
}

is(($stand->down)[0], 0,  'the stand is taken down');
is($stand->leftovers, '', 'nothing is left');

done_testing();
