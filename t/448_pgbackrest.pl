# Backups and restores by pgBackRest across failovers.
#
# If this broke, who backs up by pgBackRest would have no backup after a failover,
# or one whose restore ends before it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my ($program) = grep { -x } map { "$_/pgbackrest" } split /:/, $ENV{PATH};
plan skip_all => 'pgbackrest is not installed' unless defined $program;

my $folder   = PostgreSQL::Test::Utils::tempdir();
my $rows     = 0;
my $database = PgLeader::Cluster->new;

# Each node has a configuration of its own, as on a host of its own, and all have
# one repository.
sub configure
{
	my ($name, $node) = @_;

	mkdir "$folder/$_" foreach qw(repository log lock), "lock/$name";
	append_to_file("$folder/$name.conf", <<"END");
[global]
repo1-path=$folder/repository
log-path=$folder/log
lock-path=$folder/lock/$name
log-level-console=warn
log-level-file=off
start-fast=y
compress-level=1

[main]
pg1-path=@{[ $node->data_dir ]}
pg1-port=@{[ $node->port ]}
pg1-socket-path=@{[ $node->host ]}
END
	return;
}

sub pgbackrest
{
	my ($name, @arguments) = @_;

	return ($program, "--config=$folder/$name.conf", '--stanza=main',
		@arguments);
}

sub add_rows
{
	my ($primary) = @_;

	$database->ask_primary(
		"INSERT INTO written SELECT generate_series($rows + 1, $rows + 100)");
	$rows += 100;
	$database->wait_for_standbys($primary);
	return;
}

foreach my $id ($database->ids)
{
	configure("node$id", $database->node($id));
	my $push = join ' ', pgbackrest("node$id", 'archive-push', '%p');
	$database->node($id)->append_conf('postgresql.conf',
		"archive_mode = on\narchive_command = '[ ! -e $folder/away ] && $push'"
	);
}

my $first = $database->start_database;
command_ok([ pgbackrest("node$first", 'stanza-create') ], 'stanza-create');
command_ok(
	[ pgbackrest("node$first", 'check') ],
	'check: WAL gets into the repository');
add_rows($first);

# Starts a base backup of the first primary that takes minutes.
sub start_base_backup
{
	my $run = IPC::Run::start(
		[
			qw(pg_basebackup --checkpoint=fast --max-rate=32k -Ft -X none -D),
			PostgreSQL::Test::Utils::tempdir(),
			'-d',
			$database->node($first)->connstr,
			@_
		]);

	$database->wait_for_sql($first,
		'SELECT count(*) = 1 FROM pg_stat_progress_basebackup WHERE backup_streamed > 0'
	);
	return $run;
}

sub end_base_backup
{
	shift->kill_kill;
	$database->wait_for_sql($first,
		'SELECT count(*) = 0 FROM pg_stat_progress_basebackup');
	return;
}

my $guard = $database->node($first)->data_dir . '/standby.signal';
$database->wait_for(sub { -s $guard }, 'standby.signal to be a file');
my $base_backup = start_base_backup('--label=pg_leader clone');
ok(-s $guard, 'a clone leaves standby.signal a file');
end_base_backup($base_backup);

$base_backup = start_base_backup();
ok(-l $guard, 'another base backup makes it a link');
my $tool = $database->open_session($first,
	q{SELECT pg_backup_start('overlapping', true)});
ok(-S $guard, '... and a second kind of backup a socket');
like(
	$database->error(
		$first, q{SET LOCAL application_name = 'pg_leader rejoin';
		SELECT pg_read_binary_file('PG_VERSION', 0, 0, true)}),
	qr/^55P03$/,
	'... for which a rewind has to wait');
$tool->query('SELECT pg_backup_stop(false)');
$database->wait_for(sub { -l $guard }, 'standby.signal to be a link again');
command_ok(
	[ pgbackrest("node$first", '--type=full', 'backup') ],
	'a full backup, which overlaps a base backup');
end_base_backup($base_backup);
add_rows($first);

my $second = $database->hand_over($first);
add_rows($second);
command_ok([ pgbackrest("node$second", '--type=incr', 'backup') ],
	'an incremental one of the next primary');

# This segment is left to the next primary.
append_to_file("$folder/away", '');
add_rows($second);
$database->ask($second, 'SELECT pg_switch_wal()');
my $last = $database->hand_over($second);
unlink "$folder/away" or die "could not remove \"$folder/away\": $!";
$database->reload($last);
add_rows($last);
command_ok([ pgbackrest("node$last", 'check') ], 'check after a failover');
my $wal = $database->node($last)->data_dir . '/pg_wal';
$database->wait_for(
	sub {
		my $open = $database->current_segment;
		return !grep {
				 /^\w+(\.history)?$/
			  && $_ lt $open
			  && !-e "$wal/archive_status/$_.done"
		} grep { /^[0-9A-F]{8}/ } slurp_dir($wal);
	},
	'the files of the former primary to be archived');
my $timeline =
  $database->value($last, 'SELECT timeline FROM pg_leader_status');

# A server of its own, without pg_leader, from each of the backups
my ($full, $incremental) =
  map { m{/([^/]+)/backup\.manifest$} }
  sort glob "$folder/repository/backup/main/*/backup.manifest";
foreach my $set ($full, $incremental)
{
	my $restored = PostgreSQL::Test::Cluster->new("restored_$set");

	mkdir $restored->data_dir;
	configure($set, $restored);
	command_ok(
		[
			pgbackrest(
				$set,                 "--set=$set",
				'--type=default',     '--target-timeline=latest',
				'--archive-mode=off', '--link-all',
				'restore')
		],
		"restore of $set");
	$restored->append_conf('postgresql.conf',
		"shared_preload_libraries = ''\nport = " . $restored->port);
	$restored->start;
	$restored->poll_query_until('postgres', 'SELECT NOT pg_is_in_recovery()')
	  or die 'recovery does not end';
	is($restored->safe_psql('postgres', 'SELECT count(*) FROM written'),
		$rows, '... has all rows');
	eventually
	{
		like(
			slurp_file($restored->logfile),
			qr/selected new timeline ID: ${\($timeline + 1)}$/m,
			'... and ends on the newest timeline');
	};
	$restored->stop;
}

done_testing();
