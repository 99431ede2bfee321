# "pg_leaderctl config apply" and "config export", and what "config" says of its changes.
#
# If this broke, a line that is deleted from a playbook would stay in force, a damaged file would change
# the cluster, or each run of a playbook would report a change.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Configuration;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;
my ($host)  = $cluster->standbys($primary);
my $folder  = PostgreSQL::Test::Utils::tempdir();
my $files   = 0;

sub file
{
	my ($text) = @_;
	my $path = "$folder/" . $files++;

	append_to_file($path, $text);
	return $path;
}

sub config_ok
{
	my ($arguments, @rest) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return typed_ok($cluster, $host, [ 'config', @$arguments ], @rest);
}

# Tests the key "changed" of a dry run, and then of a real one.
sub changes_ok
{
	my ($arguments, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	config_ok([ @$arguments, qw(--json --dry-run) ],
		0, qr/"changed":$expected\}/, "$name, says a dry run");
	config_ok([ @$arguments, '--json' ], 0, qr/"changed":$expected\}/, $name);
	return;
}

sub version
{
	return $cluster->ask_primary(
		'SELECT version FROM pg_leader_fetch_config()')->[0][0];
}

changes_ok([ 'apply', file('') ],
	'false', 'an empty file changes nothing if nothing is shared');
changes_ok([qw(set temp_buffers=9MB)], 'true',  'a new value is a change');
changes_ok([qw(set Temp_Buffers=9MB)], 'false', 'the present one is none');
changes_ok([qw(reset work_mem)],       'false', 'nor is a needless reset');

my $rules = "local all writer reject\n"
  . config_ok(['hba'], 0, qr/pgleader/, 'the rules to begin with');
my $settings =
	"work_mem = 16MB\n"
  . "trial.a = 'it''s caf\xC3\xA9'\n"
  . "shared_preload_libraries = 'plpgsql, pg_leader'\n";
my $whole   = "${settings}[pg_hba.conf]\n${rules}[end]\n";
my $version = version();

config_ok(
	[ 'apply', '--dry-run', file($whole) ],
	0,
	qr/would set work_mem\n.*would set pg_hba.conf\nwould reset temp_buffers\n/s,
	'a dry run lists the differences');
config_ok([ 'apply', '--json', file($whole) ],
	0, qr/"changed":true\}/, 'a file is applied');
is_now(version(), ++$version, '... as one change');
setting_ok($cluster, 'work_mem',     '16MB', '... which sets what it lists');
setting_ok($cluster, 'temp_buffers', '8MB',  '... and resets the rest');
like(
	slurp_file($cluster->node($_)->data_dir . '/pg_hba.conf'),
	qr/^local all writer reject$/m,
	"... and node $_ has its rules") foreach $cluster->ids;

changes_ok([ 'apply', file("\xEF\xBB\xBF$whole" =~ s/\n/\r\n/gr) ],
	'false', 'the same file from Windows is no change');
my $exported = config_ok(
	['export'],
	0,
	qr/^work_mem = '16MB'\n\n\[pg_hba.conf\]\nlocal all writer.*^\[end\]$/ms,
	'the configuration is exported');
changes_ok([ 'apply', file($exported) ], 'false', 'and that is no change');
changes_ok([ 'hba',   file($rules) ],    'false', 'nor are its rules alone');

