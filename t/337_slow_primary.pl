# If this broke, a primary with a slow disk, a lossy link or a log that hangs would stay
# beside two healthy standbys; or a busy one would go; or a trouble would be chased from
# node to node.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::Hosts;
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
my $writer = PgLeader::Writer->start(
	$database,
	$database->connstr($database->ids)
	  . ' target_session_attrs=read-write connect_timeout=2',
	1,
	20);

sub stays
{
	my ($what, $pattern) = @_;

	$database->wait_for_note($primary, $pattern);
	ok($database->takes_writes($primary), "$what: the primary stays");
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
	return;
}

#
# A disk
#
$database->begin_fault($_, 'syncs_are_slow', 200)
  foreach $database->others($primary);
stays('the disks of the standbys are slow',
	qr/standbys that confirm them are slow.*no successor would commit/);

$database->begin_fault($primary, 'syncs_are_slow', 200);
stays('all disks are slow',
	qr/disk of its WAL takes about 200 ms.*no successor would commit/);

my $sorter = IPC::Run::start(
	[
		'psql', '-X', '-d', $database->node($primary)->connstr('postgres'),
		'-c',   <<'END'
DO $$BEGIN
	SET work_mem = '64kB';
	LOOP
		PERFORM count(*), pg_sleep(0.2) FROM unnest(array_fill(repeat('x', 1000), ARRAY[10000]));
	END LOOP;
END$$
END
	],
	'<',
	\undef,
	'>&',
	\my $output);
stays('it writes temporary files', qr/because it is busy/);
$database->end_fault($_, 'syncs_are_slow')
  foreach $database->others($primary);

$database->ask($primary,
	"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query ~ '^DO'"
);
$sorter->finish;
gives_way(
	'it is slow without that load',
	qr/disk of its WAL/,
	sub {
		$database->end_fault(shift, 'syncs_are_slow');
		$database->begin_fault($primary, 'syncs_are_slow', 200);
	});
stays('the trouble follows', qr/has followed the last failover/);
$database->end_fault($primary, 'syncs_are_slow');
$database->wait_until_healthy;
$writer->wait_for_rows(10);

#
# A link.  Only TCP suffers, so that no lease is lost by chance.
#
system_or_bail('nft', <<"END");
add table bridge lossy
add chain bridge lossy forward { type filter hook forward priority 0; }
add rule bridge lossy forward iifname link$primary ip protocol tcp numgen random mod 100 < 30 drop
END
gives_way(
	'its link loses packets',
	qr/loses or delays packets/,
	sub { system_or_bail('nft', 'delete table bridge lossy') });
$database->wait_until_healthy;
$writer->wait_for_rows(10);

#
# The log
#
$database->ask($primary, "ALTER SYSTEM SET log_statement = 'mod'");
$database->ask($primary, 'SELECT pg_reload_conf()');
$database->wait_for_log($primary, qr/LOG: .*INSERT/i);
$database->begin_fault($primary, 'log_hangs');
gives_way(
	'its log hangs',
	qr/server log, which accepts no lines/,
	sub { $database->end_fault(shift, 'log_hangs') });

$writer->wait_for_rows(10);
$writer->check('after all this');

done_testing();
