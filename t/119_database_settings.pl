# If this broke, an operator who follows docs/configuration.md would be left with nodes
# that do not start, or do not replay.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderDatabase;
use PostgreSQL::Test::Utils;
use Test::More;

my ($reload, $restart, $password) =
  slurp_file("$FindBin::RealBin/../docs/configuration.md") =~
  /^```\n(.*?)^```$/msg;
my @names = qw(max_connections max_worker_processes max_wal_senders
  max_prepared_transactions max_locks_per_transaction);
my $reset = qr/WARNING:  unlogged tables and sequences have been reset/;

my $database = PgLeaderDatabase->new(steady => 1, conf => <<'END');
max_worker_processes = 20
max_wal_senders = 10
max_prepared_transactions = 10
END

sub run_on
{
	my ($id, $commands) = @_;
	my $node = $database->node($id);
	my $log  = $node->logfile;

	local @ENV{qw(HOME PGDATA PGHOST PGPORT)} =
	  ($node->basedir, $node->data_dir, $node->host, $node->port);
	system_or_bail('sh', '-ec', $commands =~ s/\$PGDATA\/log/$log/r);
	$node->_update_pid(1);
	return;
}

# For the last settings, if there are fewer values.
sub alter_system
{
	my ($id, @values) = @_;

	run_on($id,
		"psql -d postgres -c 'ALTER SYSTEM SET $names[-$_] = $values[-$_]'")
	  foreach 1 .. @values;
	return;
}

sub values_on
{
	my ($id, @settings) = @_;
	my $sql = 'SELECT ' . join ', ',
	  map { "current_setting('$_')" } @settings;

	return $database->wait_for(
		sub {
			my $rows = $database->session($id)->query($sql);
			return $rows && "@{$rows->[0]}";
		},
		"the settings of node $id");
}

sub all_values
{
	my (@settings) = @_;
	return [ map { values_on($_, @settings) } $database->ids ];
}

sub make_primary
{
	my ($id) = @_;

	$database->wait_for(
		sub {
			my $primary = $database->wait_for_primary;
			$database->session($primary)
			  ->query("SELECT pg_leader_transfer($id)")
			  if $primary != $id;
			return $primary == $id;
		},
		"node $id to be the primary");
	$database->wait_for_standbys($id);
	return;
}

sub write_row
{
	$database->ask_primary('INSERT INTO written VALUES (0)');
	return $database->wait_for_standbys($database->wait_for_primary);
}

# The standbys log in with a password file.
$database->start_database;
$database->ask_primary(
	"CREATE ROLE replicator SUPERUSER LOGIN PASSWORD 'choose one'");
my $primary = write_row();
foreach my $id ($database->ids)
{
	my $node = $database->node($id);
	my $file = $node->basedir . '/.pgpass';
	my $hba  = $node->data_dir . '/pg_hba.conf';
	my $old  = slurp_file($hba);

	append_to_file($file, "*:*:*:replicator:choose one\n");
	chmod 0600, $file;
	unlink $hba;
	append_to_file($hba, "host all,replication replicator all md5\n$old");
	$node->append_conf('postgresql.conf',
		"primary_conninfo = 'user=replicator passfile=$file'");
	run_on($id, $reload);
}
$database->wait_for(sub { "@{all_values('work_mem')}" eq '16MB 16MB 16MB' },
	'the reload on every node');

my ($alter_role, $edit_file) = split /\n/, $password;
run_on($database->wait_for_primary, $alter_role);
run_on($_,                          $edit_file) foreach $database->ids;

unlike(join('', map { $database->log_of($_) } $database->ids),
	$reset, 'there is no warning without unlogged tables');
$database->ask_primary('CREATE UNLOGGED TABLE scratch AS SELECT 1');

#
# Lowered node by node, the primary first
#
my $first  = write_row();
my @others = grep { $_ != $first } $database->ids;
alter_system($_, 15, 8, 5, 32) foreach $database->ids;
run_on($first, $restart);
$primary = write_row();
is_deeply(
	$database->ask_primary(
		'SELECT DISTINCT usename FROM pg_stat_replication'),
	[ ['replicator'] ],
	'the standbys log in with the new password');
$database->wait_for_log($primary, $reset, 0);
is($database->ask_primary('SELECT count(*) FROM scratch')->[0][0],
	0, 'the new primary warns that unlogged tables are empty');

# Standbys without pg_leader depend on that WAL record.
make_primary($first);
like(
	(run_command([ 'pg_controldata', $database->node($_)->data_dir ]))[0],
	qr/^max_connections setting: +50$/m,
	"the promotion has told node $_ of the lower value") foreach @others;

foreach my $id (@others)
{
	run_on($id, $restart);
	write_row();
}
is_deeply(
	all_values(@names),
	[ ('50 15 8 5 32') x 3 ],
	'all five are lowered node by node');

#
# Lowered on two nodes and raised on one, all at once
#
alter_system($_,     40,  14, 7,  0,  16) foreach @others;
alter_system($first, 200, 30, 12, 20, 128);
my @expected =
  map { $_ == $first ? '200 30 12 20 128' : '40 14 7 0 16' } $database->ids;
$database->stop_all;
$database->start($database->ids);
make_primary($first);
write_row();
is_deeply(all_values(@names), \@expected,
	'standbys follow a primary with higher values');

$database->let_diverge($first);
$database->rejoin($first);
$database->wait_for_log($first, qr/pg_rewind: Done/, 0);
is_deeply(all_values(@names), \@expected,
	'each node keeps its values through the failover and the rewind');
is( $database->ask_primary('SELECT count(*) FROM written WHERE id = 0')
	  ->[0][0],
	6, 'no commit is lost');
unlike(
	join('', map { $database->log_of($_) } $database->ids),
	qr/insufficient parameter settings|raising max_/,
	'no node has paused replay, or raised a value');

done_testing();
