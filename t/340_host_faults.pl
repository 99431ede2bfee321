# Hosts on which sessions cannot start, and faults that all nodes share.
#
# If this broke, a primary on which no session can start would stay; a client could
# depose a primary; or a fault that all nodes share would cause one failover after another.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(settings => { stall_timeout => '3s' });
my $primary  = $database->start_database;

sub await_successors
{
	$database->wait_for_sql($primary,
		'SELECT count(rank) = 2 FROM pg_leader_peers');
	return;
}

sub takes_over
{
	($primary) = @_;
	$database->wait_for_sql($primary,
		'SELECT takes_writes FROM pg_leader_status');
	return;
}

# In a new session.
sub term
{
	return $database->node($primary)
	  ->safe_psql('postgres', 'SELECT term FROM pg_leader_status');
}

# Repeats a login until the log of the primary matches.
sub try_until_logged
{
	my ($pattern, @options) = @_;
	my $from = $database->log_size($primary);

	$database->wait_for(
		sub {
			return 1 if $database->log_of($primary, $from) =~ $pattern;
			run_command(
				[
					qw(psql -XAtc SELECT -d),
					$database->node($primary)->connstr('postgres') . " $_"
				]) foreach @options ? @options : '';
			return 0;
		},
		"the log of the primary to match $pattern");
	return;
}

sub configure
{
	my ($id, $line) = @_;

	$database->node($id)->append_conf('postgresql.auto.conf', $line);

	# pg_ctl would find no postmaster.pid while the server restarts in place.
	kill 'HUP', $database->node($id)->{_pid}
	  or die "could not reload node $id: $!";
	return;
}

# The next fault must not seem to have followed the last failover.
sub switch_over
{
	await_successors();
	$primary = $database->hand_over($primary);
	await_successors();
	return;
}

sub gives_way
{
	my ($what, $repair, @options) = @_;
	my $former = $primary;

	# The restart can end the ticker before it has logged its reason.
	try_until_logged(qr/restarting this server as a standby/, @options);
	$repair->($former);
	$primary = $database->wait_for_primary(not => $former);
	pass("$what: another node accepts writes");
	switch_over();
	return;
}

#
# All sessions fail by their clients' fault.  Eight rounds of two trials take longer than
# stall_timeout.
#
await_successors();
my $term = term();
configure($primary, 'log_min_messages = debug1');
try_until_logged(
	qr/\A(?>.*?trial session[^\n]*exit code 0){16}|resigns/s,
	'dbname=missing',
	'user=missing',
	'options=-cmissing=1',
	'options=-clocal_preload_libraries=missing');
configure($primary, 'log_min_messages = warning');
is_now(term(), $term, 'clients cannot depose a primary');

#
# A trial that exits wherever SIGTERM finds it can leave a lock or its entry in the
# process array behind, for which a shutdown would wait forever.  ill_timed_signal.c
# sends that signal.
#
{
	my $module = PgLeader::Build::module('ill_timed_signal');
	my $from   = $database->log_size($primary);

	configure($primary, "session_preload_libraries = '$module'");
	try_until_logged(qr/terminating background worker "pg_leader trial/,
		'dbname=missing');
	configure($primary, q{session_preload_libraries = ''});
	like_now(
		$database->log_of($primary, $from),
		qr/has released its lock/,
		'SIGTERM does not end a trial that holds a lock');
}

#
# A fault after authentication, first on all nodes.  One session stays open.
#
$term = term();
my $session = $database->open_session($primary, 'SELECT 1');
configure($_, 'session_preload_libraries = missing')
  foreach $database->others($primary), $primary;
try_until_logged(qr/new sessions fail.*successors have such a fault too/);
is_now($session->query('SELECT term FROM pg_leader_status')->[0][0],
	$term, 'all nodes lack a library: the primary stays');
$session->close;
{
	my $former = $primary;
	my ($first, $last) = $database->others($former);

	configure($last, q{session_preload_libraries = ''});
	takes_over($last);
	pass('... until a node has it, which then takes over');
	configure($_, q{session_preload_libraries = ''}) foreach $first, $former;
	switch_over();
}

#
# Faults of one database or role.  Other sessions start all the time.
#
$database->node($primary)
  ->safe_psql('postgres', 'CREATE DATABASE shop; CREATE ROLE clerk LOGIN');
$database->wait_for_sql($_, "SELECT to_regrole('clerk') IS NOT NULL")
  foreach $database->ids;
{
	my $file =
		$database->node($primary)->data_dir
	  . '/base/'
	  . $database->node($primary)
	  ->safe_psql('shop',
		'SELECT oid FROM pg_database WHERE datname = current_database()')
	  . '/PG_VERSION';

	rename $file, "$file.away" or die "could not rename \"$file\": $!";
	gives_way(
		'a file of one database is missing',
		sub { rename "$file.away", $file },
		'dbname=shop', '');
}

# The library is looked for in each node's data directory.
$term = term();
{
	my $path  = $database->node($primary)->data_dir . '/pg_hba.conf';
	my $rules = slurp_file($path);

	truncate $path, 0 or die "could not truncate \"$path\": $!";
	append_to_file($path, "local all clerk trust\n$rules");
	$database->node($primary)
	  ->safe_psql('postgres', 'SELECT pg_reload_conf()');
}
my ($lagging) = $database->others($primary);
$database->node($lagging)
  ->safe_psql('postgres', 'SELECT pg_wal_replay_pause()');
$database->wait_for_sql($lagging,
	"SELECT pg_get_wal_replay_pause_state() = 'paused'");
$database->node($primary)
  ->safe_psql('postgres',
	q{ALTER ROLE clerk SET session_preload_libraries = 'lib/own.so'});
try_until_logged(
	qr/in the database with OID.*successors have such a fault too|restarting this server/,
	'user=clerk', '');
is_now(term(), $term,
	"all nodes lack a role's library: the primary stays, though one has not replayed the setting"
);
$database->node($lagging)
  ->safe_psql('postgres', 'SELECT pg_wal_replay_resume()');
{
	my ($first, $last) = $database->others($primary);
	my ($libraries) = run_command([qw(pg_config --pkglibdir)]);

	mkdir $database->node($last)->data_dir . '/lib';
	symlink "$libraries/plpgsql.so",
	  $database->node($last)->data_dir . '/lib/own.so'
	  or die "could not create a link: $!";
	takes_over($last);
	pass('... until a node has it');
	$database->node($primary)->safe_psql('postgres', 'DROP ROLE clerk');
	unlink $database->node($last)->data_dir . '/lib/own.so';
	switch_over();
}

#
# A tablespace accepts no writes on any node.  A real one would be the same directory for all.
#
$term = term();
my $scratch = $database->broken_tablespace($primary);
foreach my $id ($database->others($primary), $primary)
{
	symlink $scratch, $database->node($id)->data_dir . '/pg_tblspc/99999'
	  or die "could not create a link: $!";
}
$database->wait_for_sql($primary,
	"SELECT note ~ 'pg_tblspc/99999.*successors have such a fault too' FROM pg_leader_status"
);
$database->wait_for_sql($_,
	"SELECT note ~ 'pg_tblspc/99999' FROM pg_leader_status")
  foreach $database->others($primary);
is_now(term(), $term,
	'all nodes have a broken tablespace: the primary stays');

configure($primary, 'session_preload_libraries = missing');
try_until_logged(qr/restarting this server as a standby/);

# If it has diverged, it cannot rejoin with that tablespace.
$database->power_off($primary);
$database->wait_for_primary(not => $primary);
pass('... but not if it has a worse fault besides');

done_testing();
