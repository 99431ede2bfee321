/*-------------------------------------------------------------------------
 *
 * availability.h
 *		Describes why a replicated database accepts no writes, or might not survive the loss of its
 *		primary.
 *
 * The results depend only on the facts that the caller passes.  Phrases have the same form as those
 * of diagnosis.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AVAILABILITY_H
#define PG_LEADER_AVAILABILITY_H

#include "common/finding.h"
#include "common/readiness.h"
#include "raft/raft.h"
#include "shared/lifecycle_state.h"
#include "shared/peer_status.h"

/* The state of a member's WAL stream, as far as it matters for commits. */
typedef enum FollowerStatus
{
	FOLLOWER_ABSENT = 0,		/* the member has no stream, or confirms
								 * nothing */
	FOLLOWER_CATCHING_UP,
	FOLLOWER_STREAMING
} FollowerStatus;

/* All that is known about this node and the others.  The arrays are indexed by node ID. */
typedef struct AvailabilityFacts
{
	uint64		now_ns;
	int			node_id;
	const RaftMembership *membership;
	const RaftView *view;
	const RaftPeerView *peers;
	Lifecycle	life;
	bool		has_failover_worker;
	PeerStatus	statuses[RAFT_MAX_NODES];	/* includes this node's status */
	RaftRoom	rooms[RAFT_MAX_NODES];	/* free space; that of other nodes is
										 * known only on a leader */
	RaftMisfit	misfits[RAFT_MAX_NODES];	/* what each host lacks to be the
											 * primary; known like "rooms" */
	uint8		lacks[RAFT_MAX_NODES];	/* the LACKS_ bits; known like "rooms" */
	bool		has_stale_result[RAFT_MAX_NODES];
	RaftMisfit	leader_misfit;	/* the leader's misfit, as a follower knows it */

	/* The remaining fields matter only on a primary. */
	bool		has_lease;
	bool		has_trouble;	/* it has trouble serving clients */
	bool		commit_quorum;
	uint32		abandoned_commits;
	FollowerStatus followers[RAFT_MAX_NODES];
	bool		admits_slow_streams;	/* do not count a slow stream as a
										 * problem; the caller judges its
										 * progress */
} AvailabilityFacts;

/*
 * Adds findings for whatever prevents writes or endangers a failover.  Adds none in a healthy
 * cluster.
 */
extern void availability_describe(Findings *findings, const AvailabilityFacts *facts);

/* Returns how many standbys could take part in a failover now, and how many a failover needs. */
extern Readiness availability_readiness(const AvailabilityFacts *facts);

/*
 * Fills "verdicts", by node ID, with whether each member could take over, and whether the cluster
 * can do without it.  Only the leader knows enough to judge other nodes.
 */
extern void availability_verdicts(const AvailabilityFacts *facts, Verdict *verdicts);

/*
 * Returns whether this standby is healthy enough for a rolling update to proceed to the next node.
 * That is whether it could take over, leaving aside all that depends on other nodes, and the
 * differences between hosts that such an update causes on purpose.
 */
extern bool availability_is_sound(const AvailabilityFacts *facts);

/*
 * Computes in *bytes how much of the leader's WAL a standby at "position" lacks.  Returns false if
 * that is not known, as when the leader is silent, or the positions are on different timelines.
 * "is_following" says that the standby's stream shows its position to be on the leader's history,
 * which makes different timelines comparable.
 */
extern bool availability_lag(const RaftView *view, const RaftPeerView *peers, int node_id,
							 uint64 now_ns, RaftPosition position, bool is_following,
							 uint64 *bytes);

#endif							/* PG_LEADER_AVAILABILITY_H */
