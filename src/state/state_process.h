/*-------------------------------------------------------------------------
 *
 * state_process.h
 *		The state file, behind a process of its own that may be left waiting
 *		for the disk.
 *
 * A process that the kernel keeps in an uninterruptible write cannot end, and
 * a server that stops waits for all of its workers.  So the ticker does not
 * touch the disk itself: a child of it does, which is no process of the
 * server's, and answers over a pair of sockets.  The ticker waits for each
 * answer, durable before reply as ever, but can leave at any moment.  Only a
 * renewal of the record and its second copy are not waited for.  (The ticker does write one file itself, once in a
 * force: see pipeline/former_cluster.h.)
 *
 * The child holds the lock of the state directory (state_file.h).  If it is
 * left behind in a write, the lock stays taken until that write is over, and
 * the next ticker waits: what was written late can be overtaken by nobody.
 * However the ticker ends, the child's last act is the second copy of the
 * newest record, if that is still to be written.
 *
 * All of these run in the ticker.  While one waits, SIGTERM and the death of
 * the postmaster end the ticker.  Errors of state_file.h end it by
 * ereport(ERROR), and so does the end of the child.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_PROCESS_H
#define PG_LEADER_STATE_PROCESS_H

#include "state/state_file.h"

/*
 * Start the child.  Before the ticker attaches to dynamic shared memory,
 * which the child must not hold on to.  After SIGTERM the ticker ends within a
 * wait only if may_leave() says so: a primary leads on while it closes.
 */
extern void state_process_start(bool (*may_leave) (void));

/* As state_file_open(): false if another process holds the lock. */
extern bool state_process_open(const char *directory);

/*
 * As their counterparts of state_file.h.  "addresses" is filled in, or read, if the
 * membership is a stored one.
 */
extern StateFileStatus state_process_load(int node_id, int node_count, uint64 fingerprint,
										  bool declared_new, RaftDurable *durable,
										  PeerName *addresses, char *note, size_t note_size);
extern bool state_process_in_place(void);

/* Likewise.  While the write lasts, "meanwhile" is called each interval_ns. */
extern bool state_process_write(const RaftDurable *durable, const PeerName *addresses,
								void (*meanwhile) (void), uint64 interval_ns);

/* Have the second copy written, and room reserved, without waiting. */
extern void state_process_mirror(void);

/* state_process_in_place() also calls state_file_reserve(); its last result. */
extern int	state_process_room_errno(void);

typedef enum StateRenewal
{
	STATE_RENEWAL_NONE = 0,
	STATE_RENEWAL_UNDER_WAY,
	STATE_RENEWAL_DONE,
	STATE_RENEWAL_FAILED		/* errno as of state_file_write() */
} StateRenewal;

/*
 * Have the record written to both slots, without waiting; only if
 * state_process_renewal() says NONE.  That function never waits either, and
 * reports the end of each renewal once.
 *
 * While a renewal or a second copy is under way, state_process_write() waits for it as
 * well, and state_process_in_place() and state_process_mirror() return at once.
 */
extern void state_process_renew(const RaftDurable *durable);
extern StateRenewal state_process_renewal(void);

/* How long the last successful renewal took for its first sync. */
extern uint64 state_process_sync_ns(void);

/* The state file's path, for messages. */
extern const char *state_process_path(void);

/*
 * SIGTERM's handler calls this: is the ticker waiting for an answer?  Then it
 * may proc_exit(), as it holds nothing that the end would need.
 */
extern bool state_process_is_waiting(void);

#endif							/* PG_LEADER_STATE_PROCESS_H */
