
=head1 NAME

PgLeaderKubernetes - Kubernetes' control plane, and a stand-in for its kubelets

=head1 DESCRIPTION

The API server, the scheduler and the controllers are real.  No kubelet is started, as it would
change the settings of the whole machine.  While the caller waits, this module does that work.  It
runs a node for each pod of the StatefulSet, reports its readiness probe, and calls its hook before
the stop.  Other pods are ready without a process.

A node gets a new address at each start.  Its F</etc/hosts> stands for a cache of DNS: the primary
learns of the address at once, and the standbys later, which is the worst order.

The caller is as for PgLeaderDebian.

=cut

package PgLeaderKubernetes;

use strict;
use warnings;

use Exporter 'import';
use HTTP::Tiny;
use IPC::Run;
use JSON::PP;
use PgLeaderDebian;
use POSIX       qw(strftime WNOHANG);
use Time::HiRes qw(time);

our @EXPORT = qw(shell api pods await spawn has_ended);

use constant CACHE_SECONDS => 8;

my $pods_path = '/api/v1/namespaces/default/pods';
my ($logs, @entry_point, $stop_signal);
my (%nodes, %is_down, %caches, %statuses, @stops);
my $starts = 0;

=over

=item shell($script)

Returns its output; dies if it fails.

=cut

sub shell
{
	my ($script) = @_;

	IPC::Run::run([ 'bash', '-ec', $script ], \undef, \my $output)
	  or die "failed: $script\n";
	return $output;
}

=item spawn($log, @command), has_ended($pid)

Starts a process.  Once that has ended, the second returns a reference to its status.

=cut

sub spawn
{
	my ($log, @command) = @_;
	my $pid = fork // die "could not fork: $!";

	return $pid if $pid != 0;
	open STDIN,  '<',  '/dev/null'      or die;
	open STDOUT, '>>', "$logs/$log.log" or die;
	open STDERR, '>&', \*STDOUT         or die;
	exec @command or POSIX::_exit(127);
}

sub has_ended
{
	my ($pid) = @_;

	$statuses{$pid} = \(0 + $?)
	  if !$statuses{$pid} && waitpid($pid, WNOHANG) == $pid;
	return $statuses{$pid};
}

=item api($method, $path, $body), pods($app)

The API server's answer, or undef; the pods with that label, by name.

=cut

sub api
{
	my ($method, $path, $body) = @_;
	my $type     = $method eq 'PATCH' ? 'strategic-merge-patch+json' : 'json';
	my $response = HTTP::Tiny->new->request(
		$method,
		"http://127.0.0.1:8001$path",
		{
			headers => { 'Content-Type' => "application/$type" },
			$body ? (content => encode_json($body)) : ()
		});

	return $response->{success} ? decode_json($response->{content}) : undef;
}

