# The measurement of free disk space, and its findings.
#
# If this broke, a disk would fill without a finding, a standby without room would count
# as ready, or the files of ordinary sessions would count against the primary's host.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Files;
use PgLeader::Http;
use PgLeader::Metrics;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

BEGIN { allow_mounts() }

my $megabyte = 1024 * 1024;
my $database = PgLeader::Cluster->new(conf => 'autovacuum = off');
my $http     = PgLeader::Http->new($database);
my $primary  = $database->start_database;
my $all      = $database->patient_connection;
my ($standby, $other) = $database->standbys($primary);

# The same path is another small file system for each server, as on separate hosts.
my @disks = map { PostgreSQL::Test::Utils::tempdir() } $database->ids;
foreach my $id ($database->ids)
{
	system_or_bail(
		qw(mount -t tmpfs -o),
		'size=20m,nr_inodes=200,mode=700',
		'none', $disks[$id]);
	symlink $disks[$id], $database->node($id)->data_dir . '/volume'
	  or die "could not create a link: $!";
}
$database->ask($primary,
	q{CREATE TABLESPACE small LOCATION '/proc/self/cwd/volume'});
my $oid = $database->value($primary,
	q{SELECT oid FROM pg_tablespace WHERE spcname = 'small'});
my $free_bytes = qq{pg_leader_disk_free_bytes{volume="tablespace_$oid"}};
my $disk       = "the disk of tablespace $oid";

# Fills the node's volume, but for so many bytes.
sub fill
{
	my ($id, $spared) = @_;
	my $filler = "$disks[$id]/filler";

	system "cat /dev/zero >>'$filler' 2>/dev/null";
	truncate $filler, (-s $filler) - $spared
	  or die "could not truncate $filler: $!";
	return;
}

sub make_room
{
	my ($id) = @_;

	unlink glob "$disks[$id]/filler*" or die "could not make room: $!";
	return;
}

sub metrics_ok
{
	my ($id, $name, %wanted) = @_;

	PgLeader::Metrics::wait_for($database, $http->address($id), %wanted);
	return pass($name);
}

#
# A standby
#
metrics_ok(
	$standby, 'a new tablespace is measured',
	$free_bytes        => 20 * $megabyte,
	pg_leader_has_note => 0);

fill($standby, $megabyte);
$database->note_ok(
	$standby,
	qr/\A$disk is short of space, with 1024 kB free: "\Q$disks[$standby]\E"\z/,
	'a finding comes before the space runs out');
$database->wait_for_heartbeats($primary, 10);
$database->note_ok($primary, qr/\A\z/, '... and the standby is still ready');

fill($standby, 0);
$database->note_ok(
	$standby,
	[ qr/$disk is full, with 0 bytes free:/, qr/only 1 of 2 needed/ ],
	'a standby without room does not count itself as ready');
$database->note_ok(
	$primary,
	[ qr/node $standby has a full disk/, qr/only 1 of 2 needed/ ],
	'... nor does the primary');
ctl_answers(
	[ 'check', '--verbose', $all ],
	1,
	qr/is not ready for a failover: it has a full disk/,
	'... nor "check"');
causes_ok(
	[ 'list', $all ],
	'disk_full',
	qr/failover/,
	'the disk is the only finding of "list"',
	qr/\n\nCRITICAL .* $disk is full/,
	'... and its first line');
metrics_ok(
	$standby, '... and its metrics say why',
	$free_bytes                            => 0,
	'pg_leader_findings{code="disk_full"}' => 1);

make_room($standby);
$database->note_ok($_, qr/\A\z/, "with room again, node $_ has no note")
  foreach $standby, $primary;

system "cd '$disks[$standby]' && touch 2>/dev/null " . join ' ',
  map { "filler$_" } 1 .. 200;
$database->note_ok(
	$standby,
	qr/$disk is full, with 0 inodes free:/,
	'inodes count too');
make_room($standby);

#
# A measurement that hangs is not taken for a good one.
#
my $measurer = $database->room_pid($other);
kill 'STOP', $measurer or die "could not stop the measurement: $!";

#
# The primary's own sessions take the room.
#
my $rows = 'SELECT repeat(n::text, 100) FROM generate_series(1, 10000) AS n';
my %statements = (
	'temporary files' =>
	  "BEGIN; DECLARE sorted CURSOR FOR $rows ORDER BY 1; FETCH sorted",
	'temporary tables' => "CREATE TEMPORARY TABLE own AS $rows",
	'unlogged tables' => "CREATE UNLOGGED TABLE own TABLESPACE small AS $rows"
);
my $refused_at;

foreach my $kind (sort keys %statements)
{
	$database->ask($primary, 'DROP TABLE IF EXISTS own');
	my $session = $database->open_session($primary,
		"SET temp_tablespaces = small; SET work_mem = '64kB'; SET temp_buffers = 100; $statements{$kind}"
	);

	fill($primary, 0);
	$refused_at = clock_gettime(CLOCK_MONOTONIC);
	$database->note_ok(
		$primary,
		qr/$disk is full, with 0 bytes free, because $kind take \d+ kB/,
		"the finding names $kind");
	last if $kind eq 'unlogged tables';

	make_room($primary);
	$session->close;
	$database->wait_for_note($primary, qr/\A\z/);
}
is_now($database->status($primary)->{takes_writes},
	'f', 'a full primary takes no writes');
metrics_ok($primary, '... also by its metrics', pg_leader_takes_writes => 0);
is($http->code($primary, '/primary'),
	200, '... but a load balancer still reaches it');
ctl_answers(
	[ 'list', $all ],
	0,
	qr/primary +read-only.*?\n\nCRITICAL [^\n]* $disk is full.*need room in the full tablespace/s,
	'"list" says so, and names the disk first');

$database->note_ok(
	$other,
	qr/the free disk space could not be measured/,
	'a measurement that hangs is reported');
kill 'CONT', $measurer;
$database->note_ok($other, qr/\A\z/, '... until it goes on');

#
# The history counts the time in which writes were refused.
#
my $refused_s = clock_gettime(CLOCK_MONOTONIC) - $refused_at;
ctl_answers([ 'switchover', $all ],
	0, qr//, 'a switchover finds the primary that takes no writes');
my $next = $database->wait_for_primary(not => $primary);
my $stopped_s =
  'SELECT extract(epoch FROM writes_stopped) FROM pg_leader_primary_changes WHERE term = pg_leader_term()';
$database->wait_for_sql($next, "SELECT ($stopped_s) IS NOT NULL");
cmp_ok($database->value($next, $stopped_s),
	'>=', $refused_s,
	'... and the history counts from before the disk was full');

$database->stop_all('immediate');
system_or_bail('umount', '--lazy', @disks);
done_testing();
