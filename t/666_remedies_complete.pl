# Each critical finding has a test of its remedy, and each finding is in the manual.
#
# If this broke, a critical finding could have a remedy that nobody has ever tried.

use strict;
use warnings;

use FindBin;
use PostgreSQL::Test::Utils;
use Test::More;

my $top   = "$FindBin::RealBin/..";
my $list  = slurp_file("$top/src/common/finding_list.h");
my $page  = slurp_file("$top/docs/reference/findings.md");
my %cases = map { $_ => 1 } map { split ' ' }
  map { slurp_file($_) =~ /^\s*remedy_ok\(\s*'([\w ]+)'/mg }
  glob "$top/t/*.pl";

# "check" makes the last two critical by the state of the cluster.
my @critical = (
	$list =~ /^FINDING\(\w+, "(\w+)", "\w+", SEVERITY_CRITICAL/mg,
	'node_down', 'cluster_given_up');
cmp_ok(scalar @critical, '>', 20, 'the critical findings are found');
ok($cases{$_}, "$_ has a call of remedy_ok()") foreach @critical;
is_deeply(
	[
		map    { /\A\w+, "(\w+)"/ }
		  grep { /SEVERITY_CRITICAL/ && !/\\"/ } split /^FINDING\(/m,
		$list
	],
	[],
	'each critical remedy names a command');

is_deeply(
	[ grep { $page !~ /<a id="$_">/ } $list =~ /^FINDING\(\w+, "(\w+)"/mg ],
	[], 'each code has an anchor in the manual');

my $discards =
  qr/ctl recover|force a new|new cluster from|--replace-data|allow_discard|reinit|pg_drop_|rebuild the/;
is_deeply(
	[
		map    { /\A\w+, "(\w+)"/ }
		  grep { /\A(.*?)(?<!Do not )$discards/s && $1 !~ /\bdiscard\b/ }
		  split /^FINDING\(/m,
		$list =~ s/"\n\t\t"//gr =~ s/rebuild the affected indexes//r
	],
	[],
	'a remedy that discards data says so before it names the command');

done_testing();
