/*-------------------------------------------------------------------------
 *
 * member_notes.h
 *		Describes how the cluster differs from what its membership asks for, and what to do about that.
 *
 * The results depend only on the facts that the caller passes.  Phrases have the same form as those of
 * diagnosis.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_NOTES_H
#define PG_LEADER_MEMBER_NOTES_H

#include "common/finding.h"
#include "lib/stringinfo.h"
#include "raft/raft.h"

/* What a node knows of its cluster at one moment.  "peers" has membership->count elements. */
typedef struct MemberFacts
{
	uint64		now_ns;
	int			node_id;
	bool		has_database;	/* the cluster replicates a database, even if
								 * this node is a witness */
	bool		commit_quorum;
	const RaftMembership *membership;
	const RaftView *view;
	const RaftPeerView *peers;
} MemberFacts;

/*
 * Adds findings about the cluster as a whole: a pause, a missing majority, too few copies, and
 * nodes that lack their wanted roles.  Adds none unless the membership is stored.
 */
extern void member_notes_cluster(Findings *findings, const MemberFacts *facts);

/* Appends a member's note for pg_leader_nodes: why it lacks its wanted role, or cannot vote. */
extern void member_notes_node(StringInfo text, const MemberFacts *facts, int id);

#endif							/* PG_LEADER_MEMBER_NOTES_H */
