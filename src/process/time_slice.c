/*-------------------------------------------------------------------------
 *
 * time_slice.c
 *		Asks the kernel to run this process soon after it wakes up.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/time_slice.h"

/* The least that Linux grants. */
#define SLICE_NS	100000

/* struct sched_attr of sched_setattr(2), which older C libraries lack. */
typedef struct SchedulingAttributes
{
	uint32		size;
	uint32		policy;
	uint64		flags;
	int32		nice;
	uint32		priority;
	uint64		runtime_ns;		/* with the normal policy: the slice */
	uint64		deadline_ns;
	uint64		period_ns;
} SchedulingAttributes;

void
time_slice_shorten(void)
{
	SchedulingAttributes attributes = {0};

	/* A filter, as by systemd's SystemCallFilter, may kill who calls this. */
	if (prctl(PR_GET_SECCOMP) != 0)
		return;
	if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0 ||
		attributes.policy != SCHED_OTHER)
		return;
	attributes.runtime_ns = SLICE_NS;
	(void) syscall(SYS_sched_setattr, 0, &attributes, 0);
}
