# The table of all faults for which a primary gives way.
#
# If this broke, a primary whose disk or postmaster hangs, on which no session starts, or
# whose shutdown is stuck, would keep its lease while no client can write.
#
# A fault can run in four modes: "idle" or "busy", with pg_leader.commit_quorum "on" or "off".
# Beside a busy primary, a client commits and another program writes to the same volume.
# FAULT_MODES='idle-on busy-off' runs all faults in these modes, and the default is a sample.
# The server sees the other program only if TEST_DATA is on a block device.

use strict;
use warnings;

use File::Spec;
use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Handle;
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PgLeader::Writer;
use POSIX qw(mkfifo);
use PostgreSQL::Test::Utils;
use Test::More;

# With "mmap", each server's shared memory files are in its data directory.
my $database = PgLeader::Cluster->new(
	sick_hosts => 1,
	conf       => "dynamic_shared_memory_type = mmap\nlog_statement = none");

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
$database->ask($primary, 'CREATE DATABASE shop');

# The restart of a primary that gives way must not overtake the line that says why.
$database->begin_fault($_, 'log_is_slow') foreach $database->ids;

sub path_of
{
	my ($name) = @_;
	return $database->node($primary)->data_dir . "/$name";
}

sub start_client
{
	my ($options, @statements) = @_;

	return IPC::Run::start(
		[
			qw(psql -X -o /dev/null -d),
			$database->node($primary)->connstr('postgres') . " $options",
			map { ('-c', $_) } @statements
		],
		'<',
		\undef,
		'>&',
		\my $output);
}

#
# Each of the following functions begins a fault on the primary, and returns the steps that end it.
#

sub sicken
{
	my ($name, $value) = @_;

	$database->begin_fault($primary, $name, $value);
	return sub { $database->end_fault($primary, $name) };
}

sub protect
{
	my ($path, $mode) = @_;
	my $usual = (stat $path)[2];

	chmod $mode, $path or die "could not protect \"$path\": $!";
	return sub { chmod $usual, $path };
}

sub hide
{
	my ($path) = @_;

	rename $path, "$path.away" or die "could not rename \"$path\": $!";
	return sub { rename "$path.away", $path };
}

sub suspend
{
	my ($pid) = @_;

	PgLeader::Process::suspend($pid);
	return sub { kill 'CONT', $pid };
}

# A real tablespace would be one directory for all servers of this machine.
sub link_tablespace
{
	my ($location) = @_;
	my $link = path_of('pg_tblspc/99999');

	symlink $location, $link or die "could not create \"$link\": $!";
	return sub { unlink $link };
}

sub hang_tablespace
{
	my $location = $database->broken_tablespace($primary);

	chmod 0700, glob "$location/*";
	return link_tablespace($location), sicken('place_hangs', '/PG_');
}

sub hang_commit
{
	my $end    = sicken('wal_hangs');
	my $client = start_client('', 'INSERT INTO written VALUES (0)');

	return $end, sub {
		my $is_acknowledged = $client->finish;

		ok(!$is_acknowledged, 'the commit that hung is not acknowledged');
	};
}

# Lines of this length leave room for a short one in each page of the pipe.
sub hang_log
{
	my $end    = suspend($database->wait_for_process($primary, qr/: logger/));
	my $client = start_client('options=-clog_statement=all',
		("SELECT '" . 'x' x 3000 . "'") x 20);

	return $end, sub { $client->finish };
}

# The file is corrected at once, so that the restart ends the fault.
sub preload
{
	my ($library) = @_;
	my $node      = $database->node($primary);
	my $from      = $database->log_size($primary);

	$database->reload_with($primary,
		"session_preload_libraries = '$library'");
	$database->wait_for_log($primary, qr/"session_preload_libraries" changed/,
		$from);
	$node->append_conf('postgresql.conf', "session_preload_libraries = ''");
	return;
}

# Loading a named pipe waits until somebody opens its other end.
sub hang_library
{
	my $path = PostgreSQL::Test::Utils::tempdir() . '/pipe.so';

	mkfifo($path, 0600) or die "could not create \"$path\": $!";
	return preload($path);
}

# With some hundred tables, the statistics are in a file of their own.
sub remove_shared_memory
{
	my $term = $database->status($primary)->{term};

	$database->node($primary)
	  ->safe_psql('postgres', join ';',
		'BEGIN', map({ "CREATE TABLE t${term}_$_ ()" } 1 .. 500), 'COMMIT');
	unlink glob path_of('pg_dynshmem/mmap.*') or die 'no shared memory files';
	return;
}

