# State files that are damaged, missing, copied or rolled back.
#
# If this broke, a node whose state file is lost, damaged, or brought along
# from elsewhere would vote twice in one term, and there could be two leaders.

use strict;
use warnings;

use File::Path qw(rmtree);
use FindBin;
use lib "$FindBin::RealBin/lib";
use List::Util qw(max);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Files;
use POSIX ();
use PostgreSQL::Test::Utils;
use Test::More;

sub state_path
{
	my ($cluster, $id) = @_;
	return $cluster->state_directory($id) . '/state';
}

sub flip_bit
{
	my ($path, $offset) = @_;

	my $byte = substr slurp_file($path), $offset, 1;
	overwrite($path, $offset, $byte ^ "\x10");
	return;
}

# Node 2 is back and has lost its memory: it must not take part, and the
# others must go on without it.
sub check_amnesiac
{
	my ($cluster, $name, $note) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	$cluster->wait_for(sub { $cluster->status(2)->{standing} eq 'amnesiac' },
		"$name: node 2 to be amnesiac");
	my ($leader, $term) = $cluster->wait_for_leader(among => [ 0, 1 ]);
	$cluster->wait_for(
		sub {
			$cluster->peers($leader)->[2]{standing} eq 'amnesiac'
			  && defined $cluster->status(2)->{leader_id};
		},
		"$name: node 2 and the leader to know of each other");

	$cluster->note_ok(2, $note, "$name: it says what is wrong");
	is($cluster->state_of(2)->{standing}, 'amnesiac', "$name: durably");
	$cluster->wait_for_heartbeats(2, 30);
	my $status = $cluster->status(2);
	is_now($status->{standing},  'amnesiac', "$name: still");
	is_now($status->{role},      'follower', "$name: it does not campaign");
	is_now($status->{is_leader}, 'f',        "$name: it does not lead");
	is_now($status->{voted_for}, undef,      "$name: it does not vote");

	($leader, $term) = $cluster->wait_for_leader(among => [ 0, 1 ]);
	is_now($cluster->peers($leader)->[2]{acknowledges},
		'f', "$name: it does not acknowledge");
	return;
}

#
# One slot is damaged: the other one has the same
#

# Only on a fixed list does a node that has lost its state become amnesiac.
my $cluster =
  PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
my @slots = $cluster->state_slots(2);
is(scalar(@slots), 2, 'there are two slots');
foreach my $slot (0, 1)
{
	# First byte, last byte, and a few in between.
	my $size = $slots[$slot]{size};
	foreach my $byte (0, int($size / 3), int($size / 2), $size - 1)
	{
		my $name = "bit flipped in byte $byte of slot $slot";

		$cluster->wait_for_both_slots(2);
		$cluster->stop('fast', 2);
		my $before = $cluster->state_of(2);
		flip_bit(state_path($cluster, 2), $slots[$slot]{offset} + $byte);
		is_deeply($cluster->state_of(2),
			$before, "$name: the other slot has the same state");
		$cluster->start(2);
		$cluster->wait_for_leader;
		is_now($cluster->status(2)->{standing}, 'member', "$name: a member");
		cmp_ok($cluster->state_of(2)->{term},
			'>=', $before->{term}, "$name: the term is still known");
	}
}

#
# Stopped right after a change, before its second copy is written
#

