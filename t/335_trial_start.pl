# No planned restart in place begins unless the server could start again.
#
# If this broke, each switchover or restart would cost a node after a bad renewal of its key, and
# nothing would warn of it.  Nor may a server that would start be refused, or be reported.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my ($tls) = PgLeader::Certificates::make('IP:127.0.0.1');
my ($key) = $tls =~ /ssl_key_file = '(.*)'/;

my $database =
  PgLeader::Cluster->new(roles => [qw(voter voter voter witness)]);
my $primary   = $database->start_database;
my ($standby) = grep { $_ != $primary } $database->voters;
my ($witness) = $database->witnesses;
my @all       = ('-d', $database->connstr($database->ids));

my $finding = q{SELECT coalesce(max(severity || ': ' || detail), 'none') }
  . q{FROM pg_leader_findings WHERE code = 'start_prevented'};

# Appends lines to a file of a node, and returns a function that takes them out again.
sub edit
{
	my ($id, $name, $lines) = @_;
	my $file = $database->node($id)->data_dir . "/$name";
	my $size = -s $file;

	append_to_file($file, "$lines\n");
	return
	  sub { truncate $file, $size or die "could not truncate $file: $!" };
}

sub refusal
{
	my ($id, $sql) = @_;
	my (undef, undef, $error) = $database->node($id)->psql('postgres', $sql);

	return $error;
}

$database->reload_with($_, $tls) foreach $database->ids;
$database->wait_until_healthy;
my @starts = map { $database->starts($_) } $database->ids;

# --- Each entrance, before any reload

chmod 0644, $key;
my $bad_key = qr/private key file "\Q$key\E" has group or world access/;

foreach my $row (
	[ $primary, "pg_leader_transfer($standby)" ],
	[ $primary, 'pg_leader_step_down()' ],
	[ $primary, 'pg_leader_prepare_switchover()' ],
	[ $primary, "pg_leader_prepare_switchover($standby, true)" ],
	[ $primary, 'pg_leader_restart(true)' ],
	[ $standby, 'pg_leader_restart(true)' ],
	[ $standby, 'pg_leader_restart()' ])
{
	my ($id, $call) = @$row;

	like(refusal($id, "SELECT $call"), $bad_key, "node $id refuses $call");
}
foreach my $command (
	['switchover'], [ 'switchover', '--dry-run' ],
	['restart'],
	[ 'restart', $standby ],
	[ 'restart', $primary ])
{
	ctl_answers([ @$command, @all ], 1, $bad_key, "\"@$command\" is refused");
}

like_now($database->value($primary, $finding),
	$bad_key, 'a trial that was asked for also makes the finding');

my $from = $database->log_size($primary);
$database->reload($primary, priority => 0);
$database->log_ok(
	$primary,
	qr/refusing a switchover.*$bad_key/s,
	'a primary with priority 0 stays', $from);
$database->reload($primary, priority => 100);

# --- A reload

# The cause is not crowded out by what PostgreSQL logs before it.
edit($witness, 'postgresql.conf', "include_if_exists = 'site.conf'");
foreach my $id ($primary, $standby, $witness)
{
	$database->reload($id);
	eventually
	{
		like(
			$database->value($id, $finding),
			qr/^critical: $bad_key/,
			"after a reload, node $id has a finding with the cause");
	};
}
like(
	(ctl('check', @all))[1],
	qr/would\s+not\s+survive\s+a\s+restart.*\[start_prevented\]/s,
	'check reports it');
is_deeply_now([ map { $database->starts($_) } $database->ids ],
	\@starts, 'no node has restarted');

chmod 0600, $key;
foreach my $id ($primary, $standby, $witness)
{
	$database->reload($id);
	$database->value_is($id, $finding, 'none', "the repair ends that of $id");
}

# --- Other causes

my $closed = PostgreSQL::Test::Utils::tempdir();
chmod 0, $closed;

