/*-------------------------------------------------------------------------
 *
 * kernel_counters.c
 *		Reads the kernel's statistics on the processor time and the I/O of the server's processes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "failover/health/kernel_counters.h"
#include "miscadmin.h"
#include "port/clock.h"

/*
 * Reads a small file of /proc into "content" as a string.  Returns false if the file is missing,
 * unreadable or empty.
 */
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

/*
 * Adds to *counters the bytes that a process and its reaped children have read from disk, and with
 * "counts_writes" those that they have written.  Returns false if the kernel has no figures for the
 * process.
 */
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

/*
 * Returns the sums of the I/O counters of the postmaster and the given processes.  The kernel adds a
 * reaped child's counters to the postmaster's, so the postmaster is read first; a session that exits
 * meanwhile is then not counted twice.
 */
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
