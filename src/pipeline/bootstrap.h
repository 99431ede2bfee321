/*-------------------------------------------------------------------------
 *
 * bootstrap.h
 *		Keeps a new cluster from forming while its nodes' data has diverged.
 *
 * The core assumes that a node with a lower position has an older copy of the
 * same WAL.  Positions cannot show that, as a copy may have run as a primary
 * by itself.  So until a node is a member, its TERM_REPORTs carry a digest of
 * the WAL before its position, and each node that has at least as much
 * compares that with its own WAL.  A report that has not passed this check is
 * withheld from the core, as if it had been lost.  The cluster forms only when
 * every node has the reports of all others.
 *
 * For the ticker alone, with pg_leader.failover.  Takes no lock and reads no file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_BOOTSTRAP_H
#define PG_LEADER_BOOTSTRAP_H

#include "shared/published_state.h"

/*
 * Where a node's WAL comes from (RaftMessage.wal_origin).  The values are part
 * of the wire format.
 */
typedef enum WalOrigin
{
	WAL_ORIGIN_UNKNOWN = 0,		/* the node may have written its WAL alone */
	WAL_ORIGIN_BASE_BACKUP,		/* the node is a base backup that has never
								 * run as a primary */
	WAL_ORIGIN_MEMBER			/* the node was a member before the cluster's
								 * size or name changed */
} WalOrigin;

/*
 * The result of comparing two nodes' WAL (RaftMessage.conflict).  The values
 * are part of the wire format.
 */
typedef enum WalConflict
{
	WAL_CONFLICT_NONE = 0,
	WAL_CONFLICT_DIVERGED,		/* the other node has WAL that this one lacks */
	WAL_CONFLICT_UNVERIFIABLE	/* this node no longer has the WAL to compare */
} WalConflict;

/*
 * May this message be fed to the core?  During the bootstrap, a TERM_REPORT is
 * withheld unless its sender's WAL has been compared and found not to
 * conflict.
 */
extern bool bootstrap_admit(const RaftView *view, const RaftMessage *message);

/*
 * Fills in the WAL digest of an outgoing TERM_REPORT.  Returns false if the
 * digest is not available yet; then the report must not be sent.
 */
extern bool bootstrap_complete(const RaftView *view, RaftMessage *report);

/*
 * Logs any conflicts, and describes them in "note", which is left empty if
 * there are none.  To be called in each iteration of the ticker's loop.
 */
extern void bootstrap_report(const RaftView *view, char note[CONFLICT_NOTE_SIZE]);

#endif							/* PG_LEADER_BOOTSTRAP_H */
