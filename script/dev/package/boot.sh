#!/bin/bash
# boot.sh ROOT COMMAND [ARGUMENT...]
#
# Boots the Debian in the directory ROOT by its systemd, in namespaces of its own
# and on an overlay, and runs a command in it as root.  What the command installs,
# writes or starts is gone afterwards.  There is no network but loopback.  Only the
# services that the command starts run, beside systemd's own.
#
# ROOT may be "/", which stays as it is.
#
#	OVER=dir		is copied over it first
#	DISK=dir		keeps what is written, for the next boot with that directory
#	SHARED=dir		appears as /srv/shared, like a network file system
#	LIMIT=seconds	how long the command may take (600)
#
# Exit status: the command's; 124 if it took too long.
# Needs root.
set -euo pipefail

[ $# -ge 2 ] || {
	echo "usage: boot.sh ROOT COMMAND [ARGUMENT...]" >&2
	exit 2
}
lower=$(cd "$1" && pwd)
shift

# The hierarchy in which systemd keeps its groups of processes.
mount_groups()
{
	if [ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ]; then
		mount -t cgroup2 cgroup "$1"
	else
		mount -t cgroup -o none,name=systemd cgroup "$1"
	fi
}

# First in a mount namespace, which nobody has to clean up.
if [ -z "${BOOT_FOLDER-}" ]; then
	folder=$(mktemp -d)
	trap 'rm -rf "$folder"' EXIT
	BOOT_FOLDER=$folder unshare --mount bash "$0" "$lower" "$@"
	exit
fi

# Then in a group of its own, whose subgroups are gone when all processes are.
if [ -z "${BOOT_GROUP-}" ]; then
	mkdir "$BOOT_FOLDER/groups"
	mount_groups "$BOOT_FOLDER/groups"
	group=$(mktemp -d "$BOOT_FOLDER/groups/boot.XXXXXX")
	# systemd, the first process there, ends by the signal of a power-off
	(
		echo "$BASHPID" >"$group/cgroup.procs"
		BOOT_GROUP=$group exec timeout -k 5 "${LIMIT:-600}" \
			unshare --pid --mount --uts --ipc --net --cgroup --fork --kill-child --mount-proc \
			bash "$0" "$lower" "$@"
	) || true
	while [ -d "$group" ]; do
		find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
	done
	status=$(cat "$BOOT_FOLDER/status" 2>/dev/null || true)
	exit "${status:-124}"
fi

mount --make-rprivate /
space=$BOOT_FOLDER/space
root=$space/root
mkdir "$space"
mount -t tmpfs none "$space"
disk=${DISK:-$space}
mkdir -p "$disk/upper" "$disk/work" "$root"
mount -t overlay overlay -o "lowerdir=$lower,upperdir=$disk/upper,workdir=$disk/work" "$root"
[ -z "${OVER-}" ] || cp -a "$OVER/." "$root/"
[ -z "${SHARED-}" ] || { mkdir -p "$root/srv/shared" && mount --bind "$SHARED" "$root/srv/shared"; }
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t tmpfs tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
cp -a /dev/{null,zero,full,random,urandom,tty} "$root/dev/"
groups=$root/sys/fs/cgroup
if [ "$(stat -f -c %T /sys/fs/cgroup)" != cgroup2fs ]; then
	mount -t tmpfs tmpfs "$groups"
	groups=$groups/systemd
	mkdir "$groups"
	mount --bind /dev/null "$root/proc/cgroups"		# there are no others
fi
mount_groups "$groups"
ip link set lo up

# Settings of the kernel, its modules and its clock are those of the machine.
mount --bind "$root/proc/sys" "$root/proc/sys"
mount -o remount,bind,ro "$root/proc/sys"

# The command is a service.  What it says goes through a pipe, whose end is that of
# the command; this end is outside of systemd's processes, and ends them.
mkfifo "$root/run/boot.output"
printf '#!/bin/bash\nexec >/run/boot.output 2>&1\n%s\necho $? >/run/boot.status\n' "$(printf '%q ' "$@")" \
	>"$root/run/boot.command"
cat >"$root/etc/systemd/system/boot-command.service" <<-'END_OF_TEXT'
	[Service]
	ExecStart=/bin/bash /run/boot.command
END_OF_TEXT

# Not by chroot(): processes that go to namespaces of their own would then see
# other paths than this one's.
exec 3>"$BOOT_FOLDER/status"
cd "$root"
pivot_root . mnt
cd /
hash -r
umount -l /mnt
(
	cat /run/boot.output
	cat /run/boot.status >&3
	systemctl --force --force poweroff >/dev/null 2>&1
) &
exec env -i container=other PATH=/usr/sbin:/usr/bin:/sbin:/bin \
	setpriv --bounding-set=-sys_module,-sys_time \
	/lib/systemd/systemd --system --unit=boot-command.service --log-level=warning --show-status=no \
	systemd.legacy_systemd_cgroup_controller=yes >/dev/null 2>&1 3>&-
