# The view pg_leader_primary_changes, and how "pg_leaderctl history" shows it.
#
# If this broke, whoever asks in the morning why the primary has changed at night would
# get no answer or a wrong one, or keeping the answer would hold up a failover.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use JSON::PP;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Sys::Hostname;
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

my $database = PgLeader::Cluster->new(sick_hosts => 1);
my $primary  = $database->start_database;
my $all      = $database->patient_connection;
my $host     = hostname =~ s/\..*//r;
$database->ask($primary, "SELECT pg_leader_rename_node($_, 'db$_')")
  foreach $database->ids;

sub file_of
{
	return $database->node($_[0])->data_dir
	  . '/pg_logical/pg_leader_primaries';
}

sub lines_of
{
	my $query = 'SELECT json_agg(c) FROM pg_leader_primary_changes AS c';
	return decode_json($database->value($_[0], $query) // '[]');
}

# Returns the line of the change that the action causes.
sub changes
{
	my ($reason, $action) = @_;
	$database->wait_until_healthy;
	my ($old, $before) = ($primary, lines_of($primary));

	$action->();
	$primary = $database->wait_for_primary(not => $old);
	$database->ask($primary, 'INSERT INTO written VALUES (1)');
	my $lines = lines_of($primary);
	my $line  = pop @$lines;
	is_deeply(
		[
			@$line{qw(old_primary_id old_primary_name primary_id reason)},
			$lines
		],
		[ $old, "db$old", $primary, $reason, $before ],
		"one more line: $reason");
	return $line;
}

sub wait_for_files
{
	$database->wait_for_standbys($primary);
	my $count = @{ lines_of($primary) };

	# Each line but the first names two hosts.
	foreach my $file (map { file_of($_) } @_)
	{
		$database->wait_for(
			sub {
				-f $file
				  && (() = slurp_file($file) =~ /\Q$host\E\0/g) >=
				  2 * $count - 1;
			},
			$file);
	}
}

eventually
{
	is_deeply(
		[
			@{ lines_of($primary)->[0] }
			  {qw(old_primary_id reason requested_by writes_stopped)}
		],
		[ undef, 'no primary at start', undef, undef ],
		'the first primary has no predecessor');
};

my $line = changes(
	'switchover requested',
	sub {
		local $ENV{SUDO_USER} = "o'hara\e";
		IPC::Run::run([ 'pg_leaderctl', 'switchover', $all ],
			'>pty>', \my $out);
		like(
			$out,
			qr/^node (\d) \(db\1\) is the primary;/m,
			'a switchover names the new primary');
	});
like(
	$line->{requested_by},
	qr/^user .*, run by "o\?hara\?\@\Q${\ hostname}\E"$/,
	'it says who has asked');

# No node can write its file.
my $old = $primary;
wait_for_files($database->ids);
$database->begin_fault($_, 'history_hangs') foreach $database->ids;
$line = changes('primary unreachable', sub { $database->let_diverge($old) });
ok(defined $line->{writes_stopped} && !defined $line->{requested_by},
	'it has a duration, and nobody has asked');
is( slurp_file(file_of($primary)),
	slurp_file(file_of($old)),
	'a file that hangs holds up no commit');
$database->end_fault($_, 'history_hangs') foreach $database->ids;
$database->rejoin($old);
eventually
{
	is_deeply(lines_of($old), lines_of($primary),
		'a rewound node has all lines')
};

$old = $primary;
wait_for_files($database->ids);
mkdir file_of($_) . '.tmp' foreach $database->ids;

# A session holds up the shutdown, while the primary goes on leading.
my $held;
$line = changes(
	'primary shut down',
	sub {
		my $session   = $database->value($old, 'SELECT pg_backend_pid()');
		my ($standby) = $database->others($old);
		my $node      = $database->node($old);
		my $from      = $database->log_size($old);

		kill 'STOP', $session;
		system_or_bail('pg_ctl', '-W', '-D', $node->data_dir, 'stop');
		$database->wait_for_log($old, qr/aborting any active transactions/,
			$from);
		$database->wait_for_heartbeats($standby, 5);
		$held = -clock_gettime(CLOCK_MONOTONIC);
		$database->wait_for_heartbeats($standby, 15);
		$held += clock_gettime(CLOCK_MONOTONIC);
		kill 'CONT', $session;
		$database->wait_for_end($old);
	});
is( $database->value(
		$primary, "SELECT interval '$line->{writes_stopped}' >= '$held s'"),
	't',
	"the old primary's part of the pause counts");
$database->wait_for_log($primary,
	qr/could not write file "pg_logical.pg_leader_primaries"/);
rmdir file_of($_) . '.tmp' foreach $database->ids;
wait_for_files($database->running);
$database->reclone($old);
$database->wait_for_standbys($primary);
eventually { is_deeply(lines_of($old), lines_of($primary), 'so has a clone') };

$old = $primary;
changes('primary aborted', sub { $database->stop('immediate', $old) });
$database->rejoin($old);

$old  = $primary;
$line = changes(
	'primary cannot serve clients',
	sub {
		$database->reload($old, stall_timeout => '2s');
		$database->begin_fault($old, 'disk_hangs');
	});
ok(defined $line->{writes_stopped},
	'the time of a disk that hangs counts from the last commit');
$database->set($old, stall_timeout => '10s');
$database->end_fault($old, 'disk_hangs');

$old  = $primary;
$line = changes('primary has priority 0',
	sub { $database->reload($old, priority => 0) });
is($line->{requested_by}, undef, 'an earlier request is not blamed');

# The standbys renew the lease, but take no WAL.
$database->wait_for_standbys($primary);
$database->reload($primary, stall_timeout => 0);
my @receivers =
  map { $database->value($_, 'SELECT pid FROM pg_stat_wal_receiver') }
  $database->others($primary);
PgLeader::Process::suspend($_) foreach @receivers;
$database->ask($primary, 'CHECKPOINT');
my $held_term = $database->value($primary, 'SELECT pg_leader_term()');
$database->wait_for(
	sub {
		my (undef, $length, $of_term) =
		  unpack('q q L', last_pause_of($primary));
		$of_term == $held_term && $length == -1;
	},
	'a pause for lack of confirmations');
my $waited_at = $database->value($primary, 'SELECT now()');
kill 'CONT', @receivers;
eventually
{
	$database->value_is(
		$primary,
		"SELECT writes_stopped >= '2 s' FROM pg_leader_write_pauses"
		  . " WHERE '$waited_at' BETWEEN resumed_at - writes_stopped AND resumed_at",
		't',
		'the time in which commits only wait is a pause');
};

# Stops the standbys, and returns a time at which the primary has refused writes.
sub takes_lease_away
{
	$database->stop('fast', $database->others($primary));
	$database->wait_for_state($primary, 'read-only');
	return $database->value($primary, 'SELECT now()');
}

# The standbys return, and renew the lease in the same term.
$database->wait_for_standbys($primary);
my $refused_at = takes_lease_away();
$database->start($_) foreach $database->others($primary);
$database->wait_for_primary;

# A standby that shuts down slowly renews the lease for a while after its last confirmation.
my $reasons = 'primary had no lease|standbys confirmed no WAL';
my $pause =
  "SELECT primary_name FROM pg_leader_write_pauses WHERE reason ~ '$reasons' AND '$refused_at'"
  . ' BETWEEN resumed_at - writes_stopped AND resumed_at';
eventually
{
	$database->value_is($_, $pause, "db$primary",
		"node $_ lists a pause within the term")
	  foreach $database->ids;
};
my $paused = $primary;

# After a checkpoint, the lines can only come from the files.
my $before = lines_of($primary);
my $began = $database->value($primary, q{SELECT date_trunc('second', now())});
$database->ask($primary, 'CHECKPOINT');
wait_for_files($database->ids);

# Returns the last line of a node's file, which has 185 bytes before the checksum.
sub last_pause_of
{
	my $file = file_of($_[0]) =~ s/primaries$/pauses/r;
	return -f $file ? substr(slurp_file($file), -185 - 4, 185) : "\0" x 185;
}

my $term = $database->value($primary, 'SELECT pg_leader_term()');
foreach my $id ($database->ids)
{
	$database->wait_for(
		sub {
			my (undef, $length, $of_term) =
			  unpack('q q L', last_pause_of($id));
			$of_term == $term && $length >= 0;
		},
		"a pause in the file of node $id");
}
$refused_at = takes_lease_away();
$database->wait_for(sub { (unpack('q q', last_pause_of($primary)))[1] == -1 },
	'a pause without an end in the file');
$database->stop('fast', $primary);
truncate file_of($old), 200;
$database->start_all;
$database->ask_primary('INSERT INTO written VALUES (1)');
$primary = $database->wait_for_standbys($database->wait_for_primary);
my $lines = lines_of($primary);
is_deeply([ @$lines[ 0 .. $#$before ] ],
	$before, 'the lines survive a restart of all nodes');
is_deeply(
	[ @{ $lines->[-1] }{qw(old_primary_id reason)} ],
	[ $before->[-1]{primary_id}, 'no primary at start' ],
	'... which gets a line');
$database->value_is(
	$primary,
	"SELECT changed_at - writes_stopped BETWEEN '$began' AND '$refused_at'"
	  . ' FROM pg_leader_primary_changes ORDER BY term DESC LIMIT 1',
	't',
	'... with the time since the primary began to refuse writes');
eventually
{
	$database->value_is($paused, $pause, "db$paused",
		'the pauses survive too');
};
$database->wait_for_log($old, qr/ignoring file .* because it is damaged/);
eventually
{
	is_deeply(lines_of($old), $lines, 'a damaged file is made good');
};

#
# pg_leaderctl
#
sub changes_in
{
	return
	  scalar grep { $_->{reason} !~ /^primary had no |canceled$|no WAL$/ }
	  rows_of($_[0]);
}

my ($status, $out) = ctl('history', $all);
is(changes_in($out), scalar @$lines, 'history shows each change once');
like(
	$out,
	qr/priority 0 *\n(?s:.*)\| +\| db$paused +\| +\d+\.\d\d s \| (?:$reasons) *\n(?s:.*)no primary at start/,
	'... and a pause between them');
like(
	$out,
	qr/\| db0 .*\| +\d+\.\d\d s \| switchover requested; asked by .*hara/,
	'... with names, duration and requester');
like((ctl('history', $_, $all))[1],
	qr/old_role/, "$_ shows the steps of elections")
  foreach '--verbose', '--node=0';

$database->stop('fast', $old);
($status, $out) = ctl('history', '--json', '--limit=2', $all);
my $answer = decode_json($out);
is_deeply(
	[
		$status,
		scalar @{ $answer->{history} },
		map { $_->{term} } @{ $answer->{primary_changes} }
	],
	[ 1, 2, map { $_->{term} } @$lines[ -2, -1 ] ],
	'JSON has both lists, also while a node is down');
ok(@{ $answer->{write_pauses} }, '... and the pauses');

($status, $out, my $errors) = ctl('history', $all);
my $port = $database->node($old)->port;
is_deeply(
	[ $status, changes_in($out) ],
	[ 1,       scalar @$lines ],
	'the table has no row for that node, which would look like a change');
like(
	$errors,
	qr/warning: could not read the changes of primary from server \S+:$port: /,
	'... but a warning names it');

is((ctl('history', $database->patient_connection($primary)))[0],
	0, 'that is no failure unless its server was named');

$database->remove($old);
eventually
{
	is_deeply(
		[
			@{ lines_of($primary)->[$#$before] }
			  {qw(old_primary_id old_primary_name)}
		],
		[ $old, $host ],
		'a node that is removed is shown by its host');
};

$database->ask($primary, "ALTER EXTENSION pg_leader UPDATE TO '0.3'");
$database->wait_for_standbys($primary);
($status, $out) = ctl('history', $database->patient_connection($primary));
like(
	"$status $out",
	qr/^0 .*old_role/,
	'an older extension shows what it has');

done_testing();
