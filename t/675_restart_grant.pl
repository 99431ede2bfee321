# The primary grants one restart at a time, and only if commits go on meanwhile.
#
# If this broke, two administrators or two hosts could take a majority down between them.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PgLeader::Playbook;
use PgLeader::Process;
use PgLeader::Writer;
use Test::More;

my $cluster = PgLeader::Cluster->new;
$cluster->start_database;
my $writer = PgLeader::Writer->start($cluster);

sub start_call
{
	my ($id, $sql) = @_;
	my $output = '';

	return IPC::Run::start(
		[
			'psql', '-Xq', '-d', $cluster->node($id)->connstr('postgres'),
			'-c',   $sql
		],
		'<',
		\undef,
		'>&',
		\$output);
}

sub watch { return PgLeader::Playbook->start($cluster, []); }

sub await_restarts
{
	my ($watch, $expected) = @_;

	$cluster->wait_for(sub { $watch->look; $watch->restarts eq $expected },
		"restarts $expected");
	$cluster->wait_until_healthy;
	return;
}

# Two callers in SQL, of which neither knows the other.
my $watch = watch();
my @calls = map { start_call($_, 'SELECT pg_leader_restart()') } 1, 2;
await_restarts($watch, '0 1 1');
$_->finish foreach @calls;
is($watch->outages, '', 'two standbys that ask at once restart in turn');

# Node 1 has the grant, and is slow to go.
$watch = watch();
$cluster->ask(1, 'SELECT pg_leader_prepare_restart()');
$cluster->note_ok(
	0,
	qr/a restart is granted to node 1/,
	'the primary shows the grant');

my $play = PgLeader::Playbook->start($cluster, [0], qw(restart 2));
$cluster->note_ok(
	2,
	qr/restart of this node waits: the restart of node 1 is not over/,
	'another node waits');

# The waiting query has a snapshot, to which these rows could be visible.
$cluster->reload_with(2, "max_standby_streaming_delay = 0\n");
$cluster->ask(0, 'CREATE TABLE dead (id int) WITH (vacuum_truncate = off)');
$cluster->wait_for(
	sub {
		$cluster->ask(0, $_)
		  foreach 'INSERT INTO dead SELECT 1', 'DELETE FROM dead',
		  'VACUUM dead';
		return $cluster->log_of(2) =~
		  /conflict with recovery\n.*\n.*STATEMENT: .*leader_restart/;
	},
	'a conflict with recovery');
$cluster->reload_with(2, "max_standby_streaming_delay = 30s\n");
$cluster->wait_for(
	sub {
		$play->has_ended || @{
			$cluster->session(2)->query(
				q{SELECT FROM pg_stat_activity WHERE query ~ '^SET TRANSACTION' AND wait_event = 'Extension'}
			) // []
		};
	},
	'the command to ask again');
ok(!$play->has_ended, '... also after a conflict with recovery');

$play->signal('INT');
like(
	$play->finish->output,
	qr/interrupted; no further node is restarted/,
	'Control-C says what becomes of the restart');
$cluster->wait_for_sql(2,
	q{SELECT NOT EXISTS (SELECT FROM pg_leader_findings WHERE code = 'restart_in_progress')}
);
pass('... and withdraws the request');

$play = PgLeader::Playbook->start($cluster, [0], qw(switchover 2));
$cluster->note_ok(
	0,
	qr/switchover to node 2 waits: the restart of node 1 is not over/,
	'a switchover waits as well');
is($watch->restarts, '0 0 0', 'nothing has restarted so far');
$cluster->stop('fast', 1);
ok( PgLeader::Process::poll(
		sub {
			delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
			my (undef, $json) =
			  ctl('-D', $cluster->node(0)->data_dir, qw(list --json));
			return $json =~ /"action": ?"await_restart"/;
		}),
	'list does not advise to start a server whose stop was granted');
$cluster->start(1);
is($play->finish->statuses, '0', 'it goes on when the node is back');
await_restarts($watch, '1 1 0');

# The grant outlasts a failover.  If node 0 were elected as a caretaker, its restart would end the
# grant.  So it misses a commit that node 1 has.
$writer->check('restarts in turn');
$cluster->ask(0, 'SELECT pg_leader_prepare_restart()');
PgLeader::Process::suspend(
	$cluster->value(
		2,
		q{SELECT pid FROM pg_stat_replication WHERE application_name = 'pg_leader_0'}
	));
