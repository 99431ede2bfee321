# The change of the cluster's secret, by "pg_leaderctl secret" or by restarts.
#
# If this broke, an operator who changes the secret as docs/guide/security.md says
# would have to stop the whole cluster, or would cause an election.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

#
# Line by line, under a writing client: no node notices
#
my $database = PgLeader::Cluster->new(conf => "log_min_messages = debug1\n");
my $primary  = $database->start_database;
my @files  = map { $database->node_directory($_) . '/secret' } $database->ids;
my $secret = slurp_file($files[0]);
my $before = $database->status($primary);
my $writer = PgLeader::Writer->start($database);

# Both who sign and who verify say so, the former at debug1.
sub distribute_secret
{
	my ($about) = @_;
	my $acknowledged = $writer->written;

	foreach my $id ($database->ids)
	{
		my $log = $database->log_size($id);

		system_or_bail('cp', $files[0], $files[$id]) if $id != 0;
		$database->reload($id);
		ok( $database->wait_for_log(
				$id, qr/(?:has read its secret file again.*){2}/s, $log),
			"$about: node $id has read the file");
	}
	$database->wait_for_heartbeats($_, 20)
	  foreach $database->standbys($primary);
	$writer->wait_for_rows(20);
	is_deeply_now(
		[ map { @{ $database->records($_, dropped()) } } $database->ids ],
		[], "$about: every datagram is accepted");
	return;
}

sub dropped
{
	return
	  q{SELECT * FROM pg_stat_leader_drops WHERE reason = 'tag' AND dropped > 0};
}

foreach my $step ('add', 'use', 'drop')
{
	my @command = ('pg_leaderctl', 'secret', $step, $files[0], '--json');
	my $former  = slurp_file($files[0]);

	command_like([ @command, '--dry-run' ],
		qr/"changed":true/, "secret $step would change the file");
	is(slurp_file($files[0]), $former, '... but a dry run does not');
	command_like(\@command, qr/"changed":true/, "secret $step");
	distribute_secret($step);
}
command_like([ qw(pg_leaderctl secret drop --json), $files[0] ],
	qr/"changed":false/, 'a second drop changes nothing');
is_deeply_now(
	[ @{ $database->status($primary) }{qw(term leader_id since)} ],
	[ @{$before}{qw(term leader_id since)} ],
	'the leader has led all the time');
isnt(slurp_file($files[0]), $secret, 'the secret is another one');

# Who starts now has read no other, nor have workers that start again.  Those of the
# primary would take their server with them.
my ($one, $other) = $database->standbys($primary);
$database->stop('fast', $one);
$database->start($one);
$database->wait_for_state($one, 'streaming');
my $receiver = $database->status($other)->{receiver_pid};
kill 'TERM', $receiver;
$database->wait_for(
	sub {
		my $status = $database->try_status($other) // return 0;
		return ($status->{receiver_pid} // $receiver) != $receiver
		  && defined $status->{leader_id};
	},
	"the new workers of node $other to hear the leader");
$writer->check('a new secret');

# What nobody means changes nothing.
my $log = $database->log_size($primary);
append_to_file($files[$primary], "one more\n");
$database->reload($primary);
$database->wait_for_log(
	$primary,
	qr/contains a line that is not a valid secret.*keeps its previous secrets/s,
	$log);
$database->wait_for_heartbeats($_, 20) foreach $database->standbys($primary);
$database->stop_all;

# One more line would make three secrets of this one, none of which other nodes know.
my $wrapped = PostgreSQL::Test::Utils::tempdir() . '/wrapped';
my $lines   = ('Zm9v' x 16 . "\n") x 2;
append_to_file($wrapped, $lines);
command_fails_like(
	[ qw(pg_leaderctl secret add), $wrapped ],
	qr/a single secret that spans several lines/,
	'a secret that openssl has wrapped');
is(slurp_file($wrapped), $lines, '... stays as it is');

#
# As a whole, by a restart of each node
#
my $cluster = PgLeader::Cluster->new(failover => 0, steady => 1);
$cluster->start_all;
my ($leader, $term)   = $cluster->wait_for_leader;
my ($first,  $second) = grep { $_ != $leader } $cluster->ids;

$cluster->write_secret(
	$cluster->node($_)->basedir . '/secret',
	'a new secret, long enough to be one') foreach $cluster->ids;

# The others go on with the old one.
$cluster->stop('fast', $first);
$cluster->start($first);
is_deeply(
	[ $cluster->wait_for_leader(among => [ $leader, $second ]) ],
	[ $leader, $term ],
	'the first node is restarted: the leader stays');

# Now those with the new one are a majority.
$cluster->stop('fast', $second);
$cluster->start($second);
my ($next, $next_term) =
  $cluster->wait_for_leader(among => [ $first, $second ], above => $term);
isnt($next, $leader, 'the second node is restarted: one of the two leads');

$cluster->stop('fast', $leader);
$cluster->start($leader);
is_deeply(
	[ $cluster->wait_for_leader ],
	[ $next, $next_term ],
	'the former leader is restarted: it follows');

$cluster->stop_all;
done_testing();
