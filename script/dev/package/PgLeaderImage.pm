
=head1 NAME

PgLeaderImage - containers of the built image, under Docker Compose, Podman and runc

=head1 DESCRIPTION

Compose talks to a Podman service whose storage, networks and DNS exist only in the caller's
namespaces.  The caller is root, and the child of process 1 there (check_containers.sh), so all
containers end with it.  Its working directory becomes F</mnt>, which is that of the project.

=cut

package PgLeaderImage;

use strict;
use warnings;

use File::Path qw(remove_tree);
use IPC::Run;
use JSON::PP;
use PgLeaderDebian;

my ($logs, $project, $service, @all);
my $json = JSON::PP->new->canonical;

=over

=item PgLeaderImage::shell($script)

Returns its output; dies if it fails.

=item PgLeaderImage::write_file($path, $text)

=cut

sub shell
{
	my ($script) = @_;

	IPC::Run::run([ 'bash', '-ec', $script ], \undef, \my $output)
	  or die "failed: $script\n";
	return $output;
}

sub write_file
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not create $path: $!\n";
	print $file $text;
	close $file or die "could not write $path: $!\n";
	return;
}

sub _quietly
{
	my @command = @_;
	my $output  = '';

	IPC::Run::run([ qw(timeout 300), @command ], \undef, '>&', \$output)
	  or die "failed: @command\n$output";
	return;
}

=item PgLeaderImage::prepare($work, $logs)

Starts Podman, with the images in F<$work/images>.  The host's DNS server, to which Podman
forwards the names that it does not know, knows none.

=cut

