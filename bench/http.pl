# http.pl ROUNDS: what do many HTTP requests do to a primary?
#
# It gets 1,000 requests a second, each on a new connection, for ROUNDS times 3 s: /primary,
# /metrics, /patroni and /cluster in turns.  200 more connections are idle, and another
# client checks /primary.

use strict;
use warnings;

use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::HttpLoad;

my ($rounds) = @ARGV;

my $database = PgLeader::Cluster->new(
	steady   => 0,
	settings => { PgLeaderBench::default_timings() });
my $http = PgLeader::Http->new($database);
$database->start_database;

my $result  = PgLeader::HttpLoad::run($database, $http, 3 * $rounds);
my ($busy)  = PgLeaderBench::usage($result->{pid});
my @checks  = @{ $result->{checks} };
my @times   = sort { $a <=> $b } map { $_->{ended} - $_->{began} } @checks;
my $refused = grep { $_->{status} != 200 } @checks;
my ($terms_before, $terms_after) = @{ $result->{terms} };

report sprintf '%d requests in %.1f s, %d failed',
  @{$result}{qw(requests seconds failed)};
report sprintf '%d health checks, %d failed: median %.1f ms, longest %.1f ms',
  scalar @checks, $refused, 1000 * $times[ @times / 2 ], 1000 * $times[-1];
report sprintf
  'HTTP process: %.0f %% of a core; kB of memory at the start and after each third: %s',
  100 * $busy / ($result->{seconds} + 1), "@{ $result->{memory} }";
report "terms of the nodes: $terms_before before, $terms_after after";

$database->stop_all;
die "the cluster was disturbed\n"
  if $result->{failed} || $refused || $terms_before ne $terms_after;
