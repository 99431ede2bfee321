# What standbys may confirm while the timeline changes.
#
# If this broke, a server that has what the primary does not have, or that died
# while it changed its timeline, would confirm commits that it lacks: the next
# failover would lose them, and nobody would be told.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# So much WAL of a segment a standby gets again when it changes its timeline.
my $shared = 12 * 1024 * 1024;

# Who may confirm something wrong has had many occasions when so many have come.
my $datagrams = 40;

# Processes that stand still keep their connections.
my $database = PgLeader::Cluster->new(
	wal_segment_mb => 16,
	conf           => <<'END_OF_CONF');
wal_sender_timeout = 0
wal_receiver_timeout = 0
wal_receiver_status_interval = 1s
END_OF_CONF
$database->start_database;

# ----------
# Rows, and who was told of them
# ----------

my $last_row = 0;
my @acknowledged;

# A client that inserts so many rows at once, and waits for the answer.
sub start_client
{
	my ($id, $count) = @_;
	my $client =
	  { from => $last_row + 1, to => $last_row + $count, answer => '' };

	$last_row += $count;
	$client->{run} = IPC::Run::start(
		[
			'psql',
			'-XA',
			'-d',
			$database->node($id)->connstr('postgres'),
			'-c',
			"INSERT INTO written SELECT generate_series($client->{from}, $client->{to})"
		],
		'<',
		\undef,
		'>',
		\$client->{answer},
		'2>',
		\$client->{error});
	return $client;
}

sub was_told
{
	my ($client) = @_;

	PgLeader::Process::read_output($client->{run});
	return $client->{answer} =~ /^INSERT/;
}

sub finish_client
{
	my ($client) = @_;

	$client->{run}->finish;
	push @acknowledged, $client if was_told($client);
	return;
}

# A busy machine may cost the primary its lease for a moment: then once more.
sub insert
{
	my ($count) = @_;

	$database->wait_for(
		sub {
			my $client = start_client($database->wait_for_primary, $count);
			finish_client($client);
			return was_told($client);
		},
		'a primary to take rows');
	return;
}

# Returns when the rows are on that server's disk, and wait for a standby; or when
# one has confirmed them.
sub start_waiting_client
{
	my ($id, $count) = @_;
	my $client;

	$database->wait_for(
		sub {
			return 1 if defined $client && was_told($client);
			$client = start_client($id, $count)
			  if !defined $client || !$client->{run}->pumpable;
			return $database->value($id,
				q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'}
			);
		},
		"a client of node $id to wait for a standby");
	return $client;
}

sub missing_rows
{
	my ($id) = @_;
	my $missing = 0;

	foreach my $client (@acknowledged)
	{
		$missing += $client->{to} - $client->{from} + 1 - $database->value(
			$id,
			"SELECT count(DISTINCT id) FROM written WHERE id BETWEEN $client->{from} AND $client->{to}"
		);
	}
	return $missing;
}

# All three go on, and have the same.
sub check_rows
{
	my ($about) = @_;

	insert(1);
	my $primary = $database->wait_for_primary;
	$database->wait_for_standbys($primary);
	is(missing_rows($primary), 0,
		"$about: the primary has each acknowledged row");
	my %contents = map {
		$database->value($_, 'SELECT (count(*), sum(id)) FROM written') => 1
	} $database->ids;
	is(scalar keys %contents, 1, '... and all have the same');
	return;
}

# ----------
# Processes
# ----------

# A standby that has to follow another leader, or to lead, cancels queries that may
# hold up its replay.
sub value_of_standby
{
	my ($id, $sql) = @_;
	return $database->wait_for(sub { $database->session($id)->query($sql) },
		"node $id to answer")->[0][0];
}

# By the node that it serves
sub walsenders
{
	my ($id) = @_;
	return map { $_->[0] => $_->[1] } @{
		$database->ask(
			$id,
			q{SELECT right(application_name, 1), pid FROM pg_stat_replication
			  WHERE application_name LIKE 'pg_leader_%'})
	};
}

# Of a server that was killed
sub check_start
{
	my ($id, $about) = @_;

	ok($database->node($id)->start(fail_ok => 1), $about)
	  or die "node $id does not start";
	$database->{running}{$id} = 1;
	return;
}

