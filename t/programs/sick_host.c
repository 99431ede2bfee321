/*-------------------------------------------------------------------------
 *
 * sick_host.c
 *		Faults of a server's host, for tests.
 *
 * Servers load this by LD_PRELOAD.  A fault lasts while a file of its name lies
 * beside the data directory:
 *
 *	disk_hangs		fdatasync() does not return, and the kernel does not tell what others write to that disk
 *	wal_hangs		likewise, but only for segments of WAL
 *	place_hangs		likewise, but only for paths that contain the file's text; a file without a name is "#INODE"
 *	others_write	with these three, the kernel does tell
 *	place_fails		fdatasync() fails for such paths
 *	disk_is_full	no file system reports free space
 *	history_hangs	the file with the changes of primary is not renamed into place
 *	child_stops		a worker's child whose title the file has is suspended when it sends something
 *	child_hangs		likewise, but the child waits as for a device, so that no signal ends it
 *	disk_is_slow	each fdatasync() of a file in pg_wal takes 0.4 s
 *	syncs_are_slow	each fsync() and fdatasync() takes as many milliseconds as the file says
 *	log_is_slow		each line of the log about a resignation takes 0.1 s
 *	fork_fails		the postmaster cannot start processes
 *	port_closes		its next TCP connection closes the listening socket permanently
 *	recovery_waits	the startup process does not get to read WAL
 *	copy_waits		a base backup stops within a file of template0
 *	wal_is_unsynced	segments of WAL are synced only when pg_control is
 *
 * A host that can lose its power has a link "fuse" there.  Each fdatasync() then takes up
 * to 10 ms more, in which nobody may rely on it yet.  While the link leads to a file with
 * the line "COUNT PATTERN", calls that match the pattern are counted down.  The last one
 * replaces the pattern, and from then on all calls hang.  A call is described as
 *
 *	postmaster|backend|PROGRAM sync|rename|remove PATH
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* Every process of a server works in its data directory. */
#define HAS(fault)	(access("../" fault, F_OK) == 0)

#define FUSE		"../fuse"
#define PATH_SIZE	4096

/* The process that has loaded the program, and its name before any title replaces it. */
static pid_t first_pid;
static char program[32];

__attribute__((constructor))
static void
note_program(void)
{
	first_pid = getpid();
	snprintf(program, sizeof(program), "%s", program_invocation_short_name);
}

static void
find_path(int fd, char *path)
{
	char		link[64];
	ssize_t		length;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	length = readlink(link, path, PATH_SIZE - 1);
	path[length < 0 ? 0 : length] = '\0';
}

static int
has_in_path(int fd, const char *part)
{
	char		path[PATH_SIZE];

	find_path(fd, path);
	return strstr(path, part) != NULL;
}

/* Returns whether the descriptor's path contains the text in the file of that fault. */
static int
is_in_place(int fd, const char *fault_path)
{
	char		place[256] = "";
	int			fault = open(fault_path, O_RDONLY | O_CLOEXEC);
	int			is_there = fault >= 0 && read(fault, place, sizeof(place) - 1) > 0 && has_in_path(fd, place);

	if (fault >= 0)
		close(fault);
	return is_there;
}

/* Counts the call if it matches.  Returns whether the fuse has tripped. */
static int
count_call(int fuse, const char *call)
{
	char		line[2 * PATH_SIZE] = "";
	char		pattern[PATH_SIZE];
	int			count;

	if (flock(fuse, LOCK_EX) != 0 || read(fuse, line, sizeof(line) - 1) < 0 ||
		sscanf(line, "%d %4095[^\n]", &count, pattern) != 2)
		return 0;
	if (count > 0 && fnmatch(pattern, call, 0) == 0 && lseek(fuse, 0, SEEK_SET) == 0)
	{
		count--;
		dprintf(fuse, "%d %s\n", count, count > 0 ? pattern : call);
	}
	return count == 0;
}

/* The file is that descriptor's, if it has no name. */
static void
pass_fuse(const char *verb, int fd, const char *name)
{
	int			saved_errno = errno;
	int			fuse = open(FUSE, O_RDWR | O_CLOEXEC);

	if (fuse >= 0)
	{
		char		path[PATH_SIZE] = ".";
		char		call[2 * PATH_SIZE];
		sigset_t	all;
		sigset_t	usual;
		int			has_tripped;

		if (fd != AT_FDCWD)
			find_path(fd, path);
		snprintf(call, sizeof(call), "%s %s %s%s%s",
				 strcmp(program, "postgres") != 0 ? program :
				 getpid() == first_pid ? "postmaster" : "backend",
				 verb, path, name ? "/" : "", name ? name : "");

		sigfillset(&all);
		sigprocmask(SIG_SETMASK, &all, &usual);
		has_tripped = count_call(fuse, call);
		close(fuse);
		while (has_tripped && access(FUSE, F_OK) == 0)
			usleep(10000);
		sigprocmask(SIG_SETMASK, &usual, NULL);
	}
	errno = saved_errno;
}

/* Sleeps as long as the fault "syncs_are_slow" says.  As in the kernel, signals wait. */
static void
delay_sync(void)
{
	int			saved_errno = errno;
	int			fault = open("../syncs_are_slow", O_RDONLY | O_CLOEXEC);

	if (fault >= 0)
	{
		char		text[16] = "";
		long		delay_ms = read(fault, text, sizeof(text) - 1) > 0 ? atol(text) : 0;
		const struct timespec delay = {delay_ms / 1000, delay_ms % 1000 * 1000000};
		sigset_t	all;
		sigset_t	usual;

		close(fault);
		sigfillset(&all);
		sigprocmask(SIG_SETMASK, &all, &usual);
		nanosleep(&delay, NULL);
		sigprocmask(SIG_SETMASK, &usual, NULL);
	}
	errno = saved_errno;
}

