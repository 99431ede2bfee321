/*-------------------------------------------------------------------------
 *
 * faulty_socket.c
 *		Sockets that fail, for t/110_workers.pl.
 *
 * The test compiles this into a library of its own, which servers load by
 * LD_PRELOAD.  The environment variable FAULTY_SOCKET names files:
 *
 *	NAME.bind	while it is there, bind() does not return in the receiver
 *	NAME.send	holds a process id and an errno: with that, sendto() fails in
 *				that process
 *
 *-------------------------------------------------------------------------
 */
#define _GNU_SOURCE

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A file's content; empty if there is none.  Signal handlers call this. */
static void
read_file(const char *path, char *content, size_t size)
{
	int			fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t		length = 0;

	if (fd >= 0)
	{
		length = read(fd, content, size - 1);
		close(fd);
	}
	content[length > 0 ? length : 0] = '\0';
}

/* "which" is "bind" or "send"; returns NAME.which. */
static const char *
flag(const char *which)
{
	static char path[4096];
	const char *name = getenv("FAULTY_SOCKET");

	snprintf(path, sizeof(path), "%s.%s", name != NULL ? name : "", which);
	return path;
}

int
bind(int fd, const struct sockaddr *address, socklen_t length)
{
	char		title[256];

	read_file("/proc/self/cmdline", title, sizeof(title));
	while (strstr(title, "receiver") != NULL && access(flag("bind"), F_OK) == 0)
		usleep(10000);
	return (int) syscall(SYS_bind, fd, address, length);
}

ssize_t
sendto(int fd, const void *data, size_t size, int flags,
	   const struct sockaddr *address, socklen_t length)
{
	char		content[64];
	char	   *end;

	read_file(flag("send"), content, sizeof(content));
	if (strtol(content, &end, 10) == getpid())
	{
		errno = (int) strtol(end, NULL, 10);
		return -1;
	}
	return syscall(SYS_sendto, fd, data, size, flags, address, length);
}
