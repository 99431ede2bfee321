/*-------------------------------------------------------------------------
 *
 * member_findings.h
 *		The findings that follow from the membership.
 *
 * A server derives them from what it has heard, and pg_leaderctl from the answers of all servers, which may be of an
 * older version.  Both use these functions, and so agree.  The text of each result is palloc'd.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_FINDINGS_H
#define PG_LEADER_MEMBER_FINDINGS_H

#include "common/finding.h"
#include "common/readiness.h"

/* What is known of the one node that can be elected in a pause. */
typedef enum PausedLeader
{
	PAUSED_LEADER_LEADS,		/* or nothing else is known */
	PAUSED_LEADER_RUNS,
	PAUSED_LEADER_IS_DOWN
} PausedLeader;

/* Returns the finding for a cluster that is paused. */
extern Finding member_findings_pause(const RaftMembership *membership, PausedLeader leader);

/*
 * Returns the finding for a member that lacks its wanted role, for the given reason.  "awaits_third" says that it would
 * get the role if there were a third node.
 */
extern Finding member_findings_role(const RaftMembership *membership, int id, bool awaits_third, const char *reason);

/*
 * Sets *finding, and returns true, if there are fewer voters than min_copies, or if commits are guaranteed to be on
 * only one node, or on fewer than intended.
 */
extern bool member_findings_copies(const RaftMembership *membership, Finding *finding);

/* Sets *finding, and returns true, if too few nodes exist, or are ready, to go on without the leader. */
extern bool member_findings_quorum(const RaftMembership *membership, const Readiness *readiness, bool has_database,
								   Finding *finding);

#endif							/* PG_LEADER_MEMBER_FINDINGS_H */
