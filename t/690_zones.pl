# Tags and zones: "list", HTTP, "check" and "switchover --zone".
#
# The switchover is tried with witnesses and priorities, when it is refused, and when it is interrupted.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use JSON::PP;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Http;
use PgLeader::Writer;
use Test::More;

my $cluster =
  PgLeader::Cluster->new(roles => [qw(voter voter witness replica replica)]);
my $http = PgLeader::Http->new($cluster);
$cluster->start_database;
@ENV{qw(PGHOST PGPORT PGDATA)} =
  map { $cluster->node(2)->$_ } qw(host port data_dir);
delete @ENV{qw(PGDATABASE PGUSER)};

# A letter for each node; "-" is no zone.
sub set_zones
{
	my ($letters) = @_;
	my @zones     = split //, $letters;

	$cluster->reload($_, tags => $zones[$_] eq '-' ? '' : "zone=$zones[$_]")
	  foreach $cluster->running;
	return;
}

# The command is repeated, as an election may come between.
sub says
{
	my ($arguments, $pattern, $about) = @_;

	$cluster->wait_for(
		sub { join(' ', ctl(split ' ', $arguments)) =~ $pattern },
		"$arguments to say $pattern");
	return pass($about);
}

sub zones_found
{
	my ($expected, $about) = @_;

	$cluster->wait_for(
		sub {
			$expected eq join ', ', sort map {
				"$_->{code} "
				  . ($_->{peer} // $_->{finding} =~ s/.*"(.*)".*/$1/r)
			  }
			  grep { $_->{check} eq 'zone' && $_->{severity} eq 'warning' }
			  @{ decode_json((ctl(qw(check --json)))[1])->{findings} };
		},
		"check to find \"$expected\"");
	return pass($about);
}

sub roles
{
	my $nodes = $cluster->nodes($cluster->wait_for_primary);

	return join '', map { substr $nodes->{$_}{wanted_role}, 0, 1 } 0 .. 4;
}

# --- Tags

zones_found('', 'without tags, check says nothing of zones');
like(
	($cluster->error(3, "ALTER SYSTEM SET pg_leader.tags = '$_'"))[0],
	qr/invalid value/,
	"\"$_\" is refused")
  foreach 'zone', 'zone=', '=a', 'a=1,', 'a=1 b=2', 'a=1,a=2', 'a="',
  'noloadbalance=1', 'nofailover=true',
  'a=' . 'x' x 62, join ',', map { "t$_=1" } 0 .. 16;
says(
	'config set pg_leader.tags=zone=a',
	qr/^1 .*pg_leader.tags/s,
	'tags cannot be shared');

$cluster->reload(3, tags => ' zone = b,disk=ssd , long=' . 'x' x 58);
$cluster->reload(4, tags => 'zone=b, noloadbalance=true');
says(
	'list',
	qr/\A(?!(?s:.*).{81})(?s:.*)^ 3 .*\n +zone=b, disk=ssd,\n +long=x{58}\n 4 /m,
	'list shows all tags within 80 columns');
says(
	'list --json',
	qr/"tags": ?\{"zone": ?"b", ?"noloadbalance": ?"true"\}/,
	'... and in JSON');

$http->wait_for_code(3, $_, 200)
  foreach
  qw(/replica?tag_zone=b&tag_disk=ssd /replica?tag_zone=b&tag_zone=a /read-only?tag_zone=b&tag_other=);
is($http->code(3, $_), 503, "$_ does not hold")
  foreach
  qw(/replica?tag_zone=a /replica?tag_zone=b&tag_disk=hdd /replica?tag_other=b /health?tag_zone=B);
$http->wait_for_code(4, $_, 200)
  foreach qw(/health?tag_noloadbalance=true /readiness);
is($http->code(4, $_), 503, "noloadbalance fails $_")
  foreach qw(/replica /read-only /async);
is_deeply(
	$http->json(4, '/patroni')->{tags},
	{ zone => 'b', noloadbalance => JSON::PP::true },
	'/patroni has the tags');

# --- The loss of a zone

set_zones('abcaa');
zones_found('',
	'two zones and a witness survive it, wherever the replicas are');
$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 2)');
zones_found('zone_needed a, zone_needed b', '... but not with min_copies');
set_zones('aacab');
says(
	'switchover --zone=b --yes',
	qr/^1 .*fewer voters than min_copies/s,
	'nor can the voters move to a zone that is too small for that');
$cluster->change('SELECT pg_leader_alter_cluster(min_copies => 1)');
set_zones('a-abb');
zones_found('zone_needed a, zone_unknown 1',
	'a witness counts for its zone, and a voter needs one');
set_zones('aacbb');
zones_found('zone_holds_commits a', 'a witness holds no commits');

$cluster->make_primary(0);
$cluster->wait_until_healthy;
$cluster->stop('fast', 1);
zones_found(
	'zone_holds_commits a, zone_needed c',
	'a node that is down is no help');

# --- Refusals

says(
	'switchover --zone=b --timeout=0.1',
	qr/^1 .*zone of node 1 is not known/s,
	'no move beside a silent voter');
$cluster->rejoin(1);
says(
	'switchover --zone=x',
	qr/^1 .*no node that answers is in zone "x"/s,
	'... nor to an unknown zone');