foreach my $case (
	[ apply => '',                          qr/file is empty.*--yes/s ],
	[ apply => $settings,                   qr/has no rules.*--yes/s ],
	[ apply => $whole =~ s/\[end\]\n//r,    qr/line 4 .*cut off/s ],
	[ apply => "work_mem = 1MB\n$whole",    qr/line 2 .*"work_mem" again/ ],
	[ apply => "temp_buffers = no\n$whole", qr/invalid value/ ],
	[ apply => "port = 5\n$whole",          qr/"port" cannot be shared/ ],
	[ apply => $whole =~ s/, pg_leader//r,  qr/must include pg_leader/ ],
	[ hba   => "$rules\0local all b reject\n", qr/line \d+ .* a zero byte/ ])
{
	my ($action, $text, $pattern) = @$case;

	config_ok([ $action, file($text) ], 1, $pattern, "refused: $pattern");
}
config_ok(['apply'], 3, qr/takes one file/, 'the file has to be named');
is_now(version(), $version, 'none of that has made a version');

config_ok(
	[ 'apply', file($whole =~ s/^(local all writer|work_mem).*\n//mgr) ],
	0,
	qr/work_mem +\| \(not shared\).*removed: local all writer reject/s,
	'a setting and a rule go with their lines');
changes_ok([ 'apply', '--yes', file('') ],
	'true', 'an empty file needs --yes');
is(config_ok(['export'], 0, qr/\z/, 'after which the export succeeds'),
	'', '... and nothing is shared');
$cluster->ask_primary('CREATE TABLE applied ()');
$cluster->wait_for_sql($_, q{SELECT to_regclass('applied') IS NOT NULL})
  foreach $cluster->ids;
is_now(
	$cluster->value(
		$_,
		q{SELECT setting FROM pg_file_settings WHERE name = 'shared_preload_libraries' ORDER BY seqno DESC LIMIT 1}
	),
	'pg_leader',
	"node $_ replicates, and keeps what setup has set") foreach $cluster->ids;

# --- A value that no node takes

$cluster->ask($_, q{ALTER SYSTEM SET lock_timeout = '1h'})
  foreach $cluster->ids;
my $unused = qr/error: no node uses the shared value of lock_timeout\n/;
config_ok([qw(set lock_timeout=2h work_mem=5MB)],
	1, $unused, '"set" fails if all nodes override a value');
config_ok([ 'apply', '--yes', file("lock_timeout = 2h\n") ],
	1, $unused, 'so does "apply", although the value is stored already');
{
	local $ENV{VISUAL} = 'sed -i s/2h/3h/';
	local $ENV{TMPDIR} = $folder;

	config_ok([qw(edit --yes)], 1, $unused, 'and so does "edit"');
}
$cluster->ask($host, 'ALTER SYSTEM RESET lock_timeout');
config_ok([qw(set lock_timeout=4h)], 0,
	qr/applied/, 'one node that takes the value is enough');
$cluster->ask($host, q{ALTER SYSTEM SET lock_timeout = '1h'});
config_ok([qw(reset lock_timeout)], 0, qr/not shared/,
	'a reset needs no node to take anything');

# --- What a change costs

my $ends_archive = qr/warning: the change would end the archiving of WAL/;

sub warnings_of
{
	my (@arguments) = @_;
	my ($status, undef, $errors) =
	  ctl('-d', $cluster->connstr($cluster->ids), 'config', @arguments);

	return "$status: $errors";
}

is(warnings_of(qw(set archive_mode=on archive_command=false work_mem=5MB)),
	'0: ', 'to begin archiving costs nothing');
my @without_archive = ('apply', '--dry-run', file("work_mem = 5MB\n"));
config_ok(\@without_archive, 0, $ends_archive,
	'a file that lacks those settings would end it');
$cluster->reload_with($_, "archive_mode = on\narchive_command = false")
  foreach $cluster->ids;
is(warnings_of(@without_archive),
	'0: ', '... unless the nodes have their own');
is(warnings_of(qw(set archive_mode=off --dry-run)),
	'0: ', 'lines after the shared ones override these');

foreach my $id ($cluster->ids)
{
	my $path  = $cluster->node($id)->data_dir . '/postgresql.conf';
	my $lines = slurp_file($path) =~ s/^archive_mode = on$//mgr;

	truncate $path, 0 or die "could not truncate $path: $!";
	append_to_file($path, "archive_mode = on\n$lines");
}
is(warnings_of(@without_archive), '0: ', 'lines before them count too');
like(
	warnings_of(qw(set archive_mode=off)),
	qr/^0: .*warning: the change ends the archiving/,
	'... but a shared value replaces them');

# --- Without a primary

# The primary goes last, so that no other node is elected meanwhile.
my $last_primary = $cluster->wait_for_primary;
($host) = $cluster->standbys($last_primary);
$cluster->stop('immediate',
	(grep { $_ != $host } $cluster->others($last_primary)),
	$last_primary);
$cluster->wait_for_sql($host,
	'SELECT leader_id IS NULL FROM pg_leader_status');
config_ok(
	[qw(set work_mem=6MB --timeout=1)],
	2,
	qr/hint: "pg_leaderctl list" shows why there is no primary/,
	'the error has a hint if servers are down');

done_testing();
