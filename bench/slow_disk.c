/*-------------------------------------------------------------------------
 *
 * slow_disk.c
 *		Slows down the checkpointer's writes, and the reads of replay.
 *
 * For LD_PRELOAD.  While the file that SLOW_DISK names exists, the checkpointer is limited to
 * 125 MB a second, like a common network disk.  While that of SLOW_REPLAY does, replay is limited
 * to 4 MB of WAL a second, so that a primary needs few processors to outrun it.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* Writing so much takes at least so long. */
#define STEP_BYTES	2500000
#define STEP_NS		20000000L
#define NS_PER_S	1000000000L

#define WAL_PAGE_NS			2000000L
#define WAL_PAGE_BYTES		8192
#define WAL_SEGMENT_BYTES	(16 * 1024 * 1024)

/* By name, as the numbers differ between versions. */
static bool
is_process(const char *name)
{
	const int  *type = dlsym(RTLD_DEFAULT, "MyBackendType");
	const char *(*describe) (int) = dlsym(RTLD_DEFAULT, "GetBackendTypeDesc");

	return type != NULL && describe != NULL && strcmp(describe(*type), name) == 0;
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
	if (flag == NULL || !is_process("checkpointer") || access(flag, F_OK) != 0)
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

/* A page of WAL has its own position after the first eight bytes.  The last one is read repeatedly. */
static bool
is_next_wal_page(const char *page, off_t offset)
{
	static uint64_t last = 0;
	uint64_t	position;

	memcpy(&position, page + 8, sizeof(position));
	if (position == last || position % WAL_SEGMENT_BYTES != (uint64_t) offset)
		return false;
	last = position;
	return true;
}

ssize_t
pread(int fd, void *data, size_t size, off_t offset)
{
	static ssize_t (*next) (int, void *, size_t, off_t);
	static const struct timespec delay = {0, WAL_PAGE_NS};
	const char *flag = getenv("SLOW_REPLAY");
	ssize_t		length;

	if (next == NULL)
		next = dlsym(RTLD_NEXT, "pread");
	length = next(fd, data, size, offset);
	if (flag != NULL && length == WAL_PAGE_BYTES && is_next_wal_page(data, offset) &&
		access(flag, F_OK) == 0 && is_process("startup"))
		nanosleep(&delay, NULL);
	return length;
}
