/*-------------------------------------------------------------------------
 *
 * late_pause.c
 *		Lets the RESUME of pg_leaderctl overtake its PAUSE on the way to PgBouncer.
 *
 * The program loads this by LD_PRELOAD.  Its PAUSE is kept back, and it gets SIGINT at that moment.  The PAUSE is
 * delivered when PgBouncer has answered that it is not paused.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include <signal.h>
#include <string.h>
#include <sys/socket.h>

/* The message of the protocol: its type, its length and the command. */
static const char message[] = "Q\0\0\0\012PAUSE";
static int	kept_for = -1;

ssize_t
send(int fd, const void *bytes, size_t length, int flags)
{
	if (length != sizeof(message) || memcmp(bytes, message, length) != 0)
		return sendto(fd, bytes, length, flags, NULL, 0);
	kept_for = fd;
	raise(SIGINT);
	return (ssize_t) length;
}

ssize_t
recv(int fd, void *bytes, size_t size, int flags)
{
	ssize_t		length = recvfrom(fd, bytes, size, flags, NULL, NULL);

	if (kept_for >= 0 && length > 0 && memmem(bytes, (size_t) length, "not paused", strlen("not paused")))
	{
		(void) sendto(kept_for, message, sizeof(message), MSG_NOSIGNAL, NULL, 0);
		kept_for = -1;
	}
	return length;
}
