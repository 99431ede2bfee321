# The metrics at /metrics of a primary, a standby, a witness and a node without failover.
#
# If this broke, /metrics would tell other values than the views, or than the manual
# lists; or a witness, or a cluster without failover, would look sick.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use PgLeader::Cluster;
use PgLeader::Metrics;
use PostgreSQL::Test::Utils;
use Test::More;

PgLeader::Metrics::require_prometheus();

my @addresses =
  map { '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port() } 0 .. 3;
my $cluster = PgLeader::Cluster->new(
	roles         => [qw(voter voter witness)],
	conf          => "archive_mode = on\narchive_command = 'true'\n",
	node_settings =>
	  { map { $_ => { http_address => $addresses[$_] } } 0 .. 2 });
my $witness = 2;
my $primary = $cluster->start_database;
my $standby = 1 - $primary;

my %seen;

sub check_metrics
{
	my ($id, $name, %wanted) = @_;
	my $series =
	  PgLeader::Metrics::wait_for($cluster, $addresses[$id], %wanted);

	$seen{s/\{.*//r} = 1 foreach keys %$series;
	pass($name);
	return $series;
}

#
# Two servers and a witness
#
$cluster->ask_primary($_)
  foreach q{SELECT pg_create_physical_replication_slot('unused')},
  'INSERT INTO written VALUES (1)';
my $term = $cluster->status($primary)->{term};
my ($before, $started) = @{
	$cluster->ask($primary,
		q{SELECT pg_current_wal_flush_lsn() - '0/0', extract(epoch FROM pg_postmaster_start_time())}
	)->[0]
};
my $series = check_metrics(
	$primary, 'a primary',
	pg_leader_is_leader                            => 1,
	pg_leader_takes_writes                         => 1,
	'pg_leader_server_state{state="primary"}'      => 1,
	'pg_leader_server_state{state="streaming"}'    => 0,
	'pg_leader_slot_wal_kept_bytes{slot="unused"}' => 0,
	pg_leader_term                                 => $term,
	pg_leader_has_note                             => 0,
	pg_leader_copies                               => 2,
	pg_leader_wanted_copies                        => 2,
	pg_leader_ready_standbys                       => 1,
	pg_leader_needed_standbys                      => 1,
	pg_leader_replay_lag_bytes                     => undef,
	pg_leader_archive_backlog_bytes                => 0,
	pg_leader_elections_won_total                  =>
	  $cluster->counters($primary)->{elections_won},
	patroni_primary                 => 1,
	patroni_replica                 => 0,
	patroni_postgres_timeline       => $term,
	patroni_postgres_server_version =>
	  $cluster->value($primary, 'SHOW server_version_num'));
cmp_ok($series->{patroni_xlog_location},
	'>=', $before, '... has its position');
cmp_ok(abs($series->{patroni_postmaster_start_time} - $started),
	'<', 0.001, '... and the time of its start');

$cluster->ask_primary("SELECT pg_leader_rename_node($_, 'host$_')")
  foreach $cluster->ids;
check_metrics(
	$_,
	"node $_ tells its name",
	qq(pg_leader_node_info{node="host$_"}) => 1) foreach $cluster->ids;

check_metrics(
	$standby, 'a standby',
	pg_leader_is_leader             => 0,
	pg_leader_has_leader            => 1,
	pg_leader_takes_writes          => 0,
	pg_leader_replay_lag_bytes      => 0,
	pg_leader_replay_lag_seconds    => 0,
	pg_leader_ready_standbys        => undef,
	pg_leader_archive_backlog_bytes => undef,
	patroni_replica                 => 1,
	patroni_sync_standby            => 1,
	patroni_postgres_streaming      => 1,
	patroni_xlog_location           => 0);
check_metrics(
	$witness, 'a witness has no series of a database',
	pg_leader_has_leader      => 1,
	pg_leader_has_note        => 0,
	pg_leader_term            => $term,
	pg_leader_takes_writes    => undef,
	pg_leader_wal_kept_bytes  => undef,
	patroni_postgres_running  => 1,
	patroni_primary           => 0,
	patroni_replica           => 0,
	patroni_cluster_unlocked  => 0,
	patroni_failover_priority => 0,
	patroni_xlog_location     => 0);
PgLeader::Metrics::check_format($addresses[$witness], 'a witness');

#
# The primary diverges.  Its successor keeps one copy, and WAL for its return.
#
$cluster->let_diverge($primary);
($primary, $standby) = ($standby, $primary);
$cluster->ask_primary(
	q{SELECT pg_logical_emit_message(true, 'kept', repeat('x', 1000000))});
check_metrics(
	$primary, 'with a server lost, there is one copy',
	pg_leader_copies                                        => 1,
	pg_leader_wanted_copies                                 => 2,
	pg_leader_ready_standbys                                => 0,
	pg_leader_has_note                                      => 1,
	'pg_leader_findings{code="one_copy"}'                   => 1,
	'pg_leader_findings{code="paused"}'                     => 0,
	qq(pg_leader_peer_reachable{peer="pg_leader_$standby"}) => 0,
	qq(pg_leader_peer_reachable{peer="pg_leader_$witness"}) => 1);
$cluster->wait_for(
	sub {
		PgLeader::Metrics::scrape($addresses[$primary])
		  ->{pg_leader_wal_kept_bytes} > 1000000;
	},
	'WAL to be kept');

my @rewound = (
	'pg_leader_server_state{state="streaming"}' => 1,
	'pg_leader_rejoins_total{method="rewind"}'  => 1,
	'pg_leader_rejoins_total{method="clone"}'   => 0);
$cluster->start_without_waiting($standby);
check_metrics($standby, 'the rewind is counted', @rewound);
$cluster->stop('immediate', $standby);
$cluster->start($standby);
check_metrics($standby, '... also after the next start', @rewound);
$cluster->stop_all('immediate');

#
# Election only
#
$cluster = PgLeader::Cluster->new(
	failover => 0,
	nodes    => 1,
	settings => { http_address => $addresses[3] });
$cluster->start_all;
$cluster->wait_for_leader;
my $socket = IO::Socket::INET->new(
	Proto    => 'udp',
	PeerAddr => '127.0.0.1:' . $cluster->udp_port(0)) or die "no socket: $!";
$socket->send('too short');
check_metrics(
	3, 'without failover there are only the series of elections',
	pg_leader_is_leader                                  => 1,
	pg_leader_has_note                                   => 0,
	pg_leader_takes_writes                               => undef,
	pg_leader_copies                                     => undef,
	patroni_primary                                      => undef,
	'pg_leader_datagrams_dropped_total{reason="length"}' => 1);
PgLeader::Metrics::check_format($addresses[3], 'such a node');
$cluster->stop_all;

my $table = slurp_file("$FindBin::RealBin/../docs/reference/http.md");
$table =~ s/\A.*^## Metrics\n//ms or die 'the page has no metrics';
is( join("\n", sort map { /`(pg_leader_\w+)/g } $table =~ /^\|(.*?)\|/mg),
	join("\n", sort grep { /^pg_leader_/ } keys %seen),
	'the manual lists the metrics');

done_testing();
