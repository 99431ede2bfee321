# A standby that has learned of a timeline that no leader continues.
#
# If this broke, a standby that has heard of a primary which died at once would wait
# for it for ever, and a database of three would be one of two.  Or it would be promoted
# with a history that claims WAL which it has never received.
#
# PostgreSQL's recovery goes for the newest timeline that grows from its own, and does
# not turn back.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use File::Basename;
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

my $witness = 2;
my $database =
  PgLeader::Cluster->new(node_settings => { $witness => { priority => 0 } });
$database->start_database;

# If the witness is elected, it hands over.
my $first = $database->wait_for_primary(not => $witness);
$database->wait_for_standbys($first);
my ($second) = grep { $_ != $first && $_ != $witness } $database->ids;
my $data = $database->node($witness)->data_dir;

# The witness votes, and receives nothing.
my $receiver =
  $database->value($witness, 'SELECT pid FROM pg_stat_wal_receiver');
PgLeader::Process::suspend($receiver);
my (undef, $term) = $database->wait_for_leader;
$database->power_off($first);
my $history = $database->wait_for(
	sub {
		my ($newest) =
		  sort { $b cmp $a }
		  glob $database->node($second)->data_dir . '/pg_wal/*.history';
		return
			 defined $newest
		  && $newest =~ m{/([0-9A-F]{8})\.history$}
		  && hex $1 > $term ? $newest : undef;
	},
	'the next primary to have a timeline of its own');
$database->power_off($second);

# What the witness would have got a moment later.
system_or_bail('cp', $history, "$data/pg_wal/");
my $from = $database->log_size($witness);
kill 'CONT', $receiver;
kill 'TERM', $receiver;
$database->wait_for_log($witness, qr/new target timeline is/, $from);

$database->start($first);
$database->wait_for_log($witness,
	qr/cannot follow node $first before this server has restarted/, $from);
$database->wait_for_log($witness, qr/a timeline that no leader continues/,
	$from);
my $primary = $database->wait_for_primary;
$database->ask_primary('INSERT INTO written VALUES (1)');
$database->wait_for_standbys($primary);
is($database->value($witness, 'SELECT count(*) FROM written'),
	1, 'a standby that has heard of a timeline without records follows');

$database->start($second);
$database->wait_for_standbys($primary);
pass('and so does the server that has begun it');

#
# Such a standby is elected itself.
#

# Starts a node, which is elected, and loses it before any standby has connected.
sub promote_and_lose
{
	my ($id) = @_;
	my $node = $database->node($id);
	my $hba  = slurp_file($node->data_dir . '/pg_hba.conf');
	my $size = $database->log_size($id);

	unlink $node->data_dir . '/pg_hba.conf';
	$node->append_conf('pg_hba.conf',
		"local replication all reject\nhost replication all all reject\n$hba"
	);
	$database->start_without_waiting($id);
	$database->wait_for_log($id, qr/archive recovery complete/, $size);
	$database->power_off($id);
	unlink $node->data_dir . '/pg_hba.conf';
	$node->append_conf('pg_hba.conf', $hba);
	return;
}

# A standby gets the history files first, and then the WAL.  Returns the timeline at which it then aims.
sub hand_over_history
{
	my ($lost, $standby) = @_;
	my $size = $database->log_size($standby);

	system_or_bail(
		'cp', '-n',
		glob($database->node($lost)->data_dir . '/pg_wal/*.history'),
		$database->node($standby)->data_dir . '/pg_wal/');
	return $database->wait_for(
		sub {
			my $pid = $database->value($standby,
				q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'walreceiver'}
			);
			kill 'TERM', $pid if $pid;
			my $log = slurp_file($database->node($standby)->logfile, $size);
			return ($log =~ /new target timeline is (\d+)/)[0];
		},
		'recovery to aim at the timeline of the lost primary');
}

sub goes_on_without_ok
{
	my ($lost, $abandoned, $row, $about) = @_;

	$database->ask_primary("INSERT INTO written VALUES ($row)");
	my $elected = $database->wait_for_primary(not => $witness);
	my ($newest) =
	  reverse
	  sort glob $database->node($elected)->data_dir . '/pg_wal/*.history';
	unlike(slurp_file($newest), qr/^$abandoned\t/m,
		"$about does not descend from the abandoned timeline");

	$database->start($lost);
	$database->wait_for_standbys($elected);
	is($database->value($_, 'SELECT count(*) FROM written'),
		$row, "... and node $_ has all rows")
	  foreach $database->ids;
	return;
}

# Returns the lost primary, whose timeline forks beyond the WAL of the others, and the node that has voted for it.
sub lose_primary_ahead
{
	my $lost = $database->wait_for_primary(not => $witness);

	$database->wait_for_standbys($lost);
	my ($voter) = grep { $_ != $witness } $database->others($lost);
	$database->stop('fast', $witness);

	my $pid =
	  $database->value($voter, 'SELECT pid FROM pg_stat_wal_receiver');
	PgLeader::Process::suspend($pid);
	$database->ask($lost, 'CHECKPOINT');
	$database->power_off($lost);
	kill 'TERM', $pid;
	kill 'CONT', $pid;
	promote_and_lose($lost);
	return ($lost, $voter);
}

($primary, my $successor) = lose_primary_ahead();
my $abandoned = hand_over_history($primary, $successor);
$database->start($witness);
goes_on_without_ok($primary, $abandoned, 2,
	'a standby that has not reached the fork');

# A follower that has not reached the fork either asks only for a timeline that the leader has.
($primary, $successor) = lose_primary_ahead();
$database->stop('fast', $successor);
$database->start($witness);
$abandoned = hand_over_history($primary, $witness);
$database->start($successor);
goes_on_without_ok($primary, $abandoned, 3, 'the leader of such a standby');

# A former primary has nothing to replay after its shutdown checkpoint, where the next timeline forks.
$primary = $database->wait_for_primary(not => $witness);
($successor) = grep { $_ != $witness } $database->others($primary);
$database->stop('fast', $witness, $primary, $successor);
$database->start($witness);
promote_and_lose($successor);
$database->stop('fast', $witness);
$database->start($primary);
$from      = $database->log_size($primary);
$abandoned = hand_over_history($successor, $primary);

# It has just begun to receive the segment of the fork again.
my ($forked) = sort glob sprintf '%s/pg_wal/%08X????????????????',
  $database->node($successor)->data_dir, $abandoned;
append_to_file(
	$database->node($primary)->data_dir . '/pg_wal/' . basename($forked),
	"\0" x -s $forked);
$database->start($witness);
goes_on_without_ok($successor, $abandoned, 4,
	'a standby that is at the fork');
like_now(
	slurp_file($database->node($primary)->logfile, $from),
	qr/\A(?!.*PANIC).*has no WAL of timeline $abandoned\n.*redo is not required/s,
	'it was promoted at the first attempt, and without a replay');
$database->stop_all;
done_testing();
