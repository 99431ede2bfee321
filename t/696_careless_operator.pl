# Commands at random, on hosts whose volumes go missing, move, or are copied.
#
# If this broke, a mistake that nobody has thought of would cost an operator the last copy
# of a row, or leave two primaries or an empty one, or no hint that leads back to a cluster.
#
# "make check-operator" runs it with other seeds and for longer; the environment then says how.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(first);
use PgLeader::Hosts;
use PgLeader::Nemesis::Operator;
use PgLeader::Operator::Plan;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

my $is_sample = !$ENV{OPERATOR_SEED};
my $first     = $ENV{OPERATOR_SEED} || 1;
my $end = clock_gettime(CLOCK_MONOTONIC) + ($ENV{OPERATOR_SECONDS} || 120);

my $operator = PgLeader::Nemesis::Operator->new;

sub episode_ok
{
	my ($seed, $is_over, %options) = @_;
	my @broken = $operator->play($seed, $is_over, %options);

	return ok(!@broken, "seed $seed: all promises are kept")
	  || diag join "\n", @broken,
	  "To repeat it: make check-operator SEED=$seed SECONDS=1"
	  . ($options{steps} ? " STEPS=$options{steps}" : ''),
	  $operator->steps;
}

my $seed = $first;

# The first episode is always played to its end.
my $is_over = sub { $seed > $first && clock_gettime(CLOCK_MONOTONIC) > $end };

for (; !$is_over->(); $seed++)
{
	episode_ok(
		$seed, $is_over,
		follows => !$is_sample,
		steps   => $ENV{OPERATOR_STEPS});
}

# To follow hints takes long, so the sample does it only once: for a cluster whose volumes are all missing.
if ($is_sample)
{
	my $missing = first
	{
		my $plan = $operator->plan($_);

		$plan->{situation} eq 'a cluster'
		  && PgLeader::Operator::Plan::words($plan->{steps}[0]) eq
		  'host 0 1 2: missing volume'
	} 1 .. 10_000;

	episode_ok($missing, sub { 0 }, follows => 1, steps => 1);
	like(
		join("\n", $operator->steps),
		qr/the hints say/,
		'... with the help of hints');
}

my %checks = $operator->checks;
ok(%checks > 0, 'there were promises to keep');
note $_ foreach $operator->summary;
done_testing();
