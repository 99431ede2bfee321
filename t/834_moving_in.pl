# The page "Moving in", and "setup" on a primary with its standbys.
#
# If this broke, a move would lose commits or clone a database, or there would be two primaries.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $page = 'migration.md';
my $site = PgLeader::Runbook->new('plain');

# Returns exit status and output for each host.
sub attempt
{
	my ($ids, $command) = @_;
	my @jobs = map { $site->start($_, $command) } @$ids;

	return map { "@{[ $_->[0] >> 8 ]} $_->[1]" }
	  map { [ $site->finish($_) ] } @jobs;
}

sub await_source
{
	my ($id, $source) = @_;

	$site->wait_for_value(
		$id,
		q{SELECT sender_host FROM pg_stat_wal_receiver WHERE status = 'streaming'},
		"db$source");
	return;
}

sub reasons
{
	return $site->value($site->primary,
		q{SELECT string_agg(reason, ',' ORDER BY term) FROM pg_leader_primary_changes}
	);
}

$site->create_database;
$site->create_standbys(1 .. 4);
await_source($_, 0) foreach 1 .. 4;
append_to_file($site->path($_, '~/cluster.secret'), 'a' x 32 . "\n")
  foreach 0 .. 4;
my $setup = 'pg_leaderctl setup --secret-file=cluster.secret';

# --- While the primary runs

like(
	(attempt([1], 'pg_leaderctl recover --yes'))[0],
	qr/^1 .*server db0:5432 still streams/s,
	'recover refuses a standby whose source runs');
$site->run([4], "server stop\nconfigure hot_standby off\nserver start");
like(
	(attempt([4], 'pg_leaderctl recover --yes --timeout=600'))[0],
	qr/^1 .*server db0:5432 of the former cluster is still running/s,
	'... also if it cannot see the stream');
$site->run([4], <<'END');
server stop
configure hot_standby on
printf '[source]\nhost=db0\nuser=unknown\n' > ~/.pg_service.conf
configure primary_conninfo service=source
server start
END
like(
	(attempt([4], 'pg_leaderctl recover --yes --timeout=600'))[0],
	qr/^1 .*server db0:5432 of the former cluster is still running/s,
	'... or if the source of its service refuses the login');
$site->run([4], "configure primary_conninfo host=db0\nserver reload");
await_source(4, 0);
like(
	$_,
	qr/^1 .*does not stream from a listed host/s,
	'setup promotes no standby'
) foreach attempt([ 1, 2 ], "$setup --nodes=db1,db2");

# --- The move, in which db3 lags by more than the segment that each server keeps in any case

$site->run([1], 'configure wal_keep_size');
$site->run([3], 'server stop');
foreach (1 .. 3)
{
	$site->value(0, 'SELECT pg_switch_wal()');
	$site->wait_for_rows;
}
my $output = $site->follow(
	$page,
	'Move a database in',
	blocks => [0],
	during => sub {
		$site->wait_for_rows;
		$site->follow($page, 'Move a database in', blocks => [1]);
	});
$output .= $site->follow($page, 'Move a database in', blocks => [ 2, 3 ]);
like($output, qr/ends with the shutdown/,
	'recover says that nothing is lost');
$site->members(1 .. 3);
$site->settle;
unlike_now(
	join('', $output, map { $site->log_of($_) } 2, 3),
	qr/cloning|base backup/,
	'no standby is cloned');
$site->check_rows('the database has moved in');

# --- The way back.  db4 is a cascading standby, and both follow a scheduled switchover.

# Neither is disturbed while it fetches the history files of the skipped timelines; see the page.
$site->run([4],
	"server stop\nconfigure max_worker_processes 32\nserver start");
$site->follow(
	'variants.md', 'A cascading standby',
	host    => 4,
	replace => { delayed => 'postgres' });
$site->follow($page, 'Keep a way back', blocks => [0]);
$site->check_rows('plain standbys reach the new timeline', 0, 4);
await_source(4, 3);
$site->follow(
	'operation.md',
	'A scheduled switchover',
	replace => { q{systemd-run --on-calendar='2027-01-31 02:00' } => '' });
is($site->settle, 2, 'the timers of all hosts move the primary');
is_now(
	reasons(),
	'new cluster forced,switchover requested',
	'... once, and the history tells of the move too');
await_source(0, 2);
$site->check_rows('plain standbys follow', 0, 4);
like(
	(attempt([0], 'pg_leaderctl recover --yes --timeout=600'))[0],
	qr/^1 .*server db2:5432, which streams .* has automatic failover/s,
	'recover awaits no source that would have a successor');
my ($checkpoint, $received) = $site->follow(
	$page, 'Keep a way back',
	blocks  => [ 1 .. 4 ],
	replace => { '/usr/lib/postgresql/$PG_MAJOR/bin/' => '' }
) =~ m{\b([0-9A-F]+/[0-9A-F]+)$}mg;
is($site->value(0, "SELECT pg_lsn '$received' > '$checkpoint'"),
	't', 'the standby gets the shutdown checkpoint');
is(slurp_file($site->path($_, '$PGDATA/start.conf')),
	"disabled\n", "the server of db$_ is disabled")
  foreach 1 .. 3;

# "make check-deb" follows the sections about Patroni.
is( join(
		'',
		$site->left_out(
			$page,
			'Stop vip-manager',
			'Take over the cluster',
			'Go back to Patroni')),
	'',
	'all commands of the page have run');

# --- db0 gets a cluster in place, with db4 as its standby

$site->members(0);
$site->check_rows('the database has moved back');

$site->run([4], "configure primary_conninfo host=db0\nserver reload");
await_source(4, 0);
$site->run([0], "configure synchronous_standby_names '*'\nserver reload");
$output = $site->run([ 0, 4 ], "$setup --nodes=db4,db0");
like(
	$output,
	qr/creating the cluster, with node 1 at db0/,
	'setup takes a primary with its standby');
unlike($output, qr/cloning/, '... which is not cloned');
is_now($site->value(0, 'SELECT min_copies FROM pg_leader_status'),
	2, '... and which commits go on waiting for');
$site->check_rows('a cluster in place', 4);

# --- An application resets the schema

$site->run([0], q{psql -c 'DROP EXTENSION pg_leader'});
like(
	$site->run([0], "$setup --nodes=db4,db0"),
	qr/creating extension pg_leader/,
	'setup creates a dropped extension again');
$site->wait_for_value(4, 'SELECT count(*) FROM pg_leader_nodes', 2);
like(
	$site->run([4], "$setup --nodes=db4,db0"),
	qr/node 0 is named "db4"/,
	'... with the privileges by which a node gets its name back');

done_testing();
