# The bootstrap of a database from copies, with a fixed list.
#
# If this broke, a new cluster would elect a copy that has run as a primary by
# itself, and the original's commits would be lost; or it would refuse copies that
# are merely older.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::EventLog;
use PostgreSQL::Test::Utils;
use Test::More;

# Only a fixed list has this bootstrap: setup makes its own copies.
my $database;

# Runs a node as an ordinary server.  Each step is SQL, or a function to call.
sub run_alone
{
	my ($id, @steps) = @_;

	$database->set($id, node_id => -1);
	$database->start($id);
	ref $_ ? $_->() : $database->node($id)->safe_psql('postgres', $_)
	  foreach @steps;
	$database->stop('fast', $id);
	$database->set($id, node_id => $id);
	return;
}

# Replaces a stopped node's data, as the manual says: by a base backup of the
# source if that runs, else by cp -a.
sub copy
{
	my ($source, $id) = @_;
	my $data = $database->node($id)->data_dir;
	my $from = $database->node($source);

	if (grep { $_ == $source } $database->running)
	{
		system_or_bail('pg_basebackup', '-D', "$data.new", '-c', 'fast', '-N',
			'-d', $from->connstr);
	}
	else
	{
		system_or_bail('cp', '-a', $from->data_dir, "$data.new");
	}
	foreach my $own (qw(postgresql.conf pg_leader))
	{
		system_or_bail('rm', '-rf',        "$data.new/$own");
		system_or_bail('mv', "$data/$own", "$data.new/") if -e "$data/$own";
	}
	system_or_bail('rm', '-rf',       $data);
	system_or_bail('mv', "$data.new", $data);
	return;
}

sub new_database
{
	$database = PgLeader::Cluster->new(
		fixed_list     => 1,
		wal_segment_mb => 1,
		conf           => "wal_keep_size = 64MB\nautovacuum = off");
	run_alone(0,
		'CREATE EXTENSION pg_leader; CREATE TABLE written (id bigint)');
	return;
}

sub insert
{
	my ($count) = @_;
	return "INSERT INTO written SELECT generate_series(1, $count)";
}

# Each node names the conflict, and the cluster has not formed.
sub check_refusal
{
	my ($conflict, $about) = @_;

	foreach my $id ($database->ids)
	{
		$database->wait_for(
			sub {
				my $status = $database->try_status($id) // return 0;
				return ($status->{note} // '') =~
				  /$conflict.*: decide which node's data to keep/;
			},
			"node $id to name the conflict");
		$database->wait_for_log($id,
			qr/WARNING:  new cluster cannot form: .*$conflict/);
	}
	is_now(
		(   grep { $database->log_of($_) =~ /is the primary of term/ }
			  $database->ids),
		0,
		"$about: refused");
	return;
}

sub replace_running
{
	my ($source, $id) = @_;

	$database->stop('fast', $id);
	copy($source, $id);
	$database->start($id);
	return;
}

sub check_rows
{
	my ($count, $about) = @_;

	$database->wait_until_healthy;
	is_deeply(
		[
			map { $database->value($_, 'SELECT count(*) FROM written') }
			  $database->ids
		],
		[ ($count) x 3 ],
		$about);
	return;
}

#
# A copy has run as a primary, and has more WAL than the original.  Node 1 is
# merely older, and its WAL ends with a switch.
#

new_database();
run_alone(0, sub { copy(0, 1) });
copy(0, 2);
run_alone(0, insert(5));
run_alone(2, insert(500));
$database->start_all;
check_refusal('nodes 0 and 2 have written independently', 'one timeline');
unlike_now(
	$database->status(1)->{note},
	qr/nodes (0 and 1|1 and 2)/,
	'the older copy is not blamed');

replace_running(0, 2);
check_rows(5, 'after the remedy the cluster forms, with the rows of node 0');

#
# The cluster changes its name, which is a bootstrap like a change of its size.  A
# former primary has WAL that its crash left behind.
#

my $former = $database->wait_for_primary;
$database->wait_for_standbys($database->let_diverge($former));
$database->stop_all;
$database->set($_, cluster_name => 'renamed') foreach $database->ids;
my $log = PgLeader::EventLog->new($database);
$log->enable($_, 'replay') foreach $database->ids;
$database->start_all;
check_rows(5, 'a former primary that diverged by a crash is not refused');

my $standby = ($database->wait_for_primary + 1) % 3;
ok( $log->wait_for($standby, event => 'in_receive', commit_distance => 1),
	'an idle primary tells its standbys that all is committed');
$database->stop_all('immediate');

#
# A copy was promoted while the original wrote on.
#

new_database();
copy(0, $_) foreach 1, 2;
run_alone(0, insert(5));
$database->node(2)->set_standby_mode;
run_alone(2, sub { $database->node(2)->promote });
$database->start_all;
check_refusal('nodes 0 and 2 have written independently', 'two timelines');

# Without the original's last rows, all are on the promoted node's history.
replace_running(1, 0);
check_rows(0, 'older copies of a promoted server are accepted');
$database->stop_all('immediate');

#
# The original has removed the WAL by which its copies could be compared.
#

new_database();
copy(0, 1);
$database->node(0)->append_conf('postgresql.conf', 'wal_keep_size = 0');
run_alone(0, sub { copy(0, 2) }, insert(5));
$database->node(0)->append_conf('postgresql.conf', 'wal_keep_size = 64MB');
$database->start_all;
check_refusal('node 1 may have written independently of node 0',
	'a copy that cannot be compared');

replace_running(0, 1);
check_rows(5, 'a base backup is accepted without a comparison');
$database->stop_all('immediate');

# While the last node is awaited, the original may still run alone.
new_database();
copy(0, $_) foreach 1, 2;
$database->start(0, 1);
$database->wait_for(sub { ($database->try_status(0) // return 0)->{term} },
	'node 0 to accept its data');
$database->stop('fast', 0);
unlink $database->node(0)->data_dir . '/standby.signal';
run_alone(0, insert(3));
$database->start(0, 2);
check_rows(3, 'a cluster that has never formed takes what was written alone');

done_testing();
