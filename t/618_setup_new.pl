# "pg_leaderctl setup" and "recover" on new hosts: witnesses, replicas, --replace and a lost majority.
#
# If this broke, a new cluster could not get a witness or a replica, replace a lost
# host, or recover from the loss of its majority.

use strict;
use warnings;

use File::Copy qw(copy);
use File::Path qw(remove_tree);
use FindBin;
use JSON::PP;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second, $witness, $spare) =
  map { server($_) } qw(first second witness spare);
my $folder = PostgreSQL::Test::Utils::tempdir_short();
my $file   = "$folder/cluster.join";

sub roles_are
{
	my ($server, $roles) = @_;

	wait_until($server,
		"SELECT string_agg(role, ' ' ORDER BY node_id) = '$roles' FROM pg_leader_nodes"
	);
	return;
}

foreach my $arguments (
	['setup'],
	[ to_join('file'), '--role=king' ],
	(   map { [ to_create(), $_ ] }
		  qw(--role=witness --udp-port=0 --allow=10.0.0.1 --host=db0 --address=127.0.0.2)
	),
	[qw(status --replace-data)])
{
	is((ctl(@$arguments, '-D', $first->data_dir))[0],
		3, "wrong usage: @$arguments");
}

my @create = (to_create(), '--allow=127.0.0.0/8');
is(set_up_changes($first, @create, '--dry-run'),
	1, 'setup would change a host');
is(set_up_changes($first, @create), 1, 'and changes it');
is(set_up_changes($first, @create, '--dry-run'),
	0, 'it would not do so again');
is_deeply(
	decode_json(set_up_ok($first, @create, '--json')),
	{
		done        => JSON::PP::true,
		changed     => JSON::PP::false,
		node_id     => 0,
		step        => 'join',
		differences => [],
		join_file   => join_file($first)
	},
	'nor does it');
foreach my $option (qw(--name=first --set=work_mem=5MB))
{
	is( join(' ',
			map { set_up_changes($first, @create, $option, @$_) }
			  ['--dry-run'],
			[],
			['--dry-run'],
			[]),
		'1 1 0 0',
		"setup $option changes a node once");
}
copy(join_file($first), $file) or die "could not copy the join file: $!";
mkdir "$folder/first";
$first->safe_psql('postgres',
		"CREATE TABLESPACE space LOCATION '$folder/first';"
	  . 'CREATE TABLE kept TABLESPACE space AS SELECT 1 AS id');

# Other data
$second->init;
$second->start;

sub refuses_other_data
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return set_up_fails(
		$second,
		[ to_join($file) ],
		qr/^1 .*holds another database/, $name);
}

# Each of these objects is in another catalog, or in another database.
mkdir "$folder/own";
foreach my $case (
	[ postgres  => 'CREATE TABLE precious ()', 'DROP TABLE precious' ],
	[ template1 => 'CREATE TABLE precious ()', 'DROP TABLE precious' ],
	[ postgres  => 'CREATE DATABASE shop',     'DROP DATABASE shop' ],
	[ postgres  => 'CREATE ROLE clerk',        'DROP ROLE clerk' ],
	[ postgres  => 'CREATE SCHEMA sales',      'DROP SCHEMA sales' ],
	[
		postgres => "CREATE TABLESPACE own LOCATION '$folder/own'",
		'DROP TABLESPACE own'
	],
	[ postgres => 'SELECT lo_create(1)', 'SELECT lo_unlink(1)' ])
{
	my ($database, $create, $drop) = @$case;

	$second->safe_psql($database, $create);
	refuses_other_data("a server is not replaced after $create in $database");
	$second->safe_psql($database, $drop);
}
halt($second);
refuses_other_data('nor is one that has crashed, and so cannot be asked');
$second->start;
set_up_fails(
	$second,
	[ to_join($file) ],
	qr/^1 .*tablespace directory \S+ is not empty/,
	'nor is a tablespace');
like(
	set_up_ok(
		$second, to_join($file),
		"--tablespace-mapping=$folder/first=$folder/second"),
	qr/renamed the former data directory/,
	'but an empty database is set aside');
is(scalar(() = glob $second->data_dir . '.old.*/PG_VERSION'),
	1, 'and still exists');

