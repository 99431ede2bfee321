# Data that something other than the cluster has written.
#
# If this broke, a node whose data something else has written would win an
# election, and the healthy nodes would replace their data by it.  Or it would
# discard the only copy of what was written there.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# Commits can be counted only while their WAL is there.
my $database =
  PgLeader::Cluster->new(conf => "autovacuum = off\nwal_keep_size = 1GB\n");
$database->start_database;


sub data_of
{
	my ($id) = @_;
	return $database->node($id)->data_dir;
}

# Runs the node as an ordinary primary that writes more than the cluster has.
sub write_alone
{
	my ($id, $stop_mode) = @_;
	my $node = $database->node($id);

	unlink data_of($id) . '/standby.signal';
	$database->set($id, node_id => -1);
	$node->start;
	$node->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()')
	  or die "node $id does not end its recovery";
	$node->safe_psql('postgres',
		'INSERT INTO written SELECT -generate_series(1, 20000)');
	$node->stop($stop_mode);
	$database->set($id, node_id => $id);
	return;
}

my $one_commit = qr/a rejoin would discard 1 commit from outside/;
my $unknown    = qr/its WAL does not show how many/;

# With $loss, the node has to name that and wait for "reinit".
sub check_replaced
{
	my ($id, $from, $cause, $about, $loss) = @_;

	if ($loss)
	{
		$database->note_ok(
			$id,
			qr/keeps its data because .*$loss.*pg_leaderctl reinit/,
			"$about: the node keeps its data");
		$database->reinit($id);
	}
	$database->wait_for_log($id, qr/Replacing its data by a base backup took/,
		$from);
	$database->wait_until_healthy;
	$database->log_ok(
		$id,
		qr/data of node $id cannot be used by the cluster\n.*DETAIL:  $cause/,
		"$about: the log names the cause",
		$from);
	is( $database->value(
			$_, q{SELECT count(*) || ' from ' || min(id) FROM written}),
		$database->committed_rows . ' from 1',
		"... node $_ has the cluster's rows, and no others"
	) foreach $database->ids;
	return;
}

# Each takes a stopped standby and a base backup.
my @faults = (
	[
		'archive recovery',
		qr/Its data is on a timeline that no elected leader began/,
		$one_commit,
		sub {
			my ($id, $backup) = @_;
			$database->replace_data($id, $backup);
			append_to_file(data_of($id) . '/recovery.signal', '');
			append_to_file(data_of($id) . '/postgresql.auto.conf',
				"restore_command = 'false'\n");
			write_alone($id, 'fast');
		}
	],
	[
		'a backup from before the cluster',
		qr/Its data is not from this cluster, or is older/,
		qr/the whole database/,
		sub {
			my ($id, $backup) = @_;
			$database->replace_data($id, $backup);
			unlink data_of($id) . '/pg_leader.timeline' or die $!;
			write_alone($id, 'immediate');
		}
	]);

foreach my $fault (@faults)
{
	my ($about, $cause, $loss, $provoke) = @$fault;
	my $primary = $database->wait_until_healthy;
	my $victim  = ($primary + 1) % 3;
	my $backup  = $database->node($victim)->basedir . '/old';

	system_or_bail('rm', '-rf', $backup);
	system_or_bail('pg_basebackup', '-D', $backup, '-c', 'fast', '-N', '-d',
		$database->node($primary)->connstr);
	$database->stop('fast', $victim);
	$database->commit_row;
	$provoke->($victim, $backup);

	my $from = $database->log_size($victim);
	$database->start($victim);
	check_replaced($victim, $from, $cause, $about, $loss);
}

