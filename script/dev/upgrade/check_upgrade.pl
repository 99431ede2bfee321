# The upgrade of a cluster without failover from version 0.1, and the way back.
#
# check_upgrade.pl TREE OLD-TREE HOSTS: run by check_upgrade.sh.
#
# Three servers, a primary and its two standbys, each with a PostgreSQL of its
# own below HOSTS, go from version 0.1 (OLD-TREE) to this tree's as
# docs/guide/upgrade.md says, and one of them goes back.  All the time every node
# is asked whether it leads.

use strict;
use warnings;

use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Limits;
use PgLeaderPromises;
use PgLeaderSession;
use PostgreSQL::Test::Utils;
use Test::More;

my ($new_tree, $old_tree, $hosts, $new_build) = @ARGV;

# A client that asks more often keeps a small machine busy.
$PgLeaderSampler::pause = 0.005;

my $bindir = $ENV{STAGE_BINDIR} =~ s{^.*/build/stage/}{}r;
my ($new_version) =
  slurp_file("$new_tree/pg_leader.control") =~ /^default_version = '(.*)'/m;

# Elections take so long that none happens because the machine is busy: whoever
# leads does so until this test asks for another.
# The oldest versions have only the fixed list.
my $cluster = PgLeader::Cluster->new(
	failover      => 0,
	fixed_list    => 1,
	streaming     => 1,
	install_paths => [ map { "$hosts/$_/$bindir/.." } 0 .. 2 ],
	conf          => 'max_connections = 100',   # as initdb noted for standbys
	settings      => {
		heartbeat_interval => '100ms',
		%PgLeader::Limits::election,
		enable_log => 'on'
	});

sub log_file { return $cluster->node(0)->basedir . "/$_[0].log" }

# As a package does, or "make install": below the feet of a server that runs.
sub install
{
	my ($id, $tree) = @_;

	system_or_bail("$tree/script/dev/stage.sh", "$hosts/$id");
	return;
}

# Restarts a node, and waits until it could take over again.
sub restart
{
	my ($id, $version) = @_;

	$cluster->set($id, log_file => log_file("${version}_$id"));
	$cluster->stop('fast', $id);
	$cluster->start($id);
	$cluster->wait_for(
		sub { defined $cluster->status($id)->{rank} },
		"node $id to be able to take over, after its start");
	return;
}

# All leaderships that there should have been, as PgLeaderSampler::leaders()
# names them.
my @leaderships;
my $watcher;

sub expect_leader
{
	my ($id, $term) = @_;

	push @leaderships, "term $term: node $id";
	$cluster->wait_for(
		sub {
			grep { defined $_->{token} && $_->{token} == $term }
			  $watcher->samples;
		},
		"the watching client to see the leader of term $term");
	return;
}

sub transfer
{
	my ($from, $to)   = @_;
	my (undef, $term) = $cluster->wait_for_leader;

	is($cluster->value($from, "SELECT pg_leader_transfer($to)"),
		$to, "node $from hands leadership over to node $to");
	(undef, $term) = $cluster->wait_for_leader(above => $term);
	expect_leader($to, $term);
	return;
}

sub is_undisturbed
{
	my ($when) = @_;
	my ($leader, $term) = $cluster->wait_for_leader;

	is("term $term: node $leader",
		$leaderships[-1], "$when: the same node leads on");
	return;
}

# Every view answers, in a database that is updated and in one that is not.
sub check_views
{
	my ($when) = @_;
	my @problems;

	foreach my $id ($cluster->ids)
	{
		foreach my $database (qw(postgres left_behind))
		{
			my $session = PgLeaderSession->new(
				host     => $cluster->node($id)->host,
				port     => $cluster->node($id)->port,
				database => $database);
			foreach my $view (
				qw(pg_leader_status pg_leader_peers pg_leader_history pg_stat_leader
				pg_stat_leader_messages pg_stat_leader_drops pg_stat_leader_refusals)
			  )
			{
				push @problems, "node $id, $database: " . $session->error
				  unless defined $session->query("SELECT * FROM $view");
			}
			$session->close;
		}
	}
	is(join("\n", @problems), '', "$when: every view answers everywhere");
	return;
}

