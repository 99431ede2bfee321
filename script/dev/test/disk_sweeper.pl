#!/usr/bin/perl
# disk_sweeper.pl PIPE PID: undoes what disk_keeper.pl would leave behind, even if that is killed.
#
# A frozen file system stays frozen when its users are killed, and those that wait for it
# cannot even exit.  The settings of a loop device outlast its use.  So with_disks.sh starts
# this script outside of the namespace of processes, and in a session of its own.
#
# The keeper writes shell commands to the named PIPE, one on each line.  Once it has ended,
# they are run, the last one first.
#
# PID is a process in the keeper's namespace of mounts.  The commands run there, and this
# script keeps that namespace in existence meanwhile.  Otherwise the server of a disk could be
# the last process to leave it, and would then wait for itself to unmount that disk.

use strict;
use warnings;

# Seconds for the keeper to start.
use constant PATIENCE => 60;

die "disk_sweeper.pl is for with_disks.sh to start\n" unless @ARGV == 2;
my ($path, $pid) = @ARGV;

alarm PATIENCE;
open my $pipe, '<', $path or die "could not open \"$path\": $!\n";
alarm 0;

# A keeper that has ended already has made no disk.
open my $namespace, '<', "/proc/$pid/ns/mnt" or exit;
my @commands = readline $pipe;

exit unless @commands;
open STDIN, '<&', $namespace or die "could not pass on the namespace: $!\n";
exec qw(nsenter --mount=/proc/self/fd/0 sh -c),
  join('', "exec >/dev/null 2>&1\n", reverse(@commands), 'true')
  or die "could not run nsenter: $!\n";