ssize_t
write(int fd, const void *bytes, size_t count)
{
	if (fd == STDERR_FILENO && memmem(bytes, count, " resigns ", strlen(" resigns ")) && HAS("log_is_slow"))
		usleep(100000);
	return syscall(SYS_write, fd, bytes, count);
}

/*
 * Returns whether this process is a worker's child, and the file of that fault has its title.  The kernel keeps only
 * the first five letters of a title.  Shorter titles are passed over, as they could be part of another.
 */
static int
is_named_in(const char *path)
{
	static const char prefix[] = "pg_leader ";
	char		name[16] = "";
	char		titles[256] = "";
	int			saved_errno = errno;
	int			is_named = 0;
	int			fault;

	if (prctl(PR_GET_NAME, name) == 0 && strncmp(name, prefix, strlen(prefix)) == 0 &&
		strlen(name) == sizeof(name) - 1 &&
		(fault = open(path, O_RDONLY | O_CLOEXEC)) >= 0)
	{
		is_named = read(fault, titles, sizeof(titles) - 1) > 0 && strstr(titles, name + strlen(prefix)) != NULL;
		close(fault);
	}
	errno = saved_errno;
	return is_named;
}

ssize_t
send(int fd, const void *bytes, size_t count, int flags)
{
	if (is_named_in("../child_stops"))
		raise(SIGSTOP);
	if (is_named_in("../child_hangs"))
	{
		sigset_t	all;
		sigset_t	usual;

		sigfillset(&all);
		sigprocmask(SIG_SETMASK, &all, &usual);
		while (HAS("child_hangs"))
			usleep(50000);
		sigprocmask(SIG_SETMASK, &usual, NULL);
	}
	return sendto(fd, bytes, count, flags, NULL, 0);
}

int
rename(const char *from, const char *to)
{
	return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int
renameat(int from_fd, const char *from, int to_fd, const char *to)
{
	while (strstr(to, "pg_leader_primaries") != NULL && HAS("history_hangs"))
		usleep(10000);
	pass_fuse("rename", to_fd, to);
	return (int) syscall(SYS_renameat2, from_fd, from, to_fd, to, 0);
}

int
unlink(const char *path)
{
	pass_fuse("remove", AT_FDCWD, path);
	return unlinkat(AT_FDCWD, path, 0);
}

int
rmdir(const char *path)
{
	pass_fuse("remove", AT_FDCWD, path);
	return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int
fsync(int fd)
{
	pass_fuse("sync", fd, NULL);
	delay_sync();

	/*
	 * Without its checkpoint, a server would not start and show what it has
	 * lost.
	 */
	if (HAS("wal_is_unsynced") && has_in_path(fd, "/pg_control"))
	{
		int			wal = open("pg_wal", O_RDONLY | O_CLOEXEC);

		syncfs(wal);
		close(wal);
	}
	return (int) syscall(SYS_fsync, fd);
}

int
fdatasync(int fd)
{
	sigset_t	all;
	sigset_t	usual;
	struct stat link;
	struct timespec now;

	pass_fuse("sync", fd, NULL);
	delay_sync();

	/* As in the kernel's uninterruptible sleep, signals wait. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &usual);
	while (HAS("disk_hangs") || (HAS("wal_hangs") && has_in_path(fd, "/pg_wal/0")) || is_in_place(fd, "../place_hangs"))
		usleep(10000);
	if (HAS("disk_is_slow") && has_in_path(fd, "/pg_wal/"))
		usleep(400000);
	if (lstat(FUSE, &link) == 0 && clock_gettime(CLOCK_MONOTONIC, &now) == 0)
		usleep(now.tv_nsec / 100 % 10000);
	sigprocmask(SIG_SETMASK, &usual, NULL);
	if (HAS("wal_is_unsynced") && has_in_path(fd, "/pg_wal/0"))
		return 0;
	if (is_in_place(fd, "../place_fails"))
	{
		errno = EIO;
		return -1;
	}
	return (int) syscall(SYS_fdatasync, fd);
}

int
statvfs(const char *path, struct statvfs *volume)
{
	int			(*real) (const char *, struct statvfs *);
	int			result;

	*(void **) &real = dlsym(RTLD_NEXT, "statvfs");
	result = real(path, volume);
	if (result == 0 && HAS("disk_is_full"))
		volume->f_bavail = volume->f_bfree = 0;
	return result;
}

pid_t
fork(void)
{
	pid_t		(*real) (void);

	if (HAS("fork_fails"))
	{
		errno = EAGAIN;
		return -1;
	}
	*(void **) &real = dlsym(RTLD_NEXT, "fork");
	return real();
}

int
accept(int fd, __SOCKADDR_ARG address, socklen_t *length)
{
	int			connection = accept4(fd, address, length, 0);
	int			family = AF_UNIX;
	socklen_t	size = sizeof(family);
	int			silent[2];

	if (HAS("port_closes") && getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size) == 0 &&
		family != AF_UNIX && pipe(silent) == 0)
		dup2(silent[0], fd);
	return connection;
}

ssize_t
pread(int fd, void *buffer, size_t size, off_t offset)
{
	while ((HAS("recovery_waits") && has_in_path(fd, "/pg_wal/0")) ||
		   (HAS("copy_waits") && offset > 0 && has_in_path(fd, "/base/4/")))
		usleep(10000);
	if ((HAS("disk_hangs") || HAS("wal_hangs") || HAS("place_hangs")) && !HAS("others_write") &&
		has_in_path(fd, "/sys/devices/"))
		return 0;
	return syscall(SYS_pread64, fd, buffer, size, offset);
}
