
=head1 NAME

PgLeaderDebian - Debian hosts that systemd boots, on one network

=head1 SYNOPSIS

  PgLeaderDebian::prepare($root, 3);
  my $host = PgLeaderDebian->new(0);
  $host->run('systemctl start postgresql');
  $host->lose_power;
  $host->boot;

=head1 DESCRIPTION

Host I<n> is called dbI<n>, and has the address C<10.9.0.1n>.  Its disk is an
overlay on the Debian in a directory (boot.sh).  The caller is root, and process 1
of its own namespaces for processes, mounts and network, so the hosts end with it.

=cut

package PgLeaderDebian;

use strict;
use warnings;

use File::Basename;
use IPC::Run;
use POSIX ();
use Test::More;
use Time::HiRes qw(time usleep);

our $patience = $ENV{PG_TEST_TIMEOUT_DEFAULT} || 180;

my $boot = dirname(__FILE__) . '/boot.sh';
my ($root, $count, @hosts);

sub _shell
{
	my ($command) = @_;
	system('sh', '-ec', $command) == 0 or die "failed: $command\n";
	return;
}

sub _read
{
	my ($path) = @_;
	open my $file, '<', $path or return '';
	local $/ = undef;
	return readline($file) // '';
}

=over

=item PgLeaderDebian::prepare($root, $count)

Makes the network, in which the caller has the address C<10.9.0.1>, and room for the
disks in F</mnt>.

=cut

sub prepare
{
	($root, $count) = @_;

	die "needs namespaces of its own: make check-deb\n" if $$ != 1;

	# Process 1 ignores a signal for which it has no handler, and so does unshare.
	$SIG{$_} = sub { POSIX::_exit(1) }
	  foreach qw(HUP INT TERM);

	_shell(<<'END');
mount -t tmpfs none /mnt
ip link set lo up
ip link add bridge0 address 02:00:00:00:00:01 type bridge
ip address add 10.9.0.1/24 dev bridge0
ip link set bridge0 up
END
	return;
}

=item PgLeaderDebian::finish()

Cuts the power of all hosts.  If the test has failed or died, it first shows the ends of
their logs.  Call it in an C<END> block.

=cut

sub finish
{
	my $status = $?;

	foreach my $host (grep { $_->{init} } @hosts)
	{
		diag(
			"== $host->{name}\n",
			(   $host->attempt(
						'journalctl --no-pager --lines=15;'
					  . ' tail -n 40 /var/log/postgresql/*.log'))[1]
		) if $status != 0 || !Test::More->builder->is_passing;
		$host->lose_power;
	}
	$? = $status;
}

=item PgLeaderDebian::wait_for($what, $condition)

Returns the first true value of the function; dies if there is none in time.

=cut

sub wait_for
{
	my ($what, $condition) = @_;
	my $end = time + $patience;
	my $value;

	until ($value = $condition->())
	{
		die "timed out waiting for $what\n" if time > $end;
		usleep(250_000);
	}
	return $value;
}

=item PgLeaderDebian->new($id)

Boots a new host.  As Debian's installer has it, its own name resolves to C<127.0.1.1>.

=cut

sub new
{
	my ($class, $id) = @_;
	my $self = bless { id => $id, name => "db$id", address => "10.9.0.1$id" },
	  $class;

	push @hosts, $self;
	$self->_install;
	return $self;
}

sub _install
{
	my ($self) = @_;
	my $id     = $self->{id};
	my $names  = join "\n", '127.0.0.1 localhost', "127.0.1.1 db$id",
	  map { "10.9.0.1$_ db$_" } grep { $_ != $id } 0 .. $count - 1;

	_shell( "mkdir -p /mnt/db$id/upper/etc; cd /mnt/db$id/upper/etc;"
		  . " echo db$id >hostname; echo '$names' >hosts;"
		  . ' : >resolv.conf; : >machine-id');
	$self->boot;
	return;
}

# The descendant that is process 1 in a namespace of its own
sub _find_init
{
	my ($ancestor) = @_;

	foreach my $path (glob '/proc/[0-9]*/status')
	{
		my ($parent, $pid, $inner) =
		  _read($path) =~ /^PPid:\s+(\d+)$ .* ^NSpid:\s+(\d+)\t?(\d*)$/msx;
		next unless $parent && $parent == $ancestor;
		my $init = $inner eq '1' ? $pid : _find_init($pid);
		return $init if $init;
	}
	return undef;
}

