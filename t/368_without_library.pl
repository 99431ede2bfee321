# A member that starts without the library, and what guards against that.
#
# If this broke, a member that has lost pg_leader from its configuration would come back as a
# second primary; or backups of the primary, pg_upgrade and "leave" would give a standby.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database =
  PgLeader::Cluster->new(roles => [qw(voter voter witness)], initdb => 1);
my $primary = $database->start_database;
my $witness = 2;
my $folder  = PostgreSQL::Test::Utils::tempdir_short();
my $without = '-c shared_preload_libraries=';
my @servers = map { $database->node($_) } $database->ids;

sub value { return $servers[ $_[0] ]->safe_psql('postgres', $_[1]); }
sub error { return ($servers[ $_[0] ]->psql('postgres', $_[1]))[2]; }
sub guard { return $servers[ $_[0] ]->data_dir . '/standby.signal'; }

sub answer
{
	my ($command, @asked) = @_;

	return join ' ',
	  ctl($command,
			'dbname=postgres host='
		  . join(',', map { $_->host } @asked)
		  . ' port='
		  . join(',', map { $_->port } @asked));
}

sub await_guard
{
	$database->wait_for_sql($_[0],
		q{SELECT pg_read_file('standby.signal', 0, 11, true) = '# pg_leader'}
	);
	return;
}

