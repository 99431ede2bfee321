# The commands of pg_leaderctl that store, show and change the membership of a cluster with failover.
#
# The other commands have to cope with a replica, a witness, a removed node and a gap in the IDs.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Check;
use PgLeader::Cluster;
use PgLeader::Ctl;
use Test::More;

# Only for the first step, which is the upgrade of a fixed list to a stored membership.
my $cluster = PgLeader::Cluster->new(fixed_list => 1);
my $primary = $cluster->start_database;
$cluster->reload($_) foreach $cluster->running;
my ($standby, $spare) = grep { $_ != $primary } $cluster->ids;

sub servers
{
	my @ids = @_ ? @_ : $cluster->ids;

	return '-d', 'postgres', '-h', join(',', ('127.0.0.1') x @ids),
	  '-p', join(',', map { $cluster->node($_)->port } @ids);
}

sub answers
{
	my ($arguments, $expected, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ctl_answers([ servers(), @$arguments ],
		$expected, $pattern, $name // "@$arguments");
}

# Tests that a command announces and then reports a change, and its repetition does neither.
sub changes_once
{
	my (@arguments) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	answers([ @arguments, qw(--json --dry-run) ], 0, qr/"changed":true/);
	answers([ @arguments, '--json' ],             0, qr/"changed":true/);
	answers([ @arguments, '--dry-run' ],          0, qr/nothing needs to be/);
	answers([ @arguments, '--json' ],
		0, qr/"changed":false/, '... but only once');
	return;
}

sub roles
{
	my (undef, $output) = ctl(servers(), 'nodes', '--json');

	return { map { $_->{node_id} => $_->{role} }
		  @{ decode_json($output)->{nodes} } };
}

# --- Before the membership is stored

my @rows = rows_of(answers(['nodes'], 0, qr/not stored/));
is_deeply(
	[ map { "$_->{address} $_->{role} $_->{leader}" } @rows ],
	[
		map {
			$cluster->address($_) . ' voter ' . ($_ == $primary ? 'yes' : '')
		} 0 .. 2
	],
	'nodes lists those of pg_leader.cluster');
answers($_, 1, qr/store-membership" first.*cannot go back to pg_leader 0\.2/)
  foreach ['pause'], [ 'remove', $spare ];

$cluster->ask_primary(q{ALTER EXTENSION pg_leader UPDATE TO '0.2'});
$cluster->wait_for_standbys($primary);
is(scalar(@rows = rows_of(answers(['nodes'], 0, qr/not stored/))),
	3, 'also with version 0.2 of the extension');
answers(['store-membership'], 1, qr/needs version 0\.3.*ALTER EXTENSION/s);
$cluster->ask_primary('ALTER EXTENSION pg_leader UPDATE');
$cluster->wait_for_standbys($primary);

# The leader hears of the reload with the next acknowledgement.
my $stored;
$cluster->wait_for(
	sub {
		(my $status, $stored, my $errors) =
		  ctl(servers(), qw(store-membership --json));
		die $errors if $status != 0 && $errors !~ /initial_state/;
		return $status == 0;
	},
	'the membership to be stored');
like($stored, qr/"changed":true/, 'storing the membership is a change');
answers([qw(store-membership --json)],
	0, qr/"changed":false/, '... but only once');
$cluster->wait_for_roles;
answers(['nodes'], 0, qr/has version 1, and min_copies is 1/);
$cluster->stop_all('immediate');

# --- From here on, a cluster as setup makes it

$cluster = PgLeader::Cluster->new;
$primary = $cluster->start_database;
($standby, $spare) = $cluster->standbys($primary);
my $version = $cluster->status($primary)->{membership_version};
answers(['nodes'], 0, qr/has version $version, and min_copies is 1/);

# --- Mistakes

answers(['add'],                          3, qr/needs an address/);
answers([ 'alter', 1 ],                   3, qr/needs --role or --address/);
answers([ 'min-copies', 0 ],              3, qr/at least 1/);
answers([ 'alter', 1, '--role=king' ],    3, qr/voter, witness or replica/);
answers([ 'remove', 1, '--role=voter' ],  3, qr/has no option --role/);
answers([ 'add', q{a'); SELECT ('\\:1} ], 1, qr/invalid/);
answers([ 'add', $cluster->address($spare) ], 1, qr/has that address/);
answers([ 'remove', 7 ], 1, qr/no such node.*pg_leaderctl nodes/s);
answers([ 'remove', $primary ],
	1, qr/Run "pg_leaderctl switchover" first.*pg_leaderctl leave/);
unlike((ctl(servers(), 'remove', 7))[2],
	qr/error:.*error:/s, 'a refusal is printed once');
answers([ 'min-copies', 4, '--json' ],
	1, qr/"done":false.*min_copies.*"changed":false/);
like(
	(ctl(servers($standby), 'remove', 7))[2],
	qr/no such node/,
	'a change reaches the leader by way of a standby');
answers([ @$_, '--dry-run' ], 0, qr/nothing was changed; without --dry-run/)
  foreach [ 'add', '127.0.0.1:9' ], [ 'remove', $spare ],
  [ 'min-copies', 2 ], [ 'transfer', $spare ], ['step-down'];
answers([ @$_, '--dry-run' ], 0, qr/nothing needs to be/)
  foreach [ 'remove', 7 ], [ 'transfer', $primary ];
ctl_answers([ servers($spare), $_, qw(--dry-run --json) ],
	0, qr/"changed":true/, "$_ has a dry run")
  foreach qw(prepare-stop forget-state);
answers(
	['nodes'], 0,
	qr/has version $version,/,
	'none of that has changed anything');

# --- What a change costs

answers([ @$_, '--dry-run' ], 0, qr/would end automatic failover/)
  foreach [ 'remove', $spare ], [ 'min-copies', 3 ];
answers([qw(pause --dry-run)], 0, qr/would suspend automatic failover/);
answers([ 'remove', $primary, '--dry-run' ],
	0, qr/would refuse.*is the leader/s);

my ($udp_port, $tcp_port) =
  ($cluster->{udp_ports}[$spare], $cluster->node($spare)->port);
answers([ 'alter', $spare, "--address=127.0.0.2:$tcp_port", '--dry-run' ],
	0, qr/needs its UDP port.*--address=127.0.0.2:$udp_port"/s);
is((ctl(servers(), @$_, '--dry-run'))[2], '', "@$_ costs nothing")
  foreach [ 'min-copies', 2 ], [ 'alter', $spare, '--role=witness' ],
  [ 'alter',  $spare, "--address=127.0.0.2:$udp_port" ],
  [ 'remove', $spare, '--quiet' ];
unlike(
	(ctl(servers(), qw(min-copies 3 --dry-run)))[2],
	qr/all commits/,
	'commits go on while all voters stream');

# --- A replica

answers([ 'alter', $spare, '--role=replica' ],
	0, qr/was changed.*warning: the change ends automatic failover/s);
answers([ 'alter', $spare, '--role=replica' ],
	0, qr/has these values already\n\z/);
changes_once('pause');
changes_once('resume');
$cluster->wait_for_roles;
is(roles()->{$spare}, 'replica', 'alter changes a role');
expect_check('two voters', [ servers() ],
	1, qr/^critical quorum .*fewer than three.* -- Add a third node/);

# --- A witness

my ($mistaken, $port) = map { PgLeader::Cluster::free_udp_port() } 1 .. 2;
answers([ 'add', "127.0.0.1:$mistaken", '--role=witness', '--json' ],
	0, qr/"done":true,"node_id":3,.*"changed":true/);
answers([ 'add', "127.0.0.1:$mistaken", '--role=witness' ],
	0, qr/was added already/);
expect_check(
	'a node that has not started',
	[ servers() ],
	1,
	qr/^critical node - 3: node 3 is down.*fewer than three voting nodes.*--replace=id3/
);
changes_once('alter', 3, "--address=127.0.0.1:$port");
$cluster->{udp_ports}[3] = $port;
$cluster->make_server(3, role => 'witness');
$cluster->set_up(3);
$cluster->prepend_hba(
	3,
	'host all pgleader all scram-sha-256',
	'host all all 127.0.0.1/32 trust');
$cluster->wait_until_healthy;

is_deeply([ expect_check('a witness and a replica', [ servers() ], 0) ],
	[], 'cause no finding');
@rows = rows_of(answers(['status'], 0, qr/Of 4 servers, 4 agree\.\s*\z/));
is_deeply(
	[ map { $_->{node_role} } @rows[ $primary, $spare, 3 ] ],
	[qw(voter replica witness)],
	'status shows the roles');
is((ctl(servers(3), qw(wait --for=writable --timeout=0)))[0],
	1, 'a witness does not pass for writable');

$cluster->stop('fast', $spare);
expect_check(
	'a replica that is down',
	[ servers($primary, $standby, 3) ],
	0, qr/^notice node - $spare: node $spare, a replica, is down/);

# --- A removed node leaves a gap

answers([ 'remove', $spare ], 0, qr/was removed;/);
answers([ 'remove', $spare, '--json' ], 0, qr/"changed":false/);
$cluster->start($spare);
expect_check(
	'a removed node',
	[ servers() ],
	1, qr/^warning node - -: it was removed.*"pg_leaderctl leave"/);
$cluster->wait_for_note($spare, qr/was removed/);
answers(['status'], 1, qr/DIFFERS[^\n]*removed from the cluster/);
$cluster->stop('fast', $spare);
$cluster->{removed}{$spare} = 1;
is_deeply(
	roles(),
	{ $primary => 'voter', $standby => 'voter', 3 => 'witness' },
	'nodes leaves it out');
is_deeply([ expect_check('a gap in the IDs', [ servers() ], 0) ],
	[], 'causes no finding');

answers(['switchover'], 0, qr/node $standby is the primary/);
($primary, $standby) = ($standby, $primary);
$cluster->wait_until_healthy;

# --- Copies

answers([ 'min-copies', 2 ], 0, qr/min_copies is 2/);
expect_check(
	'min_copies of all voters',
	[ servers() ],
	1, qr/^critical quorum .*only 1 of 2 needed standbys are ready/);
answers([ 'alter', $standby, '--role=witness' ],
	1, qr/pg_leaderctl min-copies/);
changes_once('min-copies', 1);
answers([ 'alter', $standby, '--role=witness' ], 0, qr/was changed/);
expect_check('one voter', [ servers() ],
	1, qr/^critical copies .*on one node only.* -- Add a voter/);
answers([ 'alter', $standby, '--role=voter' ], 0, qr/was changed/);
$cluster->wait_until_healthy;

changes_once(qw(alter 3 --name=other));

# --- A pause, which ends without a leader

answers(['pause'], 0, qr/is paused/);
answers(['nodes'], 0, qr/PAUSED/);
my @findings = expect_check('a pause', [ servers() ],
	1, qr/^critical pause .* -- Run "pg_leaderctl resume"/);
is(scalar(grep { /paused/ } @findings), 1, 'is reported once');

$cluster->stop('fast', $primary);
answers(['nodes'], 1, qr/No leader has answered/);
answers(['resume'], 0, qr/is resumed$/, 'resume works without a leader');
is($cluster->wait_for_primary, $standby, 'and the standby takes over');
expect_check(
	'a voter that is down',
	[ servers($standby, 3) ],
	1, qr/^critical node - $primary: .* is down.*on one node only/);
answers([qw(min-copies 2 --dry-run)],
	0, qr/would stop all commits.*2 voters, but only 1/s);
answers(['resume'], 0, qr/is resumed already/, 'resume can be repeated');

done_testing();
