# The use of restore_command by members.
#
# If this broke, a member would replay what another server has archived, or a
# failover would wait for an archive that does not answer; or a standby that the
# archive could help would be cloned.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Archive;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $folder   = PostgreSQL::Test::Utils::tempdir();
my $database = PgLeader::Cluster->new(conf => <<"END");
wal_keep_size = 2MB
autovacuum = off
wal_retrieve_retry_interval = 100ms
restore_command = 'echo %f >>"$folder/asked"; sleep 1000'
END
my $archive = PgLeader::Archive->new($database);
my $primary = $database->start_database;
my ($away)  = grep { $_ != $primary } $database->ids;

# Returns what the node has logged by the time that its rejoin is over.
sub log_of_rejoin
{
	my ($id) = @_;
	my $size = $database->log_size($id);

	$database->rejoin($id);
	$database->wait_until_healthy;
	return $database->log_of($id, $size);
}

# A restore test has archived the next timelines, and restore_command hangs.
my $timeline = $database->timeline($primary);
my @foreign  = map { $archive->archived_history($timeline + $_) } 1 .. 5;
$database->stop('fast', $away);
append_to_file($_, "$timeline\t0/100\tforeign\n") foreach @foreign;
$database->rejoin($away);
ok(!-e "$folder/asked", 'no start asks the archive');
my $former = $primary;
$database->power_off($former);
$primary = $database->wait_for_primary(not => $former);
$database->rejoin($former);
unlike_now(
	$database->log_of($_),
	qr/from archive/,
	"after a failover node $_ has taken nothing from it"
) foreach $database->ids;
$database->note_ok($primary,
	qr/archive refuses file "\w+\.history", and WAL waits behind it/);

# A reload changes the command; the first call ends with the worker.
my $command =
  qq{if [ -e "$folder/hang" ]; then echo \$\$ >"$folder/pid"; rm "$folder/hang"; sleep 1000; fi; }
  . $archive->restore_command;
foreach my $id ($database->ids)
{
	$database->node($id)
	  ->append_conf('postgresql.conf', "restore_command = '$command'");
	$database->reload($id);
}
is($database->value($primary, 'SHOW restore_command'),
	$command, 'restore_command is the setting of the user');
my %processes = $database->processes($primary);
kill 'TERM', grep { $processes{$_} =~ /pg_leader failover/ } keys %processes;
$database->wait_for(
	sub {
		$database->reload($primary);
		return $database->note_of($primary) =~
		  /has another server's file "\w+\.history": move/;
	},
	'the note to name the foreign file');
unlink @foreign;
$database->reload($primary);
$archive->archive_rows($primary);
$database->note_ok($primary, qr/\A\z/);

# A standby has missed WAL that the leader has removed, and a timeline.
($away) = grep { $_ != $primary } $database->ids;
$database->stop('fast', $away);
$archive->add_rows($primary);
my $starts = $database->starts($primary);
$database->session($primary)->query('SELECT pg_leader_step_down()');
$database->wait_for_restart($primary, $starts);
$primary = $database->wait_for_primary;
$database->remove_wal;
append_to_file("$folder/hang", '');
my $size = $database->log_size($away);
$database->start($away);
$database->wait_for(sub { !-e "$folder/hang" }, 'restore_command to hang');
$database->note_ok($away, qr/fetches WAL from the archive/);

# The next primary cannot open without it.
$former  = $primary;
$primary = $database->let_diverge($former);
$database->wait_for_standbys($primary);
my $hung = slurp_file("$folder/pid") + 0;
$database->wait_for(sub { !kill 0, $hung }, 'the command to be ended');
$database->log_ok(
	$away,
	qr/restored log file/,
	'a failover ends a call that hangs, and the standby uses the archive',
	$size);
unlike_now(
	$database->log_of($away, $size),
	qr/makes its data that of its leader/,
	'... and is not cloned');

# The former primary returns when the leader has removed the WAL of the fork.
$database->remove_wal;
my $log = log_of_rejoin($former);
like(
	$log,
	qr/pg_rewind: Done.*restored log file/s,
	'a rewound node catches up from the archive');
unlike($log, qr/takes a base backup/, '... and is not cloned');

# A member is restored from a backup without WAL.
$database->stop('fast', $away);
command_ok(
	[
		'pg_basebackup', '-D', "$folder/backup", '-X', 'none', '-c', 'fast',
		'-d',            $database->node($primary)->connstr
	],
	'a backup without WAL');
$database->replace_data($away, "$folder/backup");
$database->remove_wal;
$log = log_of_rejoin($away);
like($log, qr/restored log file/, '... catches up from the archive');
unlike($log, qr/makes its data that of its leader/, '... and is not cloned');

# The archive's segment lacks records that the standby has.
$database->ask_primary('CREATE TABLE confirmed ()');
my $segment = $database->current_segment;
$database->wait_for_standbys($primary);
$database->stop('fast', $away);
$database->remove_wal;
my $length = -s $archive->archived($segment);
truncate $archive->archived($segment), $_
  or die "could not truncate: $!"
  foreach 64, $length;
like_now(
	log_of_rejoin($away),
	qr/"$segment" from the archive does not continue/,
	'a partial segment is not taken');

# The archive's timeline of that number is another server's.
$database->stop('fast', $away);
$database->remove_wal;
append_to_file($archive->archived_history($database->timeline($primary)),
	"# foreign\n");
$log = log_of_rejoin($away);
like(
	$log,
	qr/in the archive is not that of this cluster/,
	'a foreign timeline is noticed');
unlike($log, qr/restored log file/, '... and not replayed');

done_testing();
