/*-------------------------------------------------------------------------
 *
 * kernel_counters.c
 *		Reads what the kernel has counted of the server's processes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "failover/health/kernel_counters.h"
#include "miscadmin.h"
#include "port/clock.h"

/* Reads a small file of the kernel's as a string.  Returns false if there is none. */
static bool
read_kernel_file(const char *path, char *content, size_t size)
{
	int			fd = open(path, O_RDONLY);
	ssize_t		length = fd < 0 ? -1 : read(fd, content, size - 1);

	if (fd >= 0)
		(void) close(fd);
	content[Max(length, 0)] = '\0';
	return length > 0;
}

/* Returns the number that follows the first occurrence of "label", or 0. */
static uint64
number_after(const char *content, const char *label)
{
	const char *place = strstr(content, label);

	return place == NULL ? 0 : strtoull(place + strlen(label), NULL, 10);
}

ProcessorTimes
kernel_counters_processor(void)
{
	ProcessorTimes times = {0};
	char		content[128];

	if (read_kernel_file("/proc/self/schedstat", content, sizeof(content)))
	{
		times.used_ns = number_after(content, "");
		times.waited_ns = number_after(content, " ");
	}
	return times;
}

/* Adds what that process has read and written, with the children that it has reaped. */
static bool
count_process(pid_t pid, bool counts_writes, LoadCounters *counters)
{
	char		path[64];
	char		content[512];

	snprintf(path, sizeof(path), "/proc/%d/io", (int) pid);
	if (!read_kernel_file(path, content, sizeof(content)))
		return false;
	counters->read += number_after(content, "read_bytes:");
	if (counts_writes)
		counters->written += number_after(content, "wchar:");
	return true;
}

/* The postmaster comes first, so that a session which ends meanwhile does not count twice. */
LoadCounters
kernel_counters_load(const CountedProcess *processes, int process_count)
{
	LoadCounters counters = {0};

	if (count_process(PostmasterPid, true, &counters))
		counters.at_ns = clock_now_ns();
	for (int i = 0; i < process_count; i++)
		(void) count_process(processes[i].pid, processes[i].is_session, &counters);
	return counters;
}
