# Sessions and settings on a standby that would hold up its promotion.
#
# If this broke, a session or a forgotten setting on a standby would keep the
# cluster without a primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Symbol;
use Test::More;
use Time::HiRes qw(time);

my ($version)      = run_command([ 'postgres', '--version' ]);
my ($major)        = $version =~ /(\d+)/;
my $has_summarizer = $major >= 17;
my $database       = PgLeader::Cluster->new(
	conf => <<'END' . ($has_summarizer ? "summarize_wal = on\n" : ''));
max_standby_streaming_delay = -1
autovacuum = off
archive_mode = on
archive_command = 'true'
END
my $primary = $database->start_database;

sub wait_for_process
{
	my ($id, $condition) = @_;

	return $database->wait_for(
		sub {
			my $rows = $database->session($id)
			  ->query("SELECT pid FROM pg_stat_activity WHERE $condition");
			return @{ $rows // [] } ? $rows->[0][0] : undef;
		},
		"a process of node $id with $condition");
}

sub fail_over
{
	my ($row, $title, $meanwhile) = @_;
	my $former = $primary;

	$database->ask_primary("INSERT INTO written VALUES ($row)");
	$database->power_off($former);
	$meanwhile->() if $meanwhile;
	$primary = $database->wait_for_primary(not => $former);
	is( scalar
		  @{ $database->ask_primary("SELECT FROM written WHERE id = $row") },
		1, $title);
	return $former;
}

# Each standby has one session for each kind of conflict, and one without any.
$database->ask_primary(
	"CREATE TABLE $_ AS SELECT generate_series(1, 10) AS id")
  foreach qw(pinned locked copied old);
$database->ask_primary('BEGIN; INSERT INTO pinned VALUES (0); ROLLBACK');
$database->ask_primary('INSERT INTO written VALUES (0)');
$primary = $database->wait_for_standbys($primary);
my (@sessions, @bystanders, @clients);
foreach my $id ($database->standbys($primary))
{
	push @sessions,
	  map { $database->open_session($id, $_) }
	  'BEGIN; DECLARE c CURSOR FOR TABLE pinned; FETCH c',
	  'BEGIN; TABLE locked',
	  'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE old';
	push @bystanders,
	  $database->open_session($id, 'BEGIN; SET LOCAL work_mem = 777');

	# Nobody reads its output.
	push @clients,
	  IPC::Run::start(
		[
			'psql',
			'-d',
			$database->node($id)->connstr('postgres'),
			'-c',
			q{COPY (SELECT repeat('x', 100000) FROM copied, generate_series(1, 1000)) TO STDOUT}
		],
		'<',
		\undef,
		'>pipe',
		Symbol::gensym(),
		'2>',
		'/dev/null');
	wait_for_process($id, q{wait_event = 'ClientWrite'});
}
$database->ask_primary($_)
  foreach 'VACUUM pinned', 'TRUNCATE locked', 'TRUNCATE copied',
  'DELETE FROM old', 'VACUUM (TRUNCATE false) old';
wait_for_process($_,
	q{backend_type = 'startup' AND wait_event IN ('BufferPin', 'BufferCleanup')}
) foreach $database->standbys($primary);
my $former =
  fail_over(1, 'sessions that hold up replay do not stop a failover');
is($_->query('SHOW work_mem')->[0][0], '777kB', '... and others are spared')
  foreach @bystanders;
$_->close foreach @sessions, @bystanders;
$_->kill_kill foreach @clients;
$primary = $database->rejoin($former);

if ($has_summarizer)
{
	# Its sleep doubles while there is no work; PostgreSQL warns after 10 s.
	my ($next) = $database->standbys($primary);
	my $pid = wait_for_process($next, q{backend_type = 'walsummarizer'});
	my ($switches, $since) = ('', time);

	$database->wait_for(
		sub {
			my ($now) =
			  slurp_file("/proc/$pid/status") =~ /^voluntary_ctxt\D+(\d+)/m;
			($switches, $since) = ($now, time) if $now ne $switches;
			return time - $since > 13;
		},
		'the WAL summarizer to sleep for long');
	my $starts = $database->starts($primary);
	$database->session($primary)->query("SELECT pg_leader_transfer($next)");
	$database->wait_for_restart($primary, $starts);
	$primary = $database->wait_for_standbys($database->wait_for_primary);
	unlike_now(
		$database->log_of($next),
		qr/still waiting for WAL summarization/,
		'a promotion does not wait for the WAL summarizer to wake up');

	my @summarizers =
	  map { wait_for_process($_, q{backend_type = 'walsummarizer'}) }
	  $database->standbys($primary);
	PgLeader::Process::suspend($_) foreach @summarizers;

	# From 19 on, PostgreSQL then waits for a reaction of each process.  A
	# summarizer that is stuck at a file reacts, but a suspended one cannot.
	my $warning  = qr/is promoted although its WAL summarizer is stuck/;
	my @standbys = $database->standbys($primary);
	$former = fail_over(
		-1,
		'... nor for one that is stuck',
		sub {
			return if $major < 19;
			$database->wait_for(
				sub {
					grep { $database->log_of($_) =~ $warning } @standbys;
				},
				'a promotion to go on without the summarizer');
			kill 'CONT', @summarizers;
		});
	$database->log_ok($primary, $warning, '... and the log says so');
	kill 'CONT', @summarizers;
	$primary = $database->rejoin($former);
}

# Settings that a reload has brought.
foreach my $id ($database->standbys($primary))
{
	$database->node($id)->append_conf('postgresql.conf', <<'END');
recovery_min_apply_delay = 1h
recovery_target_name = 'last night'
recovery_target_timeline = current
primary_slot_name = 'gone'
wal_receiver_status_interval = 0
wal_retrieve_retry_interval = 1h
fsync = off
END
	$database->reload($id);
}
my ($restarted) = $database->standbys($primary);
my $starts = $database->starts($restarted);
kill 'KILL', wait_for_process($restarted, q{backend_type = 'checkpointer'});
$database->wait_for_restart($restarted, $starts);
$database->log_ok(
	$restarted,
	qr/ignoring setting "$_" because pg_leader\.failover is on/,
	"a restart in place ignores $_")
  foreach
  qw(recovery_min_apply_delay recovery_target_name primary_slot_name fsync);
$primary = $database->wait_for_standbys($primary);
$database->ask($_, 'SELECT pg_wal_replay_pause()')
  foreach $database->standbys($primary);
fail_over(2, 'neither these settings nor a pause stop a failover');
is($database->value($primary, 'SHOW fsync'), 'on', '... and fsync stays on');

done_testing();
