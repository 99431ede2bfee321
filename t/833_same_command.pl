# "pg_leaderctl setup" on all hosts alike: on empty ones, with a database in use, again, and after a rebuild.
#
# If this broke, a playbook could make a second primary on a host that was rebuilt, replace a database
# that is in use by an empty one, or report a change at each run.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Hosts;
use PgLeader::Limits;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

plan skip_all => 'postgresql-common is not installed'
  unless -x '/usr/bin/pg_createcluster';

# The hosts lack the headers of libpq.
my $interrupter = PgLeader::Build::module('interrupter');

my $site = PgLeader::Runbook->new('Debian');
my @all  = (0 .. 2);

# The database that is in use is not on the first host of the list.
my $list  = 'db2,db1,db0';
my $setup = 'pg_leaderctl setup --secret-file=cluster.secret';

sub give_secret
{
	append_to_file($site->path($_, '~/cluster.secret'), 'a' x 32 . "\n")
	  foreach @_;
	return;
}

sub follow_manual
{
	my @ids = @_;

	$site->members(@ids);
	my $output = $site->follow(
		'setup.md',
		'A cluster for a trial',
		replace => { 'db0,db1,db2' => $list });
	$site->members(@all);
	return $output;
}

# Returns exit status and output for each host.
sub attempt
{
	my ($ids, $command) = @_;
	my @jobs = map { $site->start($_, $command) } @$ids;

	return map { "@{[ $_->[0] >> 8 ]} $_->[1]" }
	  map { [ $site->finish($_) ] } @jobs;
}

