# The manual's alert queries, and its commands that prepare a cluster for its clients.
#
# If this broke, the alerts of docs/guide/monitoring.md would stay silent about a lost or
# lagging standby or a failed hook, or never end; or a node whose state directory is
# moved as docs/reference/files.md says would lose its vote.  Or the commands with which
# the guide prepares a cluster for its clients would fail.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Http;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my @alerts =
  (PgLeader::Runbook::blocks('monitoring.md', 'Alerts in SQL'))[0]{text} =~
  /^(SELECT .*?);/mg;
is(scalar(@alerts), 4, 'the page has four alerts');
my ($note, $unreachable, $lag, $hook) = @alerts;

my $database = PgLeader::Cluster->new;
$database->start_database;
$database->ask_primary('CREATE ROLE monitor IN ROLE pg_monitor');
my $primary = $database->wait_until_healthy;
my ($standby) = grep { $_ != $primary } $database->ids;

sub rows_of
{
	my ($id, $alert) = @_;

	$database->ask($id, 'SET ROLE monitor');
	my $rows = $database->ask($id, $alert);
	$database->ask($id, 'RESET ROLE');
	return @$rows;
}

sub wait_for_alert
{
	my ($id, $alert) = @_;
	return $database->wait_for(
		sub { (rows_of($id, $alert))[0] },
		"node $id to return a row for $alert")->[0];
}

sub wait_for_silence
{
	foreach my $id ($database->ids)
	{
		$database->wait_for(
			sub {
				!map { rows_of($id, $_) } @alerts;
			},
			"the alerts of node $id to end");
	}
	return;
}

wait_for_silence();

$database->stop('fast', $standby);
$database->wait_for(
	sub { wait_for_alert($primary, $note) =~ /node $standby/ },
	'the note to name the lost standby');
is(wait_for_alert($primary, $unreachable),
	$standby, 'a lost standby is unreachable');

my $moved = $database->node($standby)->basedir . '/moved';
system_or_bail('mv', $database->state_directory($standby), $moved);
$database->set($standby, state_directory => $moved);
$database->start($standby);
wait_for_silence();
unlike_now(
	$database->log_of($standby),
	qr/of node $standby is lost/,
	'a moved state directory keeps its vote');

# The hook runs when the node has started.
$database->stop('fast', $standby);
$database->set($standby, on_leader_change => 'exit 3');
$database->start($standby);
is(wait_for_alert($standby, $hook), 3, 'a failed hook is reported');
$database->wait_for_standbys($primary);

# A lower threshold spares the test 256 MB of WAL.
$lag =~ s/256 \*/1 */ or die "no threshold in $lag";
$database->ask($standby, 'SELECT pg_wal_replay_pause()');
$database->ask_primary(
	q{SELECT pg_logical_emit_message(true, 'lag', repeat('x', 1000000)) FROM generate_series(1, 4)}
);
cmp_ok(wait_for_alert($standby, $lag), '>', 2**20, 'replay lag is reported');
$database->ask($standby, 'SELECT pg_wal_replay_resume()');

#
# The commands that prepare a cluster for its clients, and those that show it
#
my @endpoints =
  map { '127.0.0.1:' . PostgreSQL::Test::Cluster::get_free_port() }
  $database->ids;

# Runs the commands that a section has for the hosts of nodes, and returns their output.
sub follow
{
	my ($page, $heading) = @_;
	my $output = '';

	$database->wait_until_healthy;
	delete local @ENV{qw(PGHOST PGPORT PGDATABASE)};
	foreach my $block (PgLeader::Runbook::blocks($page, $heading))
	{
		my ($which) = $block->{where} =~ /On (any|every) node/ or next;

		foreach my $id ($which eq 'any' ? 0 : $database->ids)
		{
			my $node = $database->node($id);
			my $commands =
			  $block->{text} =~ s/=8008/=$endpoints[$id]/r =~
			  s/^sudo pg_leaderctl/pg_leaderctl -D "\$1"/mgr =~
			  s/^sudo -iu postgres psql/psql -Xd "\$2"/mgr;

			IPC::Run::run(
				[
					'sh', '-ec', $commands, 'sh', $node->data_dir,
					$node->connstr('postgres')
				],
				'<',
				\undef,
				'>&',
				sub { $output .= $_[0] });
		}
	}
	note $output;
	return $output;
}

# The nodes are on one host, where only one of them can have the shared port.
$database->ask($_,
	"ALTER SYSTEM SET pg_leader.http_address = '$endpoints[$_]'")
  foreach 1 .. $#endpoints;
follow('clients.md', $_) foreach 'Turn on the HTTP endpoint', 'Stale reads';
foreach my $endpoint (@endpoints)
{
	ok( $database->wait_for(
			sub { PgLeader::Http::request($endpoint, '/health')->{success} },
			"an answer from $endpoint"),
		'a node has its HTTP endpoint');
}
setting_ok($database, 'pg_leader.stale_reads', 'off', 'stale reads are off');
follow('slots.md', 'Limit the WAL of slots');
setting_ok($database, 'max_slot_wal_keep_size', '50GB', 'slots have a limit');
follow('slots.md', 'Prepare the cluster');
setting_ok($database, 'wal_level', 'logical', '... and can be logical');

like(follow('troubleshooting.md', 'Find the cause'),
	qr/^ID +Name/m, 'the nodes are listed');
like(
	follow('monitoring.md', 'Check a cluster'),
	qr/^The cluster .* failover/m,
	'... and checked');
like(
	follow('monitoring.md', 'Why the primary changed'),
	qr/no primary at start/,
	'the history is shown');

$database->stop_all;
done_testing();
