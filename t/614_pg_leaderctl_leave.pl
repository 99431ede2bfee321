# "pg_leaderctl leave" with the standby first.
#
# A cluster of "setup" returns to plain replication, and is then set up again.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my ($first, $second, $witness) = map { server($_) } qw(first second witness);

sub replicates
{
	my ($row) = @_;

	$first->safe_psql('postgres', "INSERT INTO t VALUES ($row)");
	wait_until($second, "SELECT pg_is_in_recovery() FROM t WHERE id = $row");
	return;
}

set_up_ok($first, to_create());
$first->safe_psql('postgres', 'CREATE TABLE t (id int)');
set_up_ok($second, to_join(join_file($first)));
set_up_ok($witness, to_join(join_file($first)), '--role=witness');
wait_until($_,
	'SELECT bool_and(role = wanted_role) AND bool_or(is_leader) FROM pg_leader_nodes'
) foreach $first, $second, $witness;

my $slots = 'SELECT count(*) FROM pg_replication_slots WHERE NOT temporary';
$first->safe_psql('postgres', $_)
  foreach 'ALTER SYSTEM SET pg_leader.failover_slots = on',
  'SELECT pg_reload_conf()',
  q{SELECT pg_create_physical_replication_slot('backup', true)};
wait_until($second, "SELECT ($slots) = 1");

ctl_answers(
	[ '-D', $witness->data_dir, qw(leave --yes) ],
	1,
	qr/may still need this witness/,
	'a witness does not leave first');
ctl_answers(
	[ '-D', $second->data_dir, 'leave' ],
	1,
	qr/ends automatic failover.*--yes/s,
	'a standby asks before it ends failover');
ctl_answers(
	[ '-D', $second->data_dir, qw(leave --yes) ],
	0,
	qr/is a plain standby/,
	'a standby leaves first');
replicates(1);
ok( PgLeader::Process::poll(
		sub {
			listed($first, $first->port) =~
			  /^(?!.*Add pg_leader to).* runs without pg_leader.*run "pg_leaderctl leave" on each host/;
		}),
	'list on the primary knows that, although the extension is still there'
) or diag listed($first, $first->port);

wait_until($witness, q{SELECT node_role = 'replica' FROM pg_leader_status});
ctl_answers(
	[ '-D', $witness->data_dir, 'leave' ],
	0,
	qr/witness is stopped/,
	'then the witness');
ok(!-e $witness->data_dir . '/postmaster.pid', 'which does not run any more');
replicates(2);
pass('the primary commits without them');

ctl_answers(
	[ '-D', $first->data_dir, 'leave' ],
	0,
	qr/is a plain primary/,
	'then the primary');
replicates(3);
is(join(' ', map { $_->safe_psql('postgres', $slots) } $first, $second),
	'1 0', 'the primary keeps its slot, and the standby no copy');

foreach my $server ($first, $second)
{
	is( $server->safe_psql(
			'postgres',
			q{SELECT count(*) FROM pg_file_settings WHERE name ~ 'pg_leader' OR}
			  . q{ setting = 'pg_leader' OR sourcefile ~ 'pg_leader[.]conf$'}
		),
		0,
		$server->name . ' has no setting of pg_leader');
	is_deeply(
		[ sort grep { !/^\./ } slurp_dir($server->data_dir . '.pg_leader') ],
		[qw(data_directory pgpass server.log)],
		'and neither its secret nor its state');
}

# As on its host, where libpq's default port may or may not be the server's.
sub listed
{
	my ($server, $port) = @_;

	local @ENV{qw(PGHOST PGPORT PGDATA)} =
	  ($server->host, $port, $server->data_dir);
	delete $ENV{PGPORT} unless $port;
	return join(' ', ctl('list')) =~ s/\s+/ /gr;
}

my $plain =
  qr/^2 (?!.*(not running|No server|CREATE)).*without pg_leader, so it is not a member/;
like(listed($_, $_->port), $plain, 'list says that ' . $_->name . ' has left')
  foreach $first, $second;
like(listed($first), $plain, '... also if it has not the default port');
like(
	listed($witness, $witness->port),
	qr/^2 .*is not running.*No server answers/,
	'... but not of a server that is stopped');

set_up_ok($first, to_create());
unlike(set_up_ok($second, to_join(join_file($first))),
	qr/cloning/, 'setup works again, without a clone');
replicates(4);

done_testing();
