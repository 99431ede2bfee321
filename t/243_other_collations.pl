# Hosts whose collations differ from those of the last primary.
#
# If this broke, a host that sorts differently would serve reads that miss rows, or be promoted and
# accept duplicate keys.  Or a cluster would stay without a primary although a fit node runs.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Http;
use PgLeader::Process;
use PostgreSQL::Test::Utils;
use Test::More;

# PostgreSQL gives a version to any locale of the C library but those named C.
plan skip_all => 'the locale C.utf8 is not installed'
  unless -d '/usr/lib/locale/C.utf8';
$ENV{LOCPATH} = PostgreSQL::Test::Utils::tempdir();
$ENV{LC_ALL}  = 'C';
system_or_bail(qw(cp -r /usr/lib/locale/C.utf8), "$ENV{LOCPATH}/sorted");

my $database = PgLeader::Cluster->new(settings => { stall_timeout => 0 });
my $http     = PgLeader::Http->new($database);
$database->start_database;
my $first = $database->wait_until_healthy;
my ($upgraded, $old) = $database->standbys($first);
my @servers = (
	'-d', 'postgres',
	'-h', join(',', map { $database->node($_)->host } $database->ids),
	'-p', join(',', map { $database->node($_)->port } $database->ids));
my $withheld = qr/is not promoted because its collations differ/;

# Starts a node with other_libc.c, as after an upgrade of its operating system.
sub start_upgraded
{
	local $ENV{LD_PRELOAD} = PgLeader::Build::module('other_libc');
	return $database->rejoin(@_);
}

sub verdict_ok
{
	my ($primary, $id, $condition, $about) = @_;

	$database->wait_for_sql($primary,
		"SELECT count(*) = 1 FROM pg_leader_readiness WHERE node_id = $id AND $condition"
	);
	return pass($about);
}

sub differs_ok
{
	my ($primary, $id, $about) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	verdict_ok($primary, $id,
		"can_take_over = 'no' AND take_over_reason ~ 'other collations'",
		$about);
	$http->wait_for_code($id, '/readiness?verdict=ignore', 200);
	return is(
		join(' ',
			map { $http->code($id, $_) }
			  qw(/replica /quorum /read-only /read-only-quorum /readiness)),
		'503 503 503 503 503',
		'... and fails the checks for reads');
}

#
# A database that uses no such collation
#
$database->stop('fast', $upgraded);
start_upgraded($upgraded);
$http->wait_for_code($upgraded, '/replica', 200);
verdict_ok(
	$first, $upgraded,
	"can_take_over = 'yes'",
	'a library that no database uses makes no difference');

#
# The first use comes with the last commit, which only that node has.  So no other can win the election.
#
$database->ask($first,
	'CREATE ROLE tenant; CREATE SCHEMA own AUTHORIZATION tenant');
$database->wait_for_standbys($first);
PgLeader::Process::suspend(
	$database->value(
		$first,
		"SELECT pid FROM pg_stat_replication WHERE application_name ~ '^pg_leader_$old'"
	));

# CREATE COLLATION would refuse the locale for its encoding.
$database->ask($first, <<'END');
BEGIN;
SET LOCAL ROLE tenant;
CREATE COLLATION own.sorted (locale = 'C');
CREATE TABLE own.word (word text COLLATE own.sorted PRIMARY KEY);
INSERT INTO own.word VALUES ('last');
RESET ROLE;
UPDATE pg_collation SET collcollate = 'sorted' WHERE collname = 'sorted';
UPDATE pg_collation SET collversion = pg_collation_actual_version(oid) WHERE collname = 'sorted';
COMMIT;
END
my $from = $database->log_size($upgraded);
$database->power_off($first);
is($database->wait_for_primary, $old, 'the fit node becomes the primary');
$database->log_ok(
	$upgraded,
	qr/$withheld.*hands over to node $old/s,
	'because the elected one has handed over', $from);
is($database->value($old, 'TABLE own.word'), 'last', 'no commit is lost');
differs_ok($old, $upgraded, 'the other node cannot take over');

#
# Only such nodes are left
#
my $locales = PostgreSQL::Test::Utils::tempdir();
{
	local $ENV{LOCPATH} = $locales;
	start_upgraded($first);
}

