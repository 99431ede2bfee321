# The shipped configuration and alert rules for Prometheus, and the queries of the dashboard.
#
# If this broke, the shipped alert rules would stay silent about a real fault, or never
# end.  A real Prometheus scrapes three nodes with the files of config/.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Archive;
use PgLeader::Cluster;
use PgLeader::Http;
use PgLeader::Metrics;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

PgLeader::Metrics::require_prometheus();

my $config  = "$FindBin::RealBin/../config";
my $scratch = PostgreSQL::Test::Utils::tempdir();
my $rules   = slurp_file("$config/prometheus_alerts.yml");
my @alerts  = sort $rules =~ /- alert: PgLeader(\w+)/g;

is( PgLeader::Metrics::promtool(
		'',      'test',
		'rules', "$FindBin::RealBin/programs/prometheus_alerts_test.yml"),
	'',
	'the rules fire when they should, and only then');
my %listed = slurp_file("$FindBin::RealBin/../docs/guide/monitoring.md") =~
  /^\| \[`PgLeader(\w+)`\]\((.*?)\)/mg;
s{^#}{monitoring.md#} foreach values %listed;
is_deeply([ sort keys %listed ], \@alerts, 'the manual lists the alerts');
is_deeply(
	{ $rules =~ m{- alert: PgLeader(\w+).*?manual: docs/guide/(\S+)}sg },
	\%listed, '... with the pages that the rules name');

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => "wal_keep_size = 0\nautovacuum = off\n");
my $archive = PgLeader::Archive->new($database);
my $http    = PgLeader::Http->new($database);

#
# The manual's commands install the files.  Only addresses, times and sizes differ here.
#
my ($install) = PgLeader::Runbook::blocks('monitoring.md', 'Prometheus');
$install = $install->{text} =~ s/^sudo //mgr;
$install =~ s{/usr/share/pg_leader/config}{$config}g;
$install =~ s{/etc/prometheus}{$scratch}g;
ok(run_log([ 'bash', '-ec', $install ]), "the manual's commands work");

sub adapt
{
	my ($name, $change) = @_;
	local $_ = slurp_file("$scratch/$name");

	$change->() or die "$name has another form";
	unlink "$scratch/$name";
	append_to_file("$scratch/$name", $_);
	return;
}
adapt(
	'prometheus.yml',
	sub {
		s/db(\d):8008/$http->address($1)/ge
		  && s/scrape_interval: 5s/scrape_interval: 500ms/
		  && s/evaluation_interval: 5s/evaluation_interval: 200ms/;
	});
adapt(
	'prometheus_alerts.yml',
	sub {
			 s/^ *for: .*\n//mg
		  && s/> \d+( \* 1024)+/> 1024 * 1024/g
		  && s/(\w+_lag_seconds) \+ 5/(3600 - $1)/
		  && s/> 300/> 1/
		  && s/< 100e6/< 2 ^ 31 - 3e6 - 5000/;
	});

