/*-------------------------------------------------------------------------
 *
 * time_slice.h
 *		Asks the kernel to run this process soon after it wakes up.
 *
 * When a postmaster dies, all of its processes wake up together, and each needs
 * milliseconds to end.  The sender needs microseconds to tell the other nodes, and
 * would wait for its turn.  From Linux 6.12 on, a process with a shorter time slice
 * runs earlier; it gets no more processor time, and needs no privilege.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TIME_SLICE_H
#define PG_LEADER_TIME_SLICE_H

/*
 * Take the shortest slice.  The nice value stays.  Does nothing where the kernel
 * cannot, or where an operator has chosen another policy than the normal one.
 */
extern void time_slice_shorten(void);

#endif							/* PG_LEADER_TIME_SLICE_H */
