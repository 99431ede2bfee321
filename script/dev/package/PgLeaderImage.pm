
=head1 NAME

PgLeaderImage - containers of the built image, without an engine

=head1 DESCRIPTION

A container has namespaces of its own, a read-only root, no capabilities, and a new
address at each start, which dnsmasq serves while it runs.  The caller is as for
PgLeaderDebian.

=cut

package PgLeaderImage;

use strict;
use warnings;

use IPC::Run;
use JSON::PP;
use PgLeaderDebian;

my ($work, $logs, $image, $dnsmasq);
my $starts = 0;

=over

=item PgLeaderImage::shell($script)

Returns its output; dies if it fails.

=cut

sub shell
{
	my ($script) = @_;

	IPC::Run::run([ 'bash', '-ec', $script ], \undef, \my $output)
	  or die "failed: $script\n";
	return $output;
}

=item PgLeaderImage::prepare($work, $logs)

=cut

sub prepare
{
	($work, $logs) = @_;

	PgLeaderDebian::prepare();
	$image = decode_json(shell("cat '$work/image.json'"))->{OCIv1}{config};
	shell(<<"END");
rm -rf '$logs'; mkdir -p '$logs' /mnt/{names,volumes,root}
echo nameserver 10.9.0.1 >/mnt/resolv.conf
mount --bind /mnt/resolv.conf /etc/resolv.conf
END
	$dnsmasq = shell(
		'dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts=/mnt/names'
		  . ' --pid-file=/mnt/dnsmasq; cat /mnt/dnsmasq') + 0;
	return;
}

=item PgLeaderImage->new(%description)

It has C<name>, C<dns_name>, C<environment> (a list), perhaps C<command> and C<fs_group>, and
C<mounts>: for each path C<volume>, C<tmpfs>, or a file or directory to show there.

=item $container->start

=cut

sub new
{
	my ($class, %description) = @_;
	return bless {
		%description,
		volume => "/mnt/volumes/$description{name}",
		log    => "$logs/$description{name}.log"
	}, $class;
}

sub _as_user
{
	my ($self) = @_;
	my ($user, $group) = split /:/, $image->{User};

	return (
		'setpriv',
		"--reuid=$user",
		"--regid=$group",
		qw(--clear-groups --no-new-privs --bounding-set=-all env -i),
		@{ $image->{Env} },
		@{ $self->{environment} });
}

# An engine fills a new volume from the image.  Kubernetes leaves it to root and a group.
sub _mount
{
	my ($self,   $path)   = @_;
	my ($source, $volume) = ($self->{mounts}{$path}, $self->{volume});

	return "mkdir -p .$path; mount -t tmpfs none .$path"
	  if $source eq 'tmpfs';
	return
	  "mkdir -p .\$(dirname $path); cp -rT $source .$path; chmod -R a+rX .$path"
	  if $source ne 'volume';
	return (
		$self->{fs_group}
		? "mkdir -p $volume/lost+found; chgrp -hR $self->{fs_group} $volume; chmod -R g+rwX $volume; find $volume -type d -exec chmod g+s {} +"
		: "[ -d $volume ] || cp -a .$path $volume"
	) . "; mount --bind $volume .$path";
}

sub start
{
	my ($self)  = @_;
	my $link    = 'link' . ++$starts;
	my $address = $self->{address} = '10.9.0.' . (1 + $starts);
	my $mounts  = join "\n",
	  map { $self->_mount($_) } sort keys %{ $self->{mounts} };
	my $script = <<"END";
until ip link set eth0 up 2>/dev/null; do sleep 0.02; done
ip link set lo up
ip address add $address/24 dev eth0
hostname $self->{name}
mkdir -p /mnt/$link/{upper,work}
mount -t overlay -o 'lowerdir=$work/image,upperdir=/mnt/$link/upper,workdir=/mnt/$link/work' none /mnt/root
cd /mnt/root
mount -t proc none proc
mount -t tmpfs -o mode=755 none dev
for name in null urandom; do touch dev/\$name; mount --bind /dev/\$name dev/\$name; done
mkdir -m 1777 dev/shm
ln -s /proc/self/fd dev/fd
cp /mnt/resolv.conf etc/
printf '127.0.0.1 localhost\\n$address $self->{dns_name} $self->{name}\\n' >etc/hosts
$mounts
mount -o remount,bind,ro /mnt/root
exec chroot . "\$@"
END

	shell("echo '--- start at $address' >>'$self->{log}'");
	$self->{run} = IPC::Run::start(
		[
			qw(unshare --net --mount --uts --ipc --pid --fork bash -ec),
			$script,
			'start',
			$self->_as_user,
			@{ $self->{command} // $image->{Entrypoint} }
		],
		'<',
		'/dev/null',
		'>>',
		$self->{log},
		'2>&1');
	$self->{pid} = PgLeaderDebian::wait_for("$self->{name} to start",
		sub { `pgrep -P $self->{run}{KIDS}[0]{PID}` }) + 0;
	shell(<<"END");
ip link add $link type veth peer name eth0 netns $self->{pid}
ip link set $link master bridge0 up
echo $address $self->{dns_name} >/mnt/names/$self->{name}
kill -HUP $dnsmasq
END
	return;
}

=item PgLeaderImage::stop($signal, @containers)

Without a signal, the image's is used.  Returns whether all have ended with status 0.

=cut

sub stop
{
	my ($signal, @containers) = @_;
	my $is_clean = 1;

	kill $signal // $image->{StopSignal}, map { $_->{pid} } @containers;
	foreach my $self (@containers)
	{
		PgLeaderDebian::wait_for("$self->{name} to end",
			sub { !$self->{run}->pumpable });
		$is_clean = 0 unless $self->{run}->finish;
		shell("rm /mnt/names/$self->{name}; kill -HUP $dnsmasq");
	}
	return $is_clean;
}

=item $container->execute($script)

Returns the output, with "failed" before it if that is so.

=item $container->said

Its log since the last start.

=back

=cut

sub execute
{
	my ($self, $script) = @_;
	my $output  = '';
	my $is_done = IPC::Run::run(
		[
			qw(timeout 300 nsenter -n -m -u -i -p -r -w -t),
			$self->{pid}, $self->_as_user, 'bash', '-ec', $script
		],
		\undef,
		'>&',
		\$output);

	chomp $output;
	return $is_done ? $output : "failed: $output";
}

sub said
{
	my ($self) = @_;
	return shell("cat '$self->{log}'") =~ s/.*^--- start//msr;
}

1;
