/*-------------------------------------------------------------------------
 *
 * detour.c
 *		Leads a process's traffic past impostor.c, for t/659_impostors.pl.
 *
 * Servers and commands load this library by LD_PRELOAD.  Each TCP connection
 * to 127.0.0.1 then goes to the port in the environment variable DETOUR_PORT.
 * It begins with a line that has the port that was meant and the title of the
 * process, and the answer is one byte: 'y' if something listens there.
 *
 * Each datagram that is sent is also appended to the file DETOUR_DATAGRAMS.
 *
 *-------------------------------------------------------------------------
 */

/* With _GNU_SOURCE, the C library would declare the addresses as unions. */
#undef _GNU_SOURCE
#define _DEFAULT_SOURCE

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool
is_loopback(const struct sockaddr *address)
{
	return address != nullptr && address->sa_family == AF_INET &&
		((const struct sockaddr_in *) address)->sin_addr.s_addr == htonl(INADDR_LOOPBACK);
}

static bool
is_stream(int fd)
{
	int			type = 0;
	socklen_t	size = sizeof(type);

	return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_STREAM;
}

/* The socket may or may not block. */
static void
await(int fd, short event)
{
	struct pollfd wanted = {.fd = fd,.events = event};

	while (poll(&wanted, 1, -1) < 0 && errno == EINTR)
		;
}

/* Sends the first line, and returns whether something listens at that port. */
static bool
introduce(int fd, int port)
{
	char		title[2000] = "";
	char		line[sizeof(title) + 16];
	int			file = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
	ssize_t		length = read(file, title, sizeof(title) - 1);
	char		answer;

	close(file);
	for (ssize_t i = 0; i < length; i++)
	{
		if (title[i] == '\0' || title[i] == '\n')
			title[i] = ' ';
	}
	length = snprintf(line, sizeof(line), "%d %s\n", port, title);
	await(fd, POLLOUT);
	if (send(fd, line, length, MSG_NOSIGNAL) != length)
		return false;
	await(fd, POLLIN);
	return read(fd, &answer, 1) == 1 && answer == 'y';
}

int
connect(int fd, const struct sockaddr *target, socklen_t length)
{
	const char *port = getenv("DETOUR_PORT");
	const struct sockaddr_in *meant = (const struct sockaddr_in *) target;
	struct sockaddr_in relay;

	if (port == nullptr || !is_loopback(target) || !is_stream(fd))
		return (int) syscall(SYS_connect, fd, target, length);
	relay = *meant;
	relay.sin_port = htons(atoi(port));
	if (syscall(SYS_connect, fd, &relay, sizeof(relay)) != 0 && errno != EINPROGRESS && errno != EINTR)
		return -1;
	if (introduce(fd, ntohs(meant->sin_port)))
		return 0;
	errno = ECONNREFUSED;
	return -1;
}

ssize_t
sendto(int fd, const void *bytes, size_t size, int flags, const struct sockaddr *target, socklen_t length)
{
	const char *path = getenv("DETOUR_DATAGRAMS");

	if (path != nullptr && is_loopback(target))
	{
		int			file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

		(void) !write(file, bytes, size);
		close(file);
	}
	return syscall(SYS_sendto, fd, bytes, size, flags, target, length);
}
