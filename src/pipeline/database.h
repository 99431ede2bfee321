/*-------------------------------------------------------------------------
 *
 * database.h
 *		What the ticker does for a replicated database, whose leader is the
 *		primary (pg_leader.failover).
 *
 * The ticker reports the state of the data to the core, and stands between the
 * core and the failover worker, which asks whether the server may be promoted,
 * or to have its data marked.  The requests and answers are in
 * shared/lifecycle_state.h.
 *
 * For the ticker only.  A "turn" is one iteration of its main loop.  A function
 * that feeds the core then calls "carry_out", which does what the core has
 * decided.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_H
#define PG_LEADER_DATABASE_H

#include "pipeline/drive.h"

typedef void (*DatabaseCarryOut) (void);

/* Puts a commit rule into force; this is DriveCalls.set_commit_rule. */
extern void database_set_commit_rule(void *context, const RaftCommitRule *rule);

/*
 * Sets confirmed_lsn in an acknowledgement that is about to be fed, to what
 * its sender has confirmed through its WAL stream.
 */
extern void database_add_confirmation(RaftMessage *message);

/*
 * Feeds the data to the core if its state has changed, or if a standby without
 * a leader has a new position.  Otherwise the core asks for the position when
 * it needs it.  To be called in each turn.
 */
extern void database_tell_state(Drive *drive, DatabaseCarryOut carry_out);

/*
 * If the failover worker asks whether the server may be promoted, puts that to
 * the core and answers.
 */
extern void database_serve_promotion(Drive *drive, DatabaseCarryOut carry_out);

/*
 * If the failover worker asks for it, durably marks the data as about to
 * change, with the position that it has reached.
 */
extern void database_mark_data(Drive *drive, DatabaseCarryOut carry_out);

/*
 * Repeats a pending request to mark the data.  To be called at the ticker's
 * start, before the data is read: if the previous ticker has set the mark, the
 * failover worker relies on it, and this ticker must not clear it.
 */
extern void database_resume_mark(Drive *drive, DatabaseCarryOut carry_out);

/*
 * Returns the effective pg_leader.stall_timeout.  The caller has to check
 * whether the setting is 0, which turns it off.
 */
extern uint64 database_stall_timeout_ns(const RaftView *view);

/*
 * Returns the position that a successor must have reached, because WAL up to
 * there was committed without a quorum and may be on this server alone.  It is
 * all zero if there is no such WAL.
 */
extern RaftPosition database_needed_position(const RaftView *view);

/*
 * Makes a primary resign if its standbys have received no WAL for
 * pg_leader.stall_timeout.  To be called in each turn.
 */
extern void database_end_stall(Drive *drive, DatabaseCarryOut carry_out);

/* Resigns because the standbys receive no WAL, and records that for the next start. */
extern void database_resign_for_stall(Drive *drive, DatabaseCarryOut carry_out);

/*
 * Has the data directory of this member been replaced by a copy, so that it
 * has to be marked?  Such data may lack WAL that the node has confirmed with
 * the old directory, and the core then learns from the leader how far it must
 * catch up.  A node that has never voted has lost nothing, so the result is
 * false for it.
 */
extern bool database_is_replaced(const RaftDurable *durable);

/*
 * Fills in the fields of an outgoing message that the core leaves to its
 * caller.  Returns false if the message must not be sent.
 */
extern bool database_complete_message(const RaftView *view, RaftMessage *message);

/*
 * Reads those fields from a message that the core has accepted.  Raises
 * *committed to the message's commit position, and passes a request to hurry
 * replay on to the failover worker.
 */
extern void database_read_message(const RaftMessage *message, RaftPosition *committed);

#endif							/* PG_LEADER_DATABASE_H */