my $address    = '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port();
my $prometheus = IPC::Run::start(
	[
		qw(setpriv --pdeathsig KILL prometheus),
		"--config.file=$scratch/prometheus.yml",
		"--storage.tsdb.path=$scratch/data",
		"--web.listen-address=$address"
	],
	'<',
	'/dev/null',
	'>&',
	($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
	  . '_prometheus.log');

# The "data" of an answer; empty while Prometheus starts.
sub ask
{
	my $response = PgLeader::Http::request($address, "/api/v1/$_[0]");

	return $response->{success}
	  ? decode_json($response->{content})->{data}
	  : {};
}

sub escape
{
	return $_[0] =~ s/(\W)/sprintf '%%%02X', ord $1/ger;
}

sub wait_for_value
{
	my ($query, $value) = @_;
	my $escaped = escape($query);

	$database->wait_for(
		sub {
			(ask("query?query=$escaped")->{result}[0]{value}[1] // '') eq
			  $value;
		},
		"$query to be $value");
	return;
}

# The labels of those that fire, by name.
sub firing
{
	return { map { $_->{labels}{alertname} =~ s/^PgLeader//r => $_->{labels} }
		  @{ ask('alerts')->{alerts} // [] } };
}

my %has_fired;

sub check_alert
{
	my ($name, $about, %labels) = @_;

	$labels{cluster} = 'main';
	$database->wait_for(
		sub {
			my $found = firing()->{$name} // return 0;
			return !grep { $found->{$_} ne $labels{$_} } keys %labels;
		},
		"the alert $name");
	pass("$name fires $about");
	$has_fired{$name} = 1;
	return;
}

sub check_silence
{
	my ($about) = @_;

	wait_for_value('sum(up)',                       3);
	wait_for_value('sum(pg_leader_ready_standbys)', 2);
	$database->wait_for(sub { !%{ firing() } }, 'all alerts to end');
	pass("no alert fires $about");
	return;
}

sub wait_for_metrics
{
	my ($id, %wanted) = @_;
	return PgLeader::Metrics::wait_for($database, $http->address($id),
		%wanted);
}

#
# A healthy cluster
#
$database->start_database;
my $primary = $database->wait_until_healthy;
my ($standby) = grep { $_ != $primary } $database->ids;

check_silence('in a healthy cluster');
wait_for_value(
	'count(max by (scope) (patroni_primary) == 1 and max by (scope) (patroni_standby_leader) == 0)',
	1);
wait_for_value('count(count by (name) (patroni_postgres_streaming == 1))', 2);
pass("queries for Patroni's series find the primary and its standbys");

my $dashboard = decode_json(slurp_file("$config/grafana_dashboard.json"));
my @targets   = map { @{ $_->{targets} } } @{ $dashboard->{panels} };
my $began     = time;

$_->{expr} =~ s/\$cluster/main/g foreach @targets;
$database->ask_primary("SELECT pg_leader_rename_node($primary, 'anna')");
wait_for_value(
	qq{$targets[0]{expr} and on (node) pg_leader_node_info{node="anna"}}, 2);
wait_for_value("count($targets[0]{expr} == 1)", 2);
pass('the dashboard shows the primary by its name, and two standbys');

my $series = wait_for_metrics($primary);
is( join(' ',
		grep { !exists $series->{qq(pg_leader_server_state{state="$_"})} }
		map  { split /\|/ } $rules =~ /state=~"(.*?)"/g),
	'',
	'the states that the rules name exist');

# The estimate depends on the machine, so in the adapted rule this leaves it no time at all.
$database->reload($_, max_replay_lag => '1h') foreach $database->ids;
check_alert('FailoverSlow', 'if the estimate is above its threshold');
$database->reload($_, max_replay_lag => 0) foreach $database->ids;

#
# WAL that is not replayed, not archived, and not read from a slot
#
$archive->begin_outage;
$database->ask($standby, 'SELECT pg_wal_replay_pause()');
$database->ask_primary($_)
  foreach q{SELECT pg_create_physical_replication_slot('forgotten', true)},
  q{SELECT pg_logical_emit_message(true, 'lag', repeat('x', 1000000)) FROM generate_series(1, 4)};
check_alert(
	'ReplayLag',
	'if replay is paused',
	instance => $http->address($standby));
check_alert('SlotKeepsWal', 'for an unused slot', slot => 'forgotten');
check_alert('ArchiveStuck', 'if archive_command fails');
cmp_ok(
	wait_for_metrics($primary)->{pg_leader_archive_backlog_bytes},
	'>=',
	3 * 2**20,
	'... and the backlog has that WAL');
cmp_ok(
	wait_for_metrics($standby, patroni_xlog_paused => 1)
	  ->{pg_leader_replay_lag_seconds},
	'>', 0, 'the lag has a duration too');
PgLeader::Metrics::check_format($http->address($primary), 'a primary');
PgLeader::Metrics::check_format($http->address($standby), 'a standby');

$database->ask($standby, 'SELECT pg_wal_replay_resume()');
$database->ask_primary(q{SELECT pg_drop_replication_slot('forgotten')});
$archive->end_outage;
check_silence('when these faults are over');

#
# A volume fills.  Another process mounts it, because the capabilities for that would let
# the servers read any file.
#
{
	my $point  = PostgreSQL::Test::Utils::tempdir();
	my $link   = $database->node($standby)->data_dir . '/pg_tblspc/99999';
	my %labels = (instance => $http->address($standby));
	my ($input, $pid) = ('', '');
	my $mounter = IPC::Run::start(
		[
			qw(unshare --user --map-root-user --mount sh -ec),
			'mount -t tmpfs -o size=1000k none "$0"; echo $$; cat',
			$point
		],
		\$input,
		\$pid);

	$mounter->pump until $pid =~ s/\n//;
	my $disk = "/proc/$pid/root$point";
	symlink $disk, $link or die "could not create \"$link\": $!";
	append_to_file("$disk/filler", 'x' x (940 * 1024));
	check_alert('DiskSpaceLow', 'if little space is left', %labels);
	append_to_file("$disk/filler", 'x' x (52 * 1024));
	check_alert('DiskFull', 'if next to none is', %labels);
	unlink $link or die "could not remove \"$link\": $!";
	$mounter->finish;
	check_silence('when the volume is gone');
}

#
# A standby is lost, and then cannot be cloned.
#
$database->stop('fast', $standby);
check_alert(
	'NodeDown',
	'for a lost standby',
	instance => $http->address($standby));
check_alert($_, 'too') foreach 'RedundancyLost', 'Note';

$database->remove_wal;
my $unreadable = $database->node($primary)->data_dir . '/unreadable';
append_to_file($unreadable, '');
chmod 0, $unreadable;
$database->start_without_waiting($standby);
wait_for_value('count(increase(pg_leader_rejoin_failures_total[10m]) > 0)',
	1);
check_alert(
	'RejoinFailing',
	'if a clone fails',
	instance => $http->address($standby));

# The next base backup waits for its checkpoint.
my $checkpointer = $database->value($primary,
	q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'});
PgLeader::Process::suspend($checkpointer);
unlink $unreadable;
$database->wait_for(
	sub {
		$database->value($primary,
			q{SELECT count(*) FROM pg_stat_progress_basebackup WHERE phase ~ 'checkpoint'}
		);
	},
	'the next attempt');
$series = wait_for_metrics(
	$standby,
	'pg_leader_server_state{state="cloning"}' => 1,
	patroni_postgres_state                    => 4,
	patroni_postgres_running                  => 0);
cmp_ok($series->{pg_leader_rejoin_failures_total},
	'>=', 1, 'a node answers during a clone, and remembers the failure');
PgLeader::Metrics::check_format($http->address($standby),
	'a node that clones');
kill 'CONT', $checkpointer;

wait_for_metrics($standby, 'pg_leader_rejoins_total{method="clone"}' => 1);
check_silence('once the clone has worked');

$database->ask_primary(
	'DO $$BEGIN FOR n IN 1..5000 LOOP PERFORM pg_current_xact_id(); ROLLBACK; END LOOP; END$$'
);
check_alert('Wraparound', 'if too many IDs are used', kind => 'transaction');

#
# Each query of the dashboard has had data by now, with the labels of its legend.
#
foreach my $target (@targets)
{
	my $query = escape($target->{expr});
	my $found = ask(
		"query_range?query=$query&start=$began&end=@{[ time + 1 ]}&step=0.5")
	  ->{result} // [];
	my @labels = $target->{legendFormat} =~ /\{\{(\w+)\}\}/g;

	ok(@$found && !grep({ !defined $found->[0]{metric}{$_} } @labels),
		"there is data for $target->{expr}");
}
my ($metric, $label) = $dashboard->{templating}{list}[1]{query} =~
  /^label_values\((\w+), (\w+)\)$/;
is_deeply(ask("label/$label/values?match%5B%5D=$metric"),
	['main'], 'the dashboard offers the cluster');

#
# Another primary, and then a second one, of a cluster that was made by mistake
#
$database->make_primary($standby);
$primary = $standby;
check_alert('PrimaryChanged', 'after a switchover');

my $stray =
  PgLeader::Cluster->new(nodes => 1, prefix => 'stray', wal_segment_mb => 1);
my $stray_http = PgLeader::Http->new($stray);

$stray->start_database;
adapt('prometheus.yml',
	sub { s/targets: \[/$&'@{[ $stray_http->address(0) ]}', / });
$prometheus->signal('HUP');
wait_for_value('sum(up)', 4);
check_alert('TwoPrimaries', 'if two servers accept writes');
$stray->stop_all('immediate');

#
# A crash loop
#
foreach (1 .. 5)
{
	my $starts = $database->starts($database->wait_until_healthy);

	kill 'KILL', $database->wait_for_process($primary, qr/checkpointer/);
	$database->wait_for_restart($primary, $starts);
	$primary = $database->wait_until_healthy;
}
check_alert('CrashLoop', 'after five crashes', severity => 'warning');

#
# A recovered cluster, which t/836 makes by the command
#
$database->stop_all('immediate');
append_to_file($database->node($_)->data_dir . '/pg_leader.unpublished',
	"1\n")
  foreach $database->ids;
$database->start_all;
$primary = $database->wait_for_primary;
check_alert('Unpublished', 'for a cluster with the mark');

#
# No primary
#
$database->stop('immediate', grep { $_ != $primary } $database->ids);
wait_for_value('sum(pg_leader_takes_writes)', 0);
check_alert('NoPrimary', 'without a majority');
$database->stop('immediate', $primary);
wait_for_value('count(absent(pg_leader_is_leader))', 1);
check_alert('NoPrimary', 'if no node answers');

is_deeply([ sort keys %has_fired ], \@alerts, 'each alert was tried');
$prometheus->kill_kill;
done_testing();
