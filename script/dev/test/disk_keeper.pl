#!/usr/bin/perl
# disk_keeper.pl COMMAND [ARGUMENT...]: does what takes root for t/lib/PgLeader/Power.pm.
#
# with_disks.sh starts it.  It runs the command, and ends with its status.  Meanwhile it
# serves the first client of the socket "keeper" in the folder PG_LEADER_DISKS.  Each
# request is a line, and so is the answer: "ok", or what has failed.
#
#	make NAME TYPE	mounts a new ext4, xfs or btrfs at NAME in that folder, for the client
#	cut NAME		drops what was not written to it yet, and mounts it again
#
# A disk is a loop device on an image in memory.  It detaches itself when it is unmounted.

use strict;
use warnings;

use IO::Select;
use IO::Socket::UNIX;
use POSIX       qw(WNOHANG);
use Socket      qw(SOL_SOCKET SO_PEERCRED);
use Time::HiRes qw(sleep);

use constant {
	DISK_SIZE => 2**30,

	# Seconds for the last users of a disk to go away.
	PATIENCE => 60,

	# EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH; the others have the same.
	SHUTDOWN          => 0x8004587D,
	WITHOUT_LOG_FLUSH => 2
};

# The options with which each loses the most.
my %types = (
	ext4  => 'noauto_da_alloc,commit=300',
	xfs   => 'rw',
	btrfs => 'commit=300');

my $folder = $ENV{PG_LEADER_DISKS};
my %type_of;

sub run
{
	my $output = `@_ 2>&1`;

	die "@_: $output\n" if $? != 0;
	return $output =~ s/\n$//r;
}

sub retry
{
	my ($step) = @_;
	my $end = time + PATIENCE;

	until (eval { $step->(); 1 })
	{
		die $@ if time > $end;
		sleep 0.02;
	}
	return;
}

sub mount
{
	my ($name) = @_;
	my $type = $type_of{$name};

	run("mount -t $type -o loop,nosuid,nodev,$types{$type} images/$name $name"
	);
	return;
}

# While the old device exists, a mount would find the file system that was shut down.
sub unmount
{
	my ($name) = @_;

	retry(sub { run("umount $name") });
	retry(sub { die "$name is in use\n" if run("losetup -j images/$name") });
	return;
}

sub cut
{
	my ($name) = @_;
	my $device = run("findmnt -n -o SOURCE --mountpoint $name");

	# On any other file system, this would stop the machine.
	die "$name is no disk of this run\n"
	  unless $type_of{$name}
	  && $device eq run("losetup -n -O NAME -j images/$name");
	open my $top, '<', $name or die "could not open $name: $!\n";
	my $is_down =
	  ioctl($top, SHUTDOWN, my $flags = pack 'I', WITHOUT_LOG_FLUSH);
	my $error = "$!";
	close $top;
	unmount($name);
	die "could not shut down $type_of{$name}: $error\n" unless $is_down;
	mount($name);
	return;
}

# The cut tries whether this kernel can shut down that type.
sub make
{
	my ($name, $type, $user, $group) = @_;

	die "$name exists\n" if $type_of{$name};
	local $type_of{$name} = $type;
	unlink "images/$name";
	run('truncate -s', DISK_SIZE, "images/$name");
	run("mkfs.$type -q images/$name");
	mkdir $name;
	mount($name);
	run("chown $user:$group $name && chmod 700 $name && sync -f $name");
	cut($name);
	return;
}

sub answer
{
	my ($client, $request) = @_;
	my (undef,   @owner)   = unpack 'iII',
	  getsockopt($client, SOL_SOCKET, SO_PEERCRED);

	if (my ($name, $type) = $request =~ /^make (\w+\d) (ext4|xfs|btrfs)$/a)
	{
		make($name, $type, @owner);
		$type_of{$name} = $type;
		return;
	}
	return cut("$1") if $request =~ /^cut (\w+\d)$/a;
	die "there is no such request\n";
}

die "disk_keeper.pl is for with_disks.sh to start\n"
  unless $$ == 1 && defined $folder && @ARGV;

# Shared, so that the namespaces of the test and its hosts see each mount come and go.
# Killed servers leave files in /dev/shm.
system(qw(mount --make-shared -t tmpfs -o mode=755 none), $folder) == 0
  or die "could not mount \"$folder\"\n";
run('mount -t tmpfs none /dev/shm') if index($folder, '/dev/shm/') != 0;
mkdir "$folder/images", 0700 or die "could not create a folder: $!\n";

my $listener = IO::Socket::UNIX->new(Local => "$folder/keeper", Listen => 1)
  or die "could not create a socket: $!\n";
chmod 0666, "$folder/keeper";

my $command = fork // die "could not fork: $!\n";
if ($command == 0)
{
	exec @ARGV or die "could not run $ARGV[0]: $!\n";
}

chdir $folder or die "could not enter \"$folder\": $!\n";
$ENV{PATH} .= ':/usr/sbin:/sbin';
$SIG{PIPE} = 'IGNORE';

my $sockets = IO::Select->new($listener);
while (1)
{
	while ((my $ended = waitpid -1, WNOHANG) > 0)
	{
		exit($? == 0 ? 0 : $? >> 8 || 1) if $ended == $command;
	}
	my ($socket) = $sockets->can_read(0.2) or do
	{
		sleep 0.2 unless $sockets->count;
		next;
	};

	if ($socket == $listener)
	{
		$sockets = IO::Select->new(scalar $listener->accept);
		unlink 'keeper';
	}
	elsif (defined(my $request = readline $socket))
	{
		print {$socket} eval { answer($socket, $request); 'ok' }
		  // $@ =~ s/\s+/ /gr, "\n";
	}
	else
	{
		$sockets->remove($socket);
	}
}
