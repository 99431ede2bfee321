# check_containers.pl WORK PART: one part of check_containers.sh.
#
# The containers are those that Compose and Kubernetes make of the shipped recipes, and the
# commands are those of docs/guide/containers.md.

use strict;
use warnings;

use File::Path qw(remove_tree);
use HTTP::Tiny;
use IPC::Run;
use JSON::PP;
use List::Util qw(max uniq);
use PgLeaderImage;
use Test::More;
use Time::HiRes qw(sleep);

my ($work, $part) = @ARGV;
my $logs     = "$work/log/$part";
my $firewall = 'ipproto tcp dport 5432 prohibit';
my (@nodes, $proxy, $writer, $database);

sub shell    { return PgLeaderImage::shell(@_) }
sub stop     { return PgLeaderImage::stop(@_) }
sub wait_for { return PgLeaderDebian::wait_for(@_) }

my $manual = shell('cat docs/guide/containers.md');
sub block { return ($manual =~ /^```sh\n(\Q$_[0]\E.*?)^```/ms)[0] // die }

PgLeaderImage::prepare($work, $logs);
shell('cp config/container/*.yaml /mnt');
chdir '/mnt' or die;
shell(block('mkdir') . <<'END');
mkdir scripts
echo 'CREATE TABLE written (id bigint, pause text DEFAULT pg_sleep(0.01))' | gzip >scripts/1.sql.gz
echo "CREATE USER app PASSWORD 'app'" | xz >scripts/2.sql.xz
echo "(true &); psql -c 'GRANT ALL ON written TO app'" >scripts/3.sh
END
chomp($ENV{PGPASSWORD} = shell('cat secrets/password'));

# --- The recipes

sub read_compose
{
	my $file = decode_json(
		shell('docker-compose -f compose.yaml config --format json'));

	foreach my $name (qw(db0 db1 db2 proxy))
	{
		my $service = $file->{services}{$name};
		my (undef, @check) = @{ $service->{healthcheck}{test} // [] };

		push @nodes, PgLeaderImage->new(
			name        => $service->{hostname} // $name,
			dns_name    => $name,
			command     => $service->{entrypoint},
			environment => [
				map { "$_=$service->{environment}{$_}" }
				  keys %{ $service->{environment} }
			],
			is_ready => sub { $_[0]->execute("@check") !~ /^failed/ },
			mounts   => {
				'/docker-entrypoint-initdb.d' => '/mnt/scripts',
				(map { ($_->{target} => 'volume') } @{ $service->{volumes} }),
				(map { (s/:.*//r     => 'tmpfs') } @{ $service->{tmpfs} }),
				(   map {
						("/run/secrets/$_->{source}" =>
							  $file->{secrets}{ $_->{source} }{file})
					} @{ $service->{secrets} })
			});
	}
	return;
}

sub answers
{
	my ($node, $path, $port) = @_;
	return HTTP::Tiny->new(timeout => 3)
	  ->get("http://$node->{address}:" . ($port // 8008) . $path)->{success};
}

sub container_of_pod
{
	my ($pod) = @_;
	my ($spec, $name) = ($pod->{spec}, $pod->{metadata}{name});
	my $container = $spec->{containers}[0];
	my @probes    = map { $container->{"${_}Probe"}{httpGet} }
	  qw(startup liveness readiness);
	my %sources = map {
		(     $_->{name} => $_->{secret} ? '/mnt/secrets'
			: $_->{configMap} ? '/mnt/scripts'
			: $_->{emptyDir}  ? 'tmpfs'
			:                   'volume')
	} @{ $spec->{volumes} };
	my %values;

	$values{ $_->{name} } =
	  ($_->{value} // $pod->{metadata}{namespace}) =~
	  s/\$\((\w+)\)/$values{$1}/gr
	  foreach @{ $container->{env} };
	return PgLeaderImage->new(
		name     => $name,
		dns_name => $spec->{subdomain}
		? "$name.$spec->{subdomain}.default.svc.cluster.local"
		: $name,
		command     => $container->{command},
		fs_group    => $spec->{securityContext}{fsGroup},
		environment => [ map { "$_=$values{$_}" } keys %values ],
		is_ready    => sub {
			!grep { !answers($_[0], @$_{qw(path port)}) } @probes;
		},
		mounts => {
			map { ($_->{mountPath} => $sources{ $_->{name} }) }
			  @{ $container->{volumeMounts} }
		});
}

sub read_kubernetes
{
	my @servers;
	my $serve = sub {
		push @servers,
		  IPC::Run::start([@_], '<', '/dev/null', '>&', "$logs/$_[0].log");
	};

	local $ENV{KUBECONFIG} = '/mnt/kubeconfig';
	shell(<<'END');
openssl genrsa -out accounts.key 2048
echo test,test,0,system:masters >tokens
kubectl config set-cluster test --server=https://10.9.0.1:6443 --certificate-authority=/mnt/certs/apiserver.crt
kubectl config set-credentials test --token=test
kubectl config set-context test --cluster=test --user=test
kubectl config use-context test
END
	$serve->(qw(etcd --data-dir=/mnt/etcd));
	$serve->(
		qw(kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.9.0.1 --cert-dir=certs
		  --token-auth-file=tokens --authorization-mode=RBAC --service-cluster-ip-range=10.10.0.0/24
		  --service-account-issuer=test --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key)
	);
	wait_for(
		'the API server',
		sub {
			`exec 2>&1; kubectl get --raw /healthz && kubectl get namespace default`
			  =~ /Active/;
		});
	$serve->(
		qw(kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0),
		'--controllers=statefulset,deployment,replicaset,serviceaccount,disruption'
	);
	shell(
		'kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted'
	);
	wait_for(
		'the policy to refuse an ordinary pod',
		sub {
			`kubectl run plain --image=none --dry-run=server 2>&1` =~
			  /forbidden: violates PodSecurity/;
		});
	unlike(shell("exec 2>&1\n" . block('kubectl')),
		qr/warning/i, 'the API server accepts the manifests');

	my $pods = wait_for(
		'five pods',
		sub {
			my $items =
			  decode_json(shell('kubectl get pods -o json'))->{items};
			return @$items == 5 && $items;
		});
	@nodes = map { container_of_pod($_) } @$pods[ 0 .. 3 ];
	$_->kill_kill(grace => 1) foreach reverse @servers;
	return;
}

# --- The cluster and its client

sub through_proxy
{
	return
	  "host=$proxy->{address} port=$_[0] dbname=postgres connect_timeout=3 tcp_user_timeout=5000";
}

sub sql
{
	my ($query, $port) = @_;

	IPC::Run::run(
		[
			qw(timeout 20 psql -XAtq -U postgres -d),
			through_proxy($port // 5000),
			'-c', $query
		],
		\undef,
		\my $rows,
		\my $errors);
	chomp $rows;
	return $rows;
}

sub acknowledged
{
	return map { [split] } shell('cat rows') =~ /(.*)\n/g;
}

sub says
{
	my ($node, $pattern) = @_;
	return wait_for("$node->{name} to say $pattern",
		sub { $node->said =~ $pattern });
}

sub lose
{
	my @lost = @_;

	stop('KILL', @lost);
	remove_tree($_->{volume}) foreach @lost;
	return;
}

sub await_ready
{
	my ($node) = @_;
	return wait_for("$node->{name} to be ready",
		sub { $node->{is_ready}->($node) });
}

my $checked = 0;

sub is_whole
{
	my ($about) = @_;

	await_ready($_) foreach @nodes;
	wait_for(
		'three voters',
		sub {
			sql("SELECT count(*) FROM pg_leader_nodes WHERE role = 'voter'")
			  eq '3'
			  && sql(
				"SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
			  ) eq '2';
		});
	my $wanted = 20 + acknowledged();
	wait_for('more rows', sub { acknowledged() >= $wanted });

	my @rows  = acknowledged();
	my %there = map { $_ => 1 } split ' ',
	  wait_for('all rows',
		sub { sql('SELECT id FROM written WHERE NOT pg_is_in_recovery()') });
	my @databases =
	  uniq map { $_->execute('pg_controldata | grep identifier') } @nodes;
	my $gap =
	  max map { $rows[$_][2] - $rows[ $_ - 1 ][2] } $checked + 1 .. $#rows;

	$checked = $#rows;
	is_deeply(
		[ grep { !$there{ $_->[0] } } @rows ],
		[],     sprintf '%s: none of %d rows is lost (longest pause %.1f s)',
		$about, scalar @rows, $gap);
	is( "@databases",
		$database //= $databases[0],
		'... and all nodes have the one database');
	return;
}

sub start_in_order
{
	my @order = @nodes[@_];
	my $last  = pop @order;

	foreach my $node (@order)
	{
		$node->start;
		says($node, qr/\Q$last->{dns_name}\E:5432 does not answer/);
	}
	$last->start;
	return;
}

sub start_over
{
	lose(@nodes);
	shell(': >rows');
	($database, $checked) = (undef, 0);
	return;
}

sub make_primary
{
	my ($node) = @_;

	return wait_for(
		"$node->{name} to lead",
		sub {
			$node->execute("pg_leaderctl switchover $node->{name}");
			return answers($node, '/primary');
		});
}

# --- The parts

sub check_life
{
	start_in_order($part eq 'compose' ? (0, 1, 2) : (2, 1, 0));
	is_whole('first start');
	ok( wait_for(
			'a good check',
			sub { $nodes[1]->execute('pg_leaderctl check') !~ /^failed/ }),
		'check finds nothing');
	is($nodes[0]->execute('cat /proc/1/comm'),
		'postgres', 'the server is process 1');
	like(
		$nodes[1]->execute('pg_leaderctl list'),
		qr/ $nodes[2]{name} /,
		'nodes have the names of their hosts');
	ok( wait_for(
			'a standby',
			sub { sql('SELECT pg_is_in_recovery()', 5001) eq 't' }),
		'reads reach a standby');

	foreach my $node (reverse @nodes)
	{
		ok(stop(undef, $node), "$node->{name} stops cleanly");
		$node->start;
		is_whole('rolling update');
	}

	stop('KILL', @nodes);
	$_->start foreach @nodes;
	is_whole('all killed at once');

	make_primary($nodes[0]);
	like(
		$nodes[2]->execute('pg_leaderctl reinit --yes'),
		qr/is process 1/,
		'reinit does not end a container');
	lose($nodes[0]);
	$nodes[0]->start;
	is_whole("the primary's volume lost");

	stop('KILL', @nodes[ 1, 2 ]);
	lose($nodes[0]);
	start_in_order(0, 1);
	$nodes[2]->start;
	is_whole('the first volume lost while the others are down');

	# Only the primary is sure to have every commit.
	make_primary($nodes[2]);
	lose(@nodes[ 0, 1 ]);

	# Until then, the empty nodes could still clone it.
	wait_for('the lease to end', sub { !answers($nodes[2], '/primary') });
	$_->start                    foreach @nodes[ 0, 1 ];
	says($_, qr/could not join/) foreach @nodes[ 0, 1 ];
	unlike($nodes[2]->execute(block('pg_leaderctl init --force')),
		qr/^failed/, 'two empty nodes wait for a force');
	is_whole('two volumes lost');

	is(shell("cat '$logs'/db*.log | grep -c 'so this node creates'"),
		"1\n", 'one cluster was created in all');
	stop(undef, $proxy);
	return;
}

# Each start gets a little further than the one before.
sub kill_until
{
	my ($node, $beginning, $end) = @_;

	for (my $delay = 0;; $delay += rand(0.1 + $delay / 4))
	{
		says($node, qr/$beginning|$end/);
		sleep $delay;
		stop('KILL', $node);
		my $said = $node->said;
		note 'killed after: ',
		  substr(($said =~ /(.*)\n(?:unshare.*\n)?\z/)[0] // '', 0, 70);
		$node->start;
		return if $said =~ $end;
	}
}

sub check_creation
{
	note 'seed ', srand $ENV{SEED};

	# As for the official image, the volume is the data directory, and there is no other mount.
	foreach my $mounts (map { $_->{mounts} } @nodes)
	{
		delete @$mounts{qw(/tmp /run/postgresql /var/lib/postgresql)};
		$mounts->{'/var/lib/postgresql/data'} = 'volume';
	}
	start_in_order(2, 0, 1);
	says($nodes[0], qr/running "/);
	ok(stop(undef, $nodes[0]), 'process 1 stops during a creation');
	$nodes[0]->start;
	kill_until($nodes[0], qr/creates the cluster/, qr/starting PostgreSQL/);
	is_whole('the creator killed again and again');

	lose($nodes[1]);
	$nodes[1]->start;
	kill_until($nodes[1], qr/this server is node/, qr/starting PostgreSQL/);
	is_whole('a joining node killed again and again');

	# The firewall of the others keeps them from their clones.
	start_over();
	foreach my $node (@nodes[ 1, 2 ])
	{
		$node->start;
		shell("nsenter -n -t $node->{pid} ip rule add $firewall");
	}
	$nodes[0]->start;
	says($nodes[0], qr/ready to accept connections/);
	like(
		$nodes[0]
		  ->execute('timeout 5 psql -c "INSERT INTO written VALUES (0)"'),
		qr/^failed/, 'the creator alone acknowledges nothing');
	$database = $nodes[0]->execute('pg_controldata | grep identifier');
	stop('KILL', @nodes);
	rename $nodes[0]{volume}, 'unmounted' or die;
	$_->start foreach @nodes;
	ok( says(
			$nodes[0],
			qr/db1:5432 has no data, but knows.*db2:5432 has no data/),
		'without its volume, it creates no second cluster');
	lose($nodes[0]);
	rename 'unmounted', $nodes[0]{volume} or die;
	shell("nsenter -n -t $nodes[2]{pid} ip rule add $firewall");
	$nodes[0]->start;
	wait_for('a commit on two nodes', sub { acknowledged() > 0 });
	lose($nodes[0]);
	$nodes[0]->start;
	says($nodes[0], qr/could not join/);
	$nodes[1]->execute(block('pg_leaderctl init --force'));
	shell("nsenter -n -t $nodes[2]{pid} ip rule delete $firewall");
	is_whole(
		'that volume has returned, and is lost before the third node joins');
	return;
}

sub start_from_data
{
	my ($procedure, $about) = @_;
	my $first = $nodes[0];

	$first->{command} = [ 'bash', '-ec', block($procedure) ];
	$first->start;
	stop(0, $first) or die $first->said;
	shell(
		"cat $first->{volume}/data.pg_leader/cluster.join >secrets/cluster");
	delete $first->{command};
	$_->start foreach @nodes;
	is_whole($about);
	return;
}

sub check_variants
{
	my ($first, $second, $third) = @nodes;

	$third->{command} =
	  [qw(pg_leaderctl run --role=witness --set=pg_leader.tags=zone=c)];
	start_in_order(1, 2, 0);
	wait_for(
		'a witness',
		sub {
			sql("SELECT string_agg(role, ' ' ORDER BY node_id) FROM pg_leader_nodes"
			) eq 'voter voter witness';
		});
	like($second->execute('pg_leaderctl list'),
		qr/zone=c/, 'a witness has joined, with its tag');
	make_primary($first);
	make_primary($second);
	make_primary($first);
	like(
		$second->execute('pg_leaderctl run'),
		qr/another pg_leaderctl is working/,
		'a volume stays locked, also after a restart in place');
	delete $third->{command};

	start_over();
	$first->{command} = [qw(sleep infinity)];
	$first->start;
	wait_for('a shell',
		sub { $first->execute('cat /proc/1/comm') eq 'sleep' });
	$first->execute(<<'END');
initdb --pwfile=/run/secrets/password
echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf
{ zcat /docker*/1*; echo "CREATE USER app SUPERUSER PASSWORD 'app'"; } | postgres --single
END
	$database = $first->execute('pg_controldata | grep identifier');
	stop('KILL', $first);
	push @{ $first->{environment} }, 'PGDATA=/var/lib/postgresql/15/main';
	delete $first->{command};
	$first->start;
	ok( says($first, qr/this node has files/),
		'a database elsewhere in the volume counts');
	stop(undef, $first);
	pop @{ $first->{environment} };
	start_from_data('pg_leaderctl init --address', 'an existing database');

	make_primary($second);
	stop('KILL', @nodes);
	shell(
		"cp -a $second->{volume} snapshot; rm -r volumes/*; mv snapshot $first->{volume}"
	);
	start_from_data('rm -r', "a snapshot of another node's volume");
	return;
}

$part eq 'kubernetes' ? read_kubernetes() : read_compose();
$proxy = pop @nodes;
$proxy->start;
$writer = IPC::Run::start(
	[
		"$work/appender", '--rows',
		through_proxy(5000) . ' user=app password=app',
		1, 100
	],
	'<',
	'/dev/null',
	'>>', 'rows', '2>',
	"$logs/client.log");
    $part eq 'creation' ? check_creation()
  : $part eq 'variants' ? check_variants()
  :                       check_life();
done_testing();
