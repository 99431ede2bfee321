
=head1 NAME

PgLeaderKubernetes - a Kubernetes cluster in the caller's namespaces

=head1 DESCRIPTION

The control plane and CoreDNS run beside the caller.  Each of four hosts has a kubelet, containerd
and kube-proxy (kubernetes_host.sh).  The name of a host begins with that of its zone.  Any host can
mount any volume, as with network storage.

The caller is root, and process 1 of its own namespaces for processes, mounts, cgroups and network
(check_containers.sh), so everything ends with it.  Its working directory becomes F</mnt>, which is
in memory.

=cut

package PgLeaderKubernetes;

use strict;
use warnings;

use Exporter 'import';
use File::Find;
use HTTP::Tiny;
use IPC::Run;
use JSON::PP;
use PgLeaderDebian;
use POSIX qw(WNOHANG);
use Test::More;

our @EXPORT =
  qw(shell spawn has_ended api pods pod is_ready events await all_hosts power_off power_on signal execute said);

my %numbers   = (a1 => 1, a2 => 2, b1 => 3, c1 => 4);
my $namespace = '/api/v1/namespaces/default';
my @unshare =
  qw(unshare --cgroup --mount --net --uts --ipc --pid --fork --mount-proc);
my ($logs, $settings, $has_api, %statuses, %keepers);

# The kubelets take their time, and some steps need several of their periods.
$PgLeaderDebian::patience *= 2;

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

=item api($method, $path, $body)

The API server's answer, or undef.

=item pods($app), pod($name), events($reason)

The pods with that label, in the order of their names; one pod; the events with that reason.

=item is_ready($object)

Whether that pod or host is ready.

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

	# This parser is slow, and these fields are half of the text.
	return $response->{success}
	  ? decode_json($response->{content} =~
		  s/"fieldsV1":(\{(?:"(?:[^"\\]++|\\.)*+"|[^{}"]++|(?1))*+\})/"fieldsV1":0/gr
	  )
	  : undef;
}

sub _list
{
	my ($query) = @_;
	my $list = api(GET => "$namespace/$query")
	  or die "could not list $query\n";

	return @{ $list->{items} };
}

sub pods   { return _list("pods?labelSelector=app%3D$_[0]") }
sub pod    { return api(GET => "$namespace/pods/$_[0]") }
sub events { return _list("events?fieldSelector=reason%3D$_[0]") }

