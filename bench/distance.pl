# distance.pl ROUNDS: with pg_leader.max_unconfirmed_wal, are a loader and a subscription as fast as on a plain server?
#
# Two clusters of three servers share three hosts (PgLeader::Hosts), and take turns.  A round trip between
# the primaries and their standbys takes 20 ms.  One cluster is plain PostgreSQL with synchronous standbys.
# The loader inserts single rows with synchronous_commit off.  The subscription applies a backlog of such
# transactions.  It fails if the median ratio of either is below 0.8.

use strict;
use warnings;

# PgLeader::Hosts runs this program again, without its arguments.
BEGIN { $ENV{DISTANCE_ROUNDS} //= $ARGV[0]; }

use PgLeader::Hosts;

use PgLeaderBench qw(median report);
use PgLeader::Cluster;
use PgLeader::Runbook::Link;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

use constant ROUND_TRIP_S => 0.02;
use constant ROWS         => 30_000;
use constant LEAST_RATIO  => 0.8;

my $conf = <<'END';
listen_addresses = '*'
log_statement = none
fsync = on
shared_buffers = 128MB
max_wal_size = 1GB
wal_level = replica
wal_log_hints = on
wal_retrieve_retry_interval = 100ms
END

my $database = PgLeader::Cluster->new(
	steady   => 0,
	settings => { PgLeaderBench::default_timings() },
	conf     => $conf);
PgLeader::Hosts->new($database)->introduce($database);
my $first = $database->start_database;
$database->hand_over($first, 0) if $first != 0;

# Starts a server without pg_leader on a host, as a standby if it is given a primary.
sub start_plain
{
	my ($name, $host, $settings, $primary) = @_;
	my $node = PostgreSQL::Test::Cluster->new($name);

	append_to_file($node->basedir . '/host', "host$host\n");
	if ($primary)
	{
		$node->init_from_backup($primary, 'base');
		$node->set_standby_mode;
	}
	else
	{
		$node->init(allows_streaming => 1, extra => ['--data-checksums']);
		$node->append_conf('pg_hba.conf',
			'host replication all samenet trust');
	}
	$node->append_conf('postgresql.conf', $conf . $settings);
	$node->start;
	return $node;
}

my $publisher =
  start_plain('publisher', 0, "wal_level = logical\nfsync = off");
my $plain = start_plain('plain', 0,
	"synchronous_standby_names = 'ANY 1 (*)'\nwal_keep_size = 1GB");
$plain->backup('base');
start_plain("standby$_", $_,
	"primary_conninfo = 'host=10.9.0.10 port=" . $plain->port . "'", $plain)
  foreach 1, 2;

my %primaries = (own => $database->node(0), plain => $plain);
$primaries{own}->safe_psql('postgres',
	"ALTER ROLE CURRENT_USER SET pg_leader.max_unconfirmed_wal = '1MB'");
foreach my $name (keys %primaries)
{
	my $source = $publisher->connstr('postgres') =~ s/'/''/gr;

	$publisher->safe_psql('postgres',
		"CREATE TABLE $name (id int); CREATE PUBLICATION $name FOR TABLE $name"
	);
	$primaries{$name}->safe_psql('postgres', <<"END");
CREATE TABLE $name (id int, at timestamptz DEFAULT clock_timestamp());
CREATE SUBSCRIPTION $name CONNECTION '$source' PUBLICATION $name WITH (copy_data = false, enabled = false);
END
}
PgLeader::Runbook::Link::start(ROUND_TRIP_S, 1, 2);

sub load
{
	my ($node, $table) = @_;
	my $script = PostgreSQL::Test::Utils::tempdir() . '/insert.sql';

	local $ENV{PGOPTIONS} = '-c synchronous_commit=off';
	append_to_file($script, "INSERT INTO $table VALUES (1)");
	PgLeaderBench::run_or_die(qw(pgbench -n -M prepared -t),
		ROWS, '-f', $script, $node->connstr('postgres'));
	return;
}

my %workloads = (
	loader       => sub { load($primaries{ $_[0] }, $_[0]) },
	subscription => sub {
		my ($name) = @_;
		my $node = $primaries{$name};

		load($publisher, $name);
		$node->safe_psql('postgres', "ALTER SUBSCRIPTION $name ENABLE");
		$node->poll_query_until('postgres',
			"SELECT count(*) = ${\ ROWS} FROM $name")
		  or die "the subscription has not caught up\n";
		$node->safe_psql('postgres', "ALTER SUBSCRIPTION $name DISABLE");
		$node->poll_query_until('postgres',
			'SELECT pid IS NULL FROM pg_stat_subscription')
		  or die "the subscription has not stopped\n";
	});

# Returns transactions a second, by the times at which the rows have arrived.
sub measure
{
	my ($workload, $name) = @_;

	$primaries{$name}->safe_psql('postgres', "TRUNCATE $name");
	$workloads{$workload}->($name);
	return $primaries{$name}->safe_psql('postgres',
		"SELECT count(*) / extract(epoch FROM max(at) - min(at)) FROM $name");
}

foreach my $workload (sort keys %workloads)
{
	my %rates;

	# Neither is always the first, in case a machine gets slower by and by.
	foreach my $round (1 .. $ENV{DISTANCE_ROUNDS})
	{
		push @{ $rates{$_} }, measure($workload, $_)
		  foreach $round % 2 ? qw(own plain) : qw(plain own);
	}

	my $ratio = median(map { $rates{own}[$_] / $rates{plain}[$_] }
		  0 .. $#{ $rates{own} });
	PgLeaderBench::compare(
		"$workload, per second",
		pg_leader          => $rates{own},
		'plain PostgreSQL' => $rates{plain});
	report sprintf 'median of the ratios     %.2f', $ratio;
	cmp_ok($ratio, '>=', LEAST_RATIO, "the $workload keeps up");
}
$database->stop_all('immediate');
done_testing();
