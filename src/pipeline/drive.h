/*-------------------------------------------------------------------------
 *
 * drive.h
 *		Feeds the core and drains it, in the order on which the proofs rest.
 *
 * The ticker drives its node with this, and the simulator all of its nodes, so
 * that the order which it proves is the one that servers have.  What a step
 * asks for, the caller does: drive_next() says what is next, and returns at
 * every place where a process may be stopped for long, or end.
 *
 *		for each turn: drive_turn(); then, until it says DRIVE_IDLE:
 *			drive_next()
 *				DRIVE_WRITE		make "durable" durable, then say
 *								drive_written() or drive_write_failed();
 *								drive_keep_alive() while that takes long
 *				DRIVE_PUBLISH	show "view" and what raft_next_event() tells
 *				DRIVE_SEND		send "message"
 *				DRIVE_DONE		one input has been dealt with
 *
 * What must stay true:
 *	1. Order of effects: lower the lease, persist, raise the lease, publish,
 *	   send.  A standby stops to confirm records before its data is read,
 *	   and so does a primary begin to count by another rule.  Only what
 *	   keeps the lease alive, and does not rest on the record, passes a write.
 *	2. The clock is read after a message was taken from the inbox: a promise
 *	   that is dated before the heartbeat was sent is too short.
 *	3. The inbox is drained before timers are acted on: after a pause the
 *	   heartbeats are waiting there.
 *	4. A lease that ended never begins again in its term
 *	   (docs/internals/correctness.md, "Resignation and transfer"): it is revoked.
 *
 * One process owns a Drive.  No locks; the lease cell is lock-free.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DRIVE_H
#define PG_LEADER_DRIVE_H

#include "raft/raft.h"
#include "shared/lease_cell.h"

typedef enum DriveStep
{
	DRIVE_IDLE = 0,				/* the turn is over */
	DRIVE_WRITE,
	DRIVE_PUBLISH,
	DRIVE_SEND,
	DRIVE_DONE,
	DRIVE_BROKEN				/* "fault" says which invariant; the lease is
								 * revoked, and the node has to restart */
} DriveStep;

typedef struct DriveCalls
{
	/* Take the next message from the inbox; false: there is none. */
	bool		(*take) (void *context, RaftMessage *message);

	/* The core is about to be fed; its time is there, "draw" is to be added. */
	void		(*feed) (void *context, RaftInput *input);

	/* What the core answered. */
	void		(*answered) (void *context, const RaftInput *input,
							 RaftResult result);

	/*
	 * With RaftConfig.failover only; else NULL.  Let the standby confirm
	 * nobody else's records from now on; all of its processes see that before
	 * it returns. And read how far the data has come.
	 */
	void		(*set_ack_target) (void *context, const RaftAckTarget *ack_target);
	void		(*read_data) (void *context, RaftData *data);

	/*
	 * Likewise, and optional.  Let commits count by this rule from now on, in
	 * all processes; it stays in force when the leadership or the caller
	 * ends.
	 */
	void		(*set_commit_rule) (void *context, const RaftCommitRule *rule);
} DriveCalls;

/* Messages that can wait for the end of a write; the oldest make room. */
#define DRIVE_HELD_MESSAGES		32

typedef struct Drive
{
	/* For the caller: what the present step is about. */
	RaftView	view;			/* as of the latest input */
	RaftDurable durable;
	RaftMessage message;
	const char *fault;
	RaftNode   *node;			/* to ask; drive_feed() tells it */
	bool		is_keeping_alive;	/* the step is one of drive_keep_alive() */

	/* The rest is drive.c's. */
	LeaseCell  *lease;
	const DriveCalls *calls;
	void	   *context;
	uint64		raised_term;	/* of the lease in the cell; 0: none */
	uint64		raised_end_ns;
	RaftAckTarget confirms;		/* as the standby was told */
	uint32		commit_epoch;	/* of the rule in force */
	int			phase;
	int			messages_left;	/* that this turn may still take */
	bool		is_tick_due;	/* later in this turn */
	bool		always_tick;	/* even if no timer is due */
	int			keep_alive_left;	/* messages that it may still take */
	int			held_count;
	RaftMessage held[DRIVE_HELD_MESSAGES];	/* taken during a write, for after
											 * it; the oldest first */
} Drive;

/*
 * Start of a process, before it votes for anybody: the lease of its predecessor
 * ends, as the cell outlives the process that wrote it, and so does what the
 * standby was allowed.  Then raft_init() the
 * node, and carry out what drive_next() says.
 */
extern void drive_begin(Drive *drive, RaftNode *node, LeaseCell *lease,
						const DriveCalls *calls, void *context);

/*
 * Begin a turn: take up to so many messages, then let the timers act;
 * "always_tick": also if none is due, so that each turn has a DRIVE_PUBLISH.
 */
extern void drive_turn(Drive *drive, int messages, bool always_tick);

/* What is to be done next. */
extern DriveStep drive_next(Drive *drive);

/*
 * Keep the lease alive while DRIVE_WRITE is under way (raft_keeps_alive()).  Call this
 * each drive_keep_alive_interval_ns(), so never for a write that is quick, and then
 * drive_next() until it says DRIVE_IDLE.  False: there is nothing to do for the rest of this write.
 */
extern bool drive_keep_alive(Drive *drive);
extern uint64 drive_keep_alive_interval_ns(const Drive *drive);

/* DRIVE_WRITE has been done, which took so long; or it has failed. */
extern void drive_written(Drive *drive, uint64 took_ns);
extern void drive_write_failed(Drive *drive);

/*
 * Feed an input of the caller's own: settings, or what an operator asks for.
 * Between two turns or after DRIVE_DONE; drive_next() goes on from there.
 */
extern RaftResult drive_feed(Drive *drive, RaftInput *input);

/*
 * Between two turns, if no renewal is under way: begin one, if it is due.  The
 * caller has the record written without waiting for it, and calls drive_renewed()
 * between two later turns if it has become durable.  drive_next() goes on after both.
 */
extern bool drive_renew(Drive *drive, RaftDurable *record);
extern void drive_renewed(Drive *drive);

/* Are messages left, as the last turn took as many as it might, or as they were held? */
extern bool drive_has_more(const Drive *drive);

/* The end of the process, whatever the reason: so ends its lease. */
extern void drive_end(Drive *drive);

#endif							/* PG_LEADER_DRIVE_H */
