/*-------------------------------------------------------------------------
 *
 * state_writes.h
 *		When the ticker writes the state file, and what it makes of the outcome.
 *
 * For the ticker alone.  state/state_process.h does the writing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_WRITES_H
#define PG_LEADER_STATE_WRITES_H

#include "members/member_list.h"
#include "pipeline/drive.h"

/* The state has just been loaded. */
extern void state_writes_begin(uint64 now_ns);

/*
 * DRIVE_WRITE: make the record durable, and tell the core whether that went well.  If that takes
 * long, "keep_alive" is called again and again, and has to do what drive_keep_alive() says.
 */
extern void state_writes_persist(Drive *drive, void (*keep_alive) (void));

/* How long a sync of the state file takes, if that is steadily slow; otherwise 0. */
extern uint64 state_writes_slow_sync_ns(uint64 now_ns);

/* Puts the present duration of a sync into an acknowledgement, for the leader's estimate of a failover. */
extern void state_writes_tell(RaftMessage *message);

/*
 * Between two turns: take the result of the last renewal, or begin the next.  This
 * never waits for the disk, and is not worth a wake-up of its own.  drive_next() goes
 * on after it.
 */
extern void state_writes_renew(Drive *drive, uint64 now_ns);

/* False if it was deleted or replaced.  Looks once a second. */
extern bool state_writes_file_is_in_place(uint64 now_ns);

/* Have the second copy of the record written, if that is due.  Never waits for the disk. */
extern void state_writes_mirror(uint64 now_ns);

/* When the last two have to be called again. */
extern uint64 state_writes_next_deadline(void);

/* ----------
 * Keeps the addresses that the core's memberships name by their digests
 *
 * A membership that the core writes has its addresses from the last one, from one that was
 * received, or from an operator's request.  For the ticker alone.
 * ----------
 */

/* At the ticker's start: the list that it has loaded, or the setting's. */
extern void membership_addresses_begin(const MemberList *list);

/*
 * Returns the digest for a request.  Only the last address is kept, so do not call this
 * while a request is pending.
 */
extern uint64 membership_addresses_propose(const PeerName *address);

/* Feed a list that another node has sent; the caller then carries out what follows. */
extern RaftResult membership_addresses_offer(Drive *drive, const MemberList *list);

/*
 * If the core's durable membership has changed, show it to all processes.  Returns the former
 * list, valid until the next call, or NULL if nothing has changed.
 */
extern const MemberList *membership_addresses_publish(const RaftNode *node);

#endif							/* PG_LEADER_STATE_WRITES_H */