# Calls of pg_leaderctl that change nothing, and have the same answer as long as
# the same node leads.
sub calls
{
	my ($leader, $follower) = @_;
	my @server =
	  map { 'host=' . $_->host . ' port=' . $_->port }
	  map { $cluster->node($_) } $leader, $follower;
	my $host = $cluster->node(0)->host;
	my $all = _servers($host, map { $cluster->node($_)->port } $cluster->ids);
	my $some    = _servers($host, $cluster->node($leader)->port, 1);
	my $nowhere = _servers($host, 1);

	return (
		(   map { [ $_, $all ], [ $_, '--json', $all ] }
			  qw(status peers history leader is-leader)),
		(map { [ 'is-leader', $_ ] } @server, $some, $nowhere),
		(map { [ 'status',    $_ ] } $some,   $nowhere),
		(map { [ 'leader',    $_ ] } $some,   $nowhere),
		[ 'wait',            '--json',             '--timeout=0', $all ],
		[ 'wait',            '--for=no-leader',    '--timeout=0', $all ],
		[ 'wait',            "--for=node=$leader", '--timeout=0', $all ],
		[ 'transfer',        '--json',             $leader,       $all ],
		[ 'transfer',        99,                   $all ],
		[ 'step-down',       $nowhere ],
		[ 'forget-state',    $server[1] ],
		[ 'forget-state',    '--yes',            $server[1] ],
		[ 'status',          '--no-such-option', $all ],
		[ 'no-such-command', $all ],
		['--version']);
}

sub _servers
{
	my ($host, @ports) = @_;
	return
		'host='
	  . join(',', map { $host } @ports)
	  . ' port='
	  . join(',', @ports);
}

sub is_kept
{
	my ($old, $new, $what) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return is(join("\n", PgLeaderPromises::broken($old, $new)),
		'', "$what: all that 0.1 has is there (" . scalar(@$old) . ')');
}

#
# Version 0.1.  The standbys are copies of the primary from before its first
# start.
#

sub hook
{
	my ($version) = @_;
	return
		'env >'
	  . log_file("hook_$version")
	  . '; echo %n %l %o %t %r %h %p %%';
}

foreach my $id ($cluster->ids)
{
	$cluster->node($id)->enable_streaming($cluster->node(0)) if $id != 0;
	$cluster->set(
		$id,
		on_leader_change => hook('old'),
		log_file         => log_file("old_$id"));
}
$cluster->start_all;
$cluster->ask(0, 'CREATE DATABASE left_behind TEMPLATE template0');
$cluster->node(0)->psql('left_behind', 'CREATE EXTENSION pg_leader');
$cluster->node(0)->wait_for_catchup($cluster->node($_)) foreach 1, 2;

my ($leader, $term) = $cluster->wait_for_leader;
my @followers = grep { $_ != $leader } reverse $cluster->ids;
$cluster->wait_for(
	sub {
		!grep { !defined $cluster->status($_)->{rank} } @followers;
	},
	'both followers to be able to take over');
$watcher = $cluster->start_sampler;
expect_leader($leader, $term);
check_views('version 0.1');

my %old = (
	objects  => [ PgLeaderPromises::objects($cluster, 0) ],
	settings => [ PgLeaderPromises::settings($cluster, 0) ],
	ranges   => { PgLeaderPromises::ranges($cluster, 0) });

# The program: in both versions, on servers of both versions.
my %program = (
	old => "$old_tree/src/bin/pg_leaderctl",
	new => "$new_build/src/bin/pg_leaderctl");
my @calls   = calls($leader, $followers[0]);
my @answers = PgLeaderPromises::answers($program{old}, @calls);
is_kept(
	\@answers,
	[ PgLeaderPromises::answers($program{new}, @calls) ],
	'pg_leaderctl, servers of 0.1');
is_kept(
	[ PgLeaderPromises::program($program{old}) ],
	[ PgLeaderPromises::program($program{new}) ],
	'commands and options of pg_leaderctl');

#
# Node by node, the leader last
#

