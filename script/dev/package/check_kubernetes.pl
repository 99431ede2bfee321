# check_kubernetes.pl WORK PART VERSION: one part of check_containers.sh.
#
# Kubelets run the pods of the shipped manifest, while a client on each host connects for each row.
# If this broke, maintenance or the loss of a host would stop applications, or lose their commits.
#
#	failures	a crash, pods that hang, and the loss of each host
#	maintenance	the upgrade from the manifest of 0.7, an update of the proxies, and drains
#	pods		privileges, maintenance beside a pod that is down, and the loss of volumes
#
# The first two parts limit the clients' pauses.

use strict;
use warnings;

use HTTP::Tiny;
use IPC::Run;
use List::Util qw(all max min uniq);
use PgLeaderKubernetes;
use Test::More;
use Time::HiRes qw(time);

use constant {
	LONGEST_PAUSE => 5,
	LONGEST_HANG  => 120
};

my ($work, $part, $version) = @ARGV;
my $apps      = '/apis/apps/v1/namespaces/default';
my $set       = "$apps/statefulsets/db";
my @nodes     = qw(db-0 db-1 db-2);
my $manual    = shell('cat docs/guide/containers.md CHANGELOG.md');
my $manifest  = shell('cat config/container/kubernetes.yaml');
my $clients   = shell('cat script/dev/package/kubernetes_clients.yml');
my $has_limit = $part ne 'pods';
my ($since, $database, $fewest_ready);

sub block
{
	return ($manual =~ /^ *```sh\n *(\Q$_[0]\E.*?)^ *```/ms)[0] // die;
}

sub write_file
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not create $path: $!\n";
	print $file $text;
	close $file or die "could not write $path: $!\n";
	return;
}

# --- The pods