$cluster->commit_row;
$cluster->power_off(2);
$cluster->wait_for_sql(1, 'SELECT takes_writes FROM pg_leader_status');
$cluster->note_ok(
	1,
	qr/a restart is granted to node 0/,
	'after a failover, the new primary knows the grant');
$cluster->rejoin(2);
$cluster->restart(0);
$cluster->wait_until_healthy;
$writer = PgLeader::Writer->start($cluster);

# Node 2 votes and has a stream, but confirms nothing.  The grant that node 0 got before does not count.
$cluster->ask(0, 'SELECT pg_leader_prepare_restart()');
my $receiver = $cluster->value(2, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
$cluster->commit_row;
my $call = start_call(0, 'SELECT pg_leader_restart()');
$watch = watch();
$cluster->wait_for_note(0, qr/too few standbys would confirm commits/);
$cluster->wait_for_heartbeats(0, 5);
is($watch->restarts, '0 0 0', 'the last standby that confirms commits stays');
kill 'CONT', $receiver;
await_restarts($watch, '1 0 0');
$call->finish;
pass('... until another one does');

$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 3)');
like(
	join(' ', $cluster->error(0, 'SELECT pg_leader_restart()')),
	qr/not granted.*min_copies/s,
	'min_copies needs all voters');
typed_ok($cluster, 0, [qw(restart --dry-run)], 1,
	qr/min_copies.*min-copies/s, '... which the command knows beforehand');
$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 1)');

$writer->check('restarts');

# A stand-in for the request of the grant meets a conflict with recovery once in each session.
$cluster->ask(
	1,
	q{CREATE OR REPLACE FUNCTION pg_leader_prepare_restart() RETURNS void LANGUAGE plpgsql AS $$
	BEGIN
		IF pg_advisory_unlock(675) THEN RAISE 'asked again'; END IF;
		PERFORM pg_advisory_lock(675);
		RAISE serialization_failure;
	END $$});
$cluster->wait_for_sql(2,
	q{SELECT prosrc ~ 'asked again' FROM pg_proc WHERE proname = 'pg_leader_prepare_restart'}
);
$cluster->wait_until_healthy;
like(
	PgLeader::Playbook->start($cluster, [2], 'reinit')->finish->output,
	qr/asked again/,
	'"reinit" does not take a conflict with recovery for a refusal');

# A standby that lags cancels the request again and again, and may end its session.  This stand-in waits for a lock.
$cluster->ask(
	1,
	q{CREATE OR REPLACE FUNCTION pg_leader_prepare_restart() RETURNS void LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM pg_advisory_xact_lock(676);
		RAISE 'caught up';
	END $$});
$cluster->wait_for_sql(2,
	q{SELECT prosrc ~ 'caught up' FROM pg_proc WHERE proname = 'pg_leader_prepare_restart'}
);
my $holder = $cluster->open_session(2, 'SELECT pg_advisory_lock(676)');
my $logged = length $cluster->log_of(2);
$play = PgLeader::Playbook->start($cluster, [2], 'reinit');
$cluster->wait_for_sql(2,
	q{SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}
);
$cluster->reload_with(2, "max_standby_streaming_delay = 0\n");
$cluster->wait_for(
	sub {
		my $conflicts = () = substr($cluster->log_of(2), $logged) =~
		  /ERROR: .*conflict with recovery/g;

		$cluster->ask(1, $_)
		  foreach 'INSERT INTO dead SELECT 1', 'DELETE FROM dead',
		  'VACUUM dead';
		return $play->has_ended || $conflicts > 22;
	},
	'more conflicts than there are attempts at one statement');
$cluster->reload_with(2, "max_standby_streaming_delay = 30s\n");
$holder->query('SELECT pg_advisory_unlock(676)');
like($play->finish->output, qr/caught up/, '... nor a long series of them');

# The judge of this file, and of "make check-data", can fail.  It sees an outage only while the primary
# has its lease, which is therefore made long.
$cluster->reload(
	$_,
	election_timeout_min => '60s',
	election_timeout_max => '70s') foreach $cluster->ids;
$cluster->wait_for_sql(1,
	q{SELECT lease_remaining > '30 s' FROM pg_leader_status});
$watch = watch();
$cluster->stop('immediate', 0, 2);
$cluster->wait_for(sub { $watch->look; $watch->outages =~ /only 1 of 2/ },
	'the judge');
pass('standbys that are stopped together are noticed');

done_testing();
