# Servers that systemd runs restart in place without systemd's notice.
#
# If this broke, systemd would take a primary that becomes a standby for a server
# that has crashed: it would start a second one, or take this one down.

use strict;
use warnings;

use File::Basename;
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Systemd;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	steady => 0,
	conf   => "shared_buffers = 64MB\nbgwriter_lru_maxpages = 0\n");
my @services;    # by node

# What an administrator may add to these
my @restart = qw(no on-failure always);

# What systemd has seen of a node's server.  The numbers change when that ends, or
# another one is started.
sub seen
{
	my ($id) = @_;
	return {
		PgLeader::Systemd::properties(
			$services[$id],
			qw(ActiveState SubState Result MainPID NRestarts InvocationID),
			'StateChangeTimestampMonotonic')
	};
}

sub start
{
	my (@ids) = @_;

	PgLeader::Systemd::as_root('systemctl', 'start', @services[@ids]);
	$database->{running}{$_} = 1 foreach @ids;
	return;
}

sub stop
{
	my ($id) = @_;

	# The logs end with this container, so a stop that hangs has to show them.
	eval {
		PgLeader::Systemd::as_root('timeout',
			$PostgreSQL::Test::Utils::timeout_default - 1,
			'systemctl', 'stop', $services[$id]);
		1;
	}
	  or die $@,
	  PgLeader::Systemd::as_root(
		'sh',
		'-c',
		'systemctl status --no-pager "$0"; ps -eo pid,ppid,stat,wchan:24,args',
		$services[$id]),
	  substr $database->log_of($id), -8000;
	delete $database->{running}{$id};
	my $seen = seen($id);
	is( "$seen->{ActiveState} $seen->{Result}",
		'inactive success',
		"$services[$id] is stopped"
	) or diag substr $database->log_of($id), -4000;
	return;
}

# The primary, when all others have its data: none of them has diverged.
sub wait_for_all
{
	my $primary = $database->wait_for_primary;

	$database->wait_for_standbys($primary);
	return $primary;
}

# Waits until the answer changes.
sub change
{
	my ($id, $sql, $way) = @_;
	my $before = $database->value($id, $sql);

	$way->();
	$database->wait_for(
		sub {
			my $rows = $database->session($id)->query($sql);
			return defined $rows && $rows->[0][0] ne $before;
		},
		"node $id to answer again: $sql");
	return;
}

# What no standby has yet would be lost, and the node's data would have diverged.
sub crash
{
	my ($id)  = @_;
	my ($pid) = $database->value($id,
		"SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"
	);

	$database->ask($id, 'CHECKPOINT');
	wait_for_all();
	change(
		$id,
		'SELECT pg_postmaster_start_time()',
		sub { kill 'KILL', $pid });
	wait_for_all();
	return;
}

sub check_services
{
	my $about = shift;

	@services = @_;
	start($database->ids);

	my @before = map { seen($_) } $database->ids;
	foreach my $id ($database->ids)
	{
		$database->make_primary($id);
		crash($id);
	}
	foreach my $id ($database->ids)
	{
		is("$before[$id]{ActiveState} $before[$id]{NRestarts}",
			'active 0', "$services[$id] is active");
		is_deeply(seen($id), $before[$id],
			"... and has not noticed restarts in place, with Restart=$restart[$id]"
		);
	}

	my $writer  = PgLeader::Writer->start($database);
	my $primary = wait_for_all();
	change(
		$primary,
		'SELECT pg_conf_load_time()',
		sub {
			PgLeader::Systemd::as_root('systemctl', 'reload',
				$services[$primary]);
		});
	PgLeader::Systemd::as_root('systemctl', 'restart', $services[$primary]);
	isnt(
		seen($primary)->{MainPID},
		$before[$primary]{MainPID},
		"$services[$primary] is restarted");

	# With so many dirty buffers, it hands over without a checkpoint.
	$database->ask_primary(
			'CREATE TABLE sparse (x text) WITH (fillfactor = 10);'
		  . " INSERT INTO sparse SELECT repeat('x', 500) FROM generate_series(1, 3000)"
	);
	$primary = wait_for_all();
	stop($primary);
	$database->ask_primary('DROP TABLE sparse');
	$writer->wait_for_rows(10);
	start($primary);
	wait_for_all();
	$writer->check($about);

	# One after the other, so that the last one has all that there is.
	stop($database->wait_for_primary) while $database->running > 1;
	stop($database->running);
	return;
}

my $first = $database->start_database;
$database->stop('fast', $first, $database->standbys($first));

my $bindir  = dirname(`which postgres`);
my $version = basename(dirname($bindir));
my @notify  = map { "database$_.service" } $database->ids;
my @debian  = map { "postgresql\@$version-node$_.service" } $database->ids;
my %units;
foreach my $id ($database->ids)
{
	my $node = $database->node($id);

	# As the documentation of PostgreSQL has it
	$units{ $notify[$id] } = <<"END";
[Service]
Type=notify
User=postgres
ExecStart=$bindir/postgres -D @{[$node->data_dir]}
ExecReload=/bin/kill -HUP \$MAINPID
KillMode=mixed
KillSignal=SIGINT
TimeoutSec=infinity
StandardError=append:@{[$node->logfile]}
END
	$units{"$_.d/restart.conf"} = "[Service]\nRestart=$restart[$id]\n"
	  foreach $notify[$id], $debian[$id];
}
PgLeader::Systemd::write_units(%units);
check_services('Type=notify', @notify);

# The same data, taken over by Debian's tools
foreach my $id ($database->ids)
{
	my $node = $database->node($id);

	# postgresql.conf is moved, but not what it includes.
	system_or_bail(
		'sed', '-i',
		"s|'pg_leader.conf'|'" . $node->data_dir . "/pg_leader.conf'|",
		$node->data_dir . '/postgresql.conf');
	PgLeader::Systemd::as_root(
		'pg_createcluster', '--start-conf=manual',
		'--datadir',        $node->data_dir,
		'--logfile',        $node->logfile,
		'--socketdir',      $node->host,
		'--port',           $node->port,
		$version,           "node$id");
}
check_services('Debian', @debian);

done_testing();
