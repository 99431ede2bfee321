# Each command that changes something, on all hosts at once, as a playbook runs it.
#
# If this broke, a playbook would restart nodes or move the primary once for each host, or fail on some.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Playbook;
use PgLeader::Process;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(
	node_settings => { map { $_ => { tags => "zone=z$_" } } 0 .. 2 });
$cluster->start_database;
my $writer = PgLeader::Writer->start($cluster);

sub changes { return PgLeader::Playbook::primary_changes($cluster); }

# The queue in which the runs of a command wait for their turn; see src/bin/cluster/ticket.h.
my %queues = (
	restart => 'restart',
	map { $_ => 'switchover' } qw(switchover transfer step-down));

# A run that began after the others had ended would rightly repeat their work, as all hosts have one
# name here.  So sessions of the test pose as the first run in the queue, until all runs have joined it.
sub start_together
{
	my ($hosts, @arguments) = @_;
	my $queue = $queues{ $arguments[0] }
	  // return PgLeader::Playbook->start($cluster, @_);
	my $first = "pg_leaderctl $queue 1 00000000 ffff -1 0";
	my @sessions =
	  map { $cluster->open_session($_, "SET application_name = '$first'") }
	  $cluster->running;
	my $play = PgLeader::Playbook->start($cluster, @_);
	my $ids_of_runs =
		q{SELECT split_part(application_name, ' ', 4) FROM pg_stat_activity}
	  . " WHERE application_name LIKE 'pg_leaderctl $queue %' AND application_name <> '$first'";
	my %has_joined;

	$cluster->wait_for(
		sub {
			$has_joined{ $_->[0] } = 1
			  foreach map { @{ $cluster->ask($_, $ids_of_runs) } }
			  $cluster->running;
			return keys %has_joined >= @$hosts;
		},
		"all runs of \"$arguments[0]\" to join their queue");
	$_->close foreach @sessions;
	return $play;
}

# The primary has to change so many times.
sub play_ok
{
	my ($hosts, $expected, @arguments) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $name    = join ' ', grep { !ref } @arguments;
	my $changes = changes();
	my $play    = start_together($hosts, @arguments)->finish;

	is( $play->statuses,
		join(' ', ('0') x @$hosts),
		"\"$name\" succeeds on all hosts") or diag $play->output;
	is(changes() - $changes,
		$expected, "... with $expected changes of primary");
	return $play;
}

sub restarts_ok
{
	my (@arguments) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $play = play_ok([ 0 .. 2 ], 1, 'restart', @arguments);

	is($play->restarts, '1 1 1', '... and restarts each node once');
	is($play->outages,  '',      '... while a majority streams');
	return;
}

sub standby { return ($cluster->standbys($cluster->wait_for_primary))[0]; }

my @all = (0 .. 2);

play_ok(\@all, 0, qw(config set max_files_per_process=900));
restarts_ok('--pending');
play_ok(\@all, 0, qw(config reset max_files_per_process));
restarts_ok();

foreach my $arguments (
	sub { 'switchover' },
	sub { 'switchover', standby() },
	sub { 'transfer',   standby() },
	sub { 'step-down' },
	sub { 'step-down', '-d', $cluster->connstr($cluster->ids) })
{
	$cluster->wait_until_healthy;
	my $output = play_ok(\@all, 1, $arguments->())->output;

	cmp_ok(scalar(() = $output =~ /writes stopped/g),
		'<=', 1, '... of which only the run that made it reports a pause');
}

$cluster->wait_until_healthy;
play_ok(\@all, 0, $_) foreach qw(list check history nodes peers wait);
play_ok(\@all, 0, @$_)
  foreach ['pause'], ['resume'], [qw(min-copies 2)], [qw(min-copies 1)],
  [qw(alter 2 --name=third)], ['setup'], ['store-membership'];

play_ok(\@all, 0, qw(alter third --name=last));
play_ok([0],   0, qw(alter third --name=last));
is( PgLeader::Playbook->start($cluster, [0], qw(alter other --name=last))
	  ->finish->statuses,
	3,
	'a name that the node never had is still refused');

my $port = PgLeader::Cluster::Servers::free_udp_port();
play_ok(\@all, 0, 'add', "127.0.0.1:$port", '--role=replica');
is_now($cluster->ask_primary('SELECT count(*) FROM pg_leader_nodes')->[0][0],
	4, '... and adds one node');
play_ok(\@all, 0, qw(alter 3 --name=fourth));
play_ok(\@all, 0, qw(remove fourth));
play_ok([0],   0, qw(remove fourth));

my $primary = $cluster->wait_for_primary;
my $play    = play_ok([ $cluster->standbys($primary) ], 0, 'reinit');
is($play->outages, '', '... and clones one standby at a time');

# The first clone waits for its checkpoint, so the second run begins while that node is away.
$primary = $cluster->wait_until_healthy;
my ($early, $late) = $cluster->standbys($primary);
my $checkpointer = $cluster->value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});
PgLeader::Process::suspend($checkpointer);
my $first = PgLeader::Playbook->start($cluster, [$early], 'reinit');
$cluster->wait_for_sql($late,
	"SELECT NOT reachable FROM pg_leader_peers WHERE node_id = $early");
$play = PgLeader::Playbook->start($cluster, [$late], 'reinit');
$cluster->wait_for(
	sub { $play->has_ended || $play->output =~ /waiting for another node/ },
	'the late run to wait');
kill 'CONT', $checkpointer;
is($play->finish->statuses . $first->finish->statuses . $play->outages,
	'00', 'a late "reinit" waits for the clone of another node')
  or diag $play->output;

$cluster->wait_until_healthy;
play_ok(\@all, 1, 'switchover', '--zone=z' . standby(), '--yes');
$cluster->wait_until_healthy;
play_ok(\@all, 0, 'switchover', map { "--zone=z$_" } @all);
$cluster->wait_until_healthy;
$writer->check('the playbooks');

# Which of the new hosts gets which ID is open, so the library cannot follow from here on.
my $join_file = $cluster->join_file($cluster->wait_for_primary);
foreach my $id (3, 4)
{
	$cluster->make_server($id, role => 'voter');
	$cluster->empty_data($id);
}
$play = PgLeader::Playbook->start($cluster, [ 3, 4 ],
	'setup', "--secret-file=$join_file",
	sub { $cluster->setup_options(shift) });
$cluster->wait_for(sub { $play->has_ended }, 'the end of "setup"');
$cluster->note_whether_running($_) foreach 3, 4;
is($play->statuses, '0 0', 'two hosts join at once') or diag $play->output;
is_now(
	$cluster->ask_primary(
		q{SELECT count(DISTINCT name) FROM pg_leader_get_servers()})->[0][0],
	5,
	'... and each gets a name of its own');

push @all, 3, 4;
$play = PgLeader::Playbook->start($cluster, \@all, qw(leave --yes));
$cluster->wait_for(sub { $play->has_ended }, 'the end of "leave"');
is($play->statuses, '0 0 0 0 0', '"leave" succeeds on all hosts')
  or diag $play->output;
is( join(' ',
		sort map { $cluster->value($_, 'SELECT pg_is_in_recovery()') } @all),
	'f t t t t',
	'... and leaves one primary');

done_testing();
