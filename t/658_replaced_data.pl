# A member's data is replaced or rewound while the primary is lost, has no free connection, or cannot commit.
#
# If this broke, replacing the data of a member would cost its vote, could not be done when it
# is needed most, or would happen for a passing lack of connections.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
$database->wait_until_healthy;

# --- The primary is lost when a clone is complete, but has never run

my ($cloned, $other) = $database->standbys($primary);
my $data = $database->node($cloned)->data_dir;
$database->stop('fast', $cloned);
is( (   ctl_interrupted(
			'kill',
			'unlink tablespaces',
			qw(setup --replace-data -D),
			$data, '--secret-file=' . $database->join_file($primary)))[0],
	'killed',
	'the data of a member is replaced');
$database->ask($primary, 'INSERT INTO written VALUES (1)');
$database->power_off($primary);
$database->start($cloned);
is($database->wait_for_primary, $other, 'it keeps its vote');
is($database->value($other, 'SELECT count(*) FROM written'),
	1, 'no commit is lost');
$database->rejoin($primary);

# --- The new primary is too slow for a rewind, and then has no connection for it

my $former = $database->wait_until_healthy;
$primary = $database->let_diverge($former);
my $locker = $database->open_session($primary, 'BEGIN');
$locker->query('LOCK TABLE pg_tablespace') // die $locker->error;
$database->node($former)
  ->append_conf('postgresql.conf', 'wal_receiver_timeout = 1s');
my $from = $database->log_size($former);
$database->start_without_waiting($former);
$database->note_ok(
	$former,
	qr/rewind waits for a slow, busy or full primary: .*has not answered/,
	'a rewind waits for a slow primary');
$database->stop('immediate', $former);
$database->node($former)
  ->append_conf('postgresql.conf', 'wal_receiver_timeout = 1min');
$locker->close;
$database->wait_for_sql($primary,
	q{SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'pg_leader rejoin'}
);

# Superusers take the reserved connections too.
my @sessions;
while (my $session = eval { $database->open_session($primary, 'SELECT 1') })
{
	push @sessions, $session;
}
like($@, qr/too many clients/, 'the primary is full');
$database->start_without_waiting($former);
$database->log_ok(
	$former,
	qr/Rewinding its data took/,
	'a rewind needs none of its connections', $from);
$_->close foreach @sessions;
unlike_now(
	$database->log_of($former, $from),
	qr/takes a base backup/,
	'... and does not become a clone');
$database->stop_all('immediate');

# --- The new primary waits for a second copy

$database = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
$database->start_database;
$database->wait_until_healthy;
$database->ask(0, 'SELECT pg_leader_alter_cluster(min_copies => 2)');
$database->power_off(0);
$database->wait_for_sql(1, 'SELECT NOT pg_is_in_recovery()');
system_or_bail('rm', '-r', $database->node(0)->data_dir);
is( (   $database->try_set_up(
			0, 'setup', '--secret-file=' . $database->join_file(1)))[0],
	0,
	'setup clones a primary that cannot commit without it');
$database->ask_primary('INSERT INTO written VALUES (1)');

done_testing();