sub pods
{
	my ($app) = @_;
	my $list =
	  api(GET => $pods_path . ($app ? "?labelSelector=app%3D$app" : ''));

	return @{ $list->{items} // [] };
}

=item PgLeaderKubernetes::start($logs)

In the top directory of the source tree, which it then leaves for F</mnt>.

=cut

sub start
{
	($logs) = @_;
	my $image = shell('cat config/container/Dockerfile');

	@entry_point = @{ decode_json(($image =~ /^ENTRYPOINT (.*)/m)[0]) };
	($stop_signal) = $image =~ /^STOPSIGNAL SIG(\w+)/m;
	chdir '/mnt' or die;
	shell(<<"END");
rm -rf '$logs'; mkdir -p '$logs' volumes
echo nameserver 127.0.0.1 >resolv.conf; mount --bind resolv.conf /etc/resolv.conf
echo 127.0.0.1 localhost >hosts-client; mount --bind hosts-client /etc/hosts
openssl genrsa -out accounts.key 2048
echo test,test,0,system:masters >tokens
kubectl config set-cluster test --server=https://10.9.0.1:6443 --certificate-authority=/mnt/certs/apiserver.crt
kubectl config set-credentials test --token=test
kubectl config set-context test --cluster=test --user=test
kubectl config use-context test
END
	spawn(qw(etcd etcd --data-dir=/mnt/etcd));
	spawn(
		qw(apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.9.0.1
		  --cert-dir=certs --token-auth-file=tokens --authorization-mode=RBAC --service-cluster-ip-range=10.10.0.0/24
		  --service-account-issuer=test --service-account-key-file=accounts.key
		  --service-account-signing-key-file=accounts.key --disable-admission-plugins=TaintNodesByCondition)
	);
	PgLeaderDebian::wait_for(
		'the API server',
		sub {
			sleep 1;
			`exec 2>&1; kubectl get --raw /readyz && kubectl get namespace default`
			  =~ /Active/;
		});

	my @options =
	  qw(--kubeconfig=.kube/config --leader-elect=false --secure-port=0);
	spawn(qw(proxy kubectl proxy));
	spawn(qw(scheduler kube-scheduler), @options);
	spawn(
		qw(controllers kube-controller-manager),
		@options,
		'--use-service-account-credentials',
		'--controllers=statefulset,deployment,replicaset,serviceaccount,disruption,persistentvolume-binder'
	);
	PgLeaderDebian::wait_for(
		'the controllers',
		sub {
			api(GET => '/api/v1/namespaces/default/serviceaccounts/default');
		});
	return;
}

# --- The nodes

sub _answers
{
	my ($node, $path, $port) = @_;

	return HTTP::Tiny->new(timeout => 3)
	  ->get("http://$node->{address}:$port$path")->{success};
}

sub _is_ready
{
	my ($node) = @_;
	return _answers($node,
		@{ $node->{container}{readinessProbe}{httpGet} }{qw(path port)});
}

# The primary and the client ask DNS itself.
sub _update_caches
{
	foreach my $name ('client', keys %nodes)
	{
		my $cache = $caches{$name} //= {};
		my @news =
		  grep { ($cache->{ $_->{host} } // '') ne $_->{address} }
		  values %nodes;
		my $is_fresh = @news
		  && ( $name eq 'client'
			|| !%$cache
			|| _answers($nodes{$name}, '/primary', 8008));

		@news = grep {
				 $is_fresh
			  || !$cache->{ $_->{host} }
			  || time > $_->{started} +
			  CACHE_SECONDS
		} @news or next;
		$cache->{ $_->{host} } = $_->{address} foreach @news;

		# The file is mounted, so it has to stay the same one.
		open my $file, '>', "hosts-$name" or die;
		print $file "127.0.0.1 localhost\n",
		  map { "$cache->{$_} $_\n" } keys %$cache;
		close $file or die;
	}
	return;
}

sub _start_node
{
	my ($pod) = @_;
	my ($spec, $name) = ($pod->{spec}, $pod->{metadata}{name});
	my $container = $spec->{containers}[0];
	my $link      = 'link' . ++$starts;
	my %values = (PGDATA => '/var/lib/postgresql/data', PATH => $ENV{PATH});

	$values{ $_->{name} } =
	  ($_->{value} // $pod->{metadata}{namespace}) =~
	  s/\$\((\w+)\)/$values{$1}/gr
	  foreach @{ $container->{env} };

	my $node = $nodes{$name} = {
		container => $container,
		host      => "$name.$spec->{subdomain}.default.svc.cluster.local",
		address   => '10.9.0.' . (1 + $starts),
		started   => time,
		failures  => 0,
		as_user   => [
			qw(setpriv --reuid=postgres --regid=postgres --clear-groups env -i),
			map { "$_=$values{$_}" } keys %values
		]
	};
	delete $caches{$name};
	_update_caches();
	$node->{keeper} =
	  spawn($name,
		qw(unshare --net --mount --uts --ipc --pid --fork --mount-proc),
		'bash', '-ec', <<"END", 'start', @{ $node->{as_user} }, @entry_point);
echo --- start at $node->{address}
until ip link set eth0 up 2>/dev/null; do sleep 0.05; done
ip link set lo up
ip address add $node->{address}/24 dev eth0
hostname $name
mount --bind hosts-$name /etc/hosts
install -d -o postgres volumes/$name
mount --bind volumes/$name /var/lib/postgresql
for path in /run /tmp /dev/shm; do mount -t tmpfs none \$path; done
install -d -o postgres /run/postgresql
install -D -t /run/secrets/db secrets/*
exec "\$@"
END
	$node->{pid} = 0 + PgLeaderDebian::wait_for("$name to start",
		sub { `pgrep -P $node->{keeper}` });
	shell(  "ip link add $link type veth peer name eth0 netns $node->{pid};"
		  . "ip link set $link master bridge0 up");
	return;
}

sub _inside
{
	my ($node) = @_;
	return (qw(nsenter -n -m -u -i -p -t),
		$node->{pid}, @{ $node->{as_user} });
}

sub _is_ready_in_api
{
	my ($pod) = @_;
	return
	  grep { $_->{type} eq 'Ready' && $_->{status} eq 'True' }
	  @{ $pod->{status}{conditions} };
}

sub _report
{
	my ($pod, $is_ready) = @_;
	my $condition = {
		type               => 'Ready',
		status             => $is_ready ? 'True' : 'False',
		lastTransitionTime => strftime('%FT%TZ', gmtime)
	};

	return
	  if $pod->{status}{phase} eq 'Running'
	  && !$is_ready == !_is_ready_in_api($pod);
	api(PATCH => "$pods_path/$pod->{metadata}{name}/status",
		{
			metadata => { uid   => $pod->{metadata}{uid} },
			status   => { phase => 'Running', conditions => [$condition] }
		});
	return;
}

# Once a second, which leaves the cluster less time than the probe's own period would.
sub _probe
{
	my ($pod, $node) = @_;

	return if time < ($node->{probed} // 0) + 1;
	$node->{probed}   = time;
	$node->{failures} = _is_ready($node) ? 0 : $node->{failures} + 1;
	_report($pod, $node->{failures} == 0)
	  if $node->{failures} == 0
	  || $node->{failures} >=
	  $node->{container}{readinessProbe}{failureThreshold};
	return;
}

sub _terminate
{
	my ($pod, $node) = @_;
	my $name = $pod->{metadata}{name};
	my $hook = $node->{container}{lifecycle}{preStop}{exec}{command};

	$node->{hook} //= spawn($name, _inside($node), @{ $hook // ['true'] });
	return if $node->{is_stopping} || !has_ended($node->{hook});

	my @others = grep { $_ != $node && !$_->{is_stopping} } values %nodes;
	push @stops,
	  {
		name        => $name,
		hook_status => ${ has_ended($node->{hook}) },
		ready       => scalar(grep { _is_ready($_) } @others),
		serving => scalar(grep { _answers($_, '/read-only', 8008) } @others)
	  };
	$node->{is_stopping} = kill $stop_signal, $node->{pid};
	return;
}

sub _serve
{
	my ($pod) = @_;
	my $name = $pod->{metadata}{name};

	delete $nodes{$name} if $nodes{$name} && has_ended($nodes{$name}{keeper});
	if ($pod->{metadata}{deletionTimestamp})
	{
		return _terminate($pod, $nodes{$name}) if $nodes{$name};
		return api(
			DELETE => "$pods_path/$name",
			{
				gracePeriodSeconds => 0,
				preconditions      => { uid => $pod->{metadata}{uid} }
			});
	}
	return _report($pod, 1) if $pod->{metadata}{labels}{app} ne 'db';
	return _probe($pod, $nodes{$name}) if $nodes{$name};
	_report($pod, 0);
	return $is_down{$name} || _start_node($pod);
}

=item await($what, $condition)

As C<PgLeaderDebian::wait_for>, and does the kubelets' work meanwhile.

=cut

sub await
{
	my ($what, $condition) = @_;

	return PgLeaderDebian::wait_for(
		$what,
		sub {
			_serve($_) foreach grep { $_->{spec}{nodeName} } pods();
			_update_caches();
			return $condition->();
		});
}

=item PgLeaderKubernetes::crash($name), PgLeaderKubernetes::repair($name)

The pod's node is killed, and does not start again until the repair.

=cut

sub crash
{
	my ($name) = @_;

	$is_down{$name} = kill 'KILL', $nodes{$name}{pid};
	return;
}

sub repair
{
	my ($name) = @_;

	delete $is_down{$name};
	return;
}

=item PgLeaderKubernetes::sql($name, $query)

The output of psql in that pod, with any error.

=cut

sub sql
{
	my ($name, $query) = @_;
	my $output = '';

	IPC::Run::run(
		[ qw(timeout 20), _inside($nodes{$name}), qw(psql -XAtqc), $query ],
		\undef, '>&', \$output)
	  if $nodes{$name};
	return $output =~ s/\n\z//r;
}

=item PgLeaderKubernetes::take_stops()

The nodes that were stopped since the last call.  Each has C<name> and C<hook_status>, and the
numbers of others that were C<ready> by their probes, and C<serving> as primary or standby, at that moment.

=back

=cut

sub take_stops
{
	return splice @stops;
}

1;