foreach my $row (
	[ 'ssl_cert_file = gone', qr/could not load server certificate file/ ],
	[ 'wal_level = minimal',  qr/requires "?wal_level/ ],
	[ 'max_connections = 3',  qr/reserved_connections/ ],
	[
		"shared_preload_libraries = 'gone, pg_leader'",
		qr/access file "gone"/
	],
	[ "session_preload_libraries = 'gone'", qr/access file "gone"/ ],
	[ "unix_socket_directories = '/gone'",  qr{cannot use "/gone"} ],
	[ "listen_addresses = '192.0.2.1'", qr/cannot listen at any address/ ],
	[ "ssl_key_file = '$closed/key'",   qr/key file .* Permission denied/ ],
	[ "include '$closed/more'",         qr/Permission denied/ ],
	[ 'two = = signs',                  qr/syntax error/ ],
	[ 'no such rule', qr/invalid connection type/, 'pg_hba.conf' ])
{
	my ($line, $cause, $file) = @$row;
	my $undo = edit($primary, $file // 'postgresql.auto.conf', $line);

	like(refusal($primary, "SELECT $_"), $cause, "$line: $_ is refused")
	  foreach 'pg_leader_restart(true)', "pg_leader_transfer($standby)";
	$undo->();
}

# --- What a start corrects or ignores is no obstacle

foreach my $line (
	'full_page_writes = off',
	'pg_leader.heartbeat_interval = 9s',
	"archive_library = 'gone'",
	"listen_addresses = '192.0.2.1, 127.0.0.1'",
	"ssl = off\nssl_key_file = '$closed/key'",
	"include_if_exists = '$closed/more'",
	"include_if_exists = 'site.conf'")
{
	my $undo = edit($standby, 'postgresql.conf', $line);

	is(refusal($standby, 'SELECT pg_leader_restart(true)'),
		'', ($line =~ s/\n/, /r) . ' passes the trial');
	$undo->();
}

chmod 0700, $closed;

my $node = $database->node($standby);
$database->stop('fast', $standby);
edit($standby, 'postgresql.auto.conf', 'ssl_key_file = gone');
system_or_bail('cp', '-p', $key, $node->data_dir . '/own.key');
system_or_bail('pg_ctl', '-D', $node->data_dir, '-l', $node->logfile, '-o',
	'--ssl-key-file=own.key', 'start');
$database->note_whether_running($standby);
$database->wait_until_healthy;
is(refusal($standby, 'SELECT pg_leader_restart(true)'),
	'', 'the command line overrides the files in a trial too');

# --- A missing optional file is logged at a reload, and not whenever pg_leader looks at the files

edit($standby, 'postgresql.conf', "include_if_exists = 'site.conf'");
$from = $database->log_size($standby);
refusal($standby, 'SELECT pg_leader_restart(true)');
my $undo = edit($standby, 'postgresql.conf', 'full_page_writes = off');
$database->wait_for_note($standby, qr/overrides its configuration/);
$undo->();
is_now($database->count_in_log($standby, qr/site\.conf/, $from),
	0, 'a missing file of include_if_exists is not logged');

# --- The clients of a planned restart

sub error_of_client
{
	my ($id, @command) = @_;
	my $starts = $database->starts($id);
	my $client = IPC::Run::start(
		[
			qw(psql -X -v VERBOSITY=verbose -d),
			$database->node($id)->connstr('postgres'),
			'-c',
			'SELECT pg_sleep(3600)'
		],
		'<',
		\undef,
		'>&',
		\my $output);

	$database->wait_for_sql($id,
		q{SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'}
	);
	is((ctl(@command, @all))[0], 0, "\"@command\" succeeds");
	$client->finish;
	$database->wait_for_restart($id, $starts);
	return join ' ', $output =~ /\b(57P0\d)\b/g;
}

is(error_of_client($standby, 'restart', $standby),
	'57P01', '... and a client of that standby is told of a shutdown');
$database->wait_until_healthy;
ctl('pause', @all);
is(error_of_client($primary, 'restart', $primary),
	'57P01', '... as is one of a primary that restarts in a pause');
$database->wait_for_standbys($primary);
ctl('resume', @all);
$database->wait_until_healthy;
is(error_of_client($primary, 'switchover'),
	'57P01', '... and in a switchover');

$primary = $database->wait_until_healthy;
($standby) = grep { $_ != $primary } $database->voters;
like(
	refusal(
		$primary,
		"\\set VERBOSITY verbose\nSELECT pg_leader_transfer($standby), pg_sleep(3600)"
	),
	qr/\A(?!.*57P02).*57P01/s,
	'... as is the session that has asked for one');

$database->stop_all('immediate');
done_testing();
