/*-------------------------------------------------------------------------
 *
 * diagnosis.h
 *		In words: what keeps a node from being counted, or the cluster from being as its
 *		membership wants it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DIAGNOSIS_H
#define PG_LEADER_DIAGNOSIS_H

#include "common/finding.h"
#include "lib/stringinfo.h"
#include "raft/raft.h"

/* ----------
 * In words: what keeps this node, or a peer, from being counted
 *
 * Used by the server log (ticker) and by the views (any backend), so that
 * both say the same.  Works on snapshots; no locks, no state.  Phrases have
 * no subject and no full stop; several are separated by "; ".
 * ----------
 */

/* How long a silence has to last before it is worth a word. */
extern uint64 diagnosis_patience_ns(const RaftView *view);

/*
 * Has the peer been heard of lately: within three heartbeats, and never less
 * than three of the seconds after which a node probes a quiet peer?  false
 * for a peer that was never heard.
 */
extern bool diagnosis_reachable(const RaftView *view,
								const RaftPeerView *peer, uint64 now_ns);

/*
 * Append why the peer counts in no majority, "silent for 12.3 s" for
 * example; returns whether there was anything to say.
 */
extern bool diagnosis_peer(StringInfo out, const RaftView *view,
						   const RaftPeerView *peer, uint64 now_ns);

/* For a finding about that peer. */
extern FindingCode diagnosis_peer_code(const RaftView *view, const RaftPeerView *peer, uint64 now_ns);

/*
 * Append why the leader, which has this view, cannot hand leadership over to
 * the peer: a whole sentence, "It has been silent for 12.3 s." for example.
 */
extern void diagnosis_ineligible(StringInfo out, const RaftView *view,
								 const RaftPeerView *peer, uint64 now_ns);

/* Append "node 2", or "nodes 0, 1, 2" with at most ten of them by name. */
extern void diagnosis_nodes(StringInfo out, const int *ids, int count);

/*
 * With failover: has this node lost its state, while those that it has heard form a
 * new cluster?  If it became a member by itself, they would all lose theirs.
 */
extern bool diagnosis_blocks_bootstrap(const RaftView *view, const RaftPeerView *peers,
									   int node_count);

/*
 * Add what keeps this node from voting or from leading.  peers has
 * membership->count entries.
 */
extern void diagnosis_self(Findings *findings, const RaftView *view,
						   const RaftPeerView *peers, int node_id,
						   const RaftMembership *membership, uint64 now_ns);

/*
 * Add what is missing for a majority, "1 of 2 needed votes; node 2 silent
 * for 12.3 s" for example, for a MEMBER that knows of no leader.  A candidate
 * counts the votes that it has, another node those that nothing stands in the
 * way of.  If these are enough, no count is given.  peers has membership->count entries.
 */
extern void diagnosis_votes(Findings *findings, const RaftView *view,
							const RaftPeerView *peers, int node_id,
							const RaftMembership *membership, uint64 now_ns);

/* Append "; " if something was appended since "start". */
extern void diagnosis_separate(StringInfo out, int start);

/* Add a phrase to a note. */
extern void diagnosis_append(StringInfo note, const char *phrase);

/* The time between the two, "7 ms" or "12.3 s"; palloc'd. */
extern const char *diagnosis_duration(uint64 from_ns, uint64 to_ns);

/* ----------
 * In words: where the cluster is not as its membership wants it, and what to do
 *
 * A function of the facts alone.  Phrases are as those above.
 * ----------
 */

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

#endif							/* PG_LEADER_DIAGNOSIS_H */