# Returns the primary, and its standbys in the order of their ids.
sub settle
{
	my $primary = $database->wait_for_primary;

	$database->wait_for_standbys($primary);
	$database->wait_for(
		sub {
			my $peers = $database->peers($primary);
			return 2 == grep { defined $_->{rank} } @$peers;
		},
		'both standbys to be fit');
	return ($primary, grep { $_ != $primary } $database->ids);
}

#
# The former primary goes on sending to a standby that has voted for another one
#
{
	my ($former, @standbys) = settle();
	my %sender = walsenders($former);
	my %worker =
	  map { $_ => $database->wait_for_process($_, qr/pg_leader failover/) }
	  @standbys;

	# The standbys' workers would replace the stream of the former primary.
	PgLeader::Process::suspend(values %sender, values %worker);
	my $client = start_waiting_client($former, 10000);
	PgLeader::Process::suspend($database->status($former)->{ticker_pid});
	my ($next)  = $database->wait_for_leader(among => \@standbys);
	my ($voter) = grep { $_ != $next } @standbys;
	my $size    = $database->log_size($voter);
	kill 'CONT', $worker{$next};
	$database->wait_for(
		sub { $database->value($next, 'SELECT pg_is_in_recovery()') eq 'f' },
		"node $next to be promoted");

	# What comes now, the next primary does not have.
	kill 'CONT', $sender{$voter};
	$database->wait_for_log($voter, qr/node $former is no longer the leader/,
		$size);
	kill 'CONT', $worker{$voter};
	$database->power_off($former);
	finish_client($client);
	ok(!was_told($client), 'a standby that has voted confirms nothing');
	insert(1);
	$database->wait_for_standbys($next);
	is( value_of_standby(
			$voter, "SELECT count(*) FROM written WHERE id = $client->{to}"),
		0,
		'... and takes nothing, so that it can follow whom it has voted for');
	$database->rejoin($former);
	check_rows('a vote while the former primary sends');
}

#
# One standby has what the other one lacks, and clients were told of it
#
{
	my ($former, $behind, $ahead) = settle();
	my %sender = walsenders($former);

	PgLeader::Process::suspend($sender{$behind});
	insert(10000);
	$database->power_off($former);
	is($database->wait_for_primary,
		$ahead, 'the standby that is ahead is the next primary');
	insert(1);
	$database->rejoin($former);
	check_rows('a standby that is ahead');
}

#
# A former primary that is ahead of the next one, which loses its other standby
#
{
	my ($former, @standbys) = settle();
	my %sender = walsenders($former);

	PgLeader::Process::suspend(values %sender);
	my $client = start_waiting_client($former, 10000);
	$database->power_off($former);
	finish_client($client);
	ok(!was_told($client), 'what nobody else has is not acknowledged');
	my $next = $database->wait_for_primary;
	my ($third) = grep { $_ != $next } @standbys;
	insert(1);

	my $words =
	  qr/has WAL that node $next does not have: run pg_rewind.*pg_leader\.rejoin/;

	# It stays diverged until the end of this case.
	$database->set($former, rejoin => 'off');
	$database->start($former);
	$database->wait_for_note($former, $words);
	my $status = $database->status($former);
	ok_now(
		!defined $status->{streams_from} && !defined $status->{behind_bytes},
		'a diverged standby streams from nobody');
	$database->power_off($third);
	$client = start_waiting_client($next, 1);
	$database->wait_for_heartbeats($next, $datagrams);
	ok(!was_told($client), 'a diverged standby alone confirms no commit');

	# It knows of the new timeline now, and would recover towards that.
	my $timeline =
	  $database->value($next, 'SELECT timeline FROM pg_leader_status');
	ok( -e $database->node($former)->data_dir
		  . sprintf('/pg_wal/%08X.history', $timeline),
		'it has the history of the new timeline');
	$database->power_off($former);
	check_start($former, '... with which it starts after a crash');
	$database->wait_for_note($former, $words);
	$database->wait_for_heartbeats($next, $datagrams);
	ok(!was_told($client), '... and confirms nothing either');
	my (undef, $table) =
	  ctl('status', $database->node($former)->connstr('postgres'));
	like($table, $words, '... and pg_leaderctl says what to do');

	$database->start($third);
	finish_client($client);
	ok(was_told($client), '... until another one has it');
	$database->reload($former, rejoin => 'on');
	check_rows('a diverged standby');
}