# "check" waits until all databases have been visited.  Before that, any library counts as used.
like(
	(ctl('check', @servers))[1] =~ s/\s+/ /gr,
	qr/needs locale "sorted"/,
	'the former primary has lost the locale in its upgrade');
differs_ok($old, $first, '... and cannot take over either');
system_or_bail('cp', '-r', "$ENV{LOCPATH}/sorted", $locales);
verdict_ok($old, $old, 'NOT dispensable', 'so the primary is needed');
ctl_answers(
	[ 'switchover', @servers ],
	1,
	qr/has other collations than the last primary/,
	'a switchover does not choose such a node');

# Ends the primary, and returns the node that is elected in vain, and the other one.
sub lose_primary
{
	my %from = map { $_ => $database->log_size($_) } $first, $upgraded;
	my $elected;

	$database->power_off($old);
	$database->wait_for(
		sub {
			($elected) =
			  grep { $database->log_of($_, $from{$_}) =~ $withheld }
			  keys %from;
			return defined $elected;
		},
		'an election in vain');
	return ($elected, grep { $_ != $elected } keys %from);
}

my ($elected) = lose_primary();
like(
	(ctl('check', @servers))[1] =~ s/\s+/ /gr,
	qr/another version of the C library.*pg_leaderctl switchover/,
	'without a primary, the finding says how to go on');
is($http->code($elected, '/read-only'),
	503, 'the elected node serves no reads');
$database->start_without_waiting($old);
is($database->wait_for_primary, $old, 'a fit node that returns takes over');
differs_ok($old, $_, "node $_ still differs") foreach $first, $upgraded;

#
# The operator's choice
#
($elected, my $named) = lose_primary();
ctl_answers(
	[ 'switchover', $named, @servers ],
	0,
	qr/node $named is the primary\n/,
	'a switchover names a node while there is no primary');
$database->rejoin($old);
differs_ok($named, $old, 'now the former primary differs');
$http->wait_for_code($elected, '/replica', 200);

# The catalog still has the former version, and a start after a clean stop replays no record of the promotion.
$database->ask($named, 'CHECKPOINT');
$database->wait_for_standbys($named);
$database->ask($old, 'CHECKPOINT');
$database->restart($old);
differs_ok($named, $old, '... also after its restart');
$database->power_off($named);
is($database->wait_for_primary,
	$elected, 'hosts that agree fail over among themselves');
start_upgraded($named);
verdict_ok($elected, $named, "can_take_over = 'yes'", '... and may restart');

differs_ok($elected, $old, 'the node of the former release follows');
ctl_answers(
	[ 'switchover', $old, @servers ],
	0,
	qr/node $old is the primary.*indexes have to be rebuilt/s,
	'a primary hands over to a node that is named');
differs_ok($old, $named, 'and then the others differ');

#
# A new cluster
#
$database->power_off($_) foreach $elected, $old;

# This is how "recover" ends.  It is refused for as long as the lost nodes count as running.
my $force = sprintf "SELECT pg_leader_init('%s', true)",
  $database->address($named);
$database->wait_for(sub { $database->session($named)->query($force) },
	'a new cluster');
is($database->wait_for_primary,
	$named, 'the founder of a new cluster is promoted');
$database->ask($named, "INSERT INTO own.word VALUES ('recovered')");
is($database->value($named, 'SELECT count(*) FROM own.word'),
	2, '... which then accepts writes');

#
# No session is possible
#
# With so many subtransactions in progress at the last checkpoint, hot standby cannot begin.
my $nested = $database->open_session(
	$named,
	"BEGIN;"
	  . join('',
		map { "SAVEPOINT s; INSERT INTO own.word VALUES ('$_');" } 1 .. 70));
$database->ask($named, 'CHECKPOINT');
$from = $database->log_size($named);
$database->power_off($named);
$database->start_without_waiting($named);
$database->wait_for(sub { $database->log_of($named, $from) =~ $withheld },
	'an election in vain');
my ($file) = $database->log_of($named, $from) =~ /remove its file "(.*?)"/;
ok(defined $file, 'a node that accepts no sessions gives another remedy');
$database->stop('fast', $named);
unlink $database->node($named)->data_dir . "/$file"
  or die "could not remove $file: $!";
$database->start_without_waiting($named);
is($database->wait_for_primary, $named, '... which allows its promotion');

done_testing();
