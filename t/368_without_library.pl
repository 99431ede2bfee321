# If this broke, a member that has lost pg_leader from its configuration would come back as a
# second primary; or backups of the primary, pg_upgrade and "leave" would give a standby.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my @nodes   = set_up_cluster([qw(voter voter witness)]);
my $witness = $nodes[2];
my $folder  = PostgreSQL::Test::Utils::tempdir_short();
my @without = ('-o', '-c shared_preload_libraries=');

sub value { return $_[0]->safe_psql('postgres', $_[1]); }
sub error { return ($_[0]->psql('postgres', $_[1]))[2]; }
sub guard { return $_[0]->data_dir . '/standby.signal'; }

sub answer
{
	my ($command, @servers) = @_;

	return join ' ',
	  ctl($command, '--node-timeout=60',
			'dbname=postgres host='
		  . join(',', map { $_->host } @servers)
		  . ' port='
		  . join(',', map { $_->port } @servers));
}

sub stop
{
	system_or_bail(qw(pg_ctl stop -s -m fast -D), $_->data_dir) foreach @_;
	return;
}

sub await_guard
{
	wait_until($_[0],
		q{SELECT pg_read_file('standby.signal', 0, 11, true) = '# pg_leader'}
	);
	return;
}

sub await_both
{
	wait_until(primary_among(@nodes[ 0, 1 ]),
		'SELECT copies = 2 AND note IS NULL FROM pg_leader_status');
	return;
}

my ($primary, $standby) = @nodes;
value($primary, 'CREATE TABLE visit (at timestamptz)');