sub prepare
{
	(my $work, $logs) = @_;

	die "needs namespaces of its own: make check-containers\n"
	  if getppid != 1;
	shell(<<"END");
rm -rf '$logs'; mkdir -p '$logs'
resolver=\$(realpath -m /etc/resolv.conf)
for directory in /mnt /run /dev/shm; do mount -t tmpfs none \$directory; done
mount -t cgroup2 none /sys/fs/cgroup
ip link set lo up
ip address add 10.9.0.1/32 dev lo
echo nameserver 10.9.0.1 >/mnt/resolv.conf
[ -e "\$resolver" ] || install -D /dev/null "\$resolver"
mount --bind /mnt/resolv.conf "\$resolver"
cp config/container/compose.yaml /mnt
END
	chdir '/mnt' or die "could not enter /mnt: $!\n";
	write_file('storage.conf', <<"END");
[storage]
driver = "overlay"
graphroot = "/mnt/storage"
runroot = "/run/containers"
[storage.options]
additionalimagestores = ["$work/images"]
END

	# Without limits, the runtime needs no cgroup controller, and no right to raise a limit.
	my ($files, $processes) = split ' ', shell('ulimit -Hn; ulimit -Hu');
	$processes =~ s/unlimited/-1/;
	write_file('containers.conf', <<"END");
[containers]
log_driver = "k8s-file"
pids_limit = 0
base_hosts_file = "none"
default_ulimits = ["nofile=$files:$files", "nproc=$processes:$processes"]
[network]
network_backend = "netavark"
network_config_dir = "/mnt/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
END

	# Podman's warnings about this environment would mix with the output of commands.
	my $podman = shell('command -v podman') =~ s/\n//r;

	mkdir 'bin';
	write_file('bin/podman',
		qq(#!/bin/sh\nexec $podman --log-level=error "\$@"\n));
	write_file('bin/docker', qq(#!/bin/sh\nexec "docker-\$@"\n));
	chmod 0755, glob 'bin/*';
	%ENV = (
		%ENV,
		PATH                    => "/mnt/bin:$ENV{PATH}",
		CONTAINERS_CONF         => '/mnt/containers.conf',
		CONTAINERS_STORAGE_CONF => '/mnt/storage.conf',
		DISABLE_HC_SYSTEMD      => 'true',
		DOCKER_HOST             => 'unix:///run/podman.sock');
	shell(
		'dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --bind-interfaces'
		  . ' --listen-address=10.9.0.1 --pid-file=/mnt/dnsmasq');
	$service =
	  IPC::Run::start(
		[ qw(podman system service --time=0), $ENV{DOCKER_HOST} ],
		'<', '/dev/null', '>&', "$logs/podman.log");
	PgLeaderDebian::wait_for('Podman', sub { -S '/run/podman.sock' });
	return;
}

=item PgLeaderImage::without_dns($function)

Calls it while the containers' DNS server answers nothing.

=cut

sub without_dns
{
	my ($function) = @_;
	my $server =
	  shell('cat /run/containers/networks/aardvark-dns/aardvark.pid') + 0
	  or die;

	kill 'STOP', $server;
	$function->();
	kill 'CONT', $server;
	return;
}

=item PgLeaderImage::load($file, @names)

Lets Compose read the file, and returns a container for each of these services.  Its C<service>
is the service's description, in which a change takes effect at the next start.

=cut

sub load
{
	my ($file, @names) = @_;

	$project =
	  decode_json(shell("docker-compose -f $file config --format json"));
	$ENV{COMPOSE_FILE} = '/mnt/project.json';
	return @all = map {
		bless {
			name    => $_,
			id      => "mnt-$_-1",
			service => $project->{services}{$_},
			volume  => "/mnt/storage/volumes/mnt_$_/_data"
		}
	} @names;
}

=item PgLeaderImage::start(@containers)

Starts them again, or by C<docker compose up> if they are new or their description has changed.
Each then has its new C<address>, and the C<pid> of its process 1.

=item PgLeaderImage::start_by($script, @containers)

Creates or replaces them by a script, which can say C<docker compose>, and wait for health checks.

=item PgLeaderImage::inspect(@containers)

Renews those facts, and the number of C<restarts> that Podman has made by itself.

=cut

sub _write_project
{
	write_file($ENV{COMPOSE_FILE}, $json->encode($project) =~ s/\$/\$\$/gr);
	return;
}

sub inspect
{
	my @containers = @_;
	my $facts      = decode_json(
		shell(
			join ' ',
			'podman container inspect',
			map { $_->{id} } @containers));

	foreach my $self (@containers)
	{
		my $fact = shift @$facts;
		my ($network) = values %{ $fact->{NetworkSettings}{Networks} };

		@$self{qw(pid status)} = @{ $fact->{State} }{qw(Pid ExitCode)};
		$self->{address}       = $network->{IPAddress};
		$self->{restarts}      = $fact->{RestartCount};
		$self->{log}           = $fact->{HostConfig}{LogConfig}{Path};
	}
	return;
}

sub start
{
	my @containers = @_;
	my (@same, @changed);

	foreach my $self (@containers)
	{
		my $description = $json->encode($self->{service});

		push @{
			$description eq ($self->{created} // '')
			? \@same
			: \@changed
		  },
		  $self;
		$self->{created} = $description;
	}
	_write_project();
	_quietly(qw(podman start), map { $_->{id} } @same) if @same;
	_quietly(qw(docker-compose up --detach --no-deps),
		map { $_->{name} } @changed)
	  if @changed;
	inspect(@containers);
	return;
}

# Podman leaves the timing of health checks to systemd, which does not run here.
sub start_by
{
	my ($script, @containers) = @_;
	my $output = '';

	$_->_keep_log foreach grep { $_->{log} } @containers;
	$_->{created} = $json->encode($_->{service}) foreach @containers;
	_write_project();
	my $run =
	  IPC::Run::start([ 'bash', '-ec', $script ], \undef, '>&', \$output);
	PgLeaderDebian::wait_for(
		'Compose',
		sub {
			$_->is_healthy foreach @containers;
			sleep 1;
			$run->pump_nb;
			return !$run->pumpable;
		});
	$run->finish or die "failed: $script\n$output";
	inspect(@containers);
	return $output;
}

=item PgLeaderImage::stop($how, @containers)

C<stop> stops them as their description says, C<kill> kills them all at once, and C<wait> waits for
their end.  Returns whether all have ended with status 0.  The last two are not for containers that
Podman would restart.

=item PgLeaderImage::remove(@containers)

Removes stopped containers, with their volumes.

=cut

sub stop
{
	my ($how, @containers) = @_;

	_quietly(qw(podman stop), map { $_->{id} } @containers) if $how eq 'stop';
	kill 'KILL', grep { $_ } map { $_->{pid} } @containers if $how eq 'kill';
	_quietly(qw(podman wait), map { $_->{id} } @containers);
	inspect(@containers);
	$_->_keep_log foreach @containers;
	return !grep { $_->{status} } @containers;
}

sub remove
{
	my @containers = @_;

	_quietly(qw(podman rm --force --volumes), map { $_->{id} } @containers);
	_quietly(qw(podman volume rm --force),
		map { "mnt_$_->{name}" } @containers);
	foreach my $self (@containers)
	{
		remove_tree($self->{volume});
		delete $self->{created};
	}
	return;
}

=item $container->is_healthy

Runs its health check.

=item $container->execute($script)

Runs it by C<podman exec>.  Returns the output, with "failed" before it if that is so.

=item $container->said

Its log since the last start.

=back

=cut

sub is_healthy
{
	my ($self) = @_;
	return IPC::Run::run([ qw(podman healthcheck run), $self->{id} ],
		\undef, '>&', '/dev/null');
}

sub execute
{
	my ($self, $script) = @_;
	my $output  = '';
	my $is_done = IPC::Run::run(
		[ qw(timeout 300 podman exec), $self->{id}, 'bash', '-ec', $script ],
		\undef, '>&', \$output);

	chomp $output;
	return $is_done ? $output : "failed: $output";
}

# Each line of the file has a time, a stream, and P if the next line continues it.
sub said
{
	my ($self) = @_;

	return $self->{said} // '' unless $self->{log};
	open my $file, '<', $self->{log} or return '';
	return join '',
	  map { /^\S+ \S+ (?:P (.*)|F (.*\n))/ ? $1 // $2 : () } <$file>;
}

# Moves what the container has said to the logs that are kept.
sub _keep_log
{
	my ($self) = @_;

	$self->{said} = $self->said;
	open my $file, '>>', "$logs/$self->{name}.log" or die "$logs: $!\n";
	print $file "--- start\n$self->{said}";
	close $file;
	truncate delete $self->{log}, 0;
	return;
}

END
{
	$_->_keep_log foreach grep { $_->{log} } @all;
}

1;
