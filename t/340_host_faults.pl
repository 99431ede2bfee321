# If this broke, a primary on which no session can start would stay; a client could
# depose a primary; or a fault that all nodes share would cause one failover after another.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeaderSession;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

# With "mmap", each server's shared memory files are in its data directory.
my @nodes = set_up_cluster(
	[qw(voter voter voter)],
	'--set=pg_leader.stall_timeout=3s',
	'--set=dynamic_shared_memory_type=mmap');
my $primary = $nodes[0];

sub others
{
	my ($node) = @_;
	return grep { $_ != $node } @nodes;
}

sub await_successors
{
	wait_until($primary, 'SELECT count(rank) = 2 FROM pg_leader_peers');
	return;
}

sub term
{
	return $primary->safe_psql('postgres',
		'SELECT term FROM pg_leader_status');
}

# Repeats a login until the log of the primary matches.
sub try_until_logged
{
	my ($pattern, @options) = @_;
	my $from     = length server_log($primary);
	my $deadline = time + $PostgreSQL::Test::Utils::timeout_default;

	until (substr(server_log($primary), $from) =~ $pattern)
	{
		die "waited in vain for $pattern" if time > $deadline;
		run_command(
			[
				qw(psql -XAtc SELECT -d),
				$primary->connstr('postgres') . " $_"
			]) foreach @options ? @options : '';
	}
	return;
}

sub configure
{
	my ($node, $line) = @_;

	$node->append_conf('postgresql.auto.conf', $line);
	system_or_bail(qw(pg_ctl reload -s -D), $node->data_dir);
	return;
}

sub gives_way
{
	my ($what, $repair, @options) = @_;
	my $former = $primary;

	# The restart can end the ticker before it has logged its reason.
	try_until_logged(qr/restarting this server as a standby/, @options);
	$repair->($former);
	$primary = primary_among(others($former));
	pass("$what: another node accepts writes");
	await_successors();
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
is(term(), $term, 'clients cannot depose a primary');

#
# With some hundred tables, the statistics are in a file of their own.
#
$primary->safe_psql('postgres',
	q{DO $$BEGIN FOR i IN 1..500 LOOP EXECUTE format('CREATE TABLE t%s ()', i); END LOOP; END$$}
);
unlink glob $primary->data_dir . '/pg_dynshmem/mmap.*'
  or die 'no shared memory files';
gives_way('its shared memory files are removed', sub { });

#
# A fault after authentication, first on all nodes.  One session stays open.
#
$term = term();
my $session =
  PgLeaderSession->new(host => $primary->host, port => $primary->port);
$session->query('SELECT 1') or die $session->error;
configure($_, 'session_preload_libraries = missing')
  foreach others($primary), $primary;
try_until_logged(qr/new sessions fail.*successors have such a fault too/);
is($session->query('SELECT term FROM pg_leader_status')->[0][0],
	$term, 'all nodes lack a library: the primary stays');
$session->close;
{
	my $former = $primary;
	my ($first, $last) = others($former);

	configure($last, q{session_preload_libraries = ''});
	$primary = primary_among($last);
	pass('... until a node has it, which then takes over');
	configure($_, q{session_preload_libraries = ''}) foreach $first, $former;
	await_successors();
}

#
# Faults of one database or role.  Other sessions start all the time.
#
$primary->safe_psql('postgres',
	'CREATE DATABASE shop; CREATE ROLE clerk LOGIN');
wait_until($_, "SELECT to_regrole('clerk') IS NOT NULL") foreach @nodes;
{
	my $file =
		$primary->data_dir
	  . '/base/'
	  . $primary->safe_psql('shop',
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
	my $path  = $primary->data_dir . '/pg_hba.conf';
	my $rules = slurp_file($path);

	truncate $path, 0 or die "could not truncate \"$path\": $!";
	append_to_file($path, "local all clerk trust\n$rules");
	$primary->safe_psql('postgres', 'SELECT pg_reload_conf()');
}
my ($lagging) = others($primary);
$lagging->safe_psql('postgres', 'SELECT pg_wal_replay_pause()');
wait_until($lagging, "SELECT pg_get_wal_replay_pause_state() = 'paused'");
$primary->safe_psql('postgres',
	q{ALTER ROLE clerk SET session_preload_libraries = 'lib/own.so'});
try_until_logged(
	qr/in the database with OID.*successors have such a fault too|restarting this server/,
	'user=clerk', '');
is(term(), $term,
	"all nodes lack a role's library: the primary stays, though one has not replayed the setting"
);
$lagging->safe_psql('postgres', 'SELECT pg_wal_replay_resume()');
{
	my ($first, $last) = others($primary);
	my ($libraries) = run_command([qw(pg_config --pkglibdir)]);

	mkdir $last->data_dir . '/lib';
	symlink "$libraries/plpgsql.so", $last->data_dir . '/lib/own.so'
	  or die "could not create a link: $!";
	$primary = primary_among($last);
	pass('... until a node has it');
	$primary->safe_psql('postgres', 'DROP ROLE clerk');
	unlink $last->data_dir . '/lib/own.so';
	await_successors();
}

#
# A tablespace accepts no writes on any node.  A real one would be the same directory for all.
#
$term = term();
my $scratch = PostgreSQL::Test::Utils::tempdir();
chmod 0500, $scratch or die "could not protect \"$scratch\": $!";
foreach my $node (others($primary), $primary)
{
	symlink $scratch, $node->data_dir . '/pg_tblspc/99999'
	  or die "could not create a link: $!";
}
wait_until($primary,
	"SELECT note ~ 'pg_tblspc/99999.*successors have such a fault too' FROM pg_leader_status"
);
wait_until($_, "SELECT note ~ 'pg_tblspc/99999' FROM pg_leader_status")
  foreach others($primary);
is(term(), $term, 'all nodes have a broken tablespace: the primary stays');

configure($primary, 'session_preload_libraries = missing');
gives_way('... but not if it has a worse fault besides',
	sub { configure(shift, q{session_preload_libraries = ''}) });

done_testing();
