# A primary that is to give way, and a bulk load that keeps a standby behind.
#
# If this broke, nobody would learn why a primary with a failed volume stays in office, it would
# stay although the load has been stopped, or it would end sessions while it stays.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Clients;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeader::Writer;
use Test::More;

my $database = PgLeader::Cluster->new(
	sick_hosts     => 1,
	wal_segment_mb => 1,
	settings       => { stall_timeout => '4s' },
	conf           => "autovacuum = off\n");
$database->start_database;
my $primary = $database->wait_until_healthy;
my @stopped;

END { kill 'CONT', @stopped; }

# However fast the machine is, the load keeps the slower standby 12 MB behind.  It never ends.
$database->ask($primary, <<'END');
ALTER TABLE written ADD CHECK (pg_sleep(0.05) IS NOT NULL);
CREATE TABLE filler (line text);
CREATE VIEW behind AS
	SELECT pg_current_wal_insert_lsn() - min(flush_lsn) > 12e6 AS is_far FROM pg_stat_replication;
CREATE PROCEDURE load() LANGUAGE plpgsql AS $$
BEGIN
	LOOP
		INSERT INTO filler SELECT repeat('x', 1000) FROM behind,
			generate_series(1, CASE WHEN is_far THEN 1 ELSE 500 END);
		PERFORM count(*), pg_sleep(0.02) FROM generate_series(1, 50000);
	END LOOP;
END $$
END
my $writer = PgLeader::Writer->start(
	$database,
	$database->connstr($database->ids)
	  . ' target_session_attrs=read-write connect_timeout=2',
	1,
	20);

# Returns the process ID of the load.
sub begin_load
{
	my ($clients) = @_;
	my $sql = q{SELECT pid FROM pg_stat_activity WHERE query ~ '^CALL load'};

	$clients->start('CALL load()');
	$database->wait_for_sql($primary, 'TABLE behind');
	return $database->value($primary, $sql);
}

# A standby with a slow disk receives less than 3 MB a second.
foreach my $way ('by a switchover', 'although its failover worker hangs')
{
	my $former  = $primary;
	my ($slow)  = $database->others($former);
	my $from    = $database->log_size($former);
	my $link    = $database->node($former)->data_dir . '/pg_tblspc/99999';
	my $clients = PgLeader::Clients->new($database, $former);

	$database->begin_fault($slow, 'disk_is_slow');
	if ($way =~ /hangs/)
	{
		push @stopped,
		  $database->wait_for_process($former, qr/failover worker/);
		PgLeader::Process::suspend($stopped[-1]);
	}
	my $load = begin_load($clients);
	symlink $database->broken_tablespace($former), $link
	  or die "could not create a link: $!";

	my $subject = $way =~ /hangs/ ? 'stays the leader while' : 'waits:';
	$database->note_ok(
		$former,
		qr/$subject node $slow has yet to re\w+ \d+ kB of WAL\. +If a job keeps writing, stop it/,
		'the note names the lag, and what to do');
	$database->wait_for_heartbeats($slow, 30);
	is_now($database->value($former, "SELECT pg_cancel_backend($load)"),
		't', '... and the load goes on until it is stopped');

	$primary = $database->wait_for_primary(not => $former);
	$database->log_ok(
		$former,
		qr/resigns because it cannot serve/,
		"... and then the primary gives way $way", $from);

	unlink $link;
	kill 'CONT', splice @stopped;
	$database->end_fault($slow, 'disk_is_slow');
	$database->wait_until_healthy;

	# The next fault must not seem to have followed this failover.
	$database->hand_over($primary);
	$primary = $database->wait_until_healthy;
	$writer->wait_for_rows(10);
}
$writer->check('after all this');

# Without commit_quorum, a primary that no longer commits waits too, as it would lose what it has written.
$database->reload($_, commit_quorum => 'off') foreach $database->ids;
foreach my $id ($database->others($primary))
{
	push @stopped, $database->wait_for_process($id, qr/walreceiver/);
	PgLeader::Process::suspend($stopped[-1]);
}
my $clients = PgLeader::Clients->new($database, $primary);
my $load    = begin_load($clients);
my $link    = $database->node($primary)->data_dir . '/pg_tblspc/99999';
symlink $database->broken_tablespace($primary), $link
  or die "could not create a link: $!";
$database->note_ok(
	$primary,
	qr/stays the leader while node \S+ has yet to receive \d+ kB of WAL\. +If a job/,
	'the note also names WAL that a resignation would lose');
$database->ask($primary, "SELECT pg_cancel_backend($load)");
kill 'CONT', splice @stopped;
isnt($database->wait_for_primary(not => $primary),
	$primary, '... until the standbys have it');
unlink $link;

done_testing();
