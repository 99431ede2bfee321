# "leave" on a standby, while the primary ends its sessions, hands over or leaves between two statements.
#
# If this broke, "leave" on all hosts would fail on some, or a voter would leave a cluster that still counts on it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
$cluster->start_database;
my $primary = $cluster->wait_until_healthy;

# Runs "leave" on the host of a node, and calls the function just before the run sends a certain statement to the
# primary; see pauser.c.  Returns the exit status, followed by a blank and the output.
sub leave_with_pause
{
	my ($id, $statement, $meanwhile, @options) = @_;
	my ($input, $output) = ('', '');
	my $run = IPC::Run::start(
		[
			'env',
			'LD_PRELOAD=' . PgLeader::Build::module('pauser'),
			'PAUSE_PORT=' . $cluster->node($primary)->port,
			"PAUSE_AT=$statement",
			qw(pg_leaderctl leave --timeout),
			$PostgreSQL::Test::Utils::timeout_default,
			'--pgdata=' . $cluster->node($id)->data_dir,
			@options
		],
		'<',
		\$input,
		'>&',
		\$output,
		IPC::Run::timeout(2 * $PostgreSQL::Test::Utils::timeout_default));

	$run->pump while $run->pumpable && $output !~ /^paused/m;
	if ($output =~ /^paused/m)
	{
		$meanwhile->();
		$input = "\n";
	}
	$run->finish;
	note "leave on node $id:\n$output";
	return $run->full_result(0) / 256 . " $output";
}

sub end_sessions
{
	my $of_command =
	  q{FROM pg_stat_activity WHERE application_name = 'pg_leaderctl'};

	$cluster->value($primary,
		"SELECT count(pg_terminate_backend(pid)) $of_command");
	$cluster->wait_for_sql($primary, "SELECT count(*) = 0 $of_command");
	return;
}

# Without --yes, a run that has understood the cluster refuses, and changes nothing.
my ($standby) = $cluster->standbys($primary);
my ($paused, @wrong) = (0);
for (;;)
{
	my $result = leave_with_pause($standby, $paused + 1, \&end_sessions);

	push @wrong, $result if $result !~ /^1 .*ends automatic failover/s;
	last if @wrong || $result !~ /paused before/;
	$paused++;
}
is("@wrong", '', 'a session that ends at any statement changes no verdict');
cmp_ok($paused, '>', 10, '... at any of many statements');

# The former primary cannot make the change, and the standby is planned to follow it.
my ($successor) = grep { $_ != $standby } $cluster->standbys($primary);
like(
	leave_with_pause(
		$standby,
		q{NULL::text, 'replica'::text},
		sub {
			$cluster->make_primary($successor);
			$cluster->wait_until_healthy;
		},
		'--yes'),
	qr/^1 .*paused before.*could not make the other nodes replicas.*were undone/s,
	'a run gives up if the primary hands over after the plan is made');
$primary = $cluster->wait_until_healthy;
is_now(
	$cluster->value(
		$primary,
		q{SELECT count(*) FROM pg_leader_nodes WHERE wanted_role = 'voter'}),
	3,
	'... and failover goes on');

sub give_standbys_role
{
	my ($role) = @_;

	$cluster->value($primary,
		"SELECT pg_leader_alter_node($_, NULL, '$role')")
	  foreach $cluster->standbys($primary);
	$cluster->wait_for_sql($primary,
		'SELECT bool_and(role = wanted_role) FROM pg_leader_nodes');
	return;
}

# The primary's run has seen that failover has ended.  Then a node gets its role back, as from a standby's
# run that fails.  That node is still a replica at the stop, so the primary does not hand over.
give_standbys_role('replica');
like(
	leave_with_pause(
		$primary,
		'PQfinish',
		sub {
			$cluster->value($primary,
				"SELECT pg_leader_alter_node($standby, NULL, 'voter')");
		}),
	qr/^1 .*paused before.*did not stop as the only voter.*were undone/s,
	'the primary does not leave if a node gets its role back before the stop'
);
$cluster->note_whether_running($primary);
$cluster->wait_for_sql($primary, 'SELECT takes_writes FROM pg_leader_status');
give_standbys_role('voter');
$primary = $cluster->wait_until_healthy;

# While one standby's run asks the primary for the membership, the two other nodes leave.
my ($early, $late) = $cluster->standbys($primary);
my $others_leave = sub {
	like(
		leave_with_pause(
			$early,         q{NULL::text, 'replica'::text},
			\&end_sessions, '--yes'),
		qr/^0 .*paused before.*is a plain standby/s,
		'a run ends failover although it loses its session meanwhile');
	ctl_answers(
		[ 'leave', -D => $cluster->node($primary)->data_dir ],
		0,
		qr/is a plain primary/,
		'... so the primary leaves without --yes');
};
like(
	leave_with_pause(
		$late,         'SELECT node_id, reachable',
		$others_leave, '--yes'),
	qr/^0 .*paused before.*is a plain standby/s,
	'a standby leaves although the primary has left between two statements');

done_testing();
