# A primary that resigns because its disk, link, log or sessions are slow.
#
# If this broke, a primary with a slow disk, a lossy link, a log that hangs or sessions
# that start slowly would stay beside two healthy standbys; or a busy one would go; or a
# trouble would be chased from node to node.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Spec;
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

# A collector, which can be stopped, writes the same file as the server would.
foreach my $node (map { $database->node($_) } $database->ids)
{
	my ($directory, $name) =
	  File::Spec->rel2abs($node->logfile) =~ m{(.*)/(.*)};

	$node->append_conf('postgresql.conf',
		"logging_collector = on\nlog_directory = '$directory'\nlog_filename = '$name'\nlog_rotation_size = 0"
	);
}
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
$database->wait_for_sql($primary,
	"SELECT count(*) = 1 FROM pg_stat_activity WHERE query ~ '^DO'");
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
# The log.  Lines of this length leave room for a short one in each page of the pipe.
#
my $collector = $database->wait_for_process($primary, qr/: logger/);
my $script =
  "SET log_statement = 'all';\n" . ("SELECT '" . 'x' x 3000 . "';\n") x 20;
my $file = PostgreSQL::Test::Utils::tempdir() . '/long.sql';

append_to_file($file, $script);
kill 'STOP', $collector or die "could not stop the collector: $!";
my $logger = IPC::Run::start(
	[
		qw(psql -X -o /dev/null -f),
		$file, '-d', $database->node($primary)->connstr('postgres')
	],
	'<',
	\undef,
	'>&',
	\$output);
gives_way(
	'its log hangs',
	qr/server log, which accepts no lines/,
	sub { kill 'CONT', $collector });
$logger->finish;
$database->wait_until_healthy;

#
# The start of a session.  Each one succeeds, well within pg_leader.stall_timeout.
#
$database->reload_with($primary, 'post_auth_delay = 1');
$database->node($primary)->safe_psql('postgres', 'SELECT 1');
gives_way(
	'its sessions start slowly',
	qr/take a second or more to start/,
	sub {
		$database->node(shift)
		  ->append_conf('postgresql.conf', 'post_auth_delay = 0');
	});

$writer->wait_for_rows(10);
$writer->check('after all this');

done_testing();
