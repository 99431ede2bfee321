# A playbook's run that begins after those of the other hosts have ended.
#
# If this broke, a playbook with more hosts than forks would restart nodes or move the primary several
# times.  Or a command that is repeated on purpose would do nothing.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::Playbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $problem = `unshare --user --map-current-user --uts true 2>&1`;
plan skip_all => "an ordinary user cannot name a host here: $problem"
  if $? != 0;
@PgLeader::Playbook::host_names = qw(db0 db1 db2);

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;

sub changes { return PgLeader::Playbook::primary_changes($cluster); }

sub play
{
	my ($hosts, @arguments) = @_;
	my $play = PgLeader::Playbook->start($cluster, $hosts, @arguments);

	return $play->finish;
}

# Runs the command on one host after the other.  Returns the exit statuses, and the changes of primary.
sub in_sequence
{
	my ($hosts, @arguments) = @_;
	my $changes  = changes();
	my @statuses = map { play([$_], @arguments)->statuses } @$hosts;

	return "@statuses: " . (changes() - $changes);
}

# Rewrites the note of each server.
sub edit_notes
{
	my ($pattern, $replacement) = @_;

	$cluster->ask($_,
		"SELECT pg_leader_run_note(regexp_replace(pg_leader_run_note(NULL), '$pattern', $replacement))"
	) foreach $cluster->ids;
	return;
}

# A busy machine may need more time between two runs than a playbook has.
sub date_notes
{
	my ($age_s) = @_;
	my $then =
	  "to_hex((1000 * (extract(epoch FROM now()) - $age_s))::bigint)";

	return edit_notes('^\w+ \w+', "$then || ' ' || $then");
}

#
# Changes of primary
#
is(in_sequence([ 0, 1 ], 'switchover'),
	'0 0: 1', 'a late switchover does nothing');
$cluster->wait_until_healthy;
date_notes(5);
like(
	play([2], 'switchover')->output,
	qr/another host has just run this command.*already the primary/s,
	'... and says why');
is(in_sequence([2], 'switchover'),
	'0: 1', 'a host that has had its run repeats the command');

$cluster->wait_until_healthy;
date_notes(16);
is(in_sequence([0], 'switchover'),
	'0: 1', 'so does another host after a while');

$primary = $cluster->wait_until_healthy;
date_notes(0);
my $changes = changes();
IPC::Run::run([ qw(pg_leaderctl switchover -D), $cluster->node(1)->data_dir ],
	'<', \undef, '>pty>', \my $output);
is(changes() - $changes, 1, '... and a user at a terminal') or diag $output;

$primary = $cluster->wait_until_healthy;
is(in_sequence([ $primary, $cluster->others($primary) ], 'step-down'),
	'0 0 0: 1', 'the next primary does not step down for a late run');

#
# Restarts
#
$cluster->wait_until_healthy;
my $watch = PgLeader::Playbook->start($cluster, []);
is(in_sequence([ 0 .. 2 ], 'restart'), '0 0 0: 1', 'late restarts succeed');
is($watch->restarts,                   '1 1 1',    '... and restart nothing');

#
# Who may leave a note
#
$cluster->ask_primary('CREATE ROLE watcher IN ROLE pg_monitor');
$primary = $cluster->wait_for_primary;
like(
	(   $cluster->error(
			$primary,
			"SET LOCAL ROLE watcher; SELECT pg_leader_run_note('mine')"))[0],
	qr/permission denied/,
	'a role that only watches has no grant');
my $session = $cluster->open_session($primary,
	"BEGIN; ALTER EXTENSION pg_leader UPDATE TO '0.5'; SET ROLE watcher");
is($session->query(q{SELECT pg_leader_run_note('mine') IS NULL})->[0][0],
	't', 'with SQL of 0.5, it gets no note');
$session->close;
like($cluster->value($primary, 'SELECT pg_leader_run_note(NULL)'),
	qr/^\w+ \w+ /, '... and replaces none');

#
# The removal of a node that has no name
#
my $port = PgLeader::Cluster::Servers::free_udp_port();
is(in_sequence([ 0, 1 ], 'add', "127.0.0.1:$port", '--role=replica'),
	'0 0: 0', 'a late "add" succeeds');
is(in_sequence([ 0, 1, 1 ], qw(remove 3)),
	'0 0 1: 0', '... and so does a late "remove", but no repeated one');
is(in_sequence([ 0, 1 ], qw(remove 7)),
	'1 1: 0', '... and none that has failed on another host');

#
# The removal of a host that has a run too
#
$primary = $cluster->wait_until_healthy;
my ($kept, $removed) = $cluster->standbys($primary);
is(in_sequence([ $primary, $removed, $kept ], 'remove', $removed),
	'0 0 0: 0', 'a late "remove" succeeds on the removed host');

#
# pg_leaderctl 0.4, which a playbook may find on some hosts, adds the names of nodes itself.
#
$cluster->stop('immediate', $kept);
my $findings =
  q{SELECT string_agg(f::text, ' ') FROM pg_leader_findings AS f};
$cluster->wait_for_sql($primary, "SELECT ($findings) ~ 'node $kept [(]'");

# The primary has lost its majority, so it may be restarting.
my $of_0_4 =
	"SET LOCAL pg_leaderctl.invoker = 'somebody';"
  . " SELECT words ~ 'node $kept [a-z]', words ~ 'node $kept [(]'"
  . " FROM ($findings) AS f (words) WHERE words ~ 'node $kept '";
is_deeply(
	$cluster->wait_for(
		sub { ($cluster->session($primary)->query($of_0_4) // [])->[0] },
		"a finding about node $kept"),
	[ 't', 'f' ],
	'version 0.4 gets findings without names');

done_testing();