# An index that was just built is not in shared buffers.
sub damage_roles
{
	my $index   = 'pg_authid_oid_index';
	my $builder = $database->open_session($primary, 'BEGIN');

	$builder->query("REINDEX INDEX $index");
	my $path = path_of(
		$builder->query("SELECT pg_relation_filepath('$index')")->[0][0]);
	my $pages = slurp_file($path);

	open my $file, '+<', $path or die "could not open \"$path\": $!";
	truncate $file, 0 or die "could not truncate \"$path\": $!";
	$builder->query('COMMIT');
	$builder->close;
	return sub { syswrite $file, $pages; close $file };
}

sub damage_database
{
	my $oid = $database->value($primary,
		q{SELECT oid FROM pg_database WHERE datname = 'shop'});

	return hide(path_of("base/$oid/PG_VERSION"));
}

# Each server looks for this library beside its own data directory.
sub lose_library_of_role
{
	my ($libraries) = run_command([qw(pg_config --pkglibdir)]);
	my $alter = 'ALTER ROLE CURRENT_USER IN DATABASE shop';

	symlink "$libraries/plpgsql.so", $database->node($_)->basedir . '/own.so'
	  foreach $database->ids;
	$database->ask($primary,
		"$alter SET session_preload_libraries = '../own.so'");
	return hide(path_of('../own.so')),
	  sub { $database->ask_primary("$alter RESET ALL") };
}

# The restart needs a process too, so the server ends, and is left to its service manager.
sub refuse_forks
{
	return sub { $database->wait_for_end($primary) }, sicken('fork_fails'),
	  sub { $database->start($primary) };
}

sub shut_down
{
	my ($signal) = @_;

	kill $signal, $database->node($primary)->{_pid};
	return sub {
		$database->wait_for_end($primary);
		$database->start($primary);
	};
}

# It does not wait for stall_timeout.  The test's own session stays open, as that of a pool would.
sub shut_down_smartly
{
	my $from = $database->log_size($primary);

	$database->reload($primary, stall_timeout => '1h');
	return shut_down('TERM'), sub {
		$database->wait_for_state($primary, 'streaming');
		unlike_now($database->log_of($primary, $from),
			qr/pg_rewind|pg_basebackup/,
			'after a smart shutdown, the former primary needs no rewind');
	};
}

sub hang_shutdown
{
	return suspend($database->value($primary, 'SELECT pg_backend_pid()')),
	  shut_down('INT');
}

