# The room, the rate, the source and the progress of a clone, in a rejoin, in "reinit" and in "setup".
#
# If this broke, a clone would fill a disk again and again, load the primary or the link
# between two zones, or keep its node from voting while there is no primary.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Files;
use PostgreSQL::Test::Utils;
use Test::More;

BEGIN { allow_mounts() }

my $database =
  PgLeader::Cluster->new(conf => "wal_keep_size = 2MB\nautovacuum = off\n");
my $primary = $database->start_database;
my ($standby, $near) = $database->standbys($primary);
my $data = $database->node($standby)->data_dir;
my ($location, $nearby, $volume, $tiny) =
  map { PostgreSQL::Test::Utils::tempdir_short() } 1 .. 4;

system_or_bail(qw(mount -t tmpfs -o),
	"size=$_->[1],mode=700", 'none', $_->[0])
  foreach [ $volume, '16m' ], [ $tiny, '1m' ];
$database->reload($_, tags => $_ == $primary ? 'zone=a' : 'zone=b')
  foreach $database->ids;

# The standby's volume has room for a copy of the first table, but not of the second, which no clone copies.
$database->ask($primary, $_)
  foreach "CREATE TABLESPACE small LOCATION '$location'",
  'CREATE TABLE kept (t char(1000)) TABLESPACE small',
  'CREATE UNLOGGED TABLE scratch (t char(1000)) TABLESPACE small',
  q{INSERT INTO kept SELECT 'x' FROM generate_series(1, 2100)},
  q{INSERT INTO scratch SELECT 'x' FROM generate_series(1, 14000)};
my $oid = $database->value($primary,
	q{SELECT oid FROM pg_tablespace WHERE spcname = 'small'});

# Stops a standby, and moves its tablespace to a directory of its own.
sub stop_and_move
{
	my ($id, $directory) = @_;
	my $link = $database->node($id)->data_dir . "/pg_tblspc/$oid";

	$database->wait_for_standbys($primary);
	$database->stop('fast', $id);
	system_or_bail('mv', glob("$link/*"), $directory);
	unlink $link or die "could not remove \"$link\": $!";
	symlink $directory, $link or die "could not create \"$link\": $!";
	return;
}

stop_and_move($near, $nearby);
$database->start($near);
stop_and_move($standby, $volume);
append_to_file("$volume/filler", 'x' x (12 * 1024 * 1024));
$database->remove_wal;

my $shortage =
  qr/2\d{3} kB are needed, but only \d+ kB are free, on the volume of "\Q$volume\E"/;

sub list
{
	return (ctl('list', '-d', $database->patient_connection, @_))[1];
}

sub rows_at
{
	return $database->value(shift, 'SELECT count(*) FROM kept');
}

#
# No room
#
my $from = $database->log_size($standby);
$database->set($standby, clone_max_rate => '64kB');
$database->try_start($standby);
$database->note_ok(
	$standby,
	qr/begins when you free space or enlarge a volume: $shortage/,
	'a node without room names the need and the remedy');
like(
	list(),
	qr/\[no_room_for_clone\].*Enlarge\s+that\s+volume/s,
	'... also in a finding');
unlike_now(
	$database->log_of($standby, $from),
	qr/takes a base backup of/,
	'... and copies nothing');

#
# Room appears
#
unlink "$volume/filler" or die "could not make room: $!";
$database->wait_for_log($standby, qr/takes a base backup of node $near\b/,
	$from);
pass('with room, it clones the standby of its zone');

# The first estimates can be hours, as they include the wait for the checkpoint.
my $table = $database->wait_for(
	sub {
		my $text = list();
		return $text =~ /about \d+ min left/ ? $text : undef;
	},
	'list to show the progress');
like(
	$table,
	qr/^ $standby .* cloning\n +\d+% of \d+ MB copied, about \d+ min left$/m,
	'list shows the progress, and the time left at the limited rate');
unlike($table, qr/Start its server/, '... and asks for no start');
my $clone = decode_json(list('--json'))->{nodes}[$standby]{clone};
is($clone->{source_id}, $near, 'the JSON has the source');
cmp_ok($clone->{copied_bytes},
	'<', $clone->{total_bytes}, '... and the amounts');

#
# The primary is lost meanwhile
#
my $former = $primary;
$database->set($standby, clone_max_rate => 0);
$database->power_off($former);
$database->wait_for_log($standby, qr/can follow its leader again/, $from);
$database->log_ok(
	$standby,
	qr/primary, node $former\b.* no longer answers.*starts with the data that it had/s,
	'without a primary, the node gives the copy up, and votes',
	$from);
$primary = $database->wait_for_primary;
is(rows_at($standby), 2100, '... and is cloned afterward');

#
# reinit
#
$database->rejoin($former);
$database->reload($former, tags => 'zone=b');
$database->wait_for_standbys($primary);
append_to_file("$volume/filler", 'x' x (12 * 1024 * 1024));
my @reinit = (
	qw(reinit --yes -h 127.0.0.1 -p),
	$database->node($primary)->port,
	'-D', $data);
