/*-------------------------------------------------------------------------
 *
 * slow_disk.c
 *		Limits the checkpointer to 125 MB a second, like a common network disk.
 *
 * For LD_PRELOAD.  The limit applies while the file that SLOW_DISK names exists.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* Writing so much takes at least so long. */
#define STEP_BYTES	2500000
#define STEP_NS		20000000L
#define NS_PER_S	1000000000L

/* By name, as the numbers differ between versions. */
static bool
is_checkpointer(void)
{
	const int  *type = dlsym(RTLD_DEFAULT, "MyBackendType");
	const char *(*describe) (int) = dlsym(RTLD_DEFAULT, "GetBackendTypeDesc");

	return type != NULL && describe != NULL && strcmp(describe(*type), "checkpointer") == 0;
}

static ssize_t
throttle(ssize_t length)
{
	static ssize_t written = 0;
	static struct timespec due;
	const char *flag;

	if (length <= 0 || (written += length) < STEP_BYTES)
		return length;
	written = 0;
	flag = getenv("SLOW_DISK");
	if (flag == NULL || !is_checkpointer() || access(flag, F_OK) != 0)
		return length;
	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
	clock_gettime(CLOCK_MONOTONIC, &due);
	due.tv_nsec += STEP_NS;
	due.tv_sec += due.tv_nsec / NS_PER_S;
	due.tv_nsec %= NS_PER_S;
	return length;
}

ssize_t
pwrite(int fd, const void *data, size_t size, off_t offset)
{
	static ssize_t (*next) (int, const void *, size_t, off_t);

	if (next == NULL)
		next = dlsym(RTLD_NEXT, "pwrite");
	return throttle(next(fd, data, size, offset));
}

ssize_t
pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
	static ssize_t (*next) (int, const struct iovec *, int, off_t);

	if (next == NULL)
		next = dlsym(RTLD_NEXT, "pwritev");
	return throttle(next(fd, pieces, count, offset));
}
