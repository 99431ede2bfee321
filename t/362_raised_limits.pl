# If this broke, a limit that a member has raised would pause the standbys outside the
# cluster after its promotion; or a quiet log would change what the servers do.

use strict;
use warnings;

use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($primary, $low, $witness) = set_up_cluster([qw(voter voter witness)],
	'--set=max_prepared_transactions=5');
$primary->safe_psql('postgres', 'CREATE TABLE written (n integer)');

sub restart_with
{
	my ($server, @settings) = @_;

	$server->safe_psql('postgres', "ALTER SYSTEM SET $_") foreach @settings;
	halt($server);
	start_server($server) or die 'the server does not start';
	wait_until($server, 'SELECT leader_id = 0 FROM pg_leader_status');
	return;
}

# It takes its WAL from whichever member is the primary.
my $outside = server('outside');
my $source =
	'host='
  . join(',', map { $_->host } $primary, $low)
  . ' port='
  . join(',', map { $_->port } $primary, $low)
  . ' target_session_attrs=primary';
system_or_bail(qw(pg_basebackup -N -c fast -D),
	$outside->data_dir, '-d', $primary->connstr);
mkdir $outside->data_dir . '.pg_leader';
$outside->set_standby_mode;
$outside->append_conf('postgresql.auto.conf', <<"END");
shared_preload_libraries = ''
port = @{[ $outside->port ]}
primary_conninfo = '$source'
wal_retrieve_retry_interval = 100
END
start_server($outside) or die 'the outside standby does not start';

# After the first restart, its pg_control no longer has the primary's value.
restart_with($low, 'max_prepared_transactions = 0');
restart_with($low, 'log_min_messages = panic');
my $log_length = length server_log($low);

$primary->safe_psql('postgres',
	"BEGIN; INSERT INTO written VALUES (1); PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'"
);
wait_until($low, 'SELECT count(*) = 1 FROM written');
is($low->safe_psql('postgres', 'SHOW max_prepared_transactions'),
	5, "a standby with a quiet log raises its limit, to the primary's value");

wait_until($primary,
	'SELECT rank = 0 FROM pg_leader_peers WHERE node_id = 1');
wait_until($primary,
	'SELECT pg_leader_prepare_switchover(1, check_only => true) = 1');
$primary->psql('postgres', 'SELECT pg_leader_transfer(1)');
primary_among($low)->safe_psql('postgres', 'INSERT INTO written VALUES (2)');
ok( $outside->poll_query_until(
		'postgres', 'SELECT count(*) = 2 FROM written'),
	'the outside standby follows it after its promotion');

# The level keeps its meaning.
is($low->safe_psql('postgres', 'SHOW log_min_messages'),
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
	$log_length = length server_log($low);
	$low->psql('postgres',
		"SET log_min_messages = $level; DO \$\$BEGIN $raise END\$\$");
	is(join(' ', substr(server_log($low), $log_length) =~ /said (\w+)/g),
		$logged{$level}, "what is logged at level $level");
}

# A witness does not know the database's roles, and lets libpq try the next host.
$witness->safe_psql('postgres', 'ALTER SYSTEM SET log_min_messages = panic');
$witness->reload;
wait_until($witness, "SELECT current_setting('log_min_messages') = 'panic'");
$low->safe_psql('postgres', "CREATE ROLE app LOGIN PASSWORD 'secret'");
command_ok(
	[
		qw(psql -Xc SELECT),
		'dbname=postgres user=app password=secret host=127.0.0.1,127.0.0.1 port='
		  . join(',', map { $_->port } $witness, $low)
	],
	'a witness with a quiet log passes a client on');

done_testing();
