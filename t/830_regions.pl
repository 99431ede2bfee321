# The manual's procedures for a cluster in two regions.
#
# If this broke, a DBA with three nodes in each of two regions, 40 ms apart, who follows
# nodes.md would lose commits in a swap, or keep two primaries after a disaster.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PgLeader::Runbook::Link;
use Test::More;
use Time::HiRes qw(time);

my $site = PgLeader::Runbook->new('plain', hosts => 6);
my $given_up =
  q{SELECT note ~ 'given up when node \d \S+ forced' AND in_recovery FROM pg_leader_status};

sub voters
{
	return $site->value($site->primary,
		q{SELECT string_agg(substring(address FROM '(.):'), '' ORDER BY address)}
		  . q{ FROM pg_leader_nodes WHERE wanted_role = 'voter'});
}

sub note_commit_time
{
	my $output = $site->run([ $site->primary ],
		q{echo 'INSERT INTO timed DEFAULT VALUES' | pgbench -n -t 100 -f -});

	note 'commits: ', $output =~ /(latency average.*)/;
	return;
}

PgLeader::Runbook::Link::start(0.04, 3 .. 5);
$site->create_database;
$site->run([0], q{psql -c 'CREATE TABLE timed ()'});
$site->follow('variants.md', 'Create a cluster host by host');
$site->follow('nodes.md',    'Tags');
$site->primary;
$site->follow('nodes.md', 'Add a second region', blocks => [0]);
$site->members(0 .. 5);
$site->check_rows('two regions');
$site->wait_for_value(
	0,
	q{SELECT count(*) >= 3 FROM pg_leader_peers WHERE round_trip >= '40 ms'},
	't');
note $site->run([0],
	'pg_leaderctl list; pg_leaderctl peers; pg_leaderctl check || true');
note_commit_time();

# --- There and back

$site->follow('nodes.md', 'Switch over to the other region');
is_now(voters(), '345', 'the voters are in the second region');
$site->check_rows('a swap');
note_commit_time();
note $site->run([0],
	PgLeader::Runbook::quoted('nodes.md', 'pg_leaderctl switchover --zone=a')
);
is_now(voters(), '012', 'the voters are back');
$site->check_rows('a swap back');

# An election that a busy machine causes may take a rewind.
my $logs       = join '', map { $site->log_of($_) } 0 .. 5;
my $promotions = () = $logs =~ /selected new timeline ID/g;
ok( $promotions > 3 || $logs !~ /pg_rewind|rewinding|cloning/,
	"no rewind for the swaps, with $promotions promotions in all");

# --- The first region is cut off, and given up

my @crossed = $site->wait_for_rows;
$site->check_rows('before the link fails');

# From here on, commands wait for hosts that never answer.
$ENV{PGCONNECT_TIMEOUT} = 20;
PgLeader::Runbook::Link::cut();
$site->wait_for_value($_,
	'SELECT count(*) FROM pg_leader_peers WHERE NOT reachable', 3)
  foreach 3 .. 5;
$site->check_rows('commits do not wait for the link', 0 .. 2);
$site->wait_for_value(
	$_,
	'SELECT coalesce(leader_id, known_leader_id) IS NULL FROM pg_leader_status',
	't') foreach 3 .. 5;

my %received =
  map { $_ => $site->value($_, q{SELECT lsn - '0/0' FROM pg_leader_status}) }
  3 .. 5;
my ($forced) = sort { $received{$b} <=> $received{$a} } 3 .. 5;
$site->members(3 .. 5);
$site->follow(
	'nodes.md', 'Give up a region',
	blocks => [0],
	host   => $forced);
$site->primary;
$site->follow('nodes.md', 'Give up a region', blocks => [1]);
is(join(' ', $site->missing($site->primary, @crossed)),
	'', 'the new cluster has what had crossed the link');

# The others have new IDs and new states by now, and still have to tell.
$site->run([ 3 .. 5 ], 'ready');
$site->run([$forced],  'server stop');
$site->primary;
my @stranded = $site->wait_for_rows;
my $mended   = time;
PgLeader::Runbook::Link::mend();
$site->wait_for(
	sub {
		!grep { $site->log_of($_) !~ /this cluster was given up/ } 0 .. 2;
	},
	'the news');
note sprintf 'the former region has learned of it after %.1f s',
  time - $mended;
$site->wait_for_value($_, $given_up, 't') foreach 0 .. 2;
like(
	$site->run([0], 'pg_leaderctl list'),
	qr/\n\nCRITICAL \S+ this cluster was given up(?!.*(?:CRITICAL|WARNING))/s,
	'the former region stops, and says why');
$site->wait_for(
	sub {
		grep { !$site->missing($_, @stranded) } 0 .. 2;
	},
	'its own commits to be readable');

# --- It is taken back

$site->run([$forced], 'server start && ready');
$site->primary;

# Both clusters have the same name, and the nodes 0 and 1.
my $as_node =
  'PGPASSFILE=$PGDATA.pg_leader/pgpass pg_leaderctl -U pgleader -d postgres';
like(
	$site->run(
		[3], "$as_node -h db3,db4,db5,db0,db1,db2 switchover --zone=b --yes"),
	qr/\Anode \d \(\w+\) is already the primary/,
	'its servers do not pass for nodes of the new cluster');
like(
	$site->run([3], "$as_node -h db0,db1,db2,db3,db4,db5 list"),
	qr/\AID.*\n(.*zone=b\n){3}\n(?s:.*)another cluster, which was/,
	'... nor in a list');
like(
	$site->run([3], "! $as_node -h db0,db3,db4,db5 restart --dry-run"),
	qr/do not belong to one cluster/,
	'... nor in a restart');
$site->follow('nodes.md', 'Take a region back');
$site->members(0 .. 5);
$site->run([0],
	PgLeader::Runbook::quoted('nodes.md', 'pg_leaderctl switchover --zone=a')
);
is_now(voters(), '012', 'the first region has the voters again');
is( join(' ',
		$site->missing($site->primary, @crossed, ($site->wait_for_rows)[-1])),
	'',
	'... and accepts writes');
is(join('', $site->left_out_of('nodes.md', 'Tags', 'Add a second region')),
	'', 'all commands for regions were run');

done_testing();
