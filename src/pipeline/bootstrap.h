/*-------------------------------------------------------------------------
 *
 * bootstrap.h
 *		Keeps a new cluster from forming while its nodes' data has diverged.
 *
 * The core assumes that a node with a lower position has an older copy of the same
 * WAL.  Positions cannot show that, as a copy may have run as a primary by itself.
 * So until a node is a member, its TERM_REPORTs carry a digest of the WAL before its
 * position, and each node that has at least as much compares that with its own WAL.
 * A report that has not passed is kept from the core, for which it is a lost
 * message.  The cluster forms only when every node has the reports of all others.
 *
 * For the ticker alone, with pg_leader.failover.  Takes no lock and reads no file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_BOOTSTRAP_H
#define PG_LEADER_BOOTSTRAP_H

#include "shared/published_state.h"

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

#endif							/* PG_LEADER_BOOTSTRAP_H */
