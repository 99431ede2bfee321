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

/* Append to the note of pg_leader_status.  Only a stored membership adds anything. */
extern void member_notes_cluster(StringInfo note, const MemberFacts *facts);

/* Append to a member's note in pg_leader_nodes. */
extern void member_notes_node(StringInfo note, const MemberFacts *facts, int id);

/* On how many nodes a commit would be if each node had its wanted role. */
extern int	member_notes_wanted_copies(const RaftMembership *membership);

#endif							/* PG_LEADER_MEMBER_NOTES_H */
