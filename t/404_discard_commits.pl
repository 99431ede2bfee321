# The refusal to discard acknowledged commits, and pg_leader.allow_discard.
#
# If this broke, a node with the last copy of acknowledged commits would replace it by
# the data of a leader that lacks them, or the operator could not decide as
# docs/guide/troubleshooting.md says.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl qw(ctl);
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	conf           => <<'END');
autovacuum = off
max_prepared_transactions = 1
log_replication_commands = on
END
$database->start_database;
my $survivor = $database->wait_until_healthy;
my @majority = grep { $_ != $survivor } $database->ids;
my $node     = $database->node($survivor);

# Runs the commands below that heading on the survivor, with other values after the
# given texts.  Returns their output.
sub follow_manual
{
	my ($heading, %values) = @_;
	my $commands =
	  (PgLeader::Runbook::blocks('troubleshooting.md', $heading))[0]{text};

	$commands =~ s/\Q$_\E\K[^\s')]+/$values{$_}/ foreach keys %values;
	$commands =~ s{sudo (?:-iu postgres |/\S+/bin/)?}{}g;
	local %ENV = (
		%ENV,
		PGDATABASE => 'postgres',
		PGDATA     => $node->data_dir,
		PGHOST     => $node->host,
		PGPORT     => $node->port);

	my ($output, $errors) = run_command([ 'sh', '-ec', $commands ]);
	note $errors;
	return $output;
}

sub take_snapshot
{
	my ($id) = @_;
	my $data = $database->node($id)->data_dir;
	my $base = $database->node($id)->basedir;

	system_or_bail('cp', '-a', $data, "$base/snapshot");
	system_or_bail('cp', '-a', $database->state_directory($id) . '/progress',
		$base);
	system_or_bail('ln', "$data/pg_leader.timeline", $base);
	return;
}

# All but term and vote goes back.  As with a snapshot of the file system, the file by
# which pg_leader recognizes a copy keeps its identity.
sub restore_snapshot
{
	my ($id)  = @_;
	my $data  = $database->node($id)->data_dir;
	my $base  = $database->node($id)->basedir;
	my $state = $database->state_directory($id);

	system_or_bail(@$_)
	  foreach [ 'rm', '-rf', $data ],
	  [ 'cp', '-a',                       "$base/snapshot", $data ],
	  [ 'cp', "$base/progress",           $state ],
	  [ 'cp', "$data/pg_leader.timeline", $base ],
	  [ 'ln', '-f',                       "$base/pg_leader.timeline", $data ];
	return;
}

# Waits until the survivor has recorded that all commits so far are on a majority.
sub wait_for_progress
{
	my ($timeline, $high, $low) = @{
		$database->ask_primary(
			q{SELECT left(pg_walfile_name(lsn), 8), split_part(lsn::text, '/', 1),
				split_part(lsn::text, '/', 2) FROM pg_current_wal_flush_lsn() AS lsn}
		)->[0]
	};
	my $wanted = sprintf '%s %08X%08X', $timeline, hex $high, hex $low;
	my $path   = $database->state_directory($survivor) . '/progress';

	$database->wait_for(
		sub {
			my ($recorded) =
			  slurp_file($path) =~ /.\w \w{16} \w+ (\w{8} \w{16}) \w{8}\n\z/s;
			return ($recorded // '') ge $wanted;
		},
		'the committed position to be recorded');
	return;
}

# The majority goes back to its snapshots, and elects a leader.  Then the survivor meets
# that leader.  Returns its note.
sub restore_majority
{
	wait_for_progress();
	$database->power_off($_) foreach $database->ids;
	restore_snapshot($_) foreach @majority;
	$database->start(@majority);
	$database->ask_primary('INSERT INTO written VALUES (-1)');

	my $from = $database->log_size($survivor);
	$database->start($survivor);
	$database->wait_for_log($survivor,
		qr/starts with the data that it had|can follow its leader again/,
		$from);
	unlike_now(
		$database->log_of($survivor, $from),
		qr/can follow its leader again/,
		'the survivor keeps its data') or die;
	return $database->wait_for(
		sub {
			my $status = $database->try_status($survivor) // return;
			return ($status->{note} // '') =~ /(keeps its data.*)/ && $1;
		},
		'its note to say so');
}

sub rows_of
{
	my ($id) = @_;
	return $database->value($id,
		q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM written});
}

foreach my $id (@majority)
{
	$database->stop('fast', $id);
	take_snapshot($id);
	$database->rejoin($id);
}

#
# Where a rewind would follow.  The operator keeps the leader's data.
#

# As after a recovery, its data does not have the password that the nodes then use.
$database->ask_primary($_)
  foreach
  q{INSERT INTO written VALUES (1); ALTER ROLE pgleader PASSWORD 'other'},
  'SELECT pg_switch_wal()',
  q{BEGIN; INSERT INTO written VALUES (2); PREPARE TRANSACTION 'two'},
  q{COMMIT PREPARED 'two'};
my $note = restore_majority();
like(
	$note,
	qr/lacks 3 acknowledged commits: .* pg_leader.allow_discard = '/,
	'... and says what is at stake, and how to decide');
$database->log_ok(
	$survivor,
	qr/refuses to discard 3 acknowledged commits\n.*\n.*HINT: .*allow_discard/,
	'... in its log too');
is(rows_of($survivor), '1 2', '... the rows can be read');
like(
	join(
		' ',
		$database->try_set_up(
			$survivor,
			'setup',
			'--secret-file='
			  . $database->join_file($database->wait_for_primary))),
	qr/^1 .*keeps its data so as not to lose commits.*allow_discard/s,
	'... and "setup" says so, although it cannot log in there as a node');

my $starts = $database->starts($survivor);
like(
	(   $database->error(
			$survivor, q{ALTER SYSTEM SET pg_leader.allow_discard = 'on'})
	)[0],
	qr/invalid value/,
	'there is no general permission');
$database->reload($survivor, allow_discard => '1:0/1');

# The same leader is elected again, or the other one that lacks the commits.
my $leader = $database->wait_for_primary;
my $term   = $database->status($leader)->{term};
my $from   = $database->log_size($survivor);
$database->stop('fast', $leader);
$database->start($leader);
$database->wait_for_log($survivor, qr/which timeline (?!$term )\d+ does not/,
	$from);
$database->wait_for_heartbeats($survivor, 5);
is_now($database->starts($survivor),
	$starts, 'neither a new term nor the name of another fork restarts it');

my ($fork) = $note =~ /allow_discard = '(.*?)'/;
$from = $database->log_size($survivor);
follow_manual("Keep the primary's data", "allow_discard = '" => $fork);
$database->wait_for_log($survivor, qr/can follow its leader again/, $from);
$database->wait_until_healthy;
is(rows_of($survivor), '-1', "with permission it takes the leader's data");

my %saved;
@saved{qw(SAVED COMMITS START SEGMENT)} =
  $database->log_of($survivor, $from) =~
  /discards in "(.*)"\n.*WAL: (\d+)\.  It starts at (\S+) in segment (\w+)/;
is($saved{COMMITS}, 3, '... but has saved the commits');
my $dump = follow_manual(
	'List the discarded commits',
	'--path='  => $saved{SAVED},
	'--start=' => $saved{START},
	'((0x'     => substr($saved{SEGMENT}, 0, 8));
is( join(' ', $dump =~ /desc: (COMMIT\w*|PREPARE)\b/g),
	'COMMIT PREPARE COMMIT_PREPARED',
	'... which pg_waldump shows');

#
# Again, where a clone would follow, and with the permission still set.  The operator
# keeps the survivor's data.
#

my %sizes = map { $_ => $database->log_size($_) } @majority;
append_to_file($node->data_dir . '/pg_wal/foreign', '');
$database->ask_primary('INSERT INTO written VALUES (3)');
$note = restore_majority();
like(
	$note,
	qr/lacks 2 acknowledged commits/,
	'... as the former permission does not apply');
$database->log_ok(
	$survivor,
	qr/cannot be rewound\n.*pg_wal\/foreign/,
	'... although a clone was due');
unlike_now(join('', map { $database->log_of($_, $sizes{$_}) } @majority),
	qr/BASE_BACKUP/, '... and no copy was made in vain');

my ($exit, $table) = ctl(qw(config set work_mem=5MB -D),
	$database->node($database->wait_for_primary)->data_dir);
like(
	"$exit $table",
	qr/^0 .*waiting: .*keeps its data/s,
	'"config set" names the survivor, but does not wait for it');

$database->stop('immediate', @majority);
$database->wait_for_sql($survivor,
	'SELECT count(*) = 0 FROM pg_leader_peers WHERE reachable AND NOT is_self'
);
like(
	follow_manual("Keep this node's data"),
	qr/node $survivor at \S+ is the primary/,
	'the survivor begins a new cluster');
$database->ask($survivor, 'INSERT INTO written VALUES (4)');
is(rows_of($survivor), '-1 3 4', '... with its own data');

my ($status, undef, $errors) =
  $database->try_set_up($majority[0], 'setup',
	'--secret-file=' . $database->join_file($survivor),
	'--replace-data');
is($status, 0, 'another host joins it') or diag $errors;
ok( $database->wait_for(
		sub { rows_of($majority[0]) eq '-1 3 4' }, 'its rows'),
	'... and gets that data');

done_testing();
