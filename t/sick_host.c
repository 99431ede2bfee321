/*-------------------------------------------------------------------------
 *
 * sick_host.c
 *		Faults of a server's host, for tests.
 *
 * Servers load this by LD_PRELOAD.  A fault lasts while a file of its name lies
 * beside the data directory:
 *
 *	disk_hangs		fdatasync() does not return
 *	wal_hangs		likewise, but only for segments of WAL
 *	disk_is_slow	each fdatasync() of a file in pg_wal takes 0.4 s
 *	fork_fails		the postmaster cannot start processes
 *	port_closes		its next TCP connection closes the listening socket for good
 *	recovery_waits	the startup process does not get to read WAL
 *	copy_waits		a base backup does not get to send files
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Every process of a server works in its data directory. */
#define HAS(fault)	(access("../" fault, F_OK) == 0)

static int
has_in_path(int fd, const char *part)
{
	char		link[64];
	char		path[4096];
	ssize_t		length;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	length = readlink(link, path, sizeof(path) - 1);
	if (length < 0)
		return 0;
	path[length] = '\0';
	return strstr(path, part) != NULL;
}

int
fdatasync(int fd)
{
	sigset_t	all;
	sigset_t	usual;

	/* As in the kernel's uninterruptible sleep, signals wait. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &usual);
	while (HAS("disk_hangs") || (HAS("wal_hangs") && has_in_path(fd, "/pg_wal/0")))
		usleep(10000);
	if (HAS("disk_is_slow") && has_in_path(fd, "/pg_wal/"))
		usleep(400000);
	sigprocmask(SIG_SETMASK, &usual, NULL);
	return (int) syscall(SYS_fdatasync, fd);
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
		   (HAS("copy_waits") && has_in_path(fd, "/PG_VERSION")))
		usleep(10000);
	return syscall(SYS_pread64, fd, buffer, size, offset);
}