=item $host->boot(%options)

Boots it, and starts its enabled services.  With C<< late_network => 1 >>, it gets its
address only after that, as from a slow DHCP server.

=cut

sub boot
{
	my ($self, %options) = @_;

	local @ENV{qw(DISK LIMIT)} = ("/mnt/$self->{name}", 0);
	$self->{booter} = open $self->{console}, '-|', 'sh', '-c',
	  'exec "$0" "$1" sh -c "echo booted; exec sleep infinity" 2>&1', $boot,
	  $root
	  or die "could not run $boot: $!\n";
	my $greeting = readline($self->{console}) // "it says nothing\n";
	die "$self->{name} did not boot: $greeting" if $greeting ne "booted\n";
	$self->{init} = _find_init($self->{booter}) // die "found no systemd\n";

	$self->_connect unless $options{late_network};
	$self->run('systemctl start multi-user.target');
	$self->_connect if $options{late_network};
	return;
}

sub _connect
{
	my ($self) = @_;
	my $ip = "nsenter --net --target $self->{init} ip";

	_shell(<<"END");
ip link add $self->{name} type veth peer name eth0 address 02:00:00:00:00:1$self->{id} netns $self->{init}
ip link set $self->{name} master bridge0 up
$ip address add $self->{address}/24 dev eth0
$ip link set eth0 up
END
	return;
}

# boot.sh cleans up, and must not lose its reader before that.
sub _await_end
{
	my ($self) = @_;

	1 while defined readline $self->{console};
	close $self->{console};
	return;
}

=item $host->lose_power

Ends all its processes at once.  No other host is told that a connection has ended.

=cut

sub lose_power
{
	my ($self) = @_;

	_shell("ip link delete $self->{name}");
	kill 'KILL', delete $self->{init};
	$self->_await_end;
	return;
}

=item $host->reboot

Stops its services in order, and boots it again.

=item $host->rebuild

The same, but it boots from a new disk.

=cut

sub reboot
{
	my ($self) = @_;

	$self->_shut_down;
	$self->boot;
	return;
}

sub rebuild
{
	my ($self) = @_;

	$self->_shut_down;
	_shell("rm -r /mnt/$self->{name}");
	$self->_install;
	return;
}

sub _shut_down
{
	my ($self) = @_;

	$self->attempt('systemctl poweroff');
	wait_for("$self->{name} to shut down", sub { !-e "/proc/$self->{init}" });

	# The kernel removes it too, but in its own time.
	_shell("ip link delete $self->{name} 2>/dev/null || true");
	$self->_await_end;
	return;
}

=item $host->attempt($commands [, $input])

Runs shell commands as root, until one fails.  Returns whether none did, and their
output.

=item $host->begin($commands [, $input [, $pattern]])

Only starts them, and waits until their output matches the pattern, if there is one.  Returns a
function that waits for their end, and returns the same.

=cut

sub attempt
{
	my ($self, @arguments) = @_;
	return $self->begin(@arguments)->();
}

sub begin
{
	my ($self, $commands, $input, $pattern) = @_;
	my $output = '';

	my $run = IPC::Run::start(
		[
			qw(nsenter --all --target),
			$self->{init},
			qw(env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin),
			'HOME=' . (getpwuid 0)[7],
			qw(bash -ec),
			$commands
		],
		'<',
		\($input // ''),
		'>&',
		\$output,
		IPC::Run::timeout($patience));
	$run->pump while $pattern && $output !~ $pattern && $run->pumpable;
	return sub {
		my $is_done = $run->finish;

		chomp $output;
		return ($is_done, $output);
	};
}

=item $host->run($commands [, $input])

The same, but returns only the output, and dies if one fails.

=cut

sub run
{
	my ($self,    @arguments) = @_;
	my ($is_done, $output)    = $self->attempt(@arguments);

	die "on $self->{name}, this failed: $arguments[0]\n$output\n"
	  unless $is_done;
	return $output;
}

=item $host->sql($statements)

Runs them as the superuser, and returns the rows.

=item $host->answers($query)

Whether the server is up, and the result of the query is true.

=back

=cut

my $psql = 'runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1';

sub sql
{
	my ($self, $statements) = @_;
	return $self->run($psql, $statements);
}

sub answers
{
	my ($self, $query) = @_;
	return ($self->attempt($psql, $query))[1] eq 't';
}

1;
