/*-------------------------------------------------------------------------
 *
 * database.h
 *		What the ticker does for a replicated database, whose leader is the
 *		primary (pg_leader.failover).
 *
 * It tells the core of the data, and stands between the core and the failover
 * worker: that one asks whether the server may be promoted, or its data marked.  The
 * requests and answers are in shared/lifecycle_state.h.
 *
 * For the ticker alone.  Each function may feed the core; then it calls
 * "carry_out", which does what the core has decided.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_H
#define PG_LEADER_DATABASE_H

#include "pipeline/drive.h"

typedef void (*DatabaseCarryOut) (void);

/* For DriveCalls. */
extern void database_set_commit_rule(void *context, const RaftCommitRule *rule);

/* Set confirmed_lsn in a message that is about to be fed. */
extern void database_add_confirmation(RaftMessage *message);

/*
 * Each turn.  Has the server become a standby or a primary?  Whatever else of its data the
 * core needs to know, it asks for.
 */
extern void database_tell_state(Drive *drive, DatabaseCarryOut carry_out);

/* Answer the failover worker, if it asks: may the server be promoted? */
extern void database_serve_promotion(Drive *drive, DatabaseCarryOut carry_out);

/* Note durably how far the data has come, if the failover worker asks for it. */
extern void database_mark_data(Drive *drive, DatabaseCarryOut carry_out);

/*
 * At the ticker's start, before the data is read.  If a former ticker has marked the
 * data, the failover worker relies on that mark, and this one must not clear it.
 */
extern void database_resume_mark(Drive *drive, DatabaseCarryOut carry_out);

/* pg_leader.stall_timeout as it applies, unless it is 0. */
extern uint64 database_stall_timeout_ns(const RaftView *view);

/*
 * What a successor must have, as it was committed without a quorum and may be on
 * this server alone; all zero: nothing was.
 */
extern RaftPosition database_needed_position(const RaftView *view);

/* Each turn: a primary resigns if pg_leader.stall_timeout has passed. */
extern void database_end_stall(Drive *drive, DatabaseCarryOut carry_out);

/*
 * A data directory that was replaced may lack what this node has confirmed with
 * the former one.  The core asks its leader how far it has to come.  What a copy
 * brings along for a node that has never voted is nothing that it has lost.
 */
extern bool database_is_replaced(const RaftDurable *durable);

/*
 * Fill in the fields of an outgoing message that the core leaves to its caller.
 * False: the message must not be sent.
 */
extern bool database_complete_message(const RaftView *view, RaftMessage *message);

/*
 * Read those fields of a message that the core has accepted: raise *committed to its
 * commit position, and pass a request to hurry replay on to the failover worker.
 */
extern void database_read_message(const RaftMessage *message, RaftPosition *committed);

#endif							/* PG_LEADER_DATABASE_H */