sub generations
{
	return map { $_->{record}{generation} // 0 } $cluster->state_slots(2);
}

# Is a process to be told of SIGTERM when it goes on?
sub has_sigterm
{
	my ($pid) = @_;
	my ($pending) =
	  slurp_file("/proc/$pid/status") =~ /^ShdPnd:\t([0-9a-f]+)$/m;
	return hex($pending) & 1 << POSIX::SIGTERM - 1;
}

# A longer promise is a change, and the second copy comes 50 ms later; unless
# this test is slower than that.
my $ticker     = $cluster->status(2)->{ticker_pid};
my $timeout_ms = 1000;
$cluster->wait_for(
	sub {
		my $newest = max(generations());
		$timeout_ms += 10;
		$cluster->set(2, election_timeout_min => "${timeout_ms}ms");

		# Only the signal, to lose no time.
		$cluster->node(2)->reload;
		$cluster->wait_for(
			sub { max(generations()) > $newest },
			'node 2 to write a longer promise');
		kill 'STOP', $ticker;
		my ($one, $two) = generations();
		return 1 if $one != $two;
		kill 'CONT', $ticker;
		return 0;
	},
	'a change without its second copy');

my $waker = fork // die "could not fork: $!";
if ($waker == 0)
{
	eval {
		$cluster->wait_for(sub { has_sigterm($ticker) },
			'the ticker to be told to end');
	};
	kill 'CONT', $ticker;
	POSIX::_exit(0);
}
$cluster->stop('fast', 2);
waitpid $waker, 0;
my ($one, $two) = generations();
is($one, $two, 'stopped right after a change: it is on disk twice');

#
# Both slots
#

flip_bit(state_path($cluster, 2), $_->{offset} + 20) foreach @slots;
$cluster->start(2);
check_amnesiac($cluster, 'both slots damaged', qr/no readable record/);

# Being amnesiac is durable.
$cluster->stop('fast', 2);
$cluster->start(2);
check_amnesiac($cluster, 'amnesiac node restarted', qr/./);
$cluster->stop_all;

#
# Empty, short, and no file at all
#

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->stop('fast', 2);
truncate state_path($cluster, 2), 0 or die "could not truncate: $!";
$cluster->start(2);
check_amnesiac($cluster, 'empty file', qr/has 0 bytes/);
$cluster->stop_all;

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->stop('fast', 2);
my $old_state = $cluster->state_of(2);
my $place     = $cluster->state_directory(2);
rename $place, "$place.old" or die "could not rename: $!";
$cluster->start(2);
check_amnesiac($cluster, 'no state', qr/does not exist/);

# As the log says: after pg_upgrade, for example, the old directory is still
# there.
$cluster->log_ok(
	2,
	qr/HINT:  .* pg_upgrade, .* remove "\Q$place\E", and move \(mv\)/,
	'no state: the log says why, and what helps');
$cluster->stop('fast', 2);
rmtree($place);
rename "$place.old", $place or die "could not rename: $!";
$cluster->start(2);
$cluster->wait_for_leader;
is_now($cluster->status(2)->{standing},
	'member', 'state moved back: a member');
cmp_ok($cluster->state_of(2)->{term},
	'>=', $old_state->{term}, 'state moved back: the term is still known');
$cluster->stop_all;

#
# Copies
#

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->stop('fast', 0, 2);
rmtree($cluster->state_directory(2));
system_or_bail(
	'cp', '-a',
	$cluster->state_directory(0),
	$cluster->state_directory(2));
$cluster->start(0, 2);
check_amnesiac($cluster, 'state of another node', qr/belongs to node 0/);
$cluster->stop_all;

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->stop('fast', 2);
my $directory = $cluster->state_directory(2);
system_or_bail('cp', '-a', $directory, "$directory.copy");
rename $directory,        "$directory.true" or die "could not rename: $!";
rename "$directory.copy", $directory        or die "could not rename: $!";
$cluster->start(2);
check_amnesiac($cluster, 'copy of its own state', qr/is a copy/);

$cluster->stop_all;

#
# Rolled back: the very file, but as it was before the last elections
#

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->stop('fast', 2);
my $memory = slurp_file(state_path($cluster, 2));
$cluster->start(2);
my ($leader, $term) = $cluster->wait_for_leader;
my $target = $term;
foreach (1 .. 3)
{
	$cluster->wait_for(
		sub {
			($leader, $term) = $cluster->wait_for_leader;
			$cluster->session($leader)->query('SELECT pg_leader_step_down()');
		},
		'a leader to step down');
	($leader, $term) = $cluster->wait_for_leader(above => $term);
}
$cluster->stop('fast', 2);
overwrite(state_path($cluster, 2), 0, $memory);
$cluster->start(2);
check_amnesiac($cluster, 'state rolled back', qr/rolled back/);
$cluster->stop_all;

#
# Deleted under a running leader
#

$cluster = PgLeader::Cluster->new(failover => 0, fixed_list => 1)->bootstrap;
$cluster->start_sampler;
($leader, $term) = $cluster->wait_for_leader;
my $old     = $leader;
my @others  = grep { $_ != $old } $cluster->ids;
my $session = $cluster->value($old, 'SELECT pg_backend_pid()');
rmtree($cluster->state_directory($old));
($leader) = $cluster->wait_for_leader(
	among => \@others,
	above => $term,
	not   => $old);
pass('state deleted under a running leader: another one leads');
$cluster->wait_for(
	sub { ($cluster->status($old)->{standing} // '') eq 'amnesiac' },
	"node $old to be amnesiac");
is($cluster->state_of($old)->{standing},
	'amnesiac', 'state deleted under a running leader: it knows');
cmp_ok($cluster->state_of($old)->{term},
	'>=', $term,
	'state deleted under a running leader: its term does not go back');
is($cluster->value($old, 'SELECT pg_backend_pid()'),
	$session, 'state deleted under a running leader: its server serves on');
$cluster->check_samples('state deleted under a running leader');

#
# Two servers with one directory: the second one waits
#

my ($second) = grep { $_ != $old && $_ != $leader } $cluster->ids;
$cluster->set($second, state_directory => $cluster->state_directory($leader));
$cluster->stop('fast', $second);
my $from = $cluster->log_size($second);
$cluster->start($second);
$cluster->wait_for_log($second, qr/state directory .* is in use/, $from);
$cluster->status_is($second, 'role', 'down',
	'directory in use: the second node takes no part');
$cluster->set($second, state_directory => 'pg_leader');
$cluster->stop('fast', $second);
$cluster->start($second);
$cluster->wait_for_leader(among => [ $leader, $second ]);
is_now($cluster->status($second)->{standing},
	'member', 'directory of its own: a member');

#
# A directory with so long a name that what is said of it is cut off: it is
# cut within a character, and the views tell it all the same
#

my $node = $cluster->node($second);
$node->safe_psql('postgres',
		"CREATE DATABASE utf8 TEMPLATE template0 ENCODING 'UTF8'"
	  . " LC_COLLATE 'C' LC_CTYPE 'C'");
$node->safe_psql('utf8', 'CREATE EXTENSION pg_leader');
$cluster->set($second, state_directory => "\303\251" x 125);
$cluster->stop('fast', $second);
$cluster->start($second);
$cluster->wait_for(
	sub { $cluster->status($second)->{standing} eq 'amnesiac' },
	'the node to look for its state elsewhere');
eventually
{
	like(
		$node->safe_psql(
			'utf8',
			"SELECT convert_from(convert_to(note, 'UTF8'), 'UTF8')"
			  . ' FROM pg_leader_status'),
		qr/state file "\?{10}/,
		'a note that was cut within a character is valid text');
};
$cluster->stop_all;

done_testing();
