# A raised limit after a promotion, and servers with log_min_messages = panic.
#
# If this broke, a limit that a member has raised would pause the standbys outside the
# cluster after its promotion; or a quiet log would change what the servers do.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	roles => [qw(voter voter witness)],
	conf  => 'max_prepared_transactions = 5');
my ($primary, $low, $witness) = $database->ids;
$database->start_database;

sub restart_with
{
	my ($id, @settings) = @_;

	$database->node($id)->safe_psql('postgres', "ALTER SYSTEM SET $_")
	  foreach @settings;
	$database->stop('immediate', $id);
	$database->start($id);
	$database->wait_for_sql($id,
		'SELECT leader_id = 0 FROM pg_leader_status');
	return;
}

# It takes its WAL from whichever member is the primary.
my $outside = PostgreSQL::Test::Cluster->new('outside');
my $source =
	'host='
  . join(',', map { $database->node($_)->host } $primary, $low)
  . ' port='
  . join(',', map { $database->node($_)->port } $primary, $low)
  . ' target_session_attrs=primary';
system_or_bail(qw(pg_basebackup -N -c fast -D),
	$outside->data_dir, '-d', $database->node($primary)->connstr);
$outside->set_standby_mode;
$outside->append_conf('postgresql.auto.conf', <<"END");
shared_preload_libraries = ''
port = @{[ $outside->port ]}
primary_conninfo = '$source'
wal_retrieve_retry_interval = 100
END
$outside->start;

# After the first restart, its pg_control no longer has the primary's value.
restart_with($low, 'max_prepared_transactions = 0');
restart_with($low, 'log_min_messages = panic');
my $log_length = $database->log_size($low);

$database->node($primary)->safe_psql('postgres',
	"BEGIN; INSERT INTO written VALUES (1); PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'"
);
$database->wait_for_sql($low, 'SELECT count(*) = 1 FROM written');
is( $database->node($low)
	  ->safe_psql('postgres', 'SHOW max_prepared_transactions'),
	5,
	"a standby with a quiet log raises its limit, to the primary's value");

$database->wait_for_sql($primary,
	'SELECT rank = 0 FROM pg_leader_peers WHERE node_id = 1');
$database->wait_for_sql($primary,
	'SELECT pg_leader_prepare_switchover(1, check_only => true) = 1');
$database->node($primary)->psql('postgres', 'SELECT pg_leader_transfer(1)');
$database->wait_for_sql($low, 'SELECT takes_writes FROM pg_leader_status');
$database->node($low)
  ->safe_psql('postgres', 'INSERT INTO written VALUES (2)');
ok( $outside->poll_query_until(
		'postgres', 'SELECT count(*) = 2 FROM written'),
	'the outside standby follows it after its promotion');

# The level keeps its meaning.
is($database->node($low)->safe_psql('postgres', 'SHOW log_min_messages'),
	'panic', 'the setting shows its value');
my $raise = join '',
  map { "RAISE $_ USING MESSAGE = 'said ' || '$_';" }
  qw(WARNING LOG EXCEPTION);
my %logged = (
	panic   => '',
	log     => 'LOG',
	error   => 'LOG EXCEPTION',
	warning => 'WARNING LOG EXCEPTION');
foreach my $level (sort keys %logged)
{
	$log_length = $database->log_size($low);
	$database->node($low)
	  ->psql('postgres',
		"SET log_min_messages = $level; DO \$\$BEGIN $raise END\$\$");
	eventually
	{
		is( join(' ', $database->log_of($low, $log_length) =~ /said (\w+)/g),
			$logged{$level},
			"what is logged at level $level");
	};
}

# A witness does not know the database's roles, and lets libpq try the next host.
$database->node($witness)
  ->safe_psql('postgres', 'ALTER SYSTEM SET log_min_messages = panic');
$database->node($witness)->reload;
$database->wait_for_sql($witness,
	"SELECT current_setting('log_min_messages') = 'panic'");
$database->node($low)
  ->safe_psql('postgres', "CREATE ROLE app LOGIN PASSWORD 'secret'");
command_ok(
	[
		qw(psql -Xc SELECT),
		'dbname=postgres user=app password=secret host=127.0.0.1,127.0.0.1 port='
		  . join(',', map { $database->node($_)->port } $witness, $low)
	],
	'a witness with a quiet log passes a client on');

done_testing();