like(
	set_up_ok($witness, to_join($file), '--role=witness'),
	qr/node 2 has joined as a witness/,
	'a witness joins');
like(
	set_up_ok($witness, to_join($file)),
	qr/nothing was changed; node 2 \S* ?is a witness\n\z/,
	'a repetition claims no change');
is(set_up_changes($witness, to_join($file), '--dry-run'),
	0, 'nor does its dry run');
is( join(' ',
		map { set_up_changes($witness, 'setup', '--set=work_mem=6MB') } 1, 2),
	'1 0',
	'setup changes a witness once, without any file');

my $closed = join_file($witness);
chmod 0, $closed or die "could not close $closed: $!";
like(
	(set_up($witness, 'setup'))[2],
	qr/Permission denied.*hint: Give the server's user access/s,
	'a file that cannot be read has a hint');
chmod 0600, $closed or die "could not open $closed: $!";

my $pgpass   = join_file($first) =~ s/cluster\.join$/pgpass/r;
my $password = slurp_file($pgpass);
unlink $pgpass or die "could not remove $pgpass: $!";
set_up_ok($first, 'setup');
is(slurp_file($pgpass), $password,
	'setup gives the primary a lost password back, and makes no new one');
append_to_file("$pgpass.wrong", "*:*:*:pgleader:wrong\n");
rename "$pgpass.wrong", $pgpass or die "could not replace $pgpass: $!";
like(
	(set_up($first, 'setup'))[2],
	qr/is not that of role.*repair-login/s,
	'... and notices a wrong one');
set_up_ok($first, 'setup', '--secret-file=' . join_file($second));
is(slurp_file($pgpass), $password, '... which another join file corrects');
is( join(
		' ',
		map {
			set_up_changes($second, to_join($file), '--set=work_mem=6MB', @$_)
		}['--dry-run'],
		[],
		[]),
	'1 1 0',
	'setup changes a member once');
is($witness->safe_psql('postgres', "SELECT to_regclass('kept') IS NULL"),
	't', 'it has no data');
like(
	slurp_file($witness->data_dir . '/pg_hba.conf'),
	qr{pgleader +127\.0\.0\.0/8},
	'and admits only the network that the first node was given');

set_up_fails(
	$spare,
	[ to_join($file), '--replace=1' ],
	qr/^1 .*node 1 at \S+ is still running/,
	'a node that runs is not replaced');
set_up_fails(
	$second, [qw(recover --yes)],
	qr/^1 .*the cluster has a leader/s,
	'a cluster with a leader is not forced');

roles_are($second, 'voter voter witness');
halt($witness);
like(set_up_ok($spare, to_join($file), qw(--replace=2 --dry-run)),
	qr/would join/, 'a node that has just stopped can be replaced');
$witness->start;
wait_until($witness, 'SELECT leader_id = 0 FROM pg_leader_status');

# The first host is lost, and the file names no other.
halt($first);
wait_until($second, 'SELECT takes_writes FROM pg_leader_status');
wait_until($second,
	'SELECT NOT reachable FROM pg_leader_peers WHERE node_id = 0');
set_up_fails(
	$spare,
	[ to_join($file) ],
	qr/^1 .*could not connect.*Option -h/s,
	'setup asks for another host');
set_up_fails(
	$witness,
	[ to_join($file), qw(--replace-data -h 127.0.0.1 -p), $second->port ],
	qr/^1 .*the primary needs this node/,
	'a node that the majority needs does not give up its vote');
like(
	set_up_ok(
		$spare, to_join($file), '--replace=0',
		"--tablespace-mapping=$folder/second=$folder/spare",
		-h => '127.0.0.1',
		-p => $second->port),
	qr/node 0 has joined as a voter/,
	'with which a new host replaces the lost one');
$second->safe_psql('postgres', 'INSERT INTO kept VALUES (2)');
wait_until($spare, 'SELECT count(*) = 2 FROM kept');

# The majority is lost.
halt($_) foreach $witness, $second;
wait_until($spare,
	'SELECT coalesce(leader_id, known_leader_id) IS NULL FROM pg_leader_status'
);
set_up_fails(
	$spare, ['recover'],
	qr/^3 .*even acknowledged ones.*add --yes/s,
	'force says what may be lost');
