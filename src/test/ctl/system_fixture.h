/*-------------------------------------------------------------------------
 *
 * system_fixture.h
 *		Stand-ins for the file system, the clock and the network of a host.
 *
 * With the fact "trace", each rename, removal and sync is printed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SYSTEM_FIXTURE_H
#define SYSTEM_FIXTURE_H

#include <sys/socket.h>

#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "common/mount_point.h"
#include "common/udp_probe.h"
#include "host_steps.h"

/* A command that waits for longer than this, by the clock of the stand-ins, would wait forever. */
#define WAIT_LIMIT_US	INT64CONST(7200000000)

/* The fact "datagrams" lists those that wait at the node's port.  Each has a size, and its first bytes. */
#define DATAGRAM(size, start)	CppAsString2(size) start
#define NODE_MESSAGE			DATAGRAM(UDP_MESSAGE_2_SIZE, UDP_MESSAGE_2_START)

static int	late_sender = -1;	/* sends to the socket of the fact "datagrams" */

/* A test may set these in order to see each such call.  If one returns false, with errno set, the call fails. */
static struct
{
	void		(*at_sync) (int fd);
	bool		(*before_rename) (const char *from, const char *to);
	bool		(*before_removal) (const char *path);
	void		(*after_pause) (void);
}			watchers;

/* Returns a path without the part that leads to the host. */
static const char *
within_host(const char *path)
{
	const char *rest = strstr(path, strrchr(host, '/'));

	rest = rest ? strchr(rest + 1, '/') : path;
	return rest ? rest + 1 : ".";
}

int
fsync(int fd)
{
	if (is_tracing)
		printf("<sync %s>", within_host(ctl_file_read_link(psprintf("/proc/self/fd/%d", fd))));
	if (watchers.at_sync)
		watchers.at_sync(fd);
	return 0;
}

int
rename(const char *from, const char *to)
{
	if (watchers.before_rename && !watchers.before_rename(from, to))
		return -1;
	if (is_tracing)
		printf("<rename %s to %s>", within_host(from), within_host(to));
	return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

static int
remove_with_flags(const char *path, int flags)
{
	if (watchers.before_removal && !watchers.before_removal(path))
		return -1;
	if (unlinkat(AT_FDCWD, path, flags) != 0)
		return -1;
	if (is_tracing)
		printf("<remove %s>", within_host(path));
	return 0;
}

int
unlink(const char *path)
{
	return remove_with_flags(path, 0);
}

int
rmdir(const char *path)
{
	return remove_with_flags(path, AT_REMOVEDIR);
}

void
pg_usleep(long microsec)
{
	if ((now_us += microsec) > WAIT_LIMIT_US)
		abort();
}

int64
ctl_clock_now_us(void)
{
	return now_us;
}

/* A pause is an event that is not printed.  Each takes a second. */
void
ctl_clock_pause(int64 pause_us)
{
	static const char message[UDP_MESSAGE_2_SIZE] = UDP_MESSAGE_2_START;

	take_steps_at("pause");
	pg_usleep(1000000);
	if (holds("a node sends"))
		(void) send(late_sender, message, sizeof(message), 0);
	if (watchers.after_pause)
		watchers.after_pause();
}

bool
mount_point_is(const char *path)
{
	struct stat found;

	for (int i = 0; i < mount_count; i++)
	{
		if (fstatat(AT_FDCWD, path, &found, 0) == 0 && found.st_ino == mounts[i])
			return true;
	}
	return false;
}

/* The host is called "h1".  Another name may lead to its loopback address. */
bool
ctl_address_is_local(const char *host)
{
	return strcmp(host, "h1") == 0 || strcmp(host, fact("loopback", "")) == 0;
}

bool
ctl_address_is_of_interface(const char *host)
{
	return strcmp(host, "h1") == 0;
}

bool
ctl_address_is_known(const char *host)
{
	return !holds(psprintf("%s is unknown", host));
}

bool
ctl_address_is_same(const char *one, const char *other)
{
	return strcmp(one, other) == 0 || holds(psprintf("%s is %s", one, other));
}

int
ctl_address_bind(const char *host, int port, bool is_udp)
{
	const char *waiting = fact("datagrams", NULL);
	int			ends[2];

	if (!waiting)
		return open("/dev/null", O_RDWR);

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), 0);
	late_sender = ends[1];
	for (char *rest = pg_strdup(waiting); rest;)
	{
		char		bytes[512] = "";
		char	   *start;
		long		size = strtol(strsep(&rest, ","), &start, 10);

		strlcpy(bytes, start, sizeof(bytes));
		assert_int_equal(write(ends[1], bytes, size), size);
	}
	return ends[0];
}

#endif							/* SYSTEM_FIXTURE_H */
