# What the server log says about elections.
#
# If this broke, a DBA would read in the server log neither who leads nor why
# nobody does, or could not find it among lines that say nothing new.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $duration = qr/\d+ ms|\d+\.\d s/;

my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);
$cluster->start_all;
my ($leader, $term) = $cluster->wait_for_leader;
my @others = grep { $_ != $leader } $cluster->ids;

# The first leader
$cluster->wait_for_log($leader,
	qr/LOG:  node $leader became leader in term $term after $duration without a leader\n/
);
$cluster->wait_for_log($_,
	qr/LOG:  node $_ follows leader $leader in term $term after $duration without a leader\n/
) foreach @others;
pass('first leader');

# The log is written last in a turn of the ticker, so a line may still be on its way.
$cluster->wait_for_log($_,
	qr/LOG:  node $_ votes again, (?:$duration) after its start\n/)
  foreach $cluster->ids;
$cluster->wait_for_heartbeats($_, 20) foreach $cluster->ids;

# While nothing changes, nothing: for ten seconds, which is longer than any
# periodic task takes to come around.
my @before = map { $cluster->log_size($_) } $cluster->ids;
$cluster->wait_for_heartbeats($others[0], 110);
is_now(join('', map { $cluster->log_of($_, $before[$_]) } $cluster->ids),
	'', 'nothing while nothing changes');

# Stepping down on request: who asked, who gave up, who follows
my @from;
$cluster->wait_for(
	sub {
		($leader) = $cluster->wait_for_leader;
		@from = map { $cluster->log_size($_) } $cluster->ids;
		return
		  defined $cluster->session($leader)
		  ->query('SELECT pg_leader_step_down()');
	},
	'a leader to step down');
my $requester =
  qr/user "[^"]+", database "postgres", client local, process \d+, application "[^"]*"/;
$cluster->wait_for_log($leader,
	qr/LOG:  node $leader was asked to step down as leader by $requester\n/,
	$from[$leader]);
$cluster->wait_for_log(
	$leader,
	qr/LOG:  node $leader, leader in term \d+, stepped down after $duration: step-down requested\n/,
	$from[$leader]);
my $cause =
  qr/leader resigned, naming node \d as its successor|higher term \d+/;
$cluster->wait_for_log($_,
	qr/LOG:  node $_ has lost leader $leader of term \d+: $cause\n/,
	$from[$_])
  foreach grep { $_ != $leader } $cluster->ids;
pass('stepping down on request');

# The majority is lost: why nobody leads, every few seconds.  (A leader that
# was deposed just before it lost them has nothing to step down from.)
($leader, $term) = $cluster->wait_for_leader;
@others = grep { $_ != $leader } $cluster->ids;
@from   = map  { $cluster->log_size($_) } $cluster->ids;
$cluster->kill9($_) foreach @others;
my $last_heard =
  qr/DETAIL:  Last heard: node \d $duration ago; node \d $duration ago\./;
my $quorum_lost =
  qr/, leader in term \d+, stepped down after $duration: quorum lost\n.*$last_heard/;
$cluster->wait_for_log(
	$leader,
	qr/LOG:  node $leader($quorum_lost| has lost leader \d of term \d+: .*)\n/,
	$from[$leader]);
$cluster->wait_for_log($leader,
	qr/LOG:  node $leader no longer hears node $_: silent for \d+\.\d s\n/,
	$from[$leader])
  foreach @others;
my $silent = join '; ',
  map { "node $_ silent for \\d+\\.\\d s" } sort @others;
$cluster->wait_for_log($leader,
	qr/LOG:  no leader for \d+\.\d s: 1 of 2 needed votes; $silent\n/,
	$from[$leader]);
pass('what is missing for a leader');

# And back
$cluster->start(@others);
my ($back) = $cluster->wait_for_leader(above => $term);
$cluster->wait_for_log(
	$leader,
	$back == $leader
	? qr/LOG:  node $leader became leader in term \d+ after \d+\.\d s without a leader\n/
	: qr/LOG:  node $leader follows leader $back in term \d+ after \d+\.\d s without a leader\n/,
	$from[$leader]);
pass('the end of a time without a leader');
$cluster->wait_for_log($leader,
	qr/LOG:  node $leader hears node $_ again after \d+\.\d s\n/,
	$from[$leader])
  foreach @others;
pass('peers that are lost, and back');

# A leader that falls silent: for how long
($leader, $term) = $cluster->wait_for_leader;
@others = grep { $_ != $leader } $cluster->ids;
@from   = map  { $cluster->log_size($_) } $cluster->ids;
$cluster->power_off($leader);
$cluster->wait_for_leader(above => $term);
$cluster->wait_for(
	sub {
		return grep {
			$cluster->log_of($_, $from[$_]) =~
			  /LOG:  node $_ has lost leader $leader of term $term: election timeout, silent for $duration\n/
		} @others;
	},
	'a node to tell of the silent leader');
pass('a leader that falls silent');

$cluster->stop_all;
done_testing();
