# The replication clients of a standby get only committed WAL, and those of a stopping primary get all of it.
#
# If this broke, the consumers of a standby would get WAL that a failover loses; or
# consumers would lack the last WAL of a primary that was stopped; or a standby would accept
# a logical slot that its next restart can invalidate.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::HeldWal;
use PgLeader::Slots;
use PostgreSQL::Test::Utils;
use Test::More;

# Programs go by their own names.
delete $ENV{PGAPPNAME};

# Of three nodes, a standby and the primary would be a majority.
my $database = PgLeader::Cluster->new(nodes => 5, conf => held_wal_conf());
my $primary  = $database->start_database;
my ($standby, @others) = grep { $_ != $primary } $database->ids;
my $can_decode =
  $database->value($primary, 'SHOW server_version_num') >= 160000;

sub message
{
	my ($text) = @_;
	return "SELECT pg_logical_emit_message(true, 'test', '$text')";
}

sub has_received
{
	my ($client, $text) = @_;

	# A segment is renamed when it is complete.
	return scalar grep {
		index(eval { slurp_file($_) } // '', $text) >= 0
	} glob "$client->{folder}/*";
}

sub wait_for_message
{
	my ($text, @clients) = @_;

	$database->wait_for(
		sub {
			!grep { !has_received($_, $text) } @clients;
		},
		$text);
	return;
}

# Returns what a command on the standby prints.  A new logical slot waits for the primary's WAL.
sub on_standby
{
	my ($command, $options) = @_;
	my $client =
	  start_client($database, $standby, 'creation', $command, $options);

	$database->wait_for(
		sub {
			$database->ask($primary, 'SELECT pg_log_standby_snapshot()')
			  if $can_decode;
			$client->{run}->pump_nb;
			return !$client->{run}->pumpable;
		},
		$command);
	$client->{run}->finish;
	return $client->{output};
}

my $way = qr/on a standby\n.*\nHINT: +Connect with target_session_attrs/;
$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('source', 'test_decoding')});
wait_for_copies($database, $primary, $standby);
like(
	on_standby("SELECT pg_copy_logical_replication_slot('source', $_)"),
	qr/cannot copy a logical replication slot $way/,
	"a standby refuses to copy a logical slot to $_"
) foreach "'new'", "'new', false", "'new', false, 'pgoutput'";
if ($can_decode)
{
	my $function = 'SELECT pg_create_logical_replication_slot';
	my @protocol = 'replication=database';

	like(
		on_standby(@$_),
		qr/cannot create a permanent logical replication slot $way/,
		"it refuses $_->[0]")
	  foreach ["$function('new', 'pgoutput')"],
	  [ 'CREATE_REPLICATION_SLOT new LOGICAL pgoutput', @protocol ];
	like(on_standby(@$_), qr/^\(?brief/, "it allows $_->[0]")
	  foreach ["$function('brief1', 'pgoutput', true)"],
	  [
		'CREATE_REPLICATION_SLOT brief2 TEMPORARY LOGICAL pgoutput', @protocol
	  ];
}
is(slots($database, $standby), 'source', 'a refusal leaves no slot');
$database->ask($primary, q{SELECT pg_drop_replication_slot('source')});

my @clients = start_stream($database, $standby, 'pg_receivewal');
my @streams = 'pg_receivewal';
if ($can_decode)
{
	give_own_slot($database, $primary, $standby, 'slot');
	push @clients,
	  start_stream($database, $standby, 'pg_recvlogical', '--slot=slot');
	push @streams, 'pg_recvlogical';
}
$database->ask($primary, message('first message'));
wait_for_message('first message', @clients);
pass('a standby passes on what is committed');

# Only this standby gets a commit, and it misses the election.
hold_wal($database, $primary, @others);
my $lost = start_commit($database, $primary, message('lost message'));
my $end  = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
$database->wait_for_sql($standby,
	"SELECT pg_last_wal_replay_lsn() >= '$end'");
wait_until_held($database, $standby, @streams);
$database->freeze($standby);
$database->power_off($primary);
$lost->{run}->finish;
$database->wait_for(
	sub {
		grep { $database->takes_writes($_) } @others;
	},
	'a primary');
($primary) = grep { $database->takes_writes($_) } @others;

# The commit position passes that of the lost commit, on another timeline.
$database->ask($primary,
	'INSERT INTO written SELECT generate_series(1, 5000)');
my $starts = $database->starts($standby);
$database->thaw($standby);
$_->{run}->finish foreach @clients;
ok( !has_received($_, 'lost message'),
	'it keeps back what a failover has lost') foreach @clients;

$database->wait_for_restart($standby, $starts);
$primary = $database->wait_for_standbys($primary);
my $resumed = start_stream($database, $standby, 'pg_receivewal',
	"--directory=$clients[0]{folder}");
$database->ask($primary, $_)
  foreach 'SELECT pg_switch_wal()', message('next message');
my $next =
  $database->value($primary, q{SELECT pg_current_wal_flush_lsn() - '0/0'});
wait_for_message('next message', $clients[0]);
pass('after the rewind, pg_receivewal goes on with the next timeline');

# As left by a promotion whose first record reaches no majority.
my $history =
  $database->node($standby)->data_dir . '/pg_wal/00000100.history';
append_to_file($history, "1\t0/100000\tno recovery target specified\n");
my $reader =
  start_client($database, $standby, 'reader', 'TIMELINE_HISTORY 256',
	'replication=true');
wait_until_held($database, $standby, 'reader');
$reader->{run}->kill_kill;
unlink $history;
$database->wait_for_sql($standby,
	q{SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'reader'}
);
is($reader->{output}, '',
	'nobody is told of a timeline that has committed nothing');

# For the last step.  The file's last line is what the standby knows to be committed.
my $progress = $database->state_directory($standby) . '/progress';
$database->wait_for(
	sub {
		slurp_file($progress) =~ /(\w{8})(\w{8}) \w+\n\z/
		  && hex($1) * 2**32 + hex($2) >= $next;
	},
	'the standby to record the commit');
$database->stop('immediate', $standby);
$resumed->{run}->finish;

# A clean stop, whose checkpoint takes the reports of both standbys.  The timeout is also
# the time that consumers have.
$database->reload(
	$primary,
	election_timeout_min => '20s',
	election_timeout_max => '25s');
$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('last', 'test_decoding')});
my @last = (
	start_stream($database, $primary, 'pg_receivewal'),
	start_stream($database, $primary, 'pg_recvlogical', '--slot=last'));
$database->ask($primary, message('last message'));
wait_for_message('last message', @last);
my $from = $database->log_size($primary);
$database->stop('fast', $primary);
$_->{run}->finish foreach @last;
unlike_now(
	$database->log_of($primary, $from),
	qr/delays the shutdown|wait for a quorum/,
	'with healthy standbys, consumers end normally');

# No leader tells this standby what is committed.
$database->stop_all('immediate');
$database->start($standby);
wait_for_message('next message',
	my $alone = start_stream($database, $standby, 'pg_receivewal'));
pass('a standby that is alone serves what it has recorded as committed');
$database->stop('fast', $standby);
$alone->{run}->finish;

done_testing();
