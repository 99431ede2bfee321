# A second site of plain standbys takes over from a cluster, as the manual says.
#
# If this broke, the site that was kept for a disaster would not take over, or would lose what it had received.
#
# With WAY_BACK=1, as in "make check-long", the standbys first follow a failover, and the database returns in the end.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $page   = 'nodes.md';
my $site   = PgLeader::Runbook->new('Debian', hosts => 6);
my @first  = $ENV{WAY_BACK} ? (0 .. 2) : (0);
my @second = (3 .. 5);

$site->create_database;
$site->run([0], 'pg_leaderctl setup --nodes=db0');
$site->members(@first);
$site->primary;
$site->follow('nodes.md', 'Add a node', host => [ 1, 2 ]) if $ENV{WAY_BACK};
$site->settle;

# A busy machine can take longer for a login than the page allows.
$site->follow(
	$page,
	'A second site',
	blocks  => [ 0, 1 ],
	replace => { 'connect_timeout=2' => 'connect_timeout=60' });
$site->check_rows('the second site follows', @second);
if ($ENV{WAY_BACK})
{
	$site->wait_for_value(
		$_,
		q{SELECT count(*) FROM pg_replication_slots WHERE slot_name ~ '^db'},
		3) foreach @first;
	$site->run([ $site->primary ], 'pg_ctl stop -m immediate');
	$site->check_rows('... also after a failover', @second);
}

# --- The first site is lost, with commits that only it has

# Neither a clone nor a rewind keeps such a file.
append_to_file($site->path($_, '$PGDATA/mark'), $_) foreach @second;

# The page has the reader choose the standby with the most WAL, which is to be db3.
my $cut =
  q{psql -c "ALTER SYSTEM SET primary_conninfo = 'host=db0 port=1'" -c 'SELECT pg_reload_conf()'};
my $receivers = 'SELECT count(*) FROM pg_stat_wal_receiver';
$site->run([ 4, 5 ], $cut);
$site->wait_for_value($_, $receivers, 0) foreach 4, 5;
my @received = $site->wait_for_rows;
$site->wait_for(sub { !$site->missing(3, @received) },
	'db3 to have the rows');
$site->run([3], $cut);
$site->wait_for_value(3, $receivers, 0);
$site->value($site->primary, 'CREATE TABLE lost ()');
$site->run(\@first,
	'[ ! -e $PGDATA/postmaster.pid ] || pg_ctl stop -m immediate');
$site->members(@second);
$site->give_up_rows(@received);

my $output =
  $site->follow($page, 'Take over at the second site', blocks => [ 0, 1 ]);
$site->primary;
$site->follow($page, 'Take over at the second site', blocks => [ 2, 3 ]);
like(
	$output,
	qr/does not end with a shutdown/,
	'recover says that commits may be lost');
$site->settle;
$site->check_rows('the second site has taken over');
is(slurp_file($site->path($_, '$PGDATA/mark')), $_, "db$_ keeps its data")
  foreach @second;
$site->wait_for_value($site->primary,
	q{SELECT count(*) FROM pg_leader_nodes WHERE role = 'voter'}, 3);

# --- The way back

if ($ENV{WAY_BACK})
{
	$site->follow('variants.md', 'Return to the first site', blocks => [0]);
	$site->members(@first, @second);
	$site->settle;
	$site->follow('variants.md', 'Return to the first site', blocks => [1]);
	$site->members(@first);
	is($site->settle, 0, 'the primary is back');
	$site->check_rows('the database has returned');
	is($site->value(0, q{SELECT to_regclass('lost')}),
		'', '... without what only the former cluster had');
	eventually
	{
		like(
			$site->run([0], 'pg_leaderctl check || true'),
			qr/ready for a failover/,
			'... and the cluster is whole');
	};
}

# --- A server that is given up has to stay down, which takes Debian's layout

$site->follow('migration.md', 'Keep a way back', blocks => [3]);
like(($site->finish($site->start(3, 'server start')))[1],
	qr/disabled/, 'a server that was given up cannot be started');

done_testing();
