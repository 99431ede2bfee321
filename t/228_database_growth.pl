# Growing, shrinking and replacing the nodes of a database under a writing client.
#
# If this broke, a cluster could not be made from one server, or replacing its nodes
# would lose commits.

use strict;
use warnings;
use feature qw(state);

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use List::Util qw(max);
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database  = PgLeader::Cluster->new(nodes => 1);
my $directory = PostgreSQL::Test::Utils::tempdir;
$database->start_database;

# The client reads this file for each connection, and so finds the new nodes.
local $ENV{PGSERVICEFILE} = "$directory/service";

sub list_nodes
{
	append_to_file("$directory/new",
		join("\n", '[cluster]', split(' ', $database->connection), ''));
	rename "$directory/new", $ENV{PGSERVICEFILE} or die "rename: $!";
	return;
}

sub add
{
	my $id = $database->add(start => 0);

	list_nodes();
	$database->set_up($id);
	return $id;
}

# To a file, as a full pipe would hold it up.
list_nodes();
my $writer = IPC::Run::start(PgLeader::Writer::command('service=cluster'),
	'<', \undef, '>', "$directory/rows", '2>', "$directory/errors");

# Each is [row, port, time].
sub acknowledged
{
	return map { [split] } slurp_file("$directory/rows") =~ /^(.*)\n/mg;
}

# Also notes the longest time between two commits since the last call.
sub goes_on
{
	my ($about) = @_;
	state $seen = 0;
	my $size = -s "$directory/rows" || 0;

	$database->wait_for(sub { (-s "$directory/rows" || 0) > $size + 1000 },
		"more commits: $about");
	my @times = map { $_->[2] } acknowledged();
	note sprintf '%s: longest gap %.0f ms', $about,
	  1000 * max(map { $times[ $_ + 1 ] - $times[$_] } $seen .. $#times - 1);
	$seen = $#times;
	return;
}

# 1 if the primary keeps WAL for other nodes.
sub slots
{
	return $database->ask_primary(
		q{SELECT count(restart_lsn) FROM pg_replication_slots WHERE slot_name ~ '^pg_leader'}
	)->[0][0];
}

goes_on('one node');
$database->add(start => 0);
ok($database->wait_for(\&slots, 'a slot'),
	'WAL is kept for a node that has only been added');
$database->remove(1);
ok($database->wait_for(sub { !slots() }, 'no slot'),
	'... and released at its removal');

my @originals = (0, add(), add());
$database->wait_for_roles;
unlike_now(
	$database->log_of($originals[1]),
	qr/"foreign data"|"marking"/,
	'a new node becomes a voter with the data that setup has given it');
ok(!-e $database->node($originals[1])->data_dir . '/pg_leader.join',
	'... and the file that vouched for it is gone');
goes_on('1 to 3 nodes');

add() foreach 1 .. 2;
$database->wait_for_roles;
goes_on('3 to 5 nodes');

$database->switch_away_from(0);
$database->wait_for_roles;
goes_on('switchover');

$database->remove(0);
add();
$database->wait_for_roles;
goes_on('one of 5 nodes replaced');

$database->remove($_) foreach @originals[ 1, 2 ];
$database->wait_for_roles;
goes_on('5 to 3 nodes');

$database->wait_for_state($_, 'awaiting leader') foreach @originals;
ok( $database->wait_for(
		sub {
			$database->ask_primary(
				q{SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'}
			)->[0][0] == 2;
		},
		'two streams'),
	'removed nodes stop streaming');
$database->stop('fast', 0);
$database->start(0);
$database->wait_for_state(0, 'awaiting leader');
ok(!$database->takes_writes(0), 'a removed former primary stays a standby');
$database->stop('fast', @originals);

$database->stop('fast', $database->wait_for_primary);
goes_on('stop of the primary');
$writer->signal('TERM');
$writer->finish;
my %there =
  map { $_->[0] => 1 } @{ $database->ask_primary('SELECT id FROM written') };
is(join(' ', grep { !$there{$_} } map { $_->[0] } acknowledged()),
	'', 'with every original node replaced, no commit is lost');

$database->stop_all('immediate');
done_testing();
