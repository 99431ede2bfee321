/*-------------------------------------------------------------------------
 *
 * flooder.c
 *		Sends datagrams to a port of this machine at a steady rate.
 *
 *		flooder PORT RATE SIZE
 *
 * Standard input has datagrams of SIZE bytes each, which it sends to 127.0.0.1
 * one after the other, and again from the first, RATE of them a second, until
 * SIGTERM.  Then it says how many these were.
 *
 *-------------------------------------------------------------------------
 */
#define _GNU_SOURCE

#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* Datagrams that one system call sends at most. */
#define BATCH		64

/* Datagrams that it can hold. */
#define ROOM		4096

/* What it catches up with at most after it stood still: a flood, no burst. */
#define LONGEST_GAP	0.01

static volatile sig_atomic_t is_over = 0;

static void
handle_sigterm(int signal_number)
{
	(void) signal_number;
	is_over = 1;
}

static double
now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (double) time.tv_sec + (double) time.tv_nsec / 1e9;
}

/* Sends so many from that one on; returns how many the kernel took. */
static int
send_some(int fd, struct iovec *datagrams, int count, long first, int wanted)
{
	struct mmsghdr messages[BATCH];
	int			sent;

	memset(messages, 0, sizeof(messages));
	for (int i = 0; i < wanted; i++)
	{
		messages[i].msg_hdr.msg_iov = &datagrams[(first + i) % count];
		messages[i].msg_hdr.msg_iovlen = 1;
	}
	sent = sendmmsg(fd, messages, (unsigned int) wanted, 0);
	return sent < 0 ? 0 : sent;
}

int
main(int argc, char **argv)
{
	static struct iovec datagrams[ROOM];
	const struct timespec pause = {0, 500000};
	struct sockaddr_in address = {.sin_family = AF_INET};
	int			fd = socket(AF_INET, SOCK_DGRAM, 0);
	int			count = 0;
	long		sent = 0;
	double		owed = 0;
	double		last;
	double		rate;
	size_t		size;
	char	   *bytes;

	if (argc != 4)
	{
		fprintf(stderr, "usage: flooder PORT RATE SIZE\n");
		return 2;
	}
	rate = atof(argv[2]);
	size = (size_t) atol(argv[3]);
	bytes = malloc(ROOM * size);
	if (bytes == NULL)
		return 1;
	while (count < ROOM && fread(bytes + (size_t) count * size, size, 1, stdin) == 1)
	{
		datagrams[count].iov_base = bytes + (size_t) count * size;
		datagrams[count++].iov_len = size;
	}

	address.sin_port = htons((unsigned short) atoi(argv[1]));
	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (count == 0 || fd < 0 ||
		connect(fd, (struct sockaddr *) &address, sizeof(address)) != 0)
	{
		fprintf(stderr, "flooder: nothing to send, or nowhere to send it\n");
		return 1;
	}
	signal(SIGTERM, handle_sigterm);
	prctl(PR_SET_PDEATHSIG, SIGTERM);	/* or it would outlive a test */

	last = now();
	while (is_over == 0)
	{
		double		present = now();
		double		gap = present - last;

		last = present;
		owed += rate * (gap < LONGEST_GAP ? gap : LONGEST_GAP);
		while (owed >= 1)
		{
			int			wanted = owed < BATCH ? (int) owed : BATCH;

			sent += send_some(fd, datagrams, count, sent, wanted);
			owed -= wanted;
		}
		nanosleep(&pause, NULL);
	}
	printf("%ld\n", sent);
	return 0;
}
