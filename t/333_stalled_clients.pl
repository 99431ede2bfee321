# Clients of a standby that have stopped reading, or stopped within their login.
#
# If this broke, a dump into a full pipe would keep the cluster without a
# primary, or be ended although it holds up nothing, or because another does.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Stalled;
use Test::More;

my $database = PgLeader::Cluster->new(conf => <<'END');
max_standby_streaming_delay = -1
authentication_timeout = 10min
END
my $primary = $database->start_database;

sub fail_over
{
	my ($title) = @_;
	my $former = $primary;

	$database->commit_row;
	$database->power_off($former);
	$primary = $database->wait_for_primary(not => $former);
	is_now($database->value($primary, 'SELECT count(*) FROM written'),
		$database->committed_rows, $title);
	$primary = $database->wait_for_standbys($primary);
	return $former;
}

sub count_readers
{
	my ($id) = @_;

	return $database->value($id,
		q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'ClientWrite'}
	);
}

# Before version 19, a promotion waits for no other process.

my @clients =
  map { stall_reader($database, $_) } $database->standbys($primary);
my $former = fail_over('readers that have stalled do not stop a failover');
foreach my $id ($database->running)
{
	is_now(count_readers($id), 1, "... and that of node $id is spared")
	  if $id != $primary
	  || $database->value($id, 'SHOW server_version_num') < 190000;
}
close $_ foreach @clients;
$primary = $database->rejoin($former);
$database->wait_until_healthy;

# In all versions, the replay of DROP DATABASE waits for each process.

$database->ask_primary('CREATE DATABASE brief');
$primary = $database->wait_for_standbys($primary);
my @standbys = $database->standbys($primary);
my @bystanders =
  map { $database->open_session($_, 'BEGIN; SET LOCAL work_mem = 777') }
  @standbys;
@clients =
  map { (stall_reader($database, $_), stall_login($database, $_)) } @standbys;
my %slow = map { $_ => stall_reader($database, $_, 'slow') } @standbys;
$database->ask_primary('DROP DATABASE brief');

foreach my $id (@standbys)
{
	$database->wait_for_log($id,
		qr/still waiting for backend .* to accept ProcSignalBarrier/);
	is_now(count_readers($id), 2,
		"readers may hold up replay on node $id while there is a primary");

	# One dump begins too late to hold up anything.  The other reads too little for the kernel to
	# wake its session.  The reload wakes the stalled session, which does not help that.
	push @clients, stall_reader($database, $id, 'late');
	$database->reload($id);
	$slow{$id}->sysread(my $rows, 40_000);
}
fail_over('... but neither they nor a login stop a failover');
$database->log_ok(
	$primary,
	qr/terminating sessions that hold up recovery while they wait for their clients/,
	'... the log says why they are ended');
is($_->query('SHOW work_mem')->[0][0], '777kB', '... and others are spared')
  foreach @bystanders;
foreach my $id (@standbys)
{
	next
	  if $id == $primary
	  && $database->value($id, 'SHOW server_version_num') >= 190000;
	is_now(
		$database->value(
			$id,
			q{SELECT string_agg(application_name, ' ' ORDER BY application_name)
			  FROM pg_stat_activity WHERE query ~ '^COPY'}
		),
		'late slow',
		"... as are the dumps on node $id that need not hold up replay");
}

done_testing();
