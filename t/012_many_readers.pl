# A node whose state many sessions read without a pause.
#
# If this broke, sessions that ask who leads without end, which anybody may do,
# would keep a node from telling anything new: after some seconds it would seem
# to be down, and its hook would be told that there is no leader.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $readers = 24;
my $cluster = PgLeader::Cluster->new(failover => 0, nodes => 1);
my $node    = $cluster->node(0);

# Without compilation, which would take the seconds of this test.
$node->append_conf('postgresql.conf', "jit = off\n");
$cluster->start_all;
my (undef, $term) = $cluster->wait_for_leader;

# Some million questions each.  A lock holds the readers back until all have connected, as those that ask
# would slow down the others' start, and every other test on the machine.
$cluster->ask(0, 'SELECT pg_advisory_lock(1)');
my $query =
	'SELECT pg_advisory_lock_shared(1); SELECT count(pg_leader_leader_id())'
  . ' FROM generate_series(1, 10000) AS a, generate_series(1, 10000) AS b';
my @command =
  ('psql', '-XAtq', '-d', $node->connstr('postgres'), '-c', $query);
my @clients = map {
	IPC::Run::start(\@command, '<', \undef, '>', \my $out, '2>', \my $err)
} 1 .. $readers;
$cluster->wait_for_sql(0,
	"SELECT count(*) = $readers FROM pg_locks WHERE NOT granted");
$cluster->ask(0, 'SELECT pg_advisory_unlock(1)');
$cluster->wait_for_sql(0,
		"SELECT count(*) = $readers FROM pg_stat_activity"
	  . " WHERE state = 'active' AND wait_event_type IS DISTINCT FROM 'Lock'"
	  . " AND query LIKE '%generate\\_series%' AND pid <> pg_backend_pid()");

# The node refuses only if the load has already cost it this term.
$cluster->session(0)->query('SELECT pg_leader_step_down()');
ok( PgLeader::Process::within(
		30, sub { $cluster->value(0, 'SELECT pg_leader_term()') > $term }),
	'what is new is told, though many ask');
isnt_now($cluster->status(0)->{role},
	'down', 'nor does the node seem to be down');

$cluster->ask(0,
		"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity"
	  . " WHERE query LIKE '%generate\\_series%' AND pid <> pg_backend_pid()"
);
foreach my $client (@clients)
{
	eval { $client->finish };
}
$cluster->stop_all;
done_testing();
