# A periodic check that hangs is stopped, and its result is reported as unknown.
#
# If this broke, a node would go on showing what it found long ago, or would lose a known fault and
# so rise in rank, or a volume that hangs would fill the host with processes.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles      => [qw(voter voter witness)],
	sick_hosts => 1);
my $standby   = $database->start_database;
my ($primary) = grep { $_ != $standby } $database->voters;
my ($witness) = $database->witnesses;

# The node, the title of its child, and the words of the finding.
my @checks = (
	[ $standby, 'reload check',   'certificates expire' ],
	[ $standby, 'files',          'programs and files' ],
	[ $standby, 'trial start',    'a restart would work' ],
	[ $standby, 'configuration',  'shared configuration' ],
	[ $standby, 'login check',    'log in at the other nodes' ],
	[ $standby, 'history writer', 'changes of primary' ],
	[ $witness, 'trial start',    'a restart would work' ],
	[ $witness, 'names',          'names of the nodes' ]);

sub has_finding
{
	my ($code, $words) = @_;
	return "SELECT count(*) > 0 FROM pg_leader_findings "
	  . "WHERE code = '$code' AND finding LIKE '%$words%'";
}

sub children_named
{
	my ($id, $title) = @_;
	my %titles = $database->processes($id);

	return grep { $titles{$_} =~ /pg_leader \Q$title\E, node/ } keys %titles;
}

my $is_last_resort = "SELECT can_take_over = 'last resort' "
  . "FROM pg_leader_readiness WHERE node_id = $standby";

# Only a change of primary makes a node write its history.  That child cannot be ended.
$database->begin_fault($standby, 'child_hangs', 'history writer');
$database->make_primary($primary);
$database->wait_for_standbys($primary);

$database->reload_with($standby,
	"recovery_end_command = 'no_such_program'\n");
$database->value_is($standby, has_finding('program_missing', ''),
	't', 'a check has a result');
$database->value_is($primary, $is_last_resort, 't',
	'... on which the verdict rests');
$database->value_is(
	$standby, has_finding('result_unknown', ''),
	'f',      'within the time limit, no result is unknown');

# --- All children hang.  A reload may cancel one that is suspended already, which then has to exit.

my $titles = join ',', map { $_->[1] } grep { $_->[1] !~ /history/ } @checks;
foreach my $id ($standby, $witness)
{
	$database->begin_fault($id, 'child_stops', $titles);
	$database->reload($id, stall_timeout => '1ms');
}
$database->reload($primary);

foreach my $check (@checks)
{
	my ($id, $title, $words) = @$check;

	$database->value_is(
		$id, has_finding('result_unknown', $words),
		't', "the result of \"$title\" becomes unknown");
	$database->log_ok(
		$id,
		qr/process "pg_leader $title" has not finished in time/,
		'... and the log names the process');
}
$database->value_is(
	$standby, has_finding('program_missing', ''),
	'f',      'a stale result is no longer shown');
$database->value_is($primary, $is_last_resort, 't',
	'... but its fault still counts against the node');

# Only now is it certain that this is the child which hangs.
my ($unkillable) = children_named($standby, 'history writer');

# --- The cause has gone.  The suspended children are left for the scheduler to end.

$database->end_fault($_, 'child_stops') foreach $standby, $witness;
foreach my $check (grep { $_->[1] !~ /history/ } @checks)
{
	my ($id, $title, $words) = @$check;

	$database->value_is(
		$id, has_finding('result_unknown', $words),
		'f', "\"$title\" has a result again");
}
$database->value_is($standby, has_finding('program_missing', ''),
	't', 'the new result is shown');

my $verdict =
  "SELECT can_take_over FROM pg_leader_readiness WHERE node_id = $standby";
$database->reload_with($standby, "recovery_end_command = ''\n");
$database->value_is($primary, $verdict, 'unknown',
	'without a fault, a stale result makes the verdict unknown');

is_deeply([ children_named($standby, 'history writer') ],
	[$unkillable], 'a child that cannot be ended gets no successor');
$database->end_fault($standby, 'child_hangs');
$database->value_is(
	$standby, has_finding('result_unknown', ''),
	'f',      '... until it has exited');
$database->value_is($primary, $verdict, 'yes',
	'then the verdict is known again');

# --- Only a primary checks whether others could be rewound from it.

my $is_rejoin_unknown = has_finding('result_unknown', 'a rejoin would work');
$database->begin_fault($primary, 'child_stops', 'rejoin checks');
$database->reload($primary, stall_timeout => '1ms');
$database->value_is($primary, $is_rejoin_unknown, 't',
	'the result of "rejoin checks" becomes unknown');
$database->end_fault($primary, 'child_stops');
$database->value_is($primary, $is_rejoin_unknown, 'f',
	'"rejoin checks" has a result again');

$database->stop_all('immediate');

done_testing();