# The only other node that is up lacks a commit, so nobody may be elected.
{
	my $primary = $database->wait_until_healthy;
	my ($victim, $lagging) = map { ($primary + $_) % 3 } 1, 2;

	$database->stop('fast', $lagging);
	$database->commit_row;
	$database->stop('fast', $victim);
	$database->power_off($primary);
	write_alone($victim, 'immediate');

	my $from = $database->log_size($victim);
	$database->start($victim, $lagging);
	$database->wait_for(
		sub {
			($database->status($lagging)->{note} // '') =~
			  /node $victim refuses: does not know/;
		},
		'the foreign node to refuse its vote');
	$database->note_ok(
		$victim,
		qr/A server has run on its data without pg_leader/i,
		'a start without pg_leader: the note names the cause');
	is_now($database->status($victim)->{leader_id},
		undef, '... and there is no leader');
	$database->start($primary);
	check_replaced(
		$victim, $from,
		qr/A server has run on its data without pg_leader/,
		'a start without pg_leader', $one_commit);
}

{
	my $primary = $database->wait_until_healthy;
	my $from    = $database->log_size($primary);

	$database->power_off($primary);
	$database->commit_row;
	write_alone($primary, 'immediate');
	$database->start($primary);
	check_replaced(
		$primary, $from,
		qr/A server has run on its data without pg_leader/,
		'a crashed primary that has run alone', $one_commit);
}

# A server that has committed nothing leaves nothing to keep.
{
	my $victim = ($database->wait_until_healthy + 1) % 3;
	my $from   = $database->log_size($victim);

	$database->commit_row;
	$database->stop('fast', $victim);
	unlink data_of($victim) . '/standby.signal';
	$database->try_start($victim, '-c pg_leader.node_id=-1')
	  or die "node $victim does not start";
	$database->stop('fast', $victim);
	$database->start($victim);
	check_replaced(
		$victim, $from,
		qr/A server has run on its data without pg_leader/,
		'a start without a commit');
}

# It erases the traces of pg_resetwal, and a crash leaves none of its own.
{
	my $primary = $database->wait_until_healthy;
	my $from    = $database->log_size($primary);

	$database->power_off($primary);
	$database->commit_row;
	system_or_bail('pg_resetwal', '-f', data_of($primary));
	IPC::Run::run(
		[ 'postgres', '--single', '-D', data_of($primary), 'postgres' ],
		'<', \"COPY (SELECT) TO PROGRAM 'kill -KILL \$PPID'\n");
	unlink data_of($primary) . '/postmaster.pid' or die "not killed: $!";
	$database->start($primary);
	check_replaced(
		$primary, $from,
		qr/A server has run on its data without pg_leader/,
		'single-user mode', $unknown);
}

# pg_resetwal goes on from the last restartpoint, which is on an earlier timeline.
{
	my $former = $database->wait_until_healthy;

	$database->power_off($former);
	$database->commit_row;

	my $primary = $database->wait_for_standbys($database->wait_for_primary);
	my ($victim) = grep { $_ != $primary } $database->running;

	$database->rejoin($former);
	$database->power_off($victim);
	system_or_bail('pg_resetwal', '-f', data_of($victim));

	my $from = $database->log_size($victim);
	$database->start($victim);
	check_replaced($victim, $from, qr/Its WAL was reset by pg_resetwal/,
		'pg_resetwal', $unknown);
}

{
	my $victim = ($database->wait_until_healthy + 1) % 3;
	my $from   = $database->log_size($victim);

	$database->ask($victim, 'SELECT pg_promote(false)');
	$database->commit_row;
	check_replaced($victim, $from, qr/It was promoted manually/,
		'pg_promote()');
}

# Without the record that gives it away, as after a start under pg_leader 0.2.
foreach my $case ([ 'ahead of the leader', 0 ], [ 'behind the leader', 1 ])
{
	my ($about, $is_behind) = @$case;
	my $victim = ($database->wait_until_healthy + 1) % 3;
	my $record = data_of($victim) . '/pg_leader.timeline';

	$database->stop('fast', $victim);
	$database->commit_row;
	write_alone($victim, 'fast');
	truncate $record, length((slurp_file($record) =~ /^(\d+ \d+ \d+)/)[0])
	  or die "could not truncate $record: $!";
	$database->ask_primary(
		"SELECT pg_logical_emit_message(true, '', repeat('x', 4000000))")
	  if $is_behind;

	my $from = $database->log_size($victim);
	$database->start($victim);
	check_replaced(
		$victim, $from,
		qr/Its WAL is not the leader's/,
		"foreign WAL on the leader's timeline, $about", $unknown);
}

# Started without pg_leader, a primary that has handed over would be a second one.
{
	my $first = $database->wait_until_healthy;

	$database->stop('fast', $first);
	ok( -z data_of($first) . '/standby.signal',
		'a primary that has handed over is a standby');

	my $last = $database->wait_for_standbys($database->wait_for_primary);
	$database->stop('fast', grep { $_ != $last } $database->running);
	$database->wait_for(
		sub { !@{ $database->ask($last, 'SELECT FROM pg_stat_replication') } }
		,
		'the standby to be gone');
	$database->stop('fast', $last);
	ok(-s data_of($last) . '/standby.signal',
		'... and one that is stopped after its standbys keeps its guard');
}

done_testing();
