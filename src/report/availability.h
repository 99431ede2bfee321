/*-------------------------------------------------------------------------
 *
 * availability.h
 *		In words: why a replicated database accepts no writes, or might not survive
 *		the loss of its primary.
 *
 * A function of the facts alone.  Phrases are as those of diagnosis.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AVAILABILITY_H
#define PG_LEADER_AVAILABILITY_H

#include "common/finding.h"
#include "common/readiness.h"
#include "raft/raft.h"
#include "shared/lifecycle.h"
#include "shared/peer_status.h"

/* What a member's WAL stream is worth to commits. */
typedef enum FollowerStatus
{
	FOLLOWER_ABSENT = 0,		/* it has no stream, or confirms nothing */
	FOLLOWER_CATCHING_UP,
	FOLLOWER_STREAMING
} FollowerStatus;

typedef struct AvailabilityFacts
{
	uint64		now_ns;
	int			node_id;
	const RaftMembership *membership;
	const RaftView *view;
	const RaftPeerView *peers;
	Lifecycle	life;
	bool		has_failover_worker;
	PeerStatus	statuses[RAFT_MAX_NODES];	/* this node's too */
	RaftRoom	rooms[RAFT_MAX_NODES];	/* of others, only on a leader */
	RaftMisfit	misfits[RAFT_MAX_NODES];	/* likewise */
	uint8		lacks[RAFT_MAX_NODES];	/* likewise: the LACKS_ bits */
	RaftMisfit	leader_misfit;	/* on a follower */

	/* These matter on a primary only. */
	bool		has_lease;
	bool		commit_quorum;
	uint32		abandoned_commits;
	FollowerStatus followers[RAFT_MAX_NODES];
	bool		admits_slow_streams;	/* the caller judges their progress */
} AvailabilityFacts;

/* A healthy cluster adds no finding. */
extern void availability_describe(Findings *findings, const AvailabilityFacts *facts);

/* How many standbys could take part in a failover now, and how many it needs. */
extern Readiness availability_readiness(const AvailabilityFacts *facts);

/* The verdicts on all members, by node ID.  Only the leader knows enough for those on others. */
extern void availability_verdicts(const AvailabilityFacts *facts, Verdict *verdicts);

/*
 * May a rolling update go on past this standby?  This is its own verdict, without all that depends
 * on other nodes, and without the misfits that such an update brings about on purpose.
 */
extern bool availability_is_sound(const AvailabilityFacts *facts);

/*
 * How much of the leader's WAL a standby at that position lacks, if that is known:
 * positions on different timelines, or of nodes that are silent, tell nothing.
 * "is_following": its stream shows that the position is on the leader's history.
 */
extern bool availability_lag(const RaftView *view, const RaftPeerView *peers, int node_id,
							 uint64 now_ns, RaftPosition position, bool is_following,
							 uint64 *bytes);

#endif							/* PG_LEADER_AVAILABILITY_H */