sub upgrade
{
	my ($id) = @_;
	my $term = $cluster->status($id)->{term};

	install($id, $new_tree);
	if ($id == 0)
	{
		my ($message) =
		  $cluster->error(0, 'ALTER EXTENSION pg_leader UPDATE');
		like(
			$message,
			qr/could not find function "pg_leader_version"/,
			'no update before the server has the new library');
	}
	$cluster->set($id, on_leader_change => hook('new'));
	restart($id, 'new');
	is_now($cluster->status($id)->{standing},
		'member', "node $id, upgraded: a member");
	cmp_ok_now($cluster->status($id)->{term},
		'>=', $term, "node $id, upgraded: knows its term");
	is_undisturbed("node $id, upgraded");
	check_views("node $id, upgraded");
	return;
}

upgrade($_) foreach @followers;
transfer($leader, $followers[0]);
upgrade($leader);

is( $cluster->value(
		0,
		'SELECT extversion FROM pg_extension WHERE extname = \'pg_leader\''),
	'0.1',
	'the extension is still that of 0.1');
$cluster->ask(0, 'ALTER EXTENSION pg_leader UPDATE');
$cluster->node(0)->wait_for_catchup($cluster->node($_)) foreach 1, 2;
foreach my $id ($cluster->ids)
{
	is($cluster->value($id, 'SELECT pg_leader_version()'),
		$new_version, "node $id runs version $new_version");
}
check_views('extension updated');

#
# What users call is still there
#

is_kept(
	$old{objects},
	[ PgLeaderPromises::objects($cluster, 0) ],
	'functions and views');
is_kept($old{settings}, [ PgLeaderPromises::settings($cluster, 0) ],
	'settings');
my %ranges = PgLeaderPromises::ranges($cluster, 0);
is( join(
		' ',
		grep {
			my ($was, $is) = ($old{ranges}{$_}, $ranges{$_});
			$is->[0] > $was->[0] || $is->[1] < $was->[1];
		} sort keys %{ $old{ranges} }),
	'',
	'ranges of settings are not narrower');
transfer($followers[0], $leader);
foreach my $version (qw(old new))
{
	is_kept(
		\@answers,
		[ PgLeaderPromises::answers($program{$version}, @calls) ],
		"pg_leaderctl, $version program, upgraded servers");
}

my %variables;
foreach my $version (qw(old new))
{
	my $variables;
	$cluster->wait_for(
		sub {
			my $file = log_file("hook_$version");
			$variables = -e $file ? slurp_file($file) : '';
			return $variables =~ /^PG_LEADER_/m;
		},
		"a run of on_leader_change, $version");
	$variables{$version} = [ $variables =~ /^(\w+)=/mg ];
}
is_kept($variables{old}, $variables{new}, 'variables of on_leader_change');

#
# The way back: 0.1 opens the state that its successor wrote, and leads it
#

$cluster->ask(0, "ALTER EXTENSION pg_leader UPDATE TO '0.1'");
$cluster->node(0)->wait_for_catchup($cluster->node($_)) foreach 1, 2;
check_views('extension set back');

my $back = $followers[0];
$term = $cluster->status($back)->{term};
install($back, $old_tree);
$cluster->set($back, on_leader_change => hook('old'));
restart($back, 'back');
is_now($cluster->status($back)->{standing}, 'member', '0.1 again: a member');
cmp_ok_now($cluster->status($back)->{term},
	'>=', $term, '0.1 again: knows its term');
check_views('0.1 again');
is_undisturbed('0.1 again');
transfer($leader, $back);

#
# What the watching client saw
#

my @samples = $cluster->check_samples('all the time');
is( join("\n", map { s/ led .*//r } PgLeaderSampler::leaders(@samples)),
	join("\n", @leaderships),
	'nobody led but who was meant to, and no election was held between');
$cluster->stop_all;

my %events;
foreach my $version (qw(old new))
{
	$events{$version} = [
		PgLeaderPromises::log_keys(
			join '',
			map { slurp_file(log_file("${version}_$_")) } $cluster->ids)
	];
}
my %seen = map { /^(event \S+)/ ? ($1 => 1) : () } @{ $events{new} };
is_kept([ grep { /^(event \S+)/ && $seen{$1} } @{ $events{old} } ],
	$events{new}, 'keys of the algorithm log');
command_ok(
	[
		"$new_tree/script/timeline.sh",
		map { (log_file("old_$_"), log_file("new_$_")) } $cluster->ids
	],
	'logs of both versions make one timeline');
done_testing();
