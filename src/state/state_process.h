/*-------------------------------------------------------------------------
 *
 * state_process.h
 *		Accesses the state file through a child process, which can be left behind if the disk hangs.
 *
 * A process in an uninterruptible write cannot exit, and a server that stops waits for all of its
 * workers.  So the ticker does not touch the disk itself.  A child process does, which the postmaster
 * does not know, and answers over a socket pair.  The ticker waits for each answer, so that a record is
 * durable before any reply that depends on it, but it can exit at any moment.  It does not wait for a
 * renewal (the periodic rewrite of the record with a new generation), for the copy of a record to the
 * second slot, or for the check that the file is in place, since no rule of safety rests on these.
 * (The ticker does write one file itself, once in a force: see pipeline/former_cluster.h.)
 *
 * The child holds the lock of the state directory (state_file.h).  If the child is left behind in a
 * write, it keeps the lock until that write is over, and the next ticker waits.  So a late write can
 * never overwrite a newer record.  However the ticker ends, the child's last act is to copy the newest
 * record to the second slot, if that is still pending.
 *
 * All of these functions run in the ticker.  While one of them waits, SIGTERM or the death of the
 * postmaster makes the ticker exit.  An error in state_file.c, or the death of the child, is raised in
 * the ticker as an ERROR.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_PROCESS_H
#define PG_LEADER_STATE_PROCESS_H

#include "state/state_file.h"

/*
 * Starts the child process.  To be called before the ticker attaches to dynamic shared memory, which
 * the child must not keep.  After SIGTERM, the ticker exits within a wait for the disk only if
 * may_leave() returns true, because a primary remains the leader while it shuts down.
 */
extern void state_process_start(bool (*may_leave) (void));

/*
 * Has the child open and lock the state directory (state_file_open()).  Returns false if another
 * process holds the lock.
 */
extern bool state_process_open(const char *directory);

/*
 * Has the child call state_file_load(), and returns its results.  If a membership is stored,
 * "addresses" is filled in too.
 */
extern StateFileStatus state_process_load(int node_id, int node_count, uint64 fingerprint,
										  bool declared_new, RaftDurable *durable,
										  PeerName *addresses, char *note, size_t note_size);

/*
 * state_process_check() asks the child whether the state file has been deleted or replaced
 * (state_file_in_place()), unless the child is busy.  state_process_in_place() returns false once the
 * child has answered that it has.  Neither waits.
 */
extern void state_process_check(void);
extern bool state_process_in_place(void);

/*
 * Has the child call state_file_write(), and returns its result and errno.  "addresses" is read if the
 * membership is stored.  While the write lasts, "meanwhile" is called about every interval_ns.
 */
extern bool state_process_write(const RaftDurable *durable, const PeerName *addresses,
								void (*meanwhile) (void), uint64 interval_ns);

/*
 * Asks the child to copy the newest record to the second slot, and to reserve space for the next member
 * list.  Does not wait.  Returns false if the request has to be repeated, because the child is busy
 * with something that does not write the second slot as well.
 */
extern bool state_process_mirror(void);

/*
 * Returns the result of state_file_reserve() in the last finished check of the file: 0, or the errno of
 * the failure.
 */
extern int	state_process_room_errno(void);

typedef enum StateRenewal
{
	STATE_RENEWAL_NONE = 0,
	STATE_RENEWAL_UNDER_WAY,
	STATE_RENEWAL_DONE,
	STATE_RENEWAL_FAILED		/* errno is that of state_file_write() */
} StateRenewal;

/*
 * state_process_renew() has the record written to both slots, without waiting.  It may be called only
 * if state_process_renewal() returns STATE_RENEWAL_NONE.  That function never waits either, and reports
 * the end of each renewal once.
 *
 * While a renewal, a check or a copy to the second slot is under way, state_process_write() waits for
 * it as well.
 */
extern void state_process_renew(const RaftDurable *durable);
extern StateRenewal state_process_renewal(void);

/* Returns how long the last renewal took to write and sync its first slot. */
extern uint64 state_process_sync_ns(void);

/* Returns the state file's path, for messages. */
extern const char *state_process_path(void);

/*
 * Returns true if the ticker is waiting for the child.  The handler of SIGTERM may then call
 * proc_exit(), because the ticker holds nothing that the exit would need.
 */
extern bool state_process_is_waiting(void);

#endif							/* PG_LEADER_STATE_PROCESS_H */