sub changes_are
{
	my ($expected, $options, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return is(
		join(' ',
			map { /^0 .*"changed":(\w+)/s ? $1 : $_ }
			  attempt(\@all, "$setup --nodes=$list --json $options")),
		join(' ', ($expected) x @all),
		$name);
}

# Returns the step that a dry run announces on each of these hosts.
sub steps_of
{
	my ($ids, $options) = @_;

	return join ' ',
	  map { /^0 .*"step":"(\w+)"/s ? $1 : $_ }
	  attempt($ids, "$setup --nodes=$list --json --dry-run $options");
}

sub hosts_with_node_directory
{
	return join ' ', grep { -e $site->path($_, '$PGDATA.pg_leader') } @all;
}

# db0 has a database in use, db1 has Debian's new one, and db2 has none.
$site->create_database(3);
my $new_cluster = <<'END';
rm -r "$CONF" "$PGDATA"
pg_createcluster $PG_MAJOR main -- --no-sync --no-locale --wal-segsize=1
configure shared_buffers 16MB
server start
END
$site->run([1], $new_cluster);
give_secret(0 .. 4);

# --- Nothing is created

like(
	$_,
	qr/^1 .*waited [0-9.]+ s for .*db2:5432 does not answer/s,
	'no cluster is created while a host does not answer'
) foreach attempt([ 0, 1 ], "$setup --nodes=$list --timeout=3");
is(steps_of([ 0, 1 ], '--timeout=1'), 'wait wait', '... as a dry run tells');
like(
	(attempt([2], "$setup --nodes=$list --sslrootcert=/missing"))[0],
	qr/^1 (?!.*waiting).*cannot read file "\/missing"/s,
	'a missing file for TLS is named before any wait');

like(
	(attempt([1], "$setup --nodes=$list -D ~/other --timeout=1"))[0],
	qr/^1 .*another server of this host runs at .*name it with -D.*stop it/s,
	'a host is not empty while another server has its port');

# The locale is one that no host has, as when ssh brings it along.
foreach my $case (
	[ 0, 'wrok_mem=1MB', 'unrecognized configuration parameter "wrok_mem"' ],
	[ 1, 'work_mem=1mb', 'invalid value for parameter "work_mem"' ],
	[ 1, 'fsync=off',    'option --set cannot change fsync' ],
	[ 2, 'pg_leader.priorty=1',     'parameter "pg_leader.priorty"' ],
	[ 2, 'pg_leader.priority=high', 'parameter "pg_leader.priority"' ])
{
	my ($id, $setting, $error) = @$case;

	like(
		(   attempt(
				[$id],
				"LC_CTYPE=UTF-8 $setup --nodes=$list --set=$setting --timeout=1"
			))[0],
		qr/^1 (?!.*gave up).*\Q$error/s,
		"a host refuses $setting without the others");
}

# A host that is too slow for the last roll call of the others waits in vain.
$site->run([1], q{psql -c 'CREATE TABLE precious ()'});
like(
	join('',
		attempt(\@all, "$setup --nodes=$list --timeout=60"),
		$site->value(1, 'SELECT count(*) FROM precious')),
	qr/more than one host has a database in use.*db1:5432, db0:5432.*0\z/s,
	'nor from one of two databases');
$site->run([1], q{psql -c 'DROP TABLE precious'});

changes_are('true', '--dry-run', 'a dry run announces changes');
$site->wait_for(
	sub { steps_of(\@all, '') eq 'create wait wait' },
	'a dry run in which the creator has heard both others');
is(hosts_with_node_directory(), '', 'none of these runs has left a trace');

# --- A database in use

my @conflicts = attempt(\@all,
	"$setup --nodes=$list --set=pg_leader.election_timeout_min=50s");
like(
	shift @conflicts,
	qr/^1 .*conflicting pg_leader settings/s,
	'only the creator can find a conflict');
like(
	$_,
	qr/^1 .*db0:5432 could not create the cluster/s,
	'... and it tells another host') foreach @conflicts;
like(
	(attempt([2], "$setup --nodes=$list --timeout=1"))[0],
	qr/^1 .*has agreed to that.*is a node by now.*copy of its join file/s,
	'... which allows that the creator has become a node in another way');

like(
	follow_manual(@all),
	qr/creating the cluster, with node 2 at db0:5433/,
	'the host with the database in use creates the cluster');
$site->settle;
is(join(' ', map { $site->node_of($_) } @all),
	'2 1 0', '... and the IDs follow the list');
$site->check_rows('a cluster from a database in use');

# --- A second run

sub starts
{
	return [ map { $site->value($_, 'SELECT pg_postmaster_start_time()') }
		  @all ];
}

my $starts = starts();
changes_are('false', '--dry-run', 'a second dry run announces no change');
changes_are('false', '',          'a second run changes nothing');
changes_are('true',  '--set=work_mem=5MB', '... unless it has a new option');
$site->run([0], q{psql -c "ALTER SYSTEM SET work_mem = '6MB'"});
like(
	$site->run([0], "$_->[0] --set=work_mem=5MB"),
	qr/$_->[1] setting work_mem\n.*$_->[1] file "\S+auto.conf"/s,
	"a run that takes a change back says \"$_->[1]\"")
  foreach [ 'pg_leaderctl setup --dry-run', 'would change' ],
  [ "$setup --nodes=$list", 'changing' ];
is(steps_of([0], ''), 'join', 'a node repeats its join');
is_deeply(starts(), $starts, 'no server was restarted');

my $stopped = ($site->primary + 1) % @all;
$site->run([$stopped], 'server stop');
is(steps_of([$stopped], ''), 'start', 'a dry run tells of a stopped node');
like($site->run([$stopped], "$setup --nodes=$list --json"),
	qr/"changed":true/, 'a node that is stopped is started');
$site->settle;

# --- Each host is rebuilt; db1 then lists the hosts by their IP addresses

sub interrupt
{
	my ($id, $step) = @_;
	my $command = join ' ', "LD_PRELOAD=$interrupter",
	  q{INTERRUPT_BY='run kill $PPID'}, "INTERRUPT_AT='$step'",
	  "$setup --nodes=$list";

	return like(
		(attempt([$id], $command))[0],
		qr/^1 (?!.*pg_leaderctl remove).*Run the same command again/s,
		"after an interruption at \"$step\", the advice is to repeat");
}

foreach my $id (@all)
{
	my $node = $site->node_of($id);

	$site->replace_hosts($id);
	give_secret($id);
	if ($id == 0)
	{
		like(
			(attempt([$id], 'pg_leaderctl setup --nodes=db0'))[0],
			qr/^1 .*a running cluster has a member at db0:5433.*join/s,
			'a host that was rebuilt makes no cluster of its own');
		is(hosts_with_node_directory(), '1 2', '... before any change');
		like(
			$site->run([$id], "$setup --nodes=$list --dry-run"),
			qr/would take the place of node $node\b/,
			'a dry run names the former node');
		like($site->run([$id], "$setup --nodes=$list --dry-run --json"),
			qr/"replaces":$node\b/, '... also in JSON');
		interrupt($id, 'rename PG_VERSION');
	}

	# ANALYZE takes OIDs, so the stopped server alone could not show that it is unused.
	if ($id == 1)
	{
		$site->run([$id], $new_cluster . <<'END');
psql -c ANALYZE
psql -c 'SELECT FROM pg_toast.pg_toast_2619 WHERE chunk_id >= 16384 LIMIT 1' | grep '(1 row)'
END
		interrupt($id, 'rename complete');
	}

	# The node runs already, and becomes the primary before the command is repeated.
	if ($id == 2)
	{
		interrupt($id, 'unlink joining');
		$site->settle;
		$site->run([0], 'pg_leaderctl switchover db2');
		$site->settle;
	}
	like(
		  $id == 1
		? $site->run([$id], "$setup --nodes=10.9.0.12,10.9.0.11,10.9.0.10")
		: follow_manual($id),
		qr/node $node (\(db$id\) )?has joined as a voter/,
		"db$id takes the place of its former self");
	$site->settle;
	$site->check_rows("db$id was rebuilt");
}
is_now($site->value($site->primary, 'SELECT count(*) FROM pg_leader_nodes'),
	3, 'no node was added');

$site->run([0], 'pg_leaderctl switchover db1');
$site->settle;
like($site->run([0], "$_ --json"),
	qr/"changed":false/, "another primary is no change for $_")
  foreach "$setup --nodes=$list",
  'pg_leaderctl setup',
  'pg_leaderctl setup --secret-file="$PGDATA.pg_leader/cluster.join"';

# --- Hints name only what the command has

like(
	(attempt([2], "$setup --nodes=$list --waldir=/elsewhere"))[0],
	qr/^1 .*hint: With --replace-data/s,
	'a hint suggests an option');
like(
	$site->run([2], "$setup --nodes=$list --replace-data"),
	qr/has joined as a voter/,
	'... which setup takes');
$site->settle;

# --- A node that was removed comes back as the options say

# It must not be db2, which is the first of the list.
my $removed = $site->primary == 0 ? 1 : 0;
$site->run([$removed],         'server stop');
$site->run([ $site->primary ], "pg_leaderctl remove db$removed");
like(
	$site->run([$removed], "$setup --nodes=$list --role=replica"),
	qr/has joined as a replica/,
	'a removed node gets the given role');

my $as_voter = "$setup --nodes=$list --role=voter --json";
my ($remedy) = $site->run([$removed], $as_voter) =~
  /warning: .* stays a replica.*"changed":false.*"option":"--role".*run \\"(.*?)\\"/s;
ok($remedy, 'another role is reported');
$site->run([$removed], $remedy);
like($site->run([$removed], $as_voter),
	qr/"differences":\[\]/, '... with the command that makes the change');

# --- Empty hosts, which are listed by their addresses, and begin one after another

my $of_empty = join ' ', $setup, '--nodes=10.9.0.13,10.9.0.14',
  '--set=shared_buffers=16MB', PgLeader::Limits::election_options();
my $first = $site->start(3, $of_empty);

$site->wait_for(
	sub {
		-e $first->{output}
		  && slurp_file($first->{output}) =~ /10.9.0.14:5432 does not answer/;
	},
	'the first host to wait');
like(
	(attempt([3], "$of_empty --timeout=1"))[0],
	qr/^1 (?!.*--udp-port).*cannot use UDP port.*another port in --nodes/s,
	'a hint leaves out the options that do not go with a list');
like(
	$site->run([4], $of_empty),
	qr/node 1 \(db4\) has joined/,
	'a late host joins');
like(
	join(' ', $site->finish($first)),
	qr/^0 .*creating a database.*at 10.9.0.13:5433 is the primary/s,
	'... the cluster that the first has created');

# --- Two clusters have one secret

like(
	(attempt([3], "$setup --nodes=db3,db2"))[0],
	qr/^1 .*belong to different clusters/s,
	'a list that mixes two clusters is refused');

# The other cluster has larger segments of WAL.
$site->run([$removed], <<'END');
server stop
sed -i /_wal_size/d "$CONF"/*.conf
END
$site->run([ $site->primary ], "pg_leaderctl remove db$removed");
like(
	$site->run(
		[$removed], "$setup --nodes=db3,db4,db$removed --replace-data"),
	qr/the primary is 10.9.0.13:5432.*joins as a new node/s,
	'a removed node joins the cluster that is listed');
unlike($site->run([$removed], 'cat "$PGDATA.pg_leader/cluster.join"'),
	qr/server=db2/, '... and its join file does not lead to the former one');

# --- Two of its three hosts are rebuilt

my @three    = (3, 4, $removed);
my $of_three = "$setup --nodes=db3,db4,db$removed";

my $lost_at = $site->value(3, 'SELECT now()');
$site->replace_hosts(4, $removed);
give_secret(4, $removed);
$site->wait_for_value(3, 'SELECT pg_leader_is_leader()', 'f');

# The survivor knows of the rebuilt hosts only while they run the command, so a slow one needs a repetition.
my $survivor = $site->start(3, $of_three);
my @refusals;
$site->wait_for(
	sub {
		@refusals = attempt([ 4, $removed ], $of_three);
		return slurp_file($survivor->{output}) =~ /error:/;
	},
	'the survivor to fail');
my ($survivor_status, $survivor_output) = $site->finish($survivor);
like(
	$_,
	qr/^1 .*lost its majority.*run "pg_leaderctl recover"/s,
	'each host names a lost majority, without waiting for the timeout'
) foreach ($survivor_status >> 8) . " $survivor_output", @refusals;
$site->run([3], 'pg_leaderctl recover --yes');
my @outputs = attempt(\@three, $of_three);
like($_, qr/^0 /, '... after which the same command works') foreach @outputs;

# Either host may get ID 1.  It can take its own former name from ID 2 before that is reused.
like(
	join('', @outputs),
	qr/this server is node 1 \(db\d[^)]*\), .*\ncloning/,
	'... and takes the name of a former member from its ID before the clone');
unlike($_, qr/ is named .* is named /s, '... but says so only once')
  foreach @outputs;
is_now($site->value(3, 'SELECT count(*) FROM pg_leader_nodes'),
	3, '... and makes the cluster whole');
is_now(
	$site->value(3,
		<<"END"), 't', 'the history shows no longer outage than there was');
SELECT coalesce(writes_stopped < changed_at - '$lost_at', true)
FROM pg_leader_primary_changes WHERE reason = 'new cluster forced'
END

done_testing();
