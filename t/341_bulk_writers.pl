# A primary that is to give way, and a bulk load that keeps a standby behind.
#
# If this broke, a bulk load would keep a primary with a failed volume in office, or a primary
# would end a bulk load although that cannot help.  src/test/server/test_give_way.c and
# test_bulk_writers.c have the decisions in detail.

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
my $ended   = qr/terminates the session with PID (\d+)/;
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

sub stop_process
{
	my ($id, $title) = @_;

	push @stopped, $database->wait_for_process($id, $title);
	PgLeader::Process::suspend($stopped[-1]);
	return;
}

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
	stop_process($slow,   qr/startup/)         if $way =~ /switchover/;
	stop_process($former, qr/failover worker/) if $way =~ /hangs/;
	my $load = begin_load($clients);
	symlink $database->broken_tablespace($former), $link
	  or die "could not create a link: $!";

	if ($way =~ /switchover/)
	{
		$database->wait_for_note($former,
			qr/waits: .*has yet to (receive|replay)/);
		$database->wait_for_heartbeats($slow, 60);
		is_now($database->count_in_log($former, $ended, $from),
			0, 'while a standby stands still, the load goes on');
		kill 'CONT', splice @stopped;
	}

	$primary = $database->wait_for_primary(not => $former);
	$database->wait_for_log($former, qr/resigns because it cannot serve/,
		$from);
	is_now(join(' ', $database->log_of($former, $from) =~ /$ended/g),
		$load, "the primary ends only the load, and gives way $way");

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

done_testing();
