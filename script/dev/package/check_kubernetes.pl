# check_kubernetes.pl WORK VERSION: the part of check_kubernetes.sh for one version.
#
# Kubernetes drains, updates and deletes the pods of the shipped manifest, while a client writes.
# If this broke, ordinary maintenance would take the majority, or leave two nodes on one host.

use strict;
use warnings;

use JSON::PP;
use List::Util qw(max uniq);
use PgLeaderKubernetes;
use Test::More;
use Time::HiRes qw(time);

my ($work, $version) = @ARGV;
my $logs    = "$work/log/kubernetes-$version";
my $set     = '/apis/apps/v1/namespaces/default/statefulsets/db';
my $manual  = shell('cat docs/guide/containers.md');
my $checked = 0;

sub block { return ($manual =~ /^```sh\n(\Q$_[0]\E.*?)^```/ms)[0] // die }
sub sql   { return PgLeaderKubernetes::sql(@_) }
sub ready { return api(GET => $set)->{status}{readyReplicas} // 0 }

sub hosts
{
	return map { $_->{spec}{nodeName} // () } pods('db');
}

sub deleted
{
	return grep { $_->{metadata}{deletionTimestamp} } pods('db');
}

sub acknowledged
{
	return map { [split] } shell('cat rows') =~ /(.*)\n/g;
}

# Its name begins with that of its zone.  Any host can mount any volume, as with network storage.
sub add_host
{
	my ($name, $cpus) = @_;
	my $room = { cpu => $cpus, memory => "${cpus}Gi", pods => 110 };

	api(POST => '/api/v1/nodes',
		{
			metadata => {
				name   => $name,
				labels => {
					'kubernetes.io/hostname'      => $name,
					'topology.kubernetes.io/zone' => substr($name, 0, 1)
				}
			},
			status => { capacity => $room, allocatable => $room }
		}) or die "could not add host $name\n";
	api(POST => '/api/v1/persistentvolumes',
		{
			metadata => { name => $name },
			spec     => {
				capacity    => { storage => '1Ti' },
				accessModes => ['ReadWriteOnce'],
				nfs         => { server => '10.9.0.1', path => "/$name" }
			}
		}) or die "could not add volume $name\n";
	return;
}

sub await_all
{
	return await(
		'three ready pods of the last revision',
		sub {
			my $present = api(GET => $set);
			my $status  = $present->{status};

			# As the manual advises, since the controller backs off after each refusal.
			api(PATCH => $set,
				{
					metadata =>
					  { annotations => { retry => '' . int(time / 5) } }
				}) if ($status->{readyReplicas} // 0) == 3;

			return $status->{observedGeneration} ==
			  $present->{metadata}{generation}
			  && ($status->{updatedReplicas} // 0) == 3
			  && !deleted()
			  && hosts() == 3
			  && ready() == 3;
		});
}

sub await_primary
{
	return await(
		'a primary',
		sub {
			(   grep {
					sql($_, 'SELECT takes_writes FROM pg_leader_status') eq
					  't'
				} qw(db-0 db-1 db-2))[0];
		});
}

sub rows_ok
{
	my ($about) = @_;
	my $wanted = 5 + acknowledged();

	await('more rows', sub { acknowledged() >= $wanted });

	my @rows  = acknowledged();
	my %there = map { $_ => 1 } split ' ',
	  sql(await_primary(), 'SELECT id FROM written');
	my $gap =
	  max map { $rows[$_][2] - $rows[ $_ - 1 ][2] } $checked + 1 .. $#rows;

	$checked = $#rows;
	return is_deeply(
		[ grep { !$there{ $_->[0] } } @rows ],
		[],     sprintf '%s: none of %d rows is lost (longest pause %.1f s)',
		$about, scalar @rows, $gap);
}

sub stops_ok
{
	my ($count, $state, $about) = @_;

	is_deeply(
		[
			map { "status $_->{hook_status}, $_->{$state} left" }
			  PgLeaderKubernetes::take_stops()
		],
		[ ('status 0, 2 left') x $count ],
		"$about: each stop had a grant, and left two $state nodes");
	return rows_ok($about);
}

sub lose_first_pod
{
	PgLeaderKubernetes::crash('db-0');
	await('the loss to be noticed', sub { ready() <= 2 });
	await_primary();
	return;
}

# --- The manual's steps

PgLeaderDebian::prepare();
shell(  'cp config/container/kubernetes.yaml /mnt;'
	  . "mkdir /mnt/stage; mount --bind '$work/stage' /mnt/stage");
PgLeaderKubernetes::start($logs);
like(
	shell('kubectl version'),
	qr/Server Version: v\Q$version./,
	'the version');

# The scheduler would rather use the large hosts.
add_host($_, 64) foreach qw(a1 a2);
add_host($_, 2)  foreach qw(b1 c1);
shell(
	'kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted'
);
await(
	'the policy to refuse an ordinary pod',
	sub {
		`kubectl run plain --image=none --dry-run=server 2>&1` =~
		  /forbidden: violates PodSecurity/;
	});
shell(block('mkdir'));
unlike(shell("exec 2>&1\n" . block('kubectl create')),
	qr/warning/i, 'the API server accepts the manifests');
await_all();
shell(
	"kubectl get pods -o json >'$logs/pods.json'; cp '$logs/pods.json' '$work'"
);
is(join(' ', sort map { substr $_, 0, 1 } hosts()),
	'a b c', 'each zone has a node');

# Nothing may depend on that delay.
api(PATCH => $set, { spec => { minReadySeconds => 0 } }) or die;

my $servers = join ',', map { "db-$_.db.default.svc.cluster.local" } 0 .. 2;
sql(await_primary(),
	'CREATE TABLE written (id bigint, pause text DEFAULT pg_sleep(0.05))');
spawn('client', 'bash', '-c', <<"END");
PGPASSWORD=\$(cat secrets/password) exec stage/appender --rows >rows \\
	'host=$servers user=postgres target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000' 1 100
END
await('a row', sub { -s 'rows' });

# --- Three hosts are drained in turn

my @hosts = hosts();
my ($spare) = grep { "@hosts" !~ /$_/ } qw(a1 a2);
shell("kubectl cordon $spare");
foreach my $host (@hosts)
{
	# The node controller, which needs kubelets, would add this taint.
	my $taint = 'node.kubernetes.io/unschedulable:NoSchedule';
	shell("kubectl taint node $host $taint");

	my $drain = spawn(qw(drain kubectl drain --delete-emptydir-data), $host);
	is(${ await("the drain of $host", sub { has_ended($drain) }) },
		0, "$host is drained");
	await(
		'the scheduler',
		sub {
			hosts() == 3 || grep { ($_->{reason} // '') eq 'Unschedulable' }
			  map { @{ $_->{status}{conditions} } } pods('db');
		});
	is(scalar hosts(), 2, '... and its pod waits for it');

	my ($other) = grep { $_ ne $host } @hosts;
	like(
		`kubectl drain --delete-emptydir-data --dry-run=server --timeout=2s --pod-selector=app=db $other 2>&1`,
		qr/violate the pod's disruption budget/,
		"... as a drain of $other would") if $host eq $hosts[0];
	shell("kubectl uncordon $host; kubectl taint node $host $taint-");
	await_all();
}
is(scalar(uniq hosts()), 3, 'each node has a host of its own again');
stops_ok(3, 'ready', 'drains');

# --- An update beside a pod that is down

lose_first_pod();
shell('kubectl rollout restart statefulset/db');
await(
	'the controller to try',
	sub {
		deleted()
		  || grep {
			$_->{message} =~ /another node of pg_leader is not available/
		  } @{ api(GET => '/api/v1/namespaces/default/events')->{items} };
	});
rows_ok('db-0 is down');
is(scalar deleted(), 0, 'the update waits for it');
is(ready(),          2, '... and the other pods are ready');

# The manual's remedy for a pod that only the update can repair.
shell('kubectl delete pod db-0 --wait=false');
ok( await(
		'db-0 to have the new template',
		sub {
			grep {
					 $_->{metadata}{name} eq 'db-0'
				  && $_->{metadata}{annotations}
				  {'kubectl.kubernetes.io/restartedAt'}
			} pods('db');
		}),
	'a pod that is deleted meanwhile gets the update');
PgLeaderKubernetes::repair('db-0');
await_all();
stops_ok(2, 'ready', 'update');

# --- The hook alone, as for a user who may not create the policy

lose_first_pod();
shell('kubectl delete pod db-2 --wait=false');
like(
	await(
		'the hook',
		sub {
			(sql('db-2', 'SELECT note FROM pg_leader_status') =~
				  /(stop of this node waits: without.*)/)[0];
		}),
	qr/no majority/,
	'a pod that is deleted waits for one that is down');
rows_ok('db-2 waits');
PgLeaderKubernetes::repair('db-0');
await_all();

# A standby that leaves need not have learned the address of the one that has returned.
stops_ok(1, 'serving', 'deletion');

# --- All pods go, and return

my $began = time;
shell('kubectl scale statefulset db --replicas=0');
await('all pods to go', sub { !pods('db') });
cmp_ok(
	time - $began,
	'<', 45,
	sprintf 'all pods are gone after %.1f s',
	time - $began);
shell('kubectl scale statefulset db --replicas=3');
await_all();
rows_ok('all pods were deleted');

done_testing();
