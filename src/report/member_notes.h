/*-------------------------------------------------------------------------
 *
 * member_notes.h
 *		In words: where the cluster is not as its membership wants it, and what to do.
 *
 * A function of the facts alone.  Phrases are as those of diagnosis.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_NOTES_H
#define PG_LEADER_MEMBER_NOTES_H

#include "common/finding.h"
#include "lib/stringinfo.h"
#include "raft/raft.h"

typedef struct MemberFacts
{
	uint64		now_ns;
	int			node_id;
	bool		has_database;	/* the cluster has, even if this node has none */
	bool		commit_quorum;
	const RaftMembership *membership;
	const RaftView *view;
	const RaftPeerView *peers;
} MemberFacts;

/* Only a stored membership adds any finding. */
extern void member_notes_cluster(Findings *findings, const MemberFacts *facts);

/* Append to a member's note in pg_leader_nodes. */
extern void member_notes_node(StringInfo text, const MemberFacts *facts, int id);

#endif							/* PG_LEADER_MEMBER_NOTES_H */
