# The rejoin of a node by pg_rewind or by a base backup.
#
# If this broke, a server that cannot follow its leader would wait for a human, or
# would come back without its vote, its configuration, or the rows of the others.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => <<'END_OF_CONF');
wal_keep_size = 32MB
max_wal_size = 32MB
min_wal_size = 32MB
END_OF_CONF
my $primary = $database->start_database;

# Who copies data needs a password, and may read files only where that is granted.
my $functions =
	'FUNCTION pg_ls_dir(text, boolean, boolean),'
  . ' pg_stat_file(text, boolean), pg_read_binary_file(text),'
  . ' pg_read_binary_file(text, bigint, bigint, boolean)';
$database->ask_primary(
	q{CREATE ROLE rep REPLICATION LOGIN PASSWORD 'it''s a secret'});
$database->ask_primary("GRANT EXECUTE ON $functions TO rep");
$primary = $database->wait_for_standbys($primary);
my $login = q{user=rep password=''it\\\\''s a secret''};
foreach my $id ($database->ids)
{
	my $node = $database->node($id);
	my $file = $node->data_dir . '/pg_hba.conf';
	my $all  = slurp_file($file);
	unlink $file;
	append_to_file($file,
		"host all,replication rep 127.0.0.1/32 scram-sha-256\n$all");
	$node->append_conf('postgresql.conf', "primary_conninfo = '$login'");
	$database->reload($id);
}
$database->wait_for(
	sub {
		return $database->value($database->wait_for_primary,
			q{SELECT count(*) = 2 FROM pg_stat_replication WHERE usename = 'rep'}
		) eq 't';
	},
	'both standbys to log in as that role');

# All that run have the same, and nobody has helped.  Until then its data may seem to
# be further than the primary's.
sub check_whole
{
	my ($former, $from, $how, $about) = @_;
	my $log =
	  qr/node $former can follow its leader again\n.*DETAIL:  (.*) took \d+ s\./;
	$database->wait_for_log($former, $log, $from);
	eventually
	{
		like(($database->log_of($former, $from) =~ $log)[0],
			qr/^$how$/, "$about: $how");
	};

	$database->ask_primary('INSERT INTO written VALUES (0)');
	my $present  = $database->wait_for_standbys($database->wait_for_primary);
	my %contents = map {
		$database->value($_, 'SELECT (count(*), sum(id)) FROM written') => 1
	} $database->running;
	is(scalar keys %contents, 1, '... all have the same');
	$database->wait_for(
		sub {
			my $status = $database->try_status($former);

			# The note may tell of another node that is down.
			return
				 defined $status
			  && $status->{server_state} eq 'streaming'
			  && ($status->{note} // '') !~ /this node|this server|\bit\b/;
		},
		"node $former to vote again");
	my $data = $database->node($former)->data_dir;
	is( join(' ',
			grep { -e "$data/$_" }
			map  { "pg_leader.$_" } qw(former copy rejoin)),
		'',
		'... and nothing is left behind');
	return $present;
}

#
# A former primary
#

$primary = $database->wait_until_healthy;
$database->ask($primary, q{ALTER SYSTEM SET work_mem = '7MB'});
my $data = $database->node($primary)->data_dir;
append_to_file("$data/of_its_own", 'kept');
my $former = $primary;
$database->let_diverge($former);
my $from = $database->log_size($former);
$database->start($former);
$primary =
  check_whole($former, $from, 'Rewinding its data', 'a former primary');
is($database->value($former, 'SHOW work_mem'),
	'7MB', '... with its own configuration');
is(slurp_file("$data/of_its_own"), 'kept', '... and what else is its own');

# The log of a node that had one unacknowledged commit names a directory with its WAL.
sub check_saved
{
	my ($id,   $from)    = @_;
	my ($path, $segment) = $database->log_of($id, $from) =~
	  /discards in "(.*)"\n.*saved WAL: [1-9].* in segment (\w+)/;

	ok(defined $path && -f "$path/$segment", '... its last commit is saved');
	return;
}
check_saved($former, $from);

my $backup = $database->node($former)->basedir . '/copy';
system_or_bail('pg_basebackup', '-d', $database->node($former)->connstr,
	'-D', $backup, '-c', 'fast', '--no-sync');
is(join(' ', glob "$backup/pg_leader.saved/*"),
	'', '... and is left out of base backups');

#
# The same, while it is killed again and again, and no third node is there: its
# leader cannot commit anything before it is back.
#

# What the plan says, as rejoin_steps.h numbers the steps.
sub step_of
{
	my ($id) = @_;
	my $path = $database->node($id)->data_dir . '/pg_leader.rejoin';
	my @plan = split / /, eval { slurp_file($path) } // '';
	return $plan[3] // 0;
}

$former  = $primary;
$primary = $database->let_diverge($former);
my ($third) = grep { $_ != $former && $_ != $primary } $database->ids;
$database->power_off($third);
my $node = $database->node($former);
$from = $database->log_size($former);

# Each step opens a connection, and so lasts long enough to be interrupted.  pg_ctl
# must not wait, as it might do so until the rejoin is over.
$node->append_conf('postgresql.conf',
	"primary_conninfo = '$login options=-cpost_auth_delay=1'");
system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, '-l', $node->logfile,
	'start');
foreach my $step (1, 2, 2)
{
	my $seen = $database->wait_for(
		sub {
			my $present = step_of($former);
			return $present >= $step ? $present : undef;
		},
		"step $step");
	note "killed at step $seen";

	# A restart in place rewrites the file.
	$node->{_pid} = $database->wait_for(
		sub {
			my $text =
			  eval { slurp_file($node->data_dir . '/postmaster.pid') };
			return ($text // '') =~ /\A(\d+)\n/ && $1;
		},
		'its process ID');
	$database->power_off($former);
	my $before = $database->log_size($former);
	system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, '-l',
		$node->logfile, 'start');
	$database->wait_for_log($former, qr/makes its data|starting PostgreSQL/,
		$before);
}
$database->wait_for(sub { defined $database->try_status($former) },
	"node $former to serve clients");
$node->_update_pid(1);
$database->{running}{$former} = 1;

# By a base backup, if pg_rewind itself was hit.
$primary =
  check_whole($former, $from, '(Rewinding|Replacing) .*', 'killed meanwhile');
$node->append_conf('postgresql.conf', "primary_conninfo = '$login'");
$database->reload($former);
$database->start($third);
$primary = $database->wait_for_standbys($primary);

#
# A standby that was away for too long
#

$database->stop('fast', $third);
$database->remove_wal;
$from = $database->log_size($third);
$database->start($third);
$primary = check_whole(
	$third, $from,
	'Replacing its data by a base backup',
	'a standby that lacks WAL');

#
# A former primary that was away for too long: pg_rewind would not help
#

$former = $primary;
$database->let_diverge($former);
$database->remove_wal;
$from = $database->log_size($former);
$database->start($former);
$primary = check_whole(
	$former, $from,
	'Replacing its data by a base backup',
	'a former primary that lacks WAL');

#
# A former primary, where pg_rewind may not read files
#

$database->ask_primary("REVOKE EXECUTE ON $functions FROM rep");
$former = $primary;
$database->let_diverge($former);
$from = $database->log_size($former);
$database->start($former);
$primary = check_whole(
	$former, $from,
	'Replacing its data by a base backup',
	'no right to read files');
check_saved($former, $from);

done_testing();