set_up_ok($spare, qw(recover --yes));
is( $spare->safe_psql(
		'postgres', 'INSERT INTO kept VALUES (3); SELECT count(*) FROM kept'),
	3,
	'the survivor accepts writes alone');
is_now(
	$spare->safe_psql(
		'postgres',
		'SELECT reason FROM pg_leader_primary_changes ORDER BY term DESC LIMIT 1'
	),
	'new cluster forced',
	'... and its history tells why');

# Only its secret tells it from a copy of the database that has become a cluster by itself.
my $secret = $second->data_dir . '.pg_leader/secret';
my $length = -s $secret;
append_to_file($secret, 'x');
set_up_fails(
	$second,
	[ to_join(join_file($spare)) ],
	qr/^1 .*may be from another cluster/,
	'the data of another cluster is not discarded');
rename $secret, "$secret.away" or die "could not rename $secret: $!";
set_up_fails(
	$second,
	[ to_join(join_file($spare)) ],
	qr/^1 .*may have commits that the cluster lacks/s,
	'nor if its secret is gone');
rename "$secret.away", $secret or die "could not restore $secret: $!";
truncate $secret, $length or die "could not truncate $secret: $!";

my $table = $second->data_dir . '/'
  . $spare->safe_psql('postgres', "SELECT pg_relation_filepath('pg_am')");
link $table, $second->basedir . '/table' or die "could not link $table: $!";
like(
	set_up_ok($second, to_join(join_file($spare)), '--role=replica'),
	qr/has joined as a replica/,
	'a former primary joins again');
wait_until($second, 'SELECT count(*) = 3 FROM kept');
is((stat $table)[3], 2, 'with its own files');

# A second forced survivor could have the same timeline, but not the same cluster ID.
halt($second);
$spare->safe_psql('postgres', 'SELECT pg_leader_remove_node(1)');
like(
	set_up_ok($second, to_join(join_file($spare)), '--dry-run'),
	qr/with its own data/,
	'a node that was removed from the forced cluster may keep its data');

# Its join file does not name the new primary, so that it finds no leader.
set_up_ok($first, qw(recover --yes));
set_up_fails(
	$first,
	[ to_join(join_file($spare)) ],
	qr/^1 .*a node of another cluster.*only node.*stop it.*--replace-data/s,
	'a second forced survivor does not join while it leads');
halt($first);
set_up_fails(
	$first,
	[ to_join(join_file($spare)) ],
	qr/^1 .*may be from another forced cluster/,
	'nor with its data');

# A node that has lost its state must not found a second cluster.
unlink glob $first->data_dir . '.pg_leader/state/*';
set_up_fails(
	$first,
	[ to_create() ],
	qr/^1 .*has lost its state/,
	'it takes a recovery there');

# --- The files of a node meet data that is older than the cluster, and lacks the extension

sub put_back_plain_data
{
	my ($statement) = @_;
	my $data = $spare->data_dir;

	halt($spare);
	plain_server($witness);
	if ($statement)
	{
		$witness->start;
		$witness->safe_psql('postgres', $statement);
		$witness->stop;
	}
	copy("$data/$_", $witness->data_dir . "/$_")
	  or die "could not copy $_: $!"
	  foreach qw(postgresql.conf pg_leader.conf);
	remove_tree($data);
	rename $witness->data_dir, $data or die "could not rename to $data: $!";
	return;
}

halt($_) foreach $first, $second, $witness;
put_back_plain_data('');
set_up_fails(
	$spare, [qw(recover --yes)],
	qr/^1 .*never been used.*Mount/s,
	'recover makes no cluster from what lies beneath a missing volume');
foreach my $has_started (0, 1)
{
	put_back_plain_data('CREATE TABLE old ()');
	$spare->start if $has_started;
	like(
		set_up_ok($spare, qw(recover --yes)),
		qr/is the primary/,
		'but from used data' . ($has_started ? ', also after a boot' : ''));
	is($spare->psql('postgres', 'INSERT INTO old DEFAULT VALUES'),
		0, '... which then accepts writes');
}

done_testing();
