# A cluster that a force has given up stops when it comes back, and no other cluster does.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster =
  PgLeader::Cluster->new(roles => [qw(voter voter voter replica replica)]);
my @former = (0 .. 2);
my ($forced, $copy) = (3, 4);
my $given_up = qr/this cluster was given up when node $forced /;
$cluster->start_database;
$cluster->wait_until_healthy;

sub await_writes
{
	my (@ids) = @_;

	return $cluster->wait_for(
		sub {
			grep { $cluster->takes_writes($_) } @ids;
		},
		"one of @ids to accept writes");
}

# A member list goes along with at least every fifth message to a silent node.
sub await_offers
{
	my ($id) = @_;
	my $drops = 'SELECT sum(dropped) FROM pg_stat_leader_drops';

	$cluster->wait_for_sql($id,
		"SELECT ($drops) > 15 + " . $cluster->value($id, $drops));
	return;
}

sub goes_on
{
	my ($about) = @_;

	await_writes(@former);
	await_offers($forced);
	return unlike_now(join('', map { $cluster->log_of($_) } @former),
		qr/was given up/, $about);
}

sub replace
{
	my ($path, $text) = @_;
	my $before = slurp_file($path);

	append_to_file("$path.new", $text);
	chmod 0600, "$path.new";
	rename "$path.new", $path or die "could not replace $path: $!";
	return $before;
}

$cluster->stop('fast',      $copy);
$cluster->stop('immediate', @former);
$cluster->wait_for_sql($forced,
	'SELECT count(*) = 4 FROM pg_leader_peers WHERE NOT reachable');
$cluster->wait_for_no_leader($forced);
$cluster->force($forced);
await_writes($forced);

# This copy even has the address and the secret of a member.
my $state = $cluster->state_directory($copy);
system_or_bail('sh', '-c',
	"mv $state $state.lost && cp -a $state.lost $state");
$cluster->start($copy);
$cluster->force($copy);
is(join('', glob "$state/given_up.*"),
	'', 'a restored copy gives up no cluster');
$cluster->stop('immediate', $copy);

# --- The former cluster comes back

my $secret_file = $cluster->node_directory($forced) . '/secret';
my $secret      = replace($secret_file, 'x' x 64);
$cluster->restart($forced);
await_writes($forced);
$cluster->start(@former);
goes_on('a node with another secret does not stop it');

my ($file) = glob $cluster->state_directory($forced) . '/given_up.*';
my $line = replace($file, slurp_file($file) =~ s/ \d+/ 1/r);
replace($secret_file, $secret);
$cluster->reload($forced);
goes_on('nor does a force by a node that it no longer counts');

my $primary = $cluster->wait_for_primary(not => $forced);
replace($file, $line);
$cluster->note_ok($_, $given_up, "node $_ learns that it was given up")
  foreach @former;
$cluster->wait_for_sql($_,
	'SELECT in_recovery AND term > 100 FROM pg_leader_status')
  foreach @former;
eventually
{
	like(join('', map { $cluster->log_of($_) } @former),
		$given_up, 'the logs say so too');
};

# A script still has the list of servers from before the force.
foreach my $command ('pause', 'resume', "switchover $forced")
{
	ctl_answers(
		[ '-d', $cluster->connstr(@former, $forced), split ' ', $command ],
		0,
		qr/(the cluster is|node $forced) /,
		"$command ignores the nodes that were given up");
}

my $unrelated = PgLeader::Cluster->new(roles => ['voter']);
$unrelated->start_database;
my @mistyped = ($unrelated->node(0), $cluster->node($primary));
ctl_answers(
	[
		'-d' => 'postgres',
		'-h' => join(',', map { $_->host } @mistyped),
		'-p' => join(',', map { $_->port } @mistyped),
		'pause'
	],
	1,
	qr/do not belong to one cluster/,
	'... but only beside the cluster that has replaced theirs');
$unrelated->stop_all;

$cluster->stop('fast',      $forced);
$cluster->stop('immediate', @former);
$cluster->start(@former);
$cluster->note_ok($_, $given_up, "node $_ knows that after a crash")
  foreach @former;
is((grep { $cluster->takes_writes($_) } @former), 0, 'none accepts writes');

# --- The way back makes two clusters with one secret, which even list each other

$cluster->stop('fast', grep { $_ != $primary } @former);
$cluster->force($primary);
$cluster->start($forced);
my %other = ($primary => $forced, $forced => $primary);
foreach my $id (keys %other)
{
	await_writes($id);

	$cluster->ask($id,
			"SELECT pg_leader_add_node('"
		  . $cluster->address($other{$id})
		  . "', 'replica')");
}
await_offers($_) foreach keys %other;
ok(await_writes($_), "the cluster of node $_ goes on")
  foreach sort keys %other;

done_testing();