# ALTER SYSTEM
foreach my $node (@nodes)
{
	like(
		error($node, 'ALTER SYSTEM SET shared_preload_libraries = plpgsql'),
		qr/cannot remove pg_leader from shared_preload_libraries/,
		'ALTER SYSTEM does not remove the library on ' . $node->name);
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

my $own_file = $primary->data_dir . '/pg_leader.conf';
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
wait_until($primary,
	q{SELECT note ~ 'lost pg_leader from shared_preload_libraries' FROM pg_leader_status}
);
like(
	answer('check', @nodes),
	qr/\A1 .*CRITICAL \[configuration\] node 0: it would start without/ms,
	'files that have lost the library are critical');
write_own_file("work_mem = '7MB'\nshared_preload_libraries = pg_leader\n");
value($primary, 'SELECT pg_reload_conf()');
wait_until($primary,
	q{SELECT note ~ 'have lost pg_leader.node_id' FROM pg_leader_status});
is(value($primary, $kept), $before, 'and a reload changes nothing');
write_own_file("$settings\nwork_mem = '7MB'\n");
value($primary, 'SELECT pg_reload_conf()');
wait_until($primary, q{SELECT current_setting('work_mem') = '7MB'});
await_both();

# Backups
{
	my $copy = server('copy');

	await_guard($primary);
	my (undef, $warnings) = run_command(
		[
			qw(pg_basebackup --checkpoint=fast --no-sync -D),
			$copy->data_dir, '-d', $primary->connstr
		]);
	is($warnings, '', 'a base backup has no warning');
	mkdir $copy->data_dir . '.pg_leader';
	start_server($copy, @without, '-o', '-p ' . $copy->port);
	is(error($copy, 'INSERT INTO visit VALUES (now())'),
		'', '... and is restored as a primary');

	like(
		answer('status', $copy, @nodes),
		qr/\A1 .*^MORE THAN ONE PRIMARY/ms,
		'status counts a writable server without the library');
	like(
		answer('check', $copy, @nodes),
		qr/\A1 .*CRITICAL \[leader\] more than one server of one database/ms,
		'... and so does check');
	halt($copy);
}

# Starts without the library
unlink guard($primary) or die "could not remove standby.signal: $!";
foreach my $node ($witness, $primary)
{
	await_guard($node);
	crash_server($node);
	start_server($node, @without);
	like(
		error($node, 'BEGIN READ WRITE; CREATE TABLE second ()'),
		qr/during recovery/,
		'after a crash, '
		  . $node->name
		  . ' accepts no writes without pg_leader');
	stop($node);
	start_server($node);
	await_both();
}
is(value($witness, 'SELECT pg_is_in_recovery()'),
	'f', 'with pg_leader, the witness runs as before');

# All nodes crash, and come back without the library.
$primary = primary_among(@nodes[ 0, 1 ]);
value($primary, 'INSERT INTO visit VALUES (now())');
crash_server($_) foreach reverse @nodes;
start_server($_, @without) foreach @nodes;
stop(@nodes);
start_server($_) foreach @nodes;
await_both();
$primary = primary_among(@nodes[ 0, 1 ]);
is(value($primary, 'SELECT count(*) FROM visit'),
	1, 'a cluster that has run without pg_leader recovers by itself');

# The guard is put aside for a while, so that only the WAL shows what has happened.
{
	my $from  = length server_log($primary);
	my $aside = guard($primary) . '.aside';

	await_guard($primary);
	crash_server($primary);
	rename guard($primary), $aside or die "could not rename: $!";
	start_server($primary, @without);
	value($primary, 'INSERT INTO visit VALUES (now()); CHECKPOINT');
	crash_server($primary);
	rename $aside, guard($primary) or die "could not rename: $!";
	start_server($primary, @without);
	stop($primary);
	start_server($primary);
	await_both();
	like(
		substr(server_log($primary), $from),
		qr/A server has run on its data without pg_leader/,
		'... but not with data that has accepted writes');
}

# A crash in the moment when a promotion has removed standby.signal
$primary = primary_among(@nodes[ 0, 1 ]);
($standby) = grep { $_ != $primary } @nodes[ 0, 1 ];
{
	my $flag = "$folder/promoted";

	value($standby,
			"ALTER SYSTEM SET recovery_end_command = 'touch $flag; "
		  . "while [ -e $flag ]; do sleep 0.1; done'");
	value($standby, 'SELECT pg_reload_conf()');
	wait_until($standby,
		q{SELECT current_setting('recovery_end_command') <> ''});
	crash_server($primary);
	wait_until($standby,
		"SELECT pg_stat_file('$flag', true) IS DISTINCT FROM NULL");
	value($standby, 'ALTER SYSTEM RESET recovery_end_command');
	crash_server($standby);
	unlink $flag;
	ok( !start_server($standby, @without),
		'a node that crashes during its promotion does not start without pg_leader'
	);
	start_server($_) foreach $standby, $primary;
	await_both();
}
$primary = primary_among(@nodes[ 0, 1 ]);
($standby) = grep { $_ != $primary } @nodes[ 0, 1 ];

# The last primary of a cluster that is stopped in order
stop($witness, $standby);
wait_until($primary, 'SELECT NOT takes_writes FROM pg_leader_status');
stop($primary);
{
	my $new = server('new');

	system_or_bail(qw(initdb -N -k -D), $new->data_dir);
	chdir $folder or die "could not enter $folder: $!";
	command_ok(
		[
			qw(pg_upgrade --check -b),
			(run_command([qw(pg_config --bindir)]))[0],
			'-d',
			$primary->data_dir,
			'-D',
			$new->data_dir,
			'-p',
			$primary->port,
			'-P',
			$new->port
		],
		'pg_upgrade accepts the last primary');
	chdir '/';
	like(
		(run_command([ 'pg_controldata', $primary->data_dir ]))[0],
		qr/state: +shut down$/m,
		'... and has run it as one');
}
start_server($primary, @without);
is(value($primary, 'SELECT pg_is_in_recovery()'),
	't', 'but without pg_leader it is a standby');

# Servers that have lifted the guard are killed.
stop($primary);
start_server($primary, '-o', '-b');
is(value($primary, 'SELECT pg_is_in_recovery()'),
	'f', 'a server of pg_upgrade is no standby');
crash_server($primary);
ok(-s guard($primary), '... but has its guard when it is killed');
run_log([ qw(postgres --single -D), $primary->data_dir, 'postgres' ],
	'<', \"COPY (SELECT) TO PROGRAM 'kill -KILL \$PPID'\n");
unlink $primary->data_dir . '/postmaster.pid' or die "not killed: $!";
ok(-s guard($primary), '... and so has a single-user server');

done_testing();
