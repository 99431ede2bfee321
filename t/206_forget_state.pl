# pg_leader_forget_state().
#
# If this broke, an operator could not bring a node back that has lost its
# state when another one has too, or could do so too easily, and the node would
# vote a second time.
#
# The node has to be silent for 60 seconds, the longest promise that it may
# have forgotten: this test takes that long, and waits most of the time.

use strict;
use warnings;

use File::Path qw(rmtree);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# The procedure of docs/guide/troubleshooting.md with failover.  It is checked at the end,
# so that both clusters wait at the same time.  It is for state that a fixed list has lost.
my $database = PgLeader::Cluster->new(
	fixed_list     => 1,
	nodes          => 3,
	wal_segment_mb => 1);
$database->start_database;
$database->ask_primary('INSERT INTO written VALUES (1)');
my $former   = $database->wait_until_healthy;
my @standbys = grep { $_ != $former } $database->ids;
$database->stop('fast', @standbys);
rmtree($database->state_directory($_)) foreach @standbys;
$database->start(@standbys);
$database->wait_for(
	sub { ($database->status($standbys[0])->{standing} // '') eq 'amnesiac' },
	'a standby to have lost its state');
$database->ask($standbys[0], 'SELECT pg_leader_forget_state()');

# Only on a fixed list does a node that has lost its state become amnesiac.
my $cluster = PgLeader::Cluster->new(
	failover   => 0,
	fixed_list => 1,
	settings   => {
		heartbeat_interval   => '100ms',
		election_timeout_min => '1000ms',
		election_timeout_max => '1500ms'
	});
$cluster->start_all;
my (undef, $term) = $cluster->wait_for_leader;

foreach my $id ($cluster->ids)
{
	my ($message, $code) =
	  $cluster->error($id, 'SELECT pg_leader_forget_state()');
	is($code, '55000', "node $id has nothing to forget");
}

# Two of three lose their state: nobody is left to ask, and nobody can lead.
$cluster->stop('fast', 1, 2);
rmtree($cluster->state_directory($_)) foreach 1, 2;
$cluster->start(1, 2);
foreach my $id (1, 2)
{
	$cluster->wait_for(
		sub { $cluster->status($id)->{standing} eq 'amnesiac' },
		"node $id to be amnesiac");
}
$cluster->wait_for_no_leader($cluster->ids);
foreach my $id (1, 2)
{
	my $other = 3 - $id;
	my $note;
	$cluster->wait_for(
		sub {
			my $status = $cluster->status($id);
			$note = $status->{note} // '';
			return ($status->{awaited} // '') eq "{$other}"
			  && $note =~ /lost its state/;
		},
		"node $id to wait for node $other alone");
	my $advice =
	  qr/nodes that have lost their state files wait for each other: call pg_leader_forget_state\(\)/;
	like(
		$note,
		qr/waiting for the term of node $other \(has lost its state file\).*; $advice/,
		"node $id says that node $other, which has lost its state, cannot help it"
	);
}
$term = $cluster->value(0, 'SELECT pg_leader_term()');

# The operator knows that node 1 may forget.
is( $cluster->value(
		1, q{SELECT pg_leader_forget_state() BETWEEN '0' AND '60 s'}),
	't',
	'the node says after how long it takes part again');
my $status = $cluster->status(1);
is_now($status->{standing}, 'amnesiac', 'until then it is amnesiac');
$cluster->wait_for(
	sub {
		return $cluster->status(1)->{note} =~
		  /will be readmitted in .*, as requested/;
	},
	'node 1 to say what it waits for');
my $from = $cluster->log_size(1);

$cluster->wait_for(sub { $cluster->status(1)->{standing} eq 'member' },
	'node 1 to be a member again');
cmp_ok(
	$cluster->state_of(1)->{term},
	'>=',
	$term + 1000,
	'its term is beyond any that it can have forgotten');
$cluster->wait_for_log(1, qr/readmitted in term .*\n/, $from);
my $readmitted = qr/was readmitted in term \d+ after \d+\.\d s/;
$cluster->log_ok(
	1,
	qr/LOG:  node 1, which had lost its state file, $readmitted: forgetting was requested\n/,
	'the log says how that came about',
	$from);

# And the history, with who asked
my $history = $cluster->records(
	1,
	q{SELECT reason, requested_by FROM pg_leader_history
	  WHERE reason LIKE '%forgetting%'});
like(
	join('; ', map { $_->{reason} } @$history),
	qr/^(forgetting of the lost state requested; )+takes part again: forgetting was requested$/,
	'the history tells of both');
is(scalar(grep { ($_->{requested_by} // '') !~ /^user "/ } @$history),
	0, 'and who asked');

# Now the other one, whom nobody told to forget, has two to ask who both know
# their terms; it may be the first to lead.
$cluster->wait_for(sub { $cluster->status(2)->{standing} eq 'member' },
	'node 2 to come back by itself');
cmp_ok(
	$cluster->state_of(2)->{term},
	'>=',
	$term + 1000,
	'the other one comes back by itself, with no lower term');
my (undef, $new_term) = $cluster->wait_for_leader;
cmp_ok($new_term, '>', $term + 1000, 'and the cluster goes on from there');

$cluster->stop_all;

$database->ask_primary('INSERT INTO written VALUES (2)');
$database->wait_until_healthy;
is($database->value($_, 'SELECT sum(id) FROM written'),
	3, "with failover: node $_ has the old commit and a new one")
  foreach $database->ids;
$database->stop_all;

done_testing();