sub is_ready
{
	my ($object) = @_;
	return
	  scalar grep { $_->{type} eq 'Ready' && $_->{status} eq 'True' }
	  @{ $object->{status}{conditions} // [] };
}

=item await($what, $condition)

As C<PgLeaderDebian::wait_for>.  Meanwhile, it keeps the logs of all containers, which the kubelets
would delete.

=cut

sub _keep_logs
{
	foreach my $log (glob '/mnt/hosts/*/log/pods/*/*/*.log')
	{
		my ($pod, $uid, $start) =
		  $log =~ m{/default_([^/_]+)_(\w+)[^/]*/[^/]+/(\d+)\.log$};

		link $log, "/mnt/said/$pod.$uid.$start.log";
	}
	return;
}

sub await
{
	my ($what, $condition) = @_;

	return PgLeaderDebian::wait_for(
		$what,
		sub {
			_keep_logs();
			my $value = $condition->();

			# A question to Kubernetes is too expensive to be asked more often.
			sleep 1 unless $value;
			return $value;
		});
}

=item said($pattern)

What the containers of all pods whose names match that pattern of the shell have ever printed.

=cut

sub said
{
	my ($pattern) = @_;

	_keep_logs();
	local @ARGV = glob "/mnt/said/$pattern.*.log" or return '';
	return join '', map { /^\S+ \S+ F (.*\n)/ } <<>>;
}

=item execute($name, $script)

Runs it by C<kubectl exec>.  Returns the output, with "failed" before it if that is so.

=cut

sub execute
{
	my ($name, $script) = @_;
	my $output  = '';
	my $is_done = IPC::Run::run(
		[ qw(timeout 300 kubectl exec), $name, qw(-- bash -ec), $script ],
		\undef, '>&', \$output);

	chomp $output;
	return $is_done ? $output : "failed: $output";
}

=item signal($signal, @names)

Sends it to all processes of these pods' containers.

=cut

sub signal
{
	my ($signal, @names) = @_;
	my @pids;

	foreach my $name (@names)
	{
		my $status = pod($name)->{status}{containerStatuses}[0];
		my $id     = $status->{containerID} =~ s{.*/}{}r;
		my @found = split ' ', shell("cat /sys/fs/cgroup/*/$id/cgroup.procs");

		push @pids, @found ? @found : die "$name has no process\n";
	}
	kill $signal, @pids;
	return;
}

=item all_hosts(), power_off($host), power_on($host)

A host that loses power sends no further packet, but its files keep what was not flushed.

=cut

sub all_hosts
{
	my @names = sort keys %numbers;
	return @names;
}

sub power_off
{
	my ($host) = @_;

	shell("ip link delete $host; echo 1 >/sys/fs/cgroup/$host/cgroup.kill");
	await("the end of $host", sub { has_ended($keepers{$host}) });
	return;
}

sub power_on
{
	my ($host) = @_;
	my $keeper = $keepers{$host} =
	  spawn($host, 'bash', '-ec',
		"echo 0 >/sys/fs/cgroup/$host/cgroup.procs; exec \"\$@\"",
		'boot', @unshare, './kubernetes_host.sh', $host, $numbers{$host});

	await("$host to start", sub { `pgrep -P $keeper` });
	shell(  "ip link add $host up master bridge0 type veth peer name eth0"
		  . " address 02:00:00:00:00:1$numbers{$host} netns $keeper");
	return;
}

=item PgLeaderKubernetes::start($work, $version, $logs)

Call it in the top directory of the source tree.  It skips the test if the machine lacks a feature.

=item PgLeaderKubernetes::finish()

Tests that the machine's settings are as before, and ends the test.

=back

=cut

# The kernel's settings that no namespace has a copy of, except one that is a counter.
sub _machine_settings
{
	my %values;

	find(
		sub {
			$File::Find::prune = $File::Find::name eq '/proc/sys/net';
			return
			  if !-f || ((stat _)[2] & 0600) != 0600 || $_ eq 'ns_last_pid';
			open my $file, '<', $_ or return;
			$values{$File::Find::name} = join '', <$file>;
		},
		grep { -d } qw(/proc/sys /sys/module/nf_conntrack/parameters));
	die "could not read the kernel's settings\n"
	  unless defined $values{'/proc/sys/kernel/panic'};
	$values{nf_conntrack_max} =
	  shell('cat /proc/sys/net/netfilter/nf_conntrack_max');
	return \%values;
}

sub _skip_unless_allowed
{
	my %trials = (
		'virtual networks' =>
		  'ip link add type bridge; ip link add type veth',
		'address translation' =>
		  'iptables -t nat -A OUTPUT -p tcp -m conntrack --ctstate NEW -j DNAT --to-destination 10.9.0.1',
		'cgroups in a namespace' =>
		  'mount -t sysfs none /sys; mount -t cgroup2 none /sys/fs/cgroup',
		'read-only kernel settings' =>
		  'mount --bind -o ro /proc/sys/vm /proc/sys/vm',
		'overlay file systems in memory' =>
		  'mount -t tmpfs none /mnt; cd /mnt; mkdir a b c; mount -t overlay -o lowerdir=a,upperdir=b,workdir=c none a'
	);

	foreach my $feature (sort keys %trials)
	{
		system(@unshare, qw(bash -ec), $trials{$feature}) == 0
		  or plan skip_all =>
		  "kubelets need $feature, which this machine does not allow";
	}
	return;
}

sub _start_control_plane
{
	shell(<<'END');
openssl genrsa -out accounts.key 2048
echo test,test,0,system:masters >tokens
kubectl config set-cluster test --server=https://10.9.0.1:6443 --certificate-authority=/mnt/certs/apiserver.crt
kubectl config set-credentials test --token=test
kubectl config set-context test --cluster=test --user=test
kubectl config use-context test

# The first server has the cache that is usual in Kubernetes.
ip address add 10.9.0.2/24 dev bridge0
zone='kubernetes cluster.local {\n kubeconfig /mnt/.kube/config test\n ttl %s\n }'
printf ".:53 {\n bind 10.9.0.1\n $zone\n cache 30\n}\n.:53 {\n bind 10.9.0.2\n $zone\n}\n" 30 0 >Corefile
END
	spawn(qw(etcd etcd --data-dir=/mnt/etcd));
	spawn(
		qw(apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.9.0.1
		  --cert-dir=certs --token-auth-file=tokens --authorization-mode=RBAC --service-cluster-ip-range=10.10.0.0/24
		  --service-account-issuer=test --service-account-key-file=accounts.key
		  --service-account-signing-key-file=accounts.key --kubelet-preferred-address-types=InternalIP)
	);
	await(
		'the API server',
		sub {
			`exec 2>&1; kubectl get --raw /readyz && kubectl get namespace default`
			  =~ /Active/;
		});
	$has_api = 1;

	my @options =
	  qw(--kubeconfig=.kube/config --leader-elect=false --secure-port=0);
	spawn(qw(proxy kubectl proxy));
	spawn(qw(dns coredns -conf Corefile));
	spawn(qw(scheduler kube-scheduler), @options);
	spawn(
		qw(controllers kube-controller-manager),
		@options,
		qw(--use-service-account-credentials --flex-volume-plugin-dir=/mnt/plugins)
	);
	await('the controllers',
		sub { api(GET => "$namespace/serviceaccounts/default") });
	return;
}

# The hosts share the files of the images, but each has its own databases of them.
sub _add_host
{
	my ($host) = @_;

	shell(<<"END");
cp -al hosts/template hosts/$host
(cd hosts/template; find . -name '*.db' -exec cp --parents --remove-destination -t ../$host {} +)
mkdir /sys/fs/cgroup/$host
ip route add 10.20.$numbers{$host}.0/24 via 10.9.0.1$numbers{$host}
END
	power_on($host);
	return;
}

sub _add_volume
{
	my ($name) = @_;
	my $anywhere = { key => 'kubernetes.io/hostname', operator => 'Exists' };

	shell("mkdir -p volumes/$name; mkdir -m 700 volumes/$name/lost+found");
	api(POST => '/api/v1/persistentvolumes',
		{
			metadata => { name => $name },
			spec     => {
				capacity     => { storage => '1Ti' },
				accessModes  => ['ReadWriteOnce'],
				local        => { path => "/mnt/volumes/$name" },
				nodeAffinity => {
					required => {
						nodeSelectorTerms =>
						  [ { matchExpressions => [$anywhere] } ]
					}
				}
			}
		}) or die "could not add volume $name\n";
	return;
}

sub start
{
	(my $work, my $version, $logs) = @_;

	die "needs namespaces of its own: make check-containers\n" if $$ != 1;
	shell("rm -rf '$logs'; mkdir -p '$logs'");
	_skip_unless_allowed();
	$settings = _machine_settings();
	PgLeaderDebian::prepare();
	shell(<<"END");
mount -t cgroup2 none /sys/fs/cgroup
cp script/dev/package/kubernetes_host.sh /mnt
cd /mnt
mkdir -p work said hosts/template/log
mount --bind -o ro '$work' work
ln -s work/containerd .
ln -s work/kubernetes-$version kubernetes
END
	chdir '/mnt' or die "could not enter /mnt: $!\n";

	my $import = spawn('import', @unshare, qw(./kubernetes_host.sh template));

	_start_control_plane();
	${ await('the images', sub { has_ended($import) }) } == 0
	  or die "could not import the images; see $logs/import.log\n";
	_add_host($_) foreach all_hosts();
	_add_volume("volume$_") foreach 1 .. 3;
	foreach my $host (all_hosts())
	{
		await(
			"$host to be ready",
			sub {
				die "$host has stopped; see $logs/$host.log\n"
				  if has_ended($keepers{$host});

				my $node = api(GET => "/api/v1/nodes/$host");
				return is_ready($node) && !$node->{spec}{taints};
			});
	}
	return;
}

sub finish
{
	is_deeply(_machine_settings(), $settings,
		"the machine's settings are unchanged");
	done_testing();
	return;
}

# This also runs after a timeout.
END
{
	local $?;

	if ($has_api)
	{
		_keep_logs();
		system('bash', '-c', <<"END");
cp -r /mnt/said '$logs/pods'
kubectl --request-timeout=30s get events --sort-by=lastTimestamp -o wide >'$logs/events.log'
kubectl --request-timeout=30s describe pods >'$logs/pods.log'
END
	}
}

1;