#
# A standby that is killed while it changes its timeline
#

# Each page of WAL begins with a number that is not 0.
sub has_page
{
	my ($segment, $position) = @_;
	my $number = '';

	open my $file, '<:raw', $segment or return 0;
	sysseek $file, $position - $position % 8192, 0;
	sysread $file, $number, 2;
	close $file;
	return $number =~ /[^\0]/;
}

# Has another node lead, and kills the third one when it has that much, or somewhat
# more, of a segment for the new timeline, and gets nothing for the moment.  Returns
# the node; undef: it got all of the former timeline's part too fast.
sub kill_between_timelines
{
	my ($position) = @_;
	my ($former, @standbys) = settle();
	my %startup =
	  map { $_ => $database->wait_for_process($_, qr/: startup/) } @standbys;

	# The next primary is promoted when the others follow it, and not before.
	PgLeader::Process::suspend(values %startup);
	$database->stop('fast', $former);
	my ($next, $term) = $database->wait_for_leader(among => \@standbys);

	# Otherwise it would hand over, as its replay stands still.
	$database->reload($next, priority => 101);
	$database->start($former);
	my ($follower) = grep { $_ != $next } @standbys;
	kill 'CONT', $startup{$follower};
	foreach my $id ($former, $follower)
	{
		$database->wait_for(
			sub {
				my $status = $database->try_status($id);
				return defined $status
				  && ($status->{streams_from} // '') eq $next;
			},
			"node $id to follow node $next");
	}
	my $receiver =
	  value_of_standby($follower, 'SELECT pid FROM pg_stat_wal_receiver');
	my $sender = value_of_standby($next,
		"SELECT pid FROM pg_stat_replication WHERE application_name = 'pg_leader_$follower'"
	);
	my ($high, $low) = map { hex } split m{/},
	  value_of_standby($next,
		'SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())'
	  );
	my $segment = sprintf '%s/pg_wal/%08X%08X%08X',
	  $database->node($follower)->data_dir, $term, $high, $low >> 24;

	# Without a pause, as all of it takes milliseconds.
	kill 'CONT', $startup{$next};
	$database->wait_for(
		sub {
			foreach (1 .. 100000)
			{
				return 1 if has_page($segment, $position);
			}
			return 0;
		},
		"node $follower to receive timeline $term");
	kill 'STOP', $receiver, $sender;
	kill 'CONT', $receiver;
	$database->wait_for(
		sub {
			value_of_standby($follower,
				"SELECT count(*) FROM pg_stat_activity WHERE pid = $receiver AND wait_event = 'WalReceiverMain'"
			);
		},
		"node $follower to wait for more");
	my $is_between = !has_page($segment, $low & 0xFFFFFF);
	$database->power_off($follower) if $is_between;
	kill 'CONT', $sender;
	$database->reload($next, priority => 100);
	return $is_between ? $follower : undef;
}

foreach my $share (0, 0.2, 0.4)
{
	my $about = "killed when it has $share of a segment again";
	my $killed;

	$database->wait_for(
		sub {
			my ($primary) = settle();
			$database->ask($primary, 'SELECT pg_switch_wal()');
			$database->ask($primary,
				"SELECT pg_logical_emit_message(false, '', repeat('x', $shared))"
			);
			insert(100);
			$killed = kill_between_timelines($share * $shared);
			return defined $killed;
		},
		'a standby to be killed between two timelines');

	# It finds nobody to get WAL from, so it has what it had.
	my $node = $database->node($killed);
	my $size = $database->log_size($killed);
	$node->append_conf('postgresql.conf',
		"primary_conninfo = 'user=nobody_of_that_name'");
	check_start($killed, "$about: a standby starts again");
	$database->wait_for_note($killed, qr/nobody_of_that_name/);
	$database->log_ok(
		$killed,
		qr/removed \d+ files of timelines that this server has not joined/,
		'... on its former timeline', $size);
	is(missing_rows($killed), 0, '... with each row that it has confirmed');
	$node->append_conf('postgresql.conf',
		"primary_conninfo = 'connect_timeout=9'");
	$database->reload($killed);
	check_rows($about);
}

done_testing();
