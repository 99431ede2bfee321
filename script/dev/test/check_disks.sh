#!/bin/bash
# check_disks.sh: checks that with_disks.sh leaves no loop device behind, however it is ended, and also while a
# process waits for a volume that hangs or is frozen.  Needs root.
set -euo pipefail
. "$(dirname "$0")/../environment.sh"

script/dev/install_packages.sh calm

# The names tell the devices of this run from all others.
disk=disk$$ volume=volume$$

# shellcheck disable=SC2016 # for Perl
client='
	my ($disk, $volume, $fault) = @ARGV;
	PgLeader::DiskKeeper::demand($_)
	  for "make $disk ext4", "serve store1", "attach $volume store1", "$fault $volume";
	system "dd if=/dev/zero of=$ENV{PG_LEADER_DISKS}/$volume/file count=100 conv=fsync status=none &";
	STDOUT->printflush("ready\n");
	sleep;'

# "losetup" would wait for a volume that hangs.
count_devices()
{
	{ grep -shE "/($disk|$volume)( |\$)" /sys/block/loop*/loop/backing_file || true; } | wc -l
}

# try FAULT SIGNAL RECIPIENT: the recipient is the "script" or its process "group".
try()
{
	local fault=$1 signal=$2 recipient=$3 output pid line tenths

	exec {output}< <(exec setsid env --default-signal=INT script/dev/test/with_disks.sh \
		perl -It/lib -MPgLeader::DiskKeeper -e "$client" "$disk" "$volume" "$fault")
	pid=$!
	read -r -u "$output" line || true
	[ "$line" = ready ] || die "could not make the disks"
	if [ "$(count_devices)" -ne 2 ]; then
		kill "$pid"
		die "could not find the loop devices of the disks"
	fi

	[ "$recipient" = script ] || pid=-$pid
	kill -"$signal" -- "$pid"
	for ((tenths = 0; $(count_devices) > 0; tenths++)); do
		[ "$tenths" -lt 600 ] || die "a loop device is left after $fault, and SIG$signal to the $recipient"
		sleep 0.1
	done
	exec {output}<&-
	echo "ok - no loop device is left after $fault, and SIG$signal to the $recipient"
}

for fault in release hang freeze; do
	try "$fault" TERM script
	try "$fault" KILL script
	try "$fault" INT group
	try "$fault" KILL group
done
