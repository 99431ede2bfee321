/*-------------------------------------------------------------------------
 *
 * grant_rules.h
 *		When the leader grants a restart, and when that grant ends.
 *
 * A function of the facts alone.  restart_grant.c has the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GRANT_RULES_H
#define PG_LEADER_GRANT_RULES_H

#include "port/clock.h"
#include "shared/lifecycle_state.h"

/* A grant ends by itself if its holder has been silent for so long, or has had it for so long. */
#define GRANT_SILENCE_NS	(60 * CLOCK_NS_PER_S)
#define GRANT_LIMIT_NS		(300 * CLOCK_NS_PER_S)

/* What the leader knows of a node.  All is zero if it is no member. */
typedef struct GrantNode
{
	bool		is_member;
	uint64		heard_ns;		/* of its last acknowledgement in this term;
								 * 0: none */
	uint8		request;		/* in that acknowledgement */
	bool		is_for_stop;	/* that request */
	bool		serves;			/* it has a vote, is heard, and is not
								 * shutting down */
	bool		votes;
	bool		confirms;		/* recent WAL */
	RaftRestartAnswer objection;	/* to its absence; only for a node that
									 * asks, and is still heard */
} GrantNode;

typedef struct GrantFacts
{
	uint64		now_ns;
	int32		leader_id;
	bool		is_changing;	/* a switchover or a promotion is under way */
	GrantNode	nodes[RAFT_MAX_NODES];
} GrantFacts;

/* Ends the grant or gives it, if that is due, and fills in an answer for each node. */
extern void grant_rules_decide(RestartGrant *grant, const GrantFacts *facts, uint8 answers[RAFT_MAX_NODES]);

#endif							/* PG_LEADER_GRANT_RULES_H */
