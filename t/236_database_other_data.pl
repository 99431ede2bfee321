# A node whose data directory holds another database, or belongs to another cluster.
#
# If this broke, a witness would elect a voter whose data directory was recreated, and
# clients would get an empty database; or a reload would crash the logging collector.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
my $witness  = 2;
$database->start_database;

# So that both stay voters, in whichever order they stop.
$database->change('SELECT pg_leader_alter_cluster(min_copies => 2)');
$database->wait_for_roles;
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->stop('immediate', $witness, 0, 1);

sub new_database
{
	my ($name) = @_;
	my $node = PostgreSQL::Test::Cluster->new($name);

	$database->initdb($node, allows_streaming => 1);
	$node->start;
	$node->safe_psql('postgres', 'CREATE EXTENSION pg_leader');
	$node->stop;
	return $node;
}

my $other = new_database('other');

# As if the configuration were on another volume.  That database has no role pgleader.
sub replace_data
{
	my ($id) = @_;
	my $data = $database->node($id)->data_dir;

	system_or_bail('mv', $data, "$data.old");
	system_or_bail('cp', '-a', $other->data_dir, $data);
	system_or_bail('mv', "$data.old/pg_leader.conf",
		"$data.old/postgresql.conf", $data);
	$database->node($id)
	  ->append_conf('postgresql.conf',
		"primary_conninfo = 'connect_timeout=9'");
	return;
}

replace_data(1);
$database->start($witness, 1);
my $waits  = qr/data is new to the cluster/;
my $status = $database->wait_for(
	sub {
		my $now = $database->try_status(1) // return;
		return $now->{role} eq 'leader' || ($now->{note} // '') =~ $waits
		  ? $now
		  : undef;
	},
	'node 1 to judge its data');
like($status->{note}, $waits,
	'a witness does not suffice to elect a voter with another database');

$database->start(0);
is($database->leader, 0, 'the voter that has the data is elected');
$database->change('SELECT pg_leader_alter_cluster(min_copies => 1)');
is($database->wait_for_primary, 0, '... and can go on alone');
cmp_ok($database->ask_primary('SELECT count(*) FROM written')->[0][0],
	'>', 0, '... with the commit');

# As after pg_upgrade.
$database->stop('immediate', 0);
replace_data(0);
$database->node(0)
  ->append_conf('postgresql.conf',
	"logging_collector = on\nlog_filename = 'first.log'");
$database->set(0, commit_quorum => 'on');
$database->start(0);
$database->wait_for_roles;
is($database->ask_primary("SELECT to_regclass('written') IS NULL")->[0][0],
	't', 'a database that most voters have is accepted');

# The logging collector has no shared memory, but assigns commit_quorum again.
my $logs = $database->node(0)->data_dir . '/log';
$database->node(0)
  ->append_conf('postgresql.conf', "log_filename = 'second.log'");
$database->reload(0);
$database->wait_for(sub { -e "$logs/second.log" }, 'the next log file');
$database->stop_all;
unlike(
	join('', map { slurp_file($_) } glob "$logs/*"),
	qr/logger process.*terminated by signal/,
	'the logging collector survives a reload');

# Node 1 becomes the only member of a cluster of its own.
my $data = $database->node(1)->data_dir;
$database->start(1);
$database->wait_for_state(1, 'awaiting leader');
$database->force(1);
$database->wait_for_primary;
$database->stop_all;

# Returns the note, which is empty if the node is elected.
sub verdict_on
{
	my ($id) = @_;

	return $database->wait_for(
		sub {
			my $now = $database->try_status($id) // return;
			return $now->{role} eq 'leader'
			  || ($now->{note} // '') =~ /data directory/ ? $now : undef;
		},
		"node $id to judge its data")->{note};
}

# Each volume keeps its files, but not the configuration.
sub swap_data
{
	my ($one, $two) = @_;

	foreach my $name ('', '/pg_leader.conf', '/postgresql.conf')
	{
		system_or_bail('mv', "$one$name",    "$one.swapped");
		system_or_bail('mv', "$two$name",    "$one$name");
		system_or_bail('mv', "$one.swapped", "$two$name");
	}
	return;
}

# Both clusters have the same system identifier.
my @volumes = map { $database->node($_)->data_dir } 0, 1;
swap_data(@volumes);
$database->start(0, $witness);
like(
	verdict_on(0),
	qr/data directory belongs to another cluster/,
	"a node does not accept another cluster's volume");
$database->stop_all;
swap_data(@volumes);
$database->start(1);
is($database->wait_for_primary, 1, '... which its own cluster can still use');
$database->stop('fast', 1);

$other = new_database('third');
system_or_bail('rm', '-r', "$data.old");
replace_data(1);
$database->start(1);
like(
	verdict_on(1),
	qr/has another database than before.*force/,
	'the only member does not go on with a new database');
$database->force(1);
is($database->wait_for_primary, 1, '... unless it is forced to');
$database->stop_all;

# A server runs without pg_leader on a node that has lost its state.
system_or_bail('rm', '-rf', $database->state_directory(1),
	"$data/standby.signal");
$database->set(1, node_id => -1);
$database->start(1);
$database->stop('fast', 1);
$database->set(1, node_id => 1);
$database->start(1);
$database->wait_for_note(1, qr/replaced by a base backup/);
$database->force(1);
$database->wait_for(
	sub { $database->status(1)->{server_state} !~ /foreign|recovering/ },
	'the data to be accepted');
unlike_now(
	$database->status(1)->{note} // '',
	qr/replaced by a base backup/,
	'force ends the note on foreign data');
$database->stop_all;

done_testing();
