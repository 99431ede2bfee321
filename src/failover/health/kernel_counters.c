/*-------------------------------------------------------------------------
 *
 * kernel_counters.c
 *		Reads the kernel's statistics on the processor time of a process, and on the writes of a device.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "failover/health/kernel_counters.h"
#include "port/clock.h"

/* The statistics of a device count sectors of this size, and those that were written in this field. */
#define SECTOR_SIZE		512
#define WRITTEN_FIELD	7

/*
 * Returns a field, counted from 1, of a file of the kernel that has one line of numbers.  Returns 0 if the
 * file is missing or unreadable.
 */
static uint64
read_field(const char *path, int field)
{
	char		content[512];
	char	   *rest = content;
	int			fd = open(path, O_RDONLY);
	ssize_t		length = fd < 0 ? -1 : pread(fd, content, sizeof(content) - 1, 0);
	uint64		number = 0;

	if (fd >= 0)
		(void) close(fd);
	content[Max(length, 0)] = '\0';
	while (field-- > 0)
		number = strtoull(rest, &rest, 10);
	return number;
}

ProcessorTimes
kernel_counters_processor(void)
{
	ProcessorTimes times = {read_field("/proc/self/schedstat", 1), read_field("/proc/self/schedstat", 2)};

	return times;
}

uint64
kernel_counters_used_ns(pid_t pid)
{
	clockid_t	clock;
	struct timespec used;

	if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0)
		return 0;
	return used.tv_sec * CLOCK_NS_PER_S + used.tv_nsec;
}

uint64
kernel_counters_written(uint64 device)
{
	char		path[64];

	if (major(device) == 0)
		return 0;
	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/stat", major(device), minor(device));
	return read_field(path, WRITTEN_FIELD) * SECTOR_SIZE;
}
