#!/usr/bin/perl
# disk_keeper.pl PIPE COMMAND [ARGUMENT...]: does what takes root for t/lib/PgLeader/DiskKeeper.pm.
#
# with_disks.sh starts it.  It runs the command, and ends with its status.  Meanwhile it
# serves the first client of the socket "keeper" in the folder PG_LEADER_DISKS.  Each
# request is a line, and so is the answer: "ok", or what has failed.
#
#	make NAME TYPE	mounts a new ext4, xfs or btrfs at NAME in that folder, for the client
#	cut NAME		drops what was not written to it yet, and mounts it again
#
#	serve STORE		makes a store, whose volumes share its bandwidth and its queue
#	limit STORE RATE
#					it reads, and writes, at most so many kB in a second; 0 means any number
#	attach NAME STORE
#					mounts a new ext4 at NAME, for the client, as a volume of that store
#	hang NAME		the volume's device completes no request any more
#	freeze NAME		its file system is frozen, as for a snapshot
#	release NAME	ends both
#
# A disk is a loop device on an image in memory.  It detaches itself when it is unmounted.
#
# A store is an nbdkit, which serves one request at a time.  Each of its volumes is a loop device
# on a file of nbdfuse.  So the page cache, the journal and the counters are the kernel's own.
#
# PIPE leads to disk_sweeper.pl.

use strict;
use warnings;

use IO::Select;
use IO::Socket::UNIX;
use POSIX       qw(WNOHANG);
use Socket      qw(SOL_SOCKET SO_PEERCRED);
use Time::HiRes qw(sleep);

use constant {
	DISK_SIZE => 2**30,

	# Seconds for the last users of a disk to go away, or for its server to start.
	PATIENCE => 60,

	# Seconds of its bandwidth that an idle store saves up.  That has to cover a request.
	BURST => 0.05,

	# EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH; the others have the same.
	SHUTDOWN          => 0x8004587D,
	WITHOUT_LOG_FLUSH => 2
};

# The options with which each loses the most.
my %types = (
	ext4  => 'noauto_da_alloc,commit=300',
	xfs   => 'rw',
	btrfs => 'commit=300');

# A volume has up to 1 MB in its store's queue, which is 125 ms at 8 MB/s.  The default of a loop
# device is 160 MB, which suits a disk that is a hundred times faster.
my %queue = (nr_requests => 8, max_sectors_kb => 128);

my $folder = $ENV{PG_LEADER_DISKS};
my (%type_of, %stores, %volumes, $sweeper);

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

sub undo_in_the_end
{
	my ($command) = @_;

	syswrite $sweeper, "$command\n"
	  or die "could not write to the sweeper: $!\n";
	return;
}

# nbdkit watches this file, which has bits per second.
sub limit
{
	my ($store, $rate) = @_;
	my $file = "images/$store.rate";

	run('echo', $rate * 8192, ">$file.new && mv $file.new $file");
	return;
}

sub serve
{
	my ($store) = @_;
	my $images = "$folder/images/$store";

	die "disks of limited bandwidth need FUSE, but there is no /dev/fuse\n"
	  unless -c '/dev/fuse';
	mkdir $images or die "could not create $store: $!\n";
	limit($store, 0);
	run("nbdkit --unix $images.socket --filter=noparallel --filter=rate",
		"file dir=$images serialize=all-requests",
		"rate=1T rate-file=$images.rate burstiness=" . BURST);
	$stores{$store} = 1;
	return;
}

# Returns the file that stands for the volume, and the process behind it.  With a connection for
# each request of the device, all of them wait in the store, where the other volumes meet them.
sub connect_to_store
{
	my ($name, $store) = @_;
	my $file = "$folder/images/$name";

	run('truncate -s', DISK_SIZE, "images/$store/$name");
	run("touch $file");
	system
	  "nbdfuse --connections $queue{nr_requests} --pidfile $file.pid $file"
	  . " 'nbd+unix:///$name?socket=$folder/images/$store.socket' >$file.log 2>&1 &";
	retry(
		sub {
			die 'nbdfuse has not started: ' . run("cat $file.log") . "\n"
			  unless -s "$file.pid";
		});

	# A signal can make nbdfuse unmount the file, so look for the magic number of FUSE.
	undo_in_the_end(
		"while stat -f -c %t $file | grep -q 65735546; do sleep 0.1; done");
	return ($file, run("cat $file.pid"));
}

# Without direct I/O, a loop device would pass on only one request at a time.
sub set_up_queue
{
	my ($device) = @_;

	run("losetup --direct-io=on $device");
	foreach my $setting (sort keys %queue)
	{
		my $file = ($device =~ s{^/dev/}{/sys/block/}r) . "/queue/$setting";

		undo_in_the_end('echo ' . run("cat $file") . " >$file");
		run("echo $queue{$setting} >$file");
	}
	return;
}

# A store has no cache that barriers would have to flush.  Nothing is initialized in the
# background, so that the volume is idle unless the test uses it.
sub attach
{
	my ($name, $store, $user, $group) = @_;

	die "there is no store $store\n" unless $stores{$store};
	mkdir $name or die "could not create $name: $!\n";
	my ($file, $pid) = connect_to_store($name, $store);

	run('mkfs.ext4 -q -b 4096 -J size=16',
		'-E nodiscard,lazy_itable_init,lazy_journal_init',
		"images/$store/$name");
	run('mount -t ext4 -o loop,nosuid,nodev,noatime,nobarrier,noinit_itable',
		$file, $name);
	set_up_queue(run("findmnt -n -o SOURCE --mountpoint $name"));
	run("chown $user:$group $name && chmod 700 $name");
	undo_in_the_end("fsfreeze --unfreeze $folder/$name");
	$volumes{$name} = { pid => $pid };
	return;
}

sub hang
{
	my ($name) = @_;

	kill 'STOP', $volumes{$name}{pid} or die "could not stop nbdfuse: $!\n";
	return;
}

sub freeze
{
	my ($name) = @_;

	run("fsfreeze --freeze $name");
	$volumes{$name}{is_frozen} = 1;
	return;
}

sub release
{
	my ($name) = @_;

	kill 'CONT', $volumes{$name}{pid};
	run("fsfreeze --unfreeze $name") if delete $volumes{$name}{is_frozen};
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
	return cut("$1")   if $request =~ /^cut (\w+\d)$/a;
	return serve("$1") if $request =~ /^serve (\w+\d)$/a;
	return limit("$1", "$2")
	  if $request =~ /^limit (\w+\d) (\d+)$/a && $stores{$1};
	return attach("$1", "$2", @owner)
	  if $request =~ /^attach (\w+\d) (\w+\d)$/a;

	my ($verb, $name) = $request =~ /^(hang|freeze|release) (\w+\d)$/a
	  or die "there is no such request\n";

	# Any other file system may be the machine's own.
	die "$name is no volume of this run\n" unless $volumes{$name};
	return { hang => \&hang, freeze => \&freeze, release => \&release }
	  ->{$verb}->($name);
}

die "disk_keeper.pl is for with_disks.sh to start\n"
  unless $$ == 1 && defined $folder && @ARGV >= 2;

# No other process inherits the pipe, so it is closed when this one ends.
open $sweeper, '>', shift or die "could not reach the sweeper: $!\n";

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