# Returns the primary.
sub await_both
{
	my $sql = 'SELECT FROM pg_leader_status'
	  . ' WHERE takes_writes AND copies = 2 AND note IS NULL';

	return $database->wait_for(
		sub {
			my @found =
			  grep { @{ $database->session($_)->query($sql) // [] } }
			  $database->data_nodes;
			return @found ? \@found : undef;
		},
		'a primary with two copies and no note')->[0];
}

# pg_ctl may give up on a node that goes on to rejoin.
sub recover
{
	$database->try_start($_) foreach @_;
	return await_both();
}

sub start_without_library
{
	$database->try_start($_, $without)
	  or die "node $_ does not start"
	  foreach @_;
	return;
}

# ALTER SYSTEM
foreach my $id ($database->ids)
{
	like(
		error($id, 'ALTER SYSTEM SET shared_preload_libraries = plpgsql'),
		qr/cannot remove pg_leader from shared_preload_libraries/,
		"ALTER SYSTEM does not remove the library on node $id");
}
like(
	error($primary, "ALTER SYSTEM SET $_"),
	qr/ERROR: +cannot (remove|turn off)/,
	"... nor by SET $_")
  foreach q{shared_preload_libraries = 'plpgsql, pg_leader'},
  'pg_leader.node_id = -1', 'pg_leader.failover = off';
is(error($primary, "ALTER SYSTEM $_"), '', "but it can $_")
  foreach q{SET shared_preload_libraries = plpgsql, '$libdir/pg_leader'},
  'RESET shared_preload_libraries',
  'SET shared_preload_libraries = pg_leader';

my $own_file = $database->node($primary)->data_dir . '/pg_leader.conf';
my $settings = slurp_file($own_file);

sub write_own_file
{
	truncate $own_file, 0 or die "could not truncate $own_file: $!";
	append_to_file($own_file, shift);
	return;
}

write_own_file($settings =~ s/^shared_preload_libraries.*//mr);
like(
	error($primary, "ALTER SYSTEM RESET $_"),
	qr/cannot remove pg_leader/,
	"RESET $_ does not remove the only line that loads it"
) foreach qw(shared_preload_libraries ALL);
write_own_file($settings);
value($primary, 'ALTER SYSTEM RESET ALL');

# The files
my $kept =
  q{SELECT current_setting('primary_conninfo'), current_setting('work_mem'),}
  . q{ current_setting('pg_leader.election_timeout_min')};
my $before = value($primary, $kept);

write_own_file("work_mem = '7MB'\n");
$database->wait_for_sql($primary,
	q{SELECT note ~ 'lost pg_leader from shared_preload_libraries' FROM pg_leader_status}
);
like(
	answer('check', @servers),
	qr/\A1 .*CRITICAL \[configuration\] \S+: it would start without/ms,
	'files that have lost the library are critical');
write_own_file("work_mem = '7MB'\nshared_preload_libraries = pg_leader\n");
value($primary, 'SELECT pg_reload_conf()');
$database->wait_for_sql($primary,
	q{SELECT note ~ 'have lost pg_leader.node_id' FROM pg_leader_status});
is(value($primary, $kept), $before, 'and a reload changes nothing');
unlink $own_file or die "could not remove $own_file: $!";
like(
	answer('check', @servers),
	qr/\A1 .*CRITICAL \[configuration\] \S+/ms,
	'an included file that is gone is critical');
append_to_file($own_file, "$settings\nwork_mem = '7MB'\n");
value($primary, 'SELECT pg_reload_conf()');
$database->wait_for_sql($primary,
	q{SELECT current_setting('work_mem') = '7MB'});
await_both();

# Backups
{
	my $copy = PostgreSQL::Test::Cluster->new('copy');

	await_guard($primary);
	my (undef, $warnings) = run_command(
		[
			qw(pg_basebackup --checkpoint=fast --no-sync -D),
			$copy->data_dir, '-d', $database->node($primary)->connstr
		]);
	is($warnings, '', 'a base backup has no warning');
	$copy->append_conf('postgresql.auto.conf',
		"shared_preload_libraries = ''\nport = " . $copy->port);
	$copy->start;
	is(($copy->psql('postgres', 'INSERT INTO written VALUES (1)'))[2],
		'', '... and is restored as a primary');

	like(
		answer('status', $copy, @servers),
		qr/\A1 .*^MORE THAN ONE PRIMARY/ms,
		'status counts a writable server without the library');
	like(
		answer('check', $copy, @servers),
		qr/\A1 .*CRITICAL \[leader\] more than one server of one database/ms,
		'... and so does check');
	$copy->stop('immediate');
}

# Starts without the library
unlink guard($primary) or die "could not remove standby.signal: $!";
foreach my $id ($witness, $primary)
{
	await_guard($id);
	$database->power_off($id);
	start_without_library($id);
	like(
		error($id, 'BEGIN READ WRITE; CREATE TABLE second ()'),
		qr/during recovery/,
		"after a crash, node $id accepts no writes without pg_leader");
	$database->stop('fast', $id);
	recover($id);
}
is(value($witness, 'SELECT pg_is_in_recovery()'),
	'f', 'with pg_leader, the witness runs as before');

# All nodes crash, and come back without the library.
$primary = $database->wait_for_primary;
value($primary, 'INSERT INTO written VALUES (1)');
$database->power_off($_) foreach reverse $database->ids;
start_without_library($database->ids);
$database->stop('fast', $database->ids);
$primary = recover($database->ids);
is(value($primary, 'SELECT count(*) FROM written'),
	1, 'a cluster that has run without pg_leader recovers by itself');

# The guard is put aside for a while, so that only the WAL shows what has happened.
{
	my $from  = $database->log_size($primary);
	my $aside = guard($primary) . '.aside';

	await_guard($primary);
	$database->power_off($primary);
	rename guard($primary), $aside or die "could not rename: $!";
	start_without_library($primary);
	value($primary, 'INSERT INTO written VALUES (1); CHECKPOINT');
	$database->power_off($primary);
	rename $aside, guard($primary) or die "could not rename: $!";
	start_without_library($primary);
	$database->stop('fast', $primary);
	$database->try_start($primary);
	$database->wait_for_note($primary, qr/keeps its data because/);
	$database->reinit($primary);
	await_both();
	$database->log_ok(
		$primary,
		qr/A server has run on its data without pg_leader/,
		'... but not with data that has accepted writes', $from);
}

# A crash in the moment when a promotion has removed standby.signal
$primary = $database->wait_for_primary;
my ($standby) = $database->standbys($primary);
{
	my $flag = "$folder/promoted";

	value($standby,
			"ALTER SYSTEM SET recovery_end_command = 'touch $flag; "
		  . "while [ -e $flag ]; do sleep 0.1; done'");
	value($standby, 'SELECT pg_reload_conf()');
	$database->wait_for_sql($standby,
		q{SELECT current_setting('recovery_end_command') <> ''});
	$database->power_off($primary);
	$database->wait_for_sql($standby,
		"SELECT pg_stat_file('$flag', true) IS DISTINCT FROM NULL");
	value($standby, 'ALTER SYSTEM RESET recovery_end_command');
	$database->power_off($standby);
	unlink $flag;
	ok( !$database->try_start($standby, $without),
		'a node that crashes during its promotion does not start without pg_leader'
	);
	recover($standby, $primary);
}
$primary = $database->wait_for_primary;
($standby) = $database->standbys($primary);

# The last primary of a cluster that is stopped in order
$database->stop('fast', $witness, $standby);
$database->wait_for_sql($primary,
	'SELECT NOT takes_writes FROM pg_leader_status');
$database->stop('fast', $primary);
{
	my $new = PostgreSQL::Test::Cluster->new('new');

	system_or_bail(qw(initdb -N -k -D), $new->data_dir);
	chdir $folder or die "could not enter $folder: $!";
	command_ok(
		[
			qw(pg_upgrade --check -b),
			(run_command([qw(pg_config --bindir)]))[0],
			'-d',
			$database->node($primary)->data_dir,
			'-D',
			$new->data_dir,
			'-p',
			$database->node($primary)->port,
			'-P',
			$new->port
		],
		'pg_upgrade accepts the last primary');
	chdir '/';
	like(
		(   run_command(
				[ 'pg_controldata', $database->node($primary)->data_dir ])
		)[0],
		qr/state: +shut down$/m,
		'... and has run it as one');
}
start_without_library($primary);
is(value($primary, 'SELECT pg_is_in_recovery()'),
	't', 'but without pg_leader it is a standby');

# Servers that have lifted the guard are killed.
$database->stop('fast', $primary);
$database->try_start($primary, '-b') or die 'the server does not start';
is(value($primary, 'SELECT pg_is_in_recovery()'),
	'f', 'a server of pg_upgrade is no standby');
$database->power_off($primary);
ok(-s guard($primary), '... but has its guard when it is killed');
run_log(
	[
		qw(postgres --single -D), $database->node($primary)->data_dir,
		'postgres'
	],
	'<',
	\"COPY (SELECT) TO PROGRAM 'kill -KILL \$PPID'\n");
unlink $database->node($primary)->data_dir . '/postmaster.pid'
  or die "not killed: $!";
ok(-s guard($primary), '... and so has a single-user server');

done_testing();
