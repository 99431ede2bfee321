# If this broke, a primary with standbys could not be converted without new copies,
# or a likely mistake in a runbook would lose commits or make two primaries.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderHosts;
use PgLeaderRunbook;
use Test::More;

my $site = PgLeaderRunbook->new('plain');

#
# Standbys with slots, one of them synchronous, as other tools leave them
#
$site->create_database;
$site->run([0], <<'END');
echo 'host replication postgres samenet trust' >> "$CONF/pg_hba.conf"
configure wal_keep_size 128MB
server stop && server start
END
$site->run([ 1, 2 ], <<'END');
pg_basebackup -h db0 -c fast -R -C -S "db$NODE" -D "$PGDATA"
: > "$PGDATA/log"
server start
END
$site->run([0],
	q{psql -c "ALTER SYSTEM SET synchronous_standby_names = '*'" -c 'SELECT pg_reload_conf()'}
);
$site->follow('setup.md', $_)
  foreach 'Prepare the primary', 'If you have standbys', 'Enable failover';
$site->check_rows('existing standbys');
unlike(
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
$site->follow('nodes.md', 'Add nodes',                  blocks => [0]);
$site->follow('nodes.md', 'Stop and start the cluster', blocks => [ 0, 1 ]);
$site->run([3], 'scp -rp db0:leader.state ~');
$site->run([4], 'configure pg_leader.initial_state');
$site->members(0 .. 4);
$site->run([ 0 .. 4 ], <<'END');
configure pg_leader.cluster 'db0:5433, db1:5433, db2:5433, db3:5433, db4:5433'
server start
END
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
	qr/cannot forget its state while the other nodes form a new cluster/,
	'a node that is not declared new cannot make the others lose their state'
);
$site->run([ 0 .. 4 ], 'server stop');
$site->follow('disaster.md', 'A new cluster from one server', blocks => [2]);
$site->check_rows('... and after the remedy');

#
# All three nodes that have the last commits are removed.
#
$site->run([$_], 'server stop') foreach 0, 1;
$site->members(2 .. 4);
$site->wait_for_rows;
$site->primary;
$site->follow('nodes.md', 'Stop and start the cluster', blocks => [ 0, 1 ]);
$site->run([ 0, 1 ], <<'END');
configure pg_leader.cluster 'db0:5433, db1:5433'
server start
END
my $refusal = qr/cannot remove more than half of the nodes/;
$site->wait_for(
	sub {
		2 == grep { $site->log_of($_) =~ $refusal } 0, 1
		  or grep { $site->value($_, 'SHOW transaction_read_only') eq 'off' }
		  0, 1;
	},
	'the smaller cluster to form, or to refuse');
like($site->log_of($_), $refusal, "db$_ refuses to go on without them")
  foreach 0, 1;
$site->run([ 0, 1 ], 'server stop');
$site->members(0 .. 2);
$site->follow('nodes.md', 'Remove nodes');
$site->check_rows('... and with a third node');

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
$site->members(grep { $_ != $former } 0 .. 2);
$site->check_rows('... and the others go on');

done_testing();
