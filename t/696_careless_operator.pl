# Commands at random, on hosts whose volumes go missing, move, or are copied.
#
# If this broke, a mistake that nobody has thought of would cost an operator the last copy
# of a row, or leave two primaries or an empty one.
#
# "make check-operator" runs it with other seeds and for longer; the environment then says how.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Hosts;
use PgLeader::Nemesis::Operator;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

my $first = $ENV{OPERATOR_SEED} || 1;
my $end   = clock_gettime(CLOCK_MONOTONIC) + ($ENV{OPERATOR_SECONDS} || 120);

my $operator = PgLeader::Nemesis::Operator->new;
my $seed     = $first;

# The first episode is always played to its end.
my $is_over = sub { $seed > $first && clock_gettime(CLOCK_MONOTONIC) > $end };

for (; !$is_over->(); $seed++)
{
	my @broken = $operator->play($seed, $is_over);

	ok(!@broken, "seed $seed: all promises are kept")
	  or diag join "\n", @broken,
	  "To repeat it: make check-operator SEED=$seed SECONDS=1",
	  $operator->steps;
}

my %checks = $operator->checks;
ok(%checks > 0, 'there were promises to keep');
note $_ foreach $operator->summary;
done_testing();
