/*-------------------------------------------------------------------------
 *
 * kernel_counters.h
 *		Reads the kernel's statistics on the processor time of a process, and on the writes of a device.
 *
 * The kernel has these figures in memory, so reading them never waits for a disk.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_KERNEL_COUNTERS_H
#define PG_LEADER_KERNEL_COUNTERS_H

/*
 * The times that a process has accumulated since its start.  Both are 0 if the kernel does not provide
 * them.
 */
typedef struct ProcessorTimes
{
	uint64		used_ns;
	uint64		waited_ns;		/* spent waiting for a processor */
} ProcessorTimes;

/* Returns the times of the calling process. */
extern ProcessorTimes kernel_counters_processor(void);

/* Returns the processor time that another process has used since its start, or 0 if that is not known. */
extern uint64 kernel_counters_used_ns(pid_t pid);

/*
 * Returns how many bytes the block device with that number, as in st_dev, has written since the host
 * started.  Returns 0 for a file system that has no device of its own, such as NFS, ZFS or Btrfs.
 */
extern uint64 kernel_counters_written(uint64 device);

#endif							/* PG_LEADER_KERNEL_COUNTERS_H */
