/*-------------------------------------------------------------------------
 *
 * diagnosis.h
 *		Describes what keeps this node, or a peer, from counting in elections.
 *
 * Both the server log (in the ticker) and the views (in any backend) use these functions, so that
 * they say the same.  The functions work on snapshots, take no locks, and keep no state.  Phrases
 * have no subject and no full stop, and several are separated by "; ".
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DIAGNOSIS_H
#define PG_LEADER_DIAGNOSIS_H

#include "common/finding.h"
#include "lib/stringinfo.h"
#include "raft/raft.h"

/* Returns how long a silence or a lack of progress has to last before it is reported. */
extern uint64 diagnosis_patience_ns(const RaftView *view);

/*
 * Returns whether the peer has been heard recently: within three heartbeat intervals, or within
 * three seconds if that is longer, since a quiet peer is probed once a second.  Returns false for a
 * peer that was never heard.
 */
extern bool diagnosis_reachable(const RaftView *view,
								const RaftPeerView *peer, uint64 now_ns);

/*
 * Appends why the peer does not count toward a majority, such as "silent for 12.3 s".  Returns
 * whether it appended anything.
 */
extern bool diagnosis_peer(StringInfo out, const RaftView *view,
						   const RaftPeerView *peer, uint64 now_ns);

/*
 * Returns the code for a finding about a problem of the peer, which depends on whether the peer is
 * reachable.
 */
extern FindingCode diagnosis_peer_code(const RaftView *view, const RaftPeerView *peer, uint64 now_ns);

/*
 * Appends a whole sentence that says why the leader cannot hand over to the peer, such as "It has
 * been silent for 12.3 s."  The view must be the leader's.
 */
extern void diagnosis_ineligible(StringInfo out, const RaftView *view,
								 const RaftPeerView *peer, uint64 now_ns);

/*
 * Appends a list of nodes, such as "node 2" or "nodes 0, 1, 2".  Nodes beyond the tenth are only
 * counted.
 */
extern void diagnosis_nodes(StringInfo out, const int *ids, int count);

/*
 * Returns whether, in a cluster with failover, this node has lost its state file while the nodes
 * that it has heard are forming a new cluster.  If it became a member by itself then, they would
 * all lose their state files.
 */
extern bool diagnosis_blocks_bootstrap(const RaftView *view, const RaftPeerView *peers,
									   int node_count);

/*
 * Adds findings for what keeps this node from voting or from leading.  "peers" has
 * membership->count elements.
 */
extern void diagnosis_self(Findings *findings, const RaftView *view,
						   const RaftPeerView *peers, int node_id,
						   const RaftMembership *membership, uint64 now_ns);

/*
 * Adds findings for why no leader is elected, such as "1 of 2 needed votes; node 2 silent for 12.3
 * s".  Call this for a member that knows no leader.  A candidate counts the votes that it has
 * received, and any other node counts the nodes that could vote.  If those are enough, no count is
 * given.  "peers" has membership->count elements.
 */
extern void diagnosis_votes(Findings *findings, const RaftView *view,
							const RaftPeerView *peers, int node_id,
							const RaftMembership *membership, uint64 now_ns);

/* Appends "; " if the buffer has grown beyond the length "start". */
extern void diagnosis_separate(StringInfo out, int start);

/* Appends a phrase to a note, after "; " unless the note is empty. */
extern void diagnosis_append(StringInfo note, const char *phrase);

/* Returns the time between two clock readings as a palloc'd string, such as "7 ms" or "12.3 s". */
extern const char *diagnosis_duration(uint64 from_ns, uint64 to_ns);

#endif							/* PG_LEADER_DIAGNOSIS_H */