sub host_of    { return pod($_[0])->{spec}{nodeName} }
sub is_deleted { return $_[0]{metadata}{deletionTimestamp} }
sub ready      { return api(GET => $set)->{status}{readyReplicas} // 0 }

sub hosts
{
	return map { $_->{spec}{nodeName} // () } pods('db');
}

sub spare_host
{
	my @used = hosts();
	return (grep { "@used" !~ /$_/ } all_hosts())[0];
}

sub restarts
{
	return pod($_[0])->{status}{containerStatuses}[0]{restartCount};
}

sub volume_of
{
	return '/mnt/volumes/'
	  . api(
		GET => "/api/v1/namespaces/default/persistentvolumeclaims/data-$_[0]")
	  ->{spec}{volumeName};
}

sub answers
{
	my ($name, $path) = @_;
	my $address = pod($name)->{status}{podIP} // return 0;

	return HTTP::Tiny->new(timeout => 3)->get("http://$address:8008$path")
	  ->{success};
}

# Returns nothing after an error.
sub sql
{
	my ($name, $query) = @_;
	my $address = pod($name)->{status}{podIP} // return '';

	IPC::Run::run(
		[ qw(timeout 20 psql -XAtq -U postgres -h), $address, '-c', $query ],
		\undef,
		\my $rows,
		\my $errors);
	chomp $rows;
	return $rows;
}

sub primary
{
	return await(
		'a primary',
		sub {
			(grep { answers($_, '/primary') } @nodes)[0];
		});
}

sub make_primary
{
	my ($name) = @_;

	return await(
		"$name to lead",
		sub {
			execute($name, "pg_leaderctl switchover $name");
			return answers($name, '/primary');
		});
}

# Returns a function that waits until the pod has said that, from now on.
sub listen_for
{
	my ($name, $pattern) = @_;
	my $count  = sub { scalar(() = said($name) =~ /$pattern/g) };
	my $before = $count->();

	return sub {
		await("$name to say $pattern", sub { $count->() > $before });
	};
}

sub count_ready
{
	my $ready = grep { is_ready($_) && !is_deleted($_) } pods('db');

	$fewest_ready = min $ready, $fewest_ready // ();
	return $ready;
}

# Runs the script, and watches the pods meanwhile.
sub operate
{
	my ($script) = @_;
	my $pid = spawn(qw(operator bash -exc), $script);

	${ await($script, sub { count_ready(); has_ended($pid) }) } == 0
	  or die "failed: $script\n";
	return;
}

sub await_nodes
{
	return await(
		'three ready pods of the last revision',
		sub {
			my $present = api(GET => $set);
			my $status  = $present->{status};
			my $ready   = count_ready();

			# As the manual advises, since the controller backs off after each refusal.
			api(PATCH => $set,
				{
					metadata =>
					  { annotations => { retry => '' . int(time / 5) } }
				}) if $ready == 3;

			return ($status->{observedGeneration} // 0) ==
			  $present->{metadata}{generation}
			  && ($status->{updatedReplicas} // 0) == 3
			  && $ready == 3
			  && all { answers($_, '/readiness') } @nodes;
		});
}

sub await_proxies
{
	operate('kubectl rollout status daemonset/db-proxy');
	return await(
		'one ready proxy on each host',
		sub {
			my @proxies = pods('db-proxy');
			@proxies == all_hosts() && all { is_ready($_) } @proxies;
		});
}

# --- The clients

# The clients' lines that begin with that word.  Each has a host, a time, and a row or an error.
sub results
{
	my ($outcome) = @_;
	return
	  map { [ split ' ', $_, 3 ] } said('client-*') =~ /^$outcome (.*)/mg;
}

sub times_of
{
	my ($host, @rows) = @_;
	my @times =
	  sort { $a <=> $b } map { $_->[0] eq $host ? $_->[1] : () } @rows;

	return @times;
}

sub await_rows
{
	my @hosts = @_;
	my $now   = time;

	return await(
		"rows from @hosts",
		sub {
			my @rows = grep { $_->[1] > $now } results('committed');
			all { times_of($_, @rows) >= 5 } @hosts;
		});
}

# Judges the time since the last call, for the clients on all hosts but those that are named.
sub rows_ok
{
	my ($about, @exempt) = @_;
	my @hosts = grep { "@exempt" !~ /$_/ } all_hosts();

	await_rows(@hosts);

	my @rows    = results('committed');
	my $now     = time;
	my $longest = 0;
	my %there   = map { $_ => 1 } split ' ',
	  await('all rows', sub { sql(primary(), 'SELECT id FROM written') });

	foreach my $host (@hosts)
	{
		my @times = times_of($host, @rows);

		$longest = max $longest, map { $times[$_] - $times[ $_ - 1 ] }
		  grep { $times[$_] > $since } 1 .. $#times;
	}
	$since = $now;
	is_deeply([ grep { !$there{ $_->[2] } } @rows ],
		[], "$about: none of " . @rows . ' rows is lost');

	my $pause = sprintf '... and the longest pause is %.1f s', $longest;
	return $has_limit
	  ? cmp_ok($longest, '<=', LONGEST_PAUSE, $pause)
	  : note $pause;
}

# What has happened until now does not count as a pause.
sub begin
{
	await_rows(all_hosts());
	($since, $fewest_ready) = (time, 3);
	return;
}

sub no_failures_ok
{
	my ($about) = @_;

	await_rows(all_hosts());
	is_deeply([ map { "@$_" } grep { $_->[1] > $since } results('failed') ],
		[], "$about: no connection fails");
	return rows_ok($about);
}

sub is_whole
{
	my ($about) = @_;

	await_nodes();
	await(
		'three voters',
		sub {
			sql(primary(),
				"SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
			) eq '2';
		});
	rows_ok($about);

	my $query     = 'SELECT system_identifier FROM pg_control_system()';
	my @databases = uniq map {
		my $name = $_;
		await("an answer of $name", sub { sql($name, $query) })
	} @nodes;
	return is(
		"@databases",
		$database //= $databases[0],
		'... and all nodes have the one database');
}

sub grants_ok
{
	return is_deeply([ map { $_->{message} } events('FailedPreStopHook') ],
		[], '... and each stop had a grant');
}

sub maintenance_ok
{
	my ($about) = @_;

	is_whole($about);
	is($fewest_ready, 2, '... and two pods were ready at all times');
	grants_ok();
	return begin();
}

# --- The manual's steps

sub install
{
	my ($text) = @_;

	PgLeaderKubernetes::start($work, $version, "$work/log/$part");
	like(
		shell('kubectl version'),
		qr/Server Version: v\Q$version./,
		'the version');
	shell(
		'kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted'
	);
	await(
		'the policy to refuse an ordinary pod',
		sub {
			`kubectl run plain --image=none --dry-run=server 2>&1` =~
			  /forbidden: violates PodSecurity/;
		});
	write_file('kubernetes.yaml', $text);
	write_file('clients.yaml',    $clients);
	shell(block('mkdir') . <<'END');
mkdir scripts
echo "CREATE TABLE written (id text); CREATE USER app PASSWORD 'app'" | gzip >scripts/1.sql.gz
echo "psql -c 'GRANT ALL ON written TO app'" >scripts/2.sh
kubectl create configmap db-init --from-file=scripts
END
	chomp($ENV{PGPASSWORD} = shell('cat secrets/password'));
	unlike(shell("exec 2>&1\n" . block('kubectl create')),
		qr/warning/i, 'the API server accepts the manifest');
	await_nodes();
	is(join(' ', sort map { substr $_, 0, 1 } hosts()),
		'a b c', 'each zone has a node');

	# From now on, the fourth host is reserved for applications.
	shell(  'kubectl taint node '
		  . spare_host()
		  . ' applications:NoSchedule; kubectl apply -f clients.yaml');
	begin();
	is_whole('first start');
	return;
}

# --- The part "failures"

sub check_crash
{
	my $primary = primary();
	my $before  = restarts($primary);

	signal('KILL', $primary);
	await("a restart of $primary", sub { restarts($primary) > $before });
	is_whole('a crash of the primary');
	return;
}

sub check_hangs
{
	my $host    = spare_host();
	my ($proxy) = map { $_->{metadata}{name} }
	  grep { $_->{spec}{nodeName} eq $host } pods('db-proxy');
	my @hanging = ($proxy, primary());
	my %before  = map { $_ => restarts($_) } @hanging;
	my $began   = time;

	signal('STOP', @hanging);
	foreach my $name (@hanging)
	{
		await("a restart of $name", sub { restarts($name) > $before{$name} });
		cmp_ok(
			time - $began,
			'<', LONGEST_HANG,
			sprintf '%s hangs, and is restarted after %d s',
			$name, time - $began);
	}
	rows_ok('the primary hangs', $host);
	await_nodes();
	begin();
	return;
}

sub lose_host
{
	my ($host, $about, $is_lasting) = @_;
	my $is_up = sub { is_ready(api(GET => "/api/v1/nodes/$host")) };

	power_off($host);
	await("Kubernetes to miss $host", sub { !$is_up->() }) if $is_lasting;
	await_rows(grep { $_ ne $host } all_hosts());
	rows_ok("$about is lost", $host);
	power_on($host);
	await("$host to return", $is_up);
	await_rows($host);
	await_nodes();
	await_proxies();
	rows_ok('that host returns', $host);
	return;
}

# Two of the hosts return before Kubernetes has missed them.  A node that has just returned can succeed the primary.
sub check_lost_hosts
{
	my $primary = primary();
	my @others  = grep { $_ ne $primary } @nodes;

	lose_host(spare_host(), 'a host without a node');
	lose_host(host_of($primary), "the primary's host", 'lasting');
	make_primary($others[1]);
	lose_host(host_of($others[0]), "a standby's host", 'lasting');
	lose_host(host_of($others[1]), "the next primary's host");
	return;
}

sub check_failures
{
	install($manifest);
	check_crash();
	check_hangs();
	check_lost_hosts();
	return;
}

# --- The part "maintenance"

sub check_proxy_update
{
	my @former = map { $_->{metadata}{name} } pods('db-proxy');

	shell('kubectl rollout restart daemonset/db-proxy');
	await_proxies();
	no_failures_ok('an update of the proxies');
	is_deeply([ grep { said($_) !~ /All workers exited/ } @former ],
		[], '... and no proxy had to be killed');
	return;
}

sub check_drains
{
	my @hosts = hosts();

	# Each host has the primary when its turn comes, and the node that has just returned may succeed it.
	foreach my $name (@nodes)
	{
		my $host = host_of($name);

		make_primary($name);
		operate(
			"kubectl drain --ignore-daemonsets --delete-emptydir-data $host");
		await(
			'the scheduler',
			sub {
				hosts() == 3
				  || grep { ($_->{reason} // '') eq 'Unschedulable' }
				  map     { @{ $_->{status}{conditions} // [] } } pods('db');
			});
		is(scalar hosts(), 2, "$host is drained, and its pod waits for it");

		my ($other) = grep { $_ ne $host } @hosts;
		like(
			`kubectl drain --delete-emptydir-data --dry-run=server --timeout=2s --pod-selector=app=db $other 2>&1`,
			qr/violate the pod's disruption budget/,
			"... as a drain of $other would") if $name eq $nodes[0];
		shell("kubectl uncordon $host");
		await_nodes();
	}
	is(scalar(uniq hosts()), 3, 'each node has a host of its own again');
	maintenance_ok('drains');
	return;
}

sub check_maintenance
{
	my ($release) =
	  shell('cat script/dev/upgrade/check_upgrade.sh') =~ /\[0\.7\]=(\w+)/;

	install(
		shell(
			"git -c safe.directory='*' show $release:config/container/kubernetes.yaml"
		));
	write_file('kubernetes.yaml', $manifest);
	begin();
	operate(block('kubectl apply -f kubernetes.yaml -l'));
	await_nodes();
	await_proxies();
	maintenance_ok('the upgrade, with its rolling update');

	check_proxy_update();
	check_drains();
	return;
}

# --- The part "pods"

sub check_container
{
	like(
		execute('db-0', 'cat /proc/1/comm /proc/1/status /proc/1/mounts'),
		qr/\Apg_leaderctl$ .* ^Uid:\s999\s.* ^CapBnd:\s0+$ \s.* ^NoNewPrivs:\s1$ \s ^Seccomp:\s2$
		  .* ^\S+\ \/\ \S+\ ro,/msx,
		'process 1 is not the server, and has no privileges, a seccomp filter, and a read-only root'
	);
	ok( await(
			'a good check',
			sub { execute('db-1', 'pg_leaderctl check') !~ /^failed/ }),
		'check finds nothing');
	like(execute('db-1', 'pg_leaderctl list'),
		qr/ db-2 /, 'nodes have the names of their pods');
	like(
		execute('db-2', 'pg_leaderctl reinit --yes'),
		qr/cannot stop the server of a container/,
		'reinit does not end a container');
	ok( await(
			'a standby',
			sub {
				execute('daemonset/client',
					'psql -XAt -h db-read -c "SELECT pg_is_in_recovery()"')
				  eq 't';
			}),
		'reads reach a standby');
	return;
}

# The node cannot start while it may not read its files.  Returns a function that repairs it.
sub break_first_pod
{
	my $volume = volume_of('db-0');

	signal('STOP', 'db-0');
	shell("chown root $volume/data*; chmod 700 $volume/data*");
	signal('KILL', 'db-0');
	await('the loss to be noticed', sub { ready() <= 2 });
	primary();
	return sub { shell("chown 999 $volume/data*") };
}

sub check_update_beside_failure
{
	my $repair = break_first_pod();

	shell('kubectl rollout restart statefulset/db');
	await(
		'the controller to try',
		sub {
			(grep { is_deleted($_) } pods('db'))
			  || grep {
				$_->{message} =~ /another node of pg_leader is not available/
			  } events('FailedDelete');
		});
	rows_ok('db-0 is down');
	is(scalar(grep { is_deleted($_) } pods('db')),
		0, 'the update waits for it');
	is(ready(), 2, '... and the other pods are ready');

	# The manual's remedy for a pod that only the update can repair.
	shell('kubectl delete pod db-0 --wait=false');
	ok( await(
			'db-0 to have the new template',
			sub {
				(pod('db-0') // {})
				  ->{metadata}{annotations}
				  {'kubectl.kubernetes.io/restartedAt'};
			}),
		'a pod that is deleted meanwhile gets the update');
	$repair->();
	maintenance_ok('update');
	return;
}

# The hook alone, as for a user who may not create the policy.
sub check_deletion_beside_failure
{
	my $repair = break_first_pod();
	my $uid    = pod('db-2')->{metadata}{uid};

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
	$repair->();
	await('db-2 to stop',
		sub { ((pod('db-2') // {})->{metadata}{uid} // '') ne $uid });
	is(scalar(grep { answers($_, '/read-only') } qw(db-0 db-1)),
		2, 'it leaves two nodes that serve');
	is_whole('deletion');
	grants_ok();
	return;
}

sub check_scaling
{
	my $began = time;

	shell('kubectl scale statefulset db --replicas=0');
	await('all pods to go', sub { !pods('db') });
	cmp_ok(
		time - $began,
		'<', 45,
		sprintf 'all pods are gone after %.1f s',
		time - $began);
	like(
		shell('pg_controldata ' . volume_of($_) . '/data'),
		qr/cluster state: +shut down/,
		"... and $_ has stopped cleanly") foreach @nodes;
	shell('kubectl scale statefulset db --replicas=3');
	is_whole('all pods were deleted');
	return;
}

# They have to be stopped by a signal before.
sub lose_volumes
{
	my @names = @_;

	shell('rm -r ' . volume_of($_) . '/data*') foreach @names;
	signal('KILL', @names);
	return;
}

sub check_volumes
{
	signal('KILL', @nodes);
	is_whole('all killed at once');

	make_primary('db-0');
	signal('STOP', 'db-0');
	lose_volumes('db-0');
	is_whole("the primary's volume lost");

	my $waits = listen_for('db-0', qr/\bdb-2\S*:5432 does not answer/);

	signal('STOP', @nodes);
	lose_volumes('db-0');
	$waits->();
	signal('KILL', qw(db-1 db-2));
	is_whole('the first volume lost while the others are down');

	# Only the primary is sure to have every commit.  Until its lease ends, the empty nodes could still clone it.
	my @refusals = map { listen_for($_, qr/could not join/) } qw(db-0 db-1);

	make_primary('db-2');
	signal('STOP', qw(db-0 db-1));
	await('the lease to end', sub { !answers('db-2', '/primary') });
	lose_volumes(qw(db-0 db-1));
	$_->() foreach @refusals;
	unlike(execute('db-2', block('pg_leaderctl recover')),
		qr/^failed/, 'two empty nodes wait for a force');
	is_whole('two volumes lost');
	is(scalar(() = said('db-[012]') =~ /so this node creates/g),
		1, 'one cluster was created in all');
	return;
}

sub check_pods
{
	# The majority must not depend on that delay.  Some drivers of storage change the modes of all files at each mount.
	$manifest =~ s/(initialDelaySeconds:) 35/$1 0/ or die;
	$manifest =~ s/OnRootMismatch/Always/          or die;
	install($manifest);
	check_container();
	check_update_beside_failure();
	check_deletion_beside_failure();
	check_scaling();
	check_volumes();
	return;
}

main->can("check_$part")->();
PgLeaderKubernetes::finish();