my $starts = $database->starts($standby);
ctl_answers(
	\@reinit, 1,
	qr/no room for a clone.*2\d{3} kB are needed.*pg_tblspc/s,
	'reinit refuses without room');
is_now($database->starts($standby),
	$starts, '... and leaves the server alone');
unlink "$volume/filler" or die "could not make room: $!";

$database->stop('fast', $standby);
$from = $database->log_size($standby);
ctl_answers(\@reinit, 0, qr/this node is cloned/, 'with room, it succeeds');
like_now(
	$database->log_of($standby, $from),
	qr/takes a base backup of node $former\b(?!.*takes a base backup)/s,
	'... by a clone of a standby of the zone');
$database->note_whether_running($standby);
$database->wait_for_standbys($primary);
is(rows_at($standby), 2100, '... which has all rows');

#
# No room, until the database shrinks
#
$database->stop('fast', $standby);
$database->ask($primary,
	'CREATE TABLE bulk TABLESPACE small AS SELECT t FROM kept, generate_series(1, 6)'
);
$database->remove_wal;
$database->try_start($standby);
$database->wait_for_note($standby, qr/begins when you free space/);
$from = $database->log_size($standby);

$database->make_primary($former);
$database->wait_for_log($standby,
	qr/follows leader $former\b.*has already been removed/s, $from);
$database->wait_for_state($primary, 'streaming');
$database->make_primary($primary);
$database->ask($primary, $_) foreach 'DROP TABLE bulk', 'CHECKPOINT';
$database->wait_for_log($standby, qr/can follow its leader again/, $from);
unlike_now(
	$database->log_of($standby, $from),
	qr/has no room for a base backup/,
	'a node restarts only when its clone fits, also under a new leader');
$database->wait_for_standbys($primary);

#
# join
#
my $place = $database->value($primary,
	q{SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'small'}
);
my $free = PostgreSQL::Test::Utils::tempdir_short();

# Runs "setup" on a host, which puts the tablespace into $directory.  Returns what it has printed.
sub join_with
{
	my ($id, $directory, @options) = @_;

	return join '',
	  $database->try_set_up($id, 'setup',
		'--secret-file=' . $database->join_file($primary),
		'--role=replica', "--tablespace-mapping=$place=$directory", @options);
}

my $new     = $database->add(role => 'replica', start => 0);
my $refusal = qr/no room for a clone.*volume of "\Q$tiny\E\/new"/s;
like(join_with($new, "$tiny/new"),
	$refusal, 'setup refuses if a tablespace does not fit');
like(join_with($new, "$free/new", "--waldir=$tiny/new"),
	$refusal, '... or the WAL');
like(
	join_with(
		$new,        "$tiny/new",
		'--dry-run', '--set=pg_leader.clone_check_room=off'),
	qr/nothing was changed/,
	'... unless the check is off');

# A tablespace within pg_tblspc has no location.  It gets holes of 8 TB, of which the first counts,
# and the others are the files of an unlogged table.
$database->ask($primary, $_)
  foreach 'SET allow_in_place_tablespaces = on',
  q{CREATE TABLESPACE inside LOCATION ''};
my $inside = $database->value($primary,
	q{SELECT oid FROM pg_tablespace WHERE spcname = 'inside'});
my ($hole) = map { "$_/1" }
  glob $database->node($primary)->data_dir . "/pg_tblspc/$inside/PG_*";
my @holes = ($hole, "${hole}0", "${hole}0_init");
system_or_bail(qw(truncate -s 8T), @holes);
like(
	join_with($new, "$free/new", '--dry-run'),
	qr/no room for a clone.* \d+ GB are needed/s,
	'a tablespace in the data directory counts, but no unlogged table');
unlink $_ or die "could not remove \"$_\": $!" foreach @holes;
$database->ask($primary, 'DROP TABLESPACE inside');

$database->reload($former, tags => 'zone=c');

# A base backup fails at this name, after it has copied the tablespace.
append_to_file($database->node($former)->data_dir . '/' . 'x' x 200, '');
my ($former_port, $standby_port, $primary_port) =
  map { $database->node($_)->port } $former, $standby, $primary;
like(
	join_with($new, "$free/new", '--set=pg_leader.tags=zone=c'),
	qr/cloning server \S+:$former_port .*cloning server \S+:$primary_port .*has joined/s,
	'setup clones the primary if the standby of its zone fails');

my $last = $database->add(role => 'replica', start => 0);
like(
	join_with(
		$last,                         "$free/last",
		'--set=pg_leader.tags=zone=b', '--set=pg_leader.clone_max_rate=100MB'
	),
	qr/cloning server \S+:$standby_port (?!.*cloning server).*has joined/s,
	'... and otherwise that standby');
is(rows_at($last), 2100, '... whose tablespace has another path');
$database->log_ok(
	$standby,
	qr/BASE_BACKUP.*MAX_RATE 102400/,
	'... at the given rate', $from);

$database->stop_all('immediate');
system_or_bail('umount', '--lazy', $volume, $tiny);
done_testing();