# The columns are the fault, its kind of trouble, the reason in the log, and how it begins.  Then come:
#
#	sample		the mode in which it runs by default
#	login		the options of a client that goes on trying to log in
#	hands_over	no commit may be lost even with pg_leader.commit_quorum off
#<<<
my @faults = (
	[ 'all syncs hang', 'disk', qr/The disk of directory ".*" does not respond|A write of WAL/,
		sub { sicken('disk_hangs') }, sample => 'idle-on' ],
	[ 'the postmaster is stopped', 'sessions', qr/the postmaster does not respond/,
		sub { suspend($database->node($primary)->{_pid}) }, sample => 'idle-on' ],
	[ 'only the syncs of WAL hang', 'disk', qr/A write of WAL does not finish/,
		\&hang_commit, sample => 'busy-on' ],
	[ 'a file that all sessions need is unreadable', 'sessions', qr/new sessions fail/,
		sub { protect(path_of('global/pg_filenode.map'), 0) }, login => '', sample => 'idle-off' ],
	[ 'a tablespace has vanished', 'disk', qr/pg_tblspc.*No such file/,
		sub { link_tablespace(PostgreSQL::Test::Utils::tempdir()) }, hands_over => 1, sample => 'busy-off' ],
	[ 'no process can be started', 'sessions', qr/cannot start a process/,
		\&refuse_forks ],
	[ 'a tablespace is read-only', 'disk', qr/pg_tblspc.*Permission denied/,
		sub { link_tablespace($database->broken_tablespace($primary)) }, hands_over => 1 ],
	[ 'the listening socket is gone', 'sessions', qr/its port is closed/,
		sub { sicken('port_closes') } ],
	[ 'a tablespace hangs', 'disk', qr/pg_tblspc.* does not respond/,
		\&hang_tablespace, hands_over => 1 ],
	[ 'a library of all sessions is missing', 'sessions', qr/new sessions fail/,
		sub { preload('missing') }, login => '' ],
	[ 'the state directory is read-only', 'disk', qr/state": Permission denied/,
		sub { protect($database->state_directory($primary), 0500) } ],
	[ 'sessions hang while they start', 'sessions', qr/new sessions hang/,
		\&hang_library, login => 'dbname=missing' ],
	[ 'writes to the data directory fail', 'disk', qr{pgdata": Input/output error},
		sub { sicken('place_fails', '/pgdata/#') } ],
	[ 'the shared memory files are removed', 'sessions', qr/new sessions fail/,
		\&remove_shared_memory, login => '' ],
	[ 'writes to the directory of the WAL fail', 'disk', qr{"pg_wal": Input/output error},
		sub { sicken('place_fails', '/pg_wal/#') } ],
	[ 'the catalog of roles is damaged', 'sessions', qr/new sessions fail/,
		\&damage_roles, login => '' ],
	[ 'a file of one database is missing', 'target', qr/fail to start in the database/,
		\&damage_database, login => 'dbname=shop', hands_over => 1 ],
	[ 'the disk is full', 'room', qr/no free space/,
		sub { sicken('disk_is_full') } ],
	[ 'a library of one role is missing', 'target', qr/fail to start in the database/,
		\&lose_library_of_role, login => 'dbname=shop', hands_over => 1 ],
	[ 'a fast shutdown is stuck', 'stopping', qr/its shutdown makes no progress/,
		\&hang_shutdown ],
	[ 'the log hangs', 'log', qr/server log, which accepts no lines/,
		\&hang_log, sample => 'busy-on' ],
	[ 'a smart shutdown waits', 'stopping', qr/another node can take over(?s:.*)database system is shut down/,
		\&shut_down_smartly, hands_over => 1, sample => 'idle-on' ]);
#>>>

sub write_beside_server
{
	my $path = path_of('../other.log');

	open my $file, '>', $path or die "could not create \"$path\": $!";
	syswrite $file, 'x' x 32_768;
	$file->sync or die "could not sync \"$path\": $!";
	close $file;
	return;
}

my $last_kind = '';

sub gives_way
{
	my ($mode, $what, $kind, $reason, $begin, %fault) = @_;
	my ($load, $quorum) = $mode =~ /\A(idle|busy)-(on|off)\z/
	  or die "no such mode: $mode";

	die "\"$what\" would seem to have followed the last failover"
	  if $kind eq $last_kind;
	$last_kind = $kind;

	# Only the node under test gets a short limit, so a busy machine deposes no other.
	$database->reload($_, commit_quorum => $quorum) foreach $database->ids;
	$database->commit_row;
	$primary = $database->wait_until_healthy;
	my $starts = $database->starts($primary);
	my $from   = $database->log_size($primary);
	my $writer = $load eq 'busy' && PgLeader::Writer->start($database);

	$database->begin_fault($primary, 'others_write') if $writer;
	$database->reload($primary, stall_timeout => '3s');
	my @repairs = $begin->();
	$database->wait_for(
		sub {
			write_beside_server() if $writer && $writer->written;
			start_client("connect_timeout=2 $fault{login}", 'SELECT')->finish
			  if defined $fault{login};
			return
			  grep { $database->takes_writes($_) }
			  $database->others($primary);
		},
		"another primary ($what, $mode)");
	$database->ask($database->wait_for_primary(not => $primary),
		'INSERT INTO written VALUES (0)');

	$database->set($primary, stall_timeout => '10s');
	$_->() foreach @repairs;
	$database->log_ok(
		$primary,
		qr/(?:resigns because it cannot serve clients|to a fast shutdown)\n.*$reason/,
		"$what ($mode): another node commits, and the log says why",
		$from);
	$database->wait_for_restart($primary, $starts);
	if ($writer)
	{
		$database->end_fault($primary, 'others_write');
		$quorum eq 'on' || $fault{hands_over}
		  ? $writer->check('...')
		  : $writer->stop;
	}
	$database->wait_until_healthy;
	return;
}

my @modes = split ' ', $ENV{FAULT_MODES} // '';
foreach my $mode (@modes)
{
	gives_way($mode, @$_) foreach @faults;
}
foreach my $row (@modes ? () : @faults)
{
	my (undef, undef, undef, undef, %fault) = @$row;

	gives_way($fault{sample}, @$row) if $fault{sample};
}

my $rows = $database->committed_rows;
is( $database->ask_primary(
		"SELECT count(*) FROM written WHERE id BETWEEN 1 AND $rows")->[0][0],
	$rows,
	'no row from before a fault was lost');

done_testing();
