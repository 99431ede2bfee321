# The manual's procedures for a fixed list of nodes, and likely mistakes in them.
#
# If this broke, a cluster with pg_leader.cluster could not be set up, resized or given a
# stored membership by the manual, or a likely mistake would lose commits or make two
# primaries.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Hosts;
use PgLeader::Runbook;
use Test::More;

my $site = PgLeader::Runbook->new('plain');

sub stop_cluster
{
	$site->primary;
	$site->follow(
		'operation.md',
		'Stop and start the cluster',
		blocks => [ 0, 1 ]);
	return;
}

sub list_of
{
	my ($count) = @_;
	my $list    = join ', ', map { "db$_:5433" } 0 .. $count - 1;

	return "configure pg_leader.cluster '$list'\n";
}

my $start = "server start && ready && configure pg_leader.initial_state\n";

#
# A fixed list of nodes, from a primary and its standbys
#
my $settings =
  PgLeader::Runbook::example('variants.md', 'ini') =~
  s/node_id = 0/node_id = \$NODE/r;

$site->create_database;
$site->create_standbys(1, 2);
is($site->value(0, PgLeader::Runbook::example('variants.md', 'sql')),
	'', 'the role is created');
$site->follow('variants.md', 'A fixed list with failover');
$site->run([ 1, 2 ],   'scp -p db0:leader.secret ~');
$site->run([ 0 .. 2 ], <<"END");
configure 'shared_preload_libraries'
configure 'primary_\\(conninfo\\|slot_name\\)'
echo 'host replication,postgres replicator samenet trust' >> "\$CONF/pg_hba.conf"
echo "$settings" >> "\$CONF/postgresql.conf"
END
$site->run($_, 'server stop') foreach [0], [ 1, 2 ];
$site->run([ 0 .. 2 ], $start);
$site->check_rows('existing standbys');
unlike_now(
	$site->log_of($_),
	qr/to "(?:cloning|rewinding|diverged|foreign data)"/,
	"... db$_ keeps its data") foreach 0 .. 2;

#
# A hook that is left from the time before failover
#
foreach my $id (0 .. 2)
{
	my ($status, $said) = $site->finish(
		$site->start(
			$id,
			"PG_LEADER_IS_LEADER=true PG_LEADER_TERM=\$(psql -XAtc 'SELECT pg_leader_term()')"
			  . " $FindBin::RealBin/../script/hooks/promote_standby.sh"));
	like(
		"@{[ $status >> 8 ]} $said",
		qr/^1 not promoted: pg_leader.failover is on/,
		"promote_standby.sh refuses to act on db$id");
}

#
# Of two added nodes, db3 has a copy of another node's state, and db4 is not
# declared new.
#
$site->primary;
$site->run([ 3, 4 ], <<'END');
pg_basebackup -h "$PRIMARY" -U replicator -c fast --no-sync -D "$PGDATA"
scp -p db0:leader.secret ~
configure pg_leader.node_id "$NODE"
END
stop_cluster();
$site->run([3], 'configure pg_leader.initial_state new');
$site->members(0 .. 4);
$site->run([ 0 .. 4 ], list_of(5) . 'server start');
my $standing = $site->wait_for(
	sub {
		$site->value(3, 'SELECT standing FROM pg_leader_status') =~ /^(\w+)$/
		  && $1;
	},
	'db3 to read its state');
is($standing, 'new', 'an added node ignores a copied state');

$site->wait_for(
	sub {
		$site->value(4, 'SELECT note FROM pg_leader_status') =~
		  /stop all nodes, remove their state directories/;
	},
	'the note of db4 to name the remedy');
like(
	$site->value(4, 'SELECT pg_leader_forget_state()'),
	qr/cannot forget its state file while the other nodes form a new cluster/,
	'a node that is not declared new cannot make the others lose their state'
);
$site->run([ 0 .. 4 ], 'server stop');
$site->run(
	[ 0 .. 4 ],
	qq{rm -r "\$PGDATA/pg_leader"\nconfigure pg_leader.initial_state new\n$start}
);
$site->check_rows('... and after the remedy');

#
# All three nodes that have the last commits are removed.
#
$site->run([$_], 'server stop') foreach 0, 1;
$site->members(2 .. 4);
$site->wait_for_rows;
stop_cluster();
$site->run([ 0, 1 ], list_of(2) . 'server start');
my $refusal = qr/cannot remove more than half of the nodes/;
$site->wait_for(
	sub {
		2 == grep { $site->log_of($_) =~ $refusal } 0, 1
		  or grep { $site->value($_, 'SHOW transaction_read_only') eq 'off' }
		  0, 1;
	},
	'the smaller cluster to form, or to refuse');
foreach (0, 1)
{
	eventually
	{
		like($site->log_of($_), $refusal,
			"db$_ refuses to go on without them");
	};
}
$site->run([ 0, 1 ], 'server stop');
$site->members(0 .. 2);
$site->run([ 0 .. 2 ], list_of(3) . $start);
$site->check_rows('... and with a third node');

#
# The membership is stored.
#
$site->settle;
$site->follow('election_only.md', 'Store the membership');
$site->check_rows('a stored membership');
is($site->value($_, 'SHOW pg_leader.cluster'),
	'', "... db$_ runs without the list")
  foreach 0 .. 2;
$site->replace_hosts(3, 4);
$site->follow('nodes.md', 'Add a node', host => 3);
$site->check_rows('... and a node that has joined', 3);

#
# pg_leader is removed from the primary first.
#
my $former = $site->primary;
$site->run([$former], <<'END');
configure shared_preload_libraries ''
server stop && server start
END
is($site->value($former, 'SELECT pg_is_in_recovery()'),
	't', 'a primary that is restarted without pg_leader is a standby');
$site->members(grep { $_ != $former } 0 .. 3);
$site->check_rows('... and the others go on');

done_testing();
