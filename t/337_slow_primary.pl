# A primary that is slow, or that still commits in spite of a fault.
#
# If this broke, a backup or a checkpoint would depose a healthy primary; slowness would go
# unreported; or a primary would trade working commits for a failover that waits for replay.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Hosts;
use PgLeader::Process;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	settings   => { stall_timeout => '4s' },
	conf       => "listen_addresses = '*'\n");
my $hosts = PgLeader::Hosts->new($database);
$hosts->introduce($database);

my $primary = $database->start_database;
$database->wait_until_healthy;

# At full speed, the writer would soon stop because nobody reads its output.
$database->ask($primary,
	'ALTER TABLE written ADD CHECK (pg_sleep(0.05) IS NOT NULL)');
my $writer = PgLeader::Writer->start(
	$database,
	$database->connstr($database->ids)
	  . ' target_session_attrs=read-write connect_timeout=2',
	1,
	20);

my $term = $database->status($primary)->{term};
my @stopped;

END { kill 'CONT', @stopped; }

# The heartbeats take longer than stall_timeout.
sub stays
{
	my ($what, $pattern) = @_;

	$database->wait_for_note($primary, $pattern);
	$database->wait_for_heartbeats(($database->others($primary))[0], 50);
	$writer->wait_for_rows(1);
	is_now($database->status($primary)->{term},
		$term, "$what: that is reported, and the primary stays");
	return;
}

# The former primary is repaired only when another node has taken over.
sub gives_way
{
	my ($what, $pattern, $repair) = @_;
	my $former = $primary;

	$primary = $database->wait_for_primary(not => $former);
	$repair->($former);
	$database->wait_for_log($former,
		qr/resigns because it cannot serve clients\n.*$pattern/);
	pass("$what: another node takes over, and the log says why");
	$database->wait_until_healthy;
	$term = $database->status($primary)->{term};
	$writer->wait_for_rows(10);
	return;
}

sub stop_process
{
	my ($id, $title) = @_;

	push @stopped, $database->wait_for_process($id, $title);
	PgLeader::Process::suspend($stopped[-1]);
	return;
}

sub tablespace_link
{
	my ($id) = @_;
	return $database->node($id)->data_dir . '/pg_tblspc/99999';
}

#
# Slowness
#
$database->begin_fault($_, 'syncs_are_slow', 200)
  foreach $database->others($primary);
$database->note_ok(
	$primary,
	qr/standbys that confirm them are slow/,
	'slow disks of the standbys are reported');
$database->end_fault($_, 'syncs_are_slow')
  foreach $database->others($primary);

$database->begin_fault($primary, 'syncs_are_slow', 200);
stays(
	'its own disk is slow',
	qr/disk of its WAL takes about 200 ms.*write takes about 200 ms on the volume of/
);
$database->end_fault($primary, 'syncs_are_slow');

# Heartbeats are lost too, but never for as long as the lease lasts.
system_or_bail('nft', <<"END");
add table bridge lossy
add chain bridge lossy forward { type filter hook forward priority 0; }
add rule bridge lossy forward iifname link$primary ip protocol tcp numgen random mod 100 < 20 drop
add rule bridge lossy forward iifname link$primary ip protocol udp numgen random mod 100 < 40 drop
END
stays('its link loses packets', qr/loses or delays packets/);
system_or_bail('nft', 'delete table bridge lossy');

# Each session starts, well within pg_leader.stall_timeout.
$database->reload_with($primary, 'post_auth_delay = 1');
$database->node($primary)->safe_psql('postgres', 'SELECT 1');
stays('its sessions start slowly', qr/take a second or more to start/);
$database->reload_with($primary, 'post_auth_delay = 0');
$database->wait_until_healthy;

#
# A tablespace fails, but commits go on.  At first the standbys replay nothing.
#
my $broken = $database->broken_tablespace($primary);
my $former = $primary;
my $from   = $database->log_size($former);

stop_process($_, qr/startup/) foreach $database->others($primary);
$database->ask($primary,
	q{CREATE TABLE import AS SELECT repeat('x', 1000) FROM generate_series(1, 2000)}
);
symlink $broken, tablespace_link($primary)
  or die "could not create a link: $!";
stays('a switchover would wait for replay',
	qr/still commits.*switchover to node \S+ waits: .*has yet to replay/);
stop_process($primary, qr/failover worker/);
stays('... and its failover worker hangs',
	qr/stays the leader while node \S+ has yet to replay/);
kill 'CONT', pop @stopped;
$database->wait_for_note($primary, qr/still commits/);
kill 'CONT', splice @stopped;
gives_way(
	'the standbys have caught up',
	qr/cannot write to directory/,
	sub { unlink tablespace_link(shift) });
$database->log_ok(
	$former,
	qr/changes from "switchover" to "handed over"/,
	'... by a switchover', $from);
$database->value_is(
	$primary,
	'SELECT reason FROM pg_leader_primary_changes ORDER BY term DESC LIMIT 1',
	'primary cannot serve clients',
	'... whose cause is in the history');

# The next fault must not seem to have followed the last failover.
$database->hand_over($primary);
$primary = $database->wait_until_healthy;
$writer->wait_for_rows(10);

#
# A volume that hangs can stop the failover worker, so that no switchover is possible.
#
stop_process($primary, qr/failover worker/);
symlink $broken, tablespace_link($primary)
  or die "could not create a link: $!";
gives_way(
	'its failover worker hangs, and the standbys are ready',
	qr/cannot write to directory/,
	sub {
		unlink tablespace_link(shift);
		kill 'CONT', splice @stopped;
	});

$writer->check('after all this');

done_testing();
