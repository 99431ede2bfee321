# A standby that raises its limits when the WAL exceeds them.
#
# If this broke, a standby with lower limits than its primary would shut down when
# they are too low for the WAL.  It also notices if PostgreSQL rewords these errors.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my $low      = 2;
my $database = PgLeader::Cluster->new(conf => <<'END');
max_prepared_transactions = 5
max_locks_per_transaction = 500
END
$database->node($low)->append_conf('postgresql.conf', <<'END');
max_connections = 10
max_prepared_transactions = 0
max_locks_per_transaction = 10
END
$database->start_database;
my $primary;

sub choose_high_primary
{
	$database->wait_for(
		sub {
			$primary =
			  $database->wait_for_standbys($database->wait_for_primary);
			$database->session($low)->query('SELECT pg_leader_transfer(0)')
			  if $primary == $low;
			return $primary != $low;
		},
		'a primary with high limits');
	return;
}

sub rows_on
{
	my ($id) = @_;

	return $database->wait_for(
		sub { $database->session($id)->query('SELECT count(*) FROM written') }
		,
		"the rows of node $id")->[0][0];
}

sub check_overflow
{
	my ($about, $name, $rows, $provoke) = @_;

	choose_high_primary();
	my $from = $database->log_size($low);
	$provoke->();
	$database->wait_for_log($low, qr/WARNING:  raising $name from/, $from);
	$primary = $database->wait_for_standbys($primary);
	is(rows_on($low), $rows, "the standby has all rows after $about");
	return;
}

# With 64 subtransactions or more, a standby would stop tracking them one by one.
check_overflow(
	'too many transactions',
	'max_connections',
	4200,
	sub {
		my $node = $database->node($primary);
		my @sessions =
		  map {
			PgLeaderSession->new(host => $node->host, port => $node->port)
		  } 1 .. 70;

		foreach my $sql (
			  'BEGIN; SET LOCAL synchronous_commit = local;'
			. 'SAVEPOINT s; INSERT INTO written VALUES (1);' x 60,
			'COMMIT')
		{
			$_->query($sql) // die $_->error foreach @sessions;
		}
	});

# Once the WAL that needed it is behind, a restart ends the raised limit.
$database->ask_primary('CHECKPOINT');
$database->wait_for_standbys($primary);
cmp_ok($database->value($low, 'SHOW max_connections'),
	'>', 10, 'the standby keeps the raised limit');
my $restarts = $database->starts($low);
$database->session($low)->query('SELECT pg_leader_restart()');
$database->wait_for_restart($low, $restarts);
is($database->value($low, 'SHOW max_connections'),
	10, '... until it is asked to restart');

check_overflow(
	'too many locks',
	'max_locks_per_transaction',
	4201,
	sub {
		$database->ask_primary(<<'END');
DO $$ BEGIN
  FOR i IN 1 .. 4000 LOOP EXECUTE format('CREATE VIEW v%s AS SELECT', i); END LOOP;
  INSERT INTO written VALUES (2);
END $$
END
	});

check_overflow(
	'a prepared transaction',
	'max_prepared_transactions',
	4201,
	sub {
		$database->ask_primary(<<'END');
BEGIN;
INSERT INTO written VALUES (3);
SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 20000) AS i;
PREPARE TRANSACTION 'held'
END
	});

# After a restartpoint, the transaction is read from its file before replay begins.
$database->ask_primary('CHECKPOINT');
$database->wait_for_standbys($primary);
$database->ask($low, 'CHECKPOINT');
check_overflow(
	'a start with a prepared transaction',
	'max_prepared_transactions',
	4201,
	sub {
		$database->power_off($low);
		$database->start_without_waiting($low);
	});

# Locks that are not exclusive locks on relations are only taken at the end of recovery.
check_overflow(
	'too many locks at its promotion',
	'max_locks_per_transaction',
	4201,
	sub {
		my $starts = $database->starts($low);

		$database->wait_for(
			sub {
				$database->session($database->wait_for_primary)
				  ->query("SELECT pg_leader_transfer($low)");
				return $database->starts($low) > $starts;
			},
			'the promotion to fail');
	});

$database->ask_primary("COMMIT PREPARED 'held'");
$database->wait_for_standbys($primary);
is(rows_on($_), 4202, "node $_ has the prepared transaction's row")
  foreach $database->ids;

done_testing();
