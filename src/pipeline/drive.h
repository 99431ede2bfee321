/*-------------------------------------------------------------------------
 *
 * drive.h
 *		Feeds the core and drains it, in the order on which the proofs rest.
 *
 * The ticker drives its node with this module, and the simulator all of its
 * nodes, so that the order which the simulator tests is the one that servers
 * use.  The caller carries out each step that drive_next() returns.  That
 * function returns at every point where a process may be stopped for long, or
 * exit.  A "turn" is one iteration of the caller's main loop.
 *
 *		for each turn: drive_turn(); then, until it says DRIVE_IDLE:
 *			drive_next()
 *				DRIVE_WRITE		make "durable" durable, then call
 *								drive_written() or drive_write_failed();
 *								drive_keep_alive() while that takes long
 *				DRIVE_PUBLISH	publish "view" and the events of raft_next_event()
 *				DRIVE_SEND		send "message"
 *				DRIVE_DONE		one input has been dealt with
 *
 * What must stay true:
 *	1. Order of effects: lower the lease, persist, raise the lease, publish,
 *	   send.  A standby stops confirming records before its data is read,
 *	   and a primary adopts a new commit rule before then.  Only what
 *	   keeps the lease alive, and does not rest on the record, overtakes a write.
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
	DRIVE_BROKEN				/* "fault" names a broken invariant; the lease
								 * is revoked, and the node must restart */
} DriveStep;

typedef struct DriveCalls
{
	/*
	 * Takes the next message from the inbox.  Returns false if there is none.
	 */
	bool		(*take) (void *context, RaftMessage *message);

	/*
	 * Called before the core is fed.  The input has its time already, and
	 * this function has to set "draw".
	 */
	void		(*feed) (void *context, RaftInput *input);

	/* Called after the core was fed, with its result. */
	void		(*answered) (void *context, const RaftInput *input,
							 RaftResult result);

	/*
	 * These two are for RaftConfig.failover only, and NULL otherwise.
	 * set_ack_target() restricts the standby to confirming WAL of the given
	 * leader, and all of the server's processes must see that before it
	 * returns.  read_data() reads the state and WAL position of the data.
	 */
	void		(*set_ack_target) (void *context, const RaftAckTarget *ack_target);
	void		(*read_data) (void *context, RaftData *data);

	/*
	 * Also for failover only, and optional.  Makes commits count by this rule
	 * from now on, in all processes.  The rule stays in force when the
	 * leadership ends or the caller exits.
	 */
	void		(*set_commit_rule) (void *context, const RaftCommitRule *rule);
} DriveCalls;

/* This many messages can be deferred until a write ends.  Beyond that, the oldest are dropped. */
#define DRIVE_DEFERRED_MESSAGES		32

typedef struct Drive
{
	/* For the caller: the data that belongs to the present step. */
	RaftView	view;			/* as of the latest input */
	RaftDurable durable;
	RaftMessage message;
	const char *fault;
	RaftNode   *node;			/* for queries only; input goes through
								 * drive_feed() */
	bool		is_keeping_alive;	/* the present step comes from
									 * drive_keep_alive() */

	/* The remaining fields are private to drive.c. */
	LeaseCell  *lease;
	const DriveCalls *calls;
	void	   *context;
	uint64		raised_term;	/* term of the lease in the cell; 0: none */
	uint64		raised_end_ns;
	RaftAckTarget confirms;		/* as last passed to set_ack_target() */
	uint32		commit_epoch;	/* epoch of the commit rule in force */
	int			phase;
	int			messages_left;	/* how many more messages this turn may take */
	bool		is_tick_due;	/* this turn has yet to run the timers */
	bool		always_tick;	/* feed a tick even if no timer is due */
	int			keep_alive_left;	/* how many more messages this keep-alive
									 * may take */
	int			deferred_count;
	RaftMessage deferred[DRIVE_DEFERRED_MESSAGES];	/* taken during a write,
													 * to be fed after it;
													 * oldest first */
} Drive;

/*
 * Initializes a Drive at the start of a process, before it casts any vote.
 * This ends the previous process's lease, since the lease cell outlives the
 * process that wrote it, and stops the standby from confirming WAL.  The
 * caller then calls raft_init(), and carries out what drive_next() returns.
 */
extern void drive_begin(Drive *drive, RaftNode *node, LeaseCell *lease,
						const DriveCalls *calls, void *context);

/*
 * Begins a turn, which takes up to "messages" messages and then runs the
 * timers.  With "always_tick", a tick is fed even if no timer is due, so that
 * each turn has a DRIVE_PUBLISH.
 */
extern void drive_turn(Drive *drive, int messages, bool always_tick);

/* Returns the next step that the caller has to carry out. */
extern DriveStep drive_next(Drive *drive);

/*
 * Keeps the lease alive while a DRIVE_WRITE is under way (see
 * raft_keeps_alive()).  Call this after each drive_keep_alive_interval_ns(),
 * and so never for a quick write, and then call drive_next() until it returns
 * DRIVE_IDLE.  Returns false if there is nothing to do for the rest of this
 * write.
 */
extern bool drive_keep_alive(Drive *drive);
extern uint64 drive_keep_alive_interval_ns(const Drive *drive);

/* Report the result of a DRIVE_WRITE: it has succeeded and taken took_ns, or it has failed. */
extern void drive_written(Drive *drive, uint64 took_ns);
extern void drive_write_failed(Drive *drive);

/*
 * Feeds an input that comes from the caller, such as new settings or an
 * operator's request.  This is allowed between two turns or after DRIVE_DONE,
 * and drive_next() continues from there.
 */
extern RaftResult drive_feed(Drive *drive, RaftInput *input);

/*
 * Begins a renewal of the record if one is due, and then returns true.  Call
 * this between two turns, when no renewal is under way.  The caller has the
 * record written without waiting for it and, once it is durable, calls
 * drive_renewed() between two later turns.  After either function, continue
 * with drive_next().
 */
extern bool drive_renew(Drive *drive, RaftDurable *record);
extern void drive_renewed(Drive *drive);

/*
 * May messages be waiting, because the last turn reached its limit or because
 * some were deferred during a write?
 */
extern bool drive_has_more(const Drive *drive);

/* Revokes the lease.  To be called whenever the process exits, for whatever reason. */
extern void drive_end(Drive *drive);

#endif							/* PG_LEADER_DRIVE_H */
