/*-------------------------------------------------------------------------
 *
 * database.h
 *		What the ticker does for a replicated database, whose leader is the primary
 *		(pg_leader.failover).
 *
 * It tells the core of the data, and stands between the core and the failover
 * worker: that one asks whether the server may be promoted, or its data marked.  The
 * requests and answers are in shared/lifecycle.h.
 *
 * For the ticker alone.  Each function may feed the core; then it calls
 * "carry_out", which does what the core has decided.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_H
#define PG_LEADER_DATABASE_H

#include "pipeline/drive.h"
#include "shared/published_state.h"

typedef void (*DatabaseCarryOut) (void);

/* For DriveCalls. */
extern void database_set_commit_rule(void *context, const RaftCommitRule *rule);

/* Set confirmed_lsn, and what health means for the rank, in a message that is about to be fed. */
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
 * commit position, and pass RAFT_REPLAY_NOW on to the failover worker.
 */
extern void database_read_message(const RaftMessage *message, RaftPosition *committed);

/* ----------------------------------------------------------------
 * Keeps a new cluster from forming while its nodes' data has diverged.
 *
 * The core assumes that a node with a lower position has an older copy of the same
 * WAL.  Positions cannot show that, as a copy may have run as a primary by itself.
 * So until a node is a member, its TERM_REPORTs carry a digest of the WAL before its
 * position, and each node that has at least as much compares that with its own WAL.
 * A report that has not passed is kept from the core, for which it is a lost
 * message.  The cluster forms only when every node has the reports of all others.
 *
 * For the ticker alone, with pg_leader.failover.  Takes no lock and reads no file.
 * ----------------------------------------------------------------
 */

/* RaftMessage.wal_origin; values are part of the wire format. */
typedef enum WalOrigin
{
	WAL_ORIGIN_UNKNOWN = 0,		/* the node may have written its WAL alone */
	WAL_ORIGIN_BASE_BACKUP,		/* it has never run as a primary */
	WAL_ORIGIN_MEMBER			/* it was a member before the cluster's size
								 * or name changed */
} WalOrigin;

/* RaftMessage.conflict; values are part of the wire format. */
typedef enum WalConflict
{
	WAL_CONFLICT_NONE = 0,
	WAL_CONFLICT_DIVERGED,		/* the other node has WAL that this one lacks */
	WAL_CONFLICT_UNVERIFIABLE	/* this node no longer has the WAL to compare */
} WalConflict;

/* May the core have this message? */
extern bool bootstrap_admit(const RaftView *view, const RaftMessage *message);

/* Fill in an outgoing TERM_REPORT.  False: not possible yet, so do not send it. */
extern bool bootstrap_complete(const RaftView *view, RaftMessage *report);

/* Each turn: log the conflicts, and describe them in "note"; empty: none. */
extern void bootstrap_report(const RaftView *view, char note[CONFLICT_NOTE_SIZE]);

/* ----------------------------------------------------------------
 * Tells the core when a leader that accepts no writes yet makes progress.
 *
 * The core ends a leadership that is stuck (RaftConfig.promotion_timeout_ns).
 * But replay, or a standby's way back, takes as long as the database is large,
 * and another leader would only start it again.
 *
 * A promoted leader at which the standbys cannot log in makes no progress for certain,
 * and resigns after pg_leader.stall_timeout.
 * ----------------------------------------------------------------
 */

/* For RaftConfig.promotion_timeout_ns. */
extern uint64 promotion_timeout_ns(void);

/* Each turn of the ticker. */
extern void promotion_watch(Drive *drive, DatabaseCarryOut carry_out);

#endif							/* PG_LEADER_DATABASE_H */