says(
	'switchover --zone=c',
	qr/^1 .*no node of the zone can/s,
	'... nor to a witness');
says(
	'switchover --zone=b 1',
	qr/^1 .*node 1 cannot become/s,
	'... nor to a node outside the zone');
$cluster->reload($_, priority => 0) foreach 3, 4;
says(
	'switchover --zone=b',
	qr/^1 .*no node of the zone can/s,
	'... nor to priority 0');
$cluster->reload(4, priority => 1);
$cluster->ask(3, 'SELECT pg_wal_replay_pause()');
says(
	'switchover --zone=b --timeout=0.1',
	qr/^1 .*node 3 is not ready: its replay is paused/s,
	'... nor to paused replay');
$cluster->ask(3, 'SELECT pg_wal_replay_resume()');
says(
	'switchover --zone=b --dry-run',
	qr/^0 (node [0134] would become .*\n){4}node 4 can take over/,
	'a witness in a third zone would stay');
set_zones('aaabb');
says(
	'switchover --zone=b',
	qr/^1 .*only 2 of the nodes would vote/s,
	'one beside the voters would not, and then too few are left');
is(roles(), 'vvwrr', 'none of this has changed a role');

# --- A refusal by the primary, which comes after the first changes

my $writer =
  PgLeader::Writer->start($cluster,
	$cluster->patient_connection($cluster->data_nodes),
	1, 100);
my @move = qw(switchover --zone=b --yes);
my $hba  = $cluster->node(4)->data_dir . '/pg_hba.conf';
rename $hba, "$hba.kept" or die "could not rename $hba: $!";
$cluster->node(4)->append_conf('pg_hba.conf',
	"local all all trust\nhost all pgleader all scram-sha-256\nhost all all all trust"
);
$cluster->reload(4);
says(
	"@move",
	qr/^1 .*becomes a voter.*cannot log in/s,
	'nobody could stream from the successor');
is(roles(), 'vvwrr', '... so the votes are taken back');
rename "$hba.kept", $hba or die "could not rename $hba: $!";
$cluster->reload(4);

# --- It is killed before each of its steps, and goes on from there

foreach my $step (2, 'SQL transfer', 'SQL role', 2, 2)
{
	ctl_interrupted('kill', $step, @move);
	$writer->wait_for_rows(3);
	like(roles(), qr/^(vvw..|..rvv)$/,
		"killed at step $step, one zone has all its votes");
}
says(
	"@move",
	qr/^0 .*node 4 is (already )?the primary/s,
	'the move is finished');
is(roles(), 'rrrvv', '... and only that zone votes');
says(
	'list',
	qr/\A(?!.*node_unfit|.*does not follow).*^ 2 .* replica +running/ms,
	'a witness without a vote is no fault');

ctl_interrupted('kill', 'SQL transfer', qw(switchover --zone=a));
says("@move", qr/^0 /, 'an interrupted move is taken back');
is(roles(), 'rrrvv', '... with all its votes');
set_zones('acdbb');
says(
	'switchover --zone=a --zone=c --zone=d 1 --json',
	qr/^0 \{"done": ?true.*"primary": ?1/,
	'a move to several zones, and to a given node');
is(roles(), 'vvwrr', '... gives the witness its vote again');

# --- No layout becomes weaker unasked

sub set_role
{
	my ($role, @ids) = @_;

	$cluster->change("SELECT pg_leader_alter_node($_, role => '$role')")
	  foreach @ids;
	$cluster->wait_for_roles;
	return;
}

says(
	'switchover --zone=b --dry-run',
	qr/^1 .*no longer survive the loss of zone "b"/s,
	'voters that survive any zone do not move into one');
says('switchover --zone=b --dry-run --yes', qr/^0 /, '... but for --yes');

# These are also the roles halfway through a move.
set_role('voter', 3, 4);
set_zones('aacbb');
$cluster->ask_primary(
	"SELECT pg_leader_note_zone_move(extract(epoch FROM now() - interval '25 h')::bigint || ' 33211 11233')"
);
foreach my $case ([ 'b', 4 ], [ 'a --yes', '[01]' ])
{
	my ($zone, $primary) = @$case;

	says(
		"switchover --zone=$zone",
		qr/^0 .*node $primary is (already )?the primary/s,
		"--zone=$zone moves the primary to a zone that has voters");
	is(roles(), 'vvwvv', '... and changes no role');
}
$cluster->ask_primary(q{ALTER EXTENSION pg_leader UPDATE TO '0.4'});
says('switchover --zone=b --yes', qr/^0 /, 'so does --yes with SQL of 0.4');
is(roles(), 'vvwvv', '... which keeps no note');
says('switchover --zone=a', qr/^0 /, 'the primary moves back');
$cluster->ask_primary('ALTER EXTENSION pg_leader UPDATE');
set_role('replica', 3, 4);
ctl_interrupted('kill', 'SQL transfer', qw(switchover --zone=b));
is(roles(), 'vvwvv', 'a move is interrupted with just these roles');
says('switchover --zone=b', qr/^0 /, '... and repeated');
is(roles(), 'rrwvv', '... which finishes it');
is( $cluster->ask_primary(
		"SELECT srvoptions::text ~ 'zone_move' FROM pg_foreign_server")
	  ->[0][0],
	'f',
	'... and leaves no note');
$writer->check('all these moves');

done_testing();
