# "pg_leaderctl setup" weakens nothing that a database in use has promised.
#
# If this broke, a primary with a synchronous standby would acknowledge commits that only it has, or
# readers would miss commits that use remote_apply.  It could also be restarted for a cluster that no
# other host can join.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Hosts;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

# The hosts lack the headers of libpq.
my $interrupter = PgLeader::Build::module('interrupter');

my $site = PgLeader::Runbook->new('plain');
my @all  = (0 .. 2);
my $setup =
  'pg_leaderctl setup --secret-file=cluster.secret --nodes=db2,db0,db1';

# Returns exit status and output for each job.
sub outcomes
{
	my (@jobs) = @_;

	return map { "@{[ $_->[0] >> 8 ]} $_->[1]" }
	  map { [ $site->finish($_) ] } @jobs;
}

sub attempt
{
	my ($ids, $command) = @_;

	return outcomes(map { $site->start($_, $command) } @$ids);
}

sub footprint
{
	return join ' ', $site->value(0, 'SELECT pg_postmaster_start_time()'),
	  grep { -e $site->path($_, '$PGDATA.pg_leader/run.pledge') } @all;
}

# db0 has the primary, db1 its synchronous standby, and db2 nothing.
$site->create_database;
$site->create_standbys(1);
$site->wait_for_value(0, 'SELECT sync_state FROM pg_stat_replication',
	'sync');
append_to_file($site->path($_, '~/cluster.secret'), 'a' x 32 . "\n")
  foreach @all;
my $before = footprint();

# --- What the cluster could not keep

$site->run([0],
	q{psql -c 'ALTER ROLE app SET synchronous_commit = remote_apply'});
like(
	(attempt(\@all, $setup))[0],
	qr/^1 .*could miss commits that use remote_apply/s,
	'setup refuses if a role can read its writes on a certain standby');
$site->run([0], q{psql -c 'ALTER ROLE app RESET synchronous_commit'});

# --- A host that could not clone.  The three paths do not fit into one datagram.

my $tablespace;
foreach my $name (map { $_ x 80 } qw(r s t))
{
	$tablespace = "\$HOME/$name";
	$site->run(\@all, "mkdir $tablespace");
	$site->run([0],
		qq{psql -c "CREATE TABLESPACE $name LOCATION '$tablespace'"});
	$site->run([0],
		"psql -c 'CREATE TABLE $name TABLESPACE $name AS SELECT 1'");
}
$site->run([2], "touch $tablespace/obstacle");
my ($of_creator, undef, $of_clone) = attempt(\@all, "$setup --dry-run");
like(
	$of_clone,
	qr/^1 .*tablespace directory "\S+t{80}" is not empty/s,
	'a dry run names the tablespace for which a host has no place');
like(
	$of_creator,
	qr/db2:5432 could not clone.*would fail/s,
	'... and the creator names that host');
$site->run([2], "rm $tablespace/obstacle");

system_or_bail(qw(mount -t tmpfs -o size=4k none /mnt));
($of_creator, my $of_standby, $of_clone) =
  outcomes(map({ $site->start($_, $setup) } 0, 1),
	$site->start(2, "$setup --tablespace-mapping=$tablespace=/mnt/far"));
like(
	$of_clone,
	qr/^1 .*no room for a clone.*\/mnt/s,
	'a host finds that it lacks the room');
like(
	$of_creator,
	qr/^1 .*db2:5432 could not clone/s,
	'... so the creator gives up');
like(
	$of_standby,
	qr/^1 .*could not create the cluster/s,
	'... and so does the third host');
is(footprint(), $before, 'nothing was restarted or agreed');

# --- The creation is interrupted twice, and the other hosts do not join

my @waiting = map { $site->start($_, "exec $setup") } 1, 2;
foreach my $step ('unlink founding', 'unlink pg_leader_copies')
{
	attempt([0],
		"LD_PRELOAD=$interrupter INTERRUPT_BY=kill INTERRUPT_AT='$step' $setup"
	);
	like(
		(attempt([0], q{psql -c 'CREATE TABLE single ()'}))[0],
		qr/^2 .*commits do not wait for standbys yet.*run it again/s,
		"no client is admitted after an interruption at \"$step\"");
}
$_->{run}->signal('TERM') foreach @waiting;
outcomes(@waiting);

my $creator = $site->start(0, $setup);
$site->wait_for_value(0, 'SELECT min_copies FROM pg_leader_status', 2);
my $client =
  $site->start(0, q{PGAPPNAME=waiter psql -c 'CREATE TABLE copied ()'});
$site->wait_for_value(
	0,
	q{SELECT wait_event FROM pg_stat_activity WHERE application_name = 'waiter'},
	'SyncRep');
pass('a commit waits while no standby has joined');

like($_, qr/^0 /, 'the commit and the commands end when the others join')
  foreach attempt([ 1, 2 ], $setup), outcomes($creator, $client);
$site->settle;
is(join(' ', map { $site->node_of($_) } @all),
	'1 2 0', 'the IDs follow the list');
$site->check_rows('a cluster from a synchronous primary');

done_testing();
