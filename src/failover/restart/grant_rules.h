/*-------------------------------------------------------------------------
 *
 * grant_rules.h
 *		The rules that say when the leader permits a node to restart, and when that permission, the
 *		grant, ends.
 *
 * The rules depend on their arguments alone. restart_grant.c has the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GRANT_RULES_H
#define PG_LEADER_GRANT_RULES_H

#include "port/clock.h"
#include "shared/lifecycle_state.h"

/*
 * A grant ends by itself if its holder has been silent for GRANT_SILENCE_NS, or has held it for
 * GRANT_LIMIT_NS.
 */
#define GRANT_SILENCE_NS	(60 * CLOCK_NS_PER_S)
#define GRANT_LIMIT_NS		(300 * CLOCK_NS_PER_S)

/*
 * What the leader knows of a node, for the decision on restarts.  All fields are zero if the node is
 * no member.
 */
typedef struct GrantNode
{
	bool		is_member;
	uint64		heard_ns;		/* time of its last acknowledgement in this
								 * term; 0: none */
	uint8		request;		/* number of the restart request in that
								 * acknowledgement; 0: none */
	bool		is_for_stop;	/* that request is for a stop, and not for a
								 * restart */
	bool		serves;			/* it has a vote, is heard, and is not
								 * shutting down */
	bool		votes;
	bool		confirms;		/* it has confirmed recent WAL, or is a
								 * witness */
	RaftRestartAnswer objection;	/* why the cluster cannot do without it;
									 * set only for a node that asks, and is
									 * still heard */
} GrantNode;

typedef struct GrantFacts
{
	uint64		now_ns;
	int32		leader_id;
	bool		is_changing;	/* a switchover or a promotion is under way */
	GrantNode	nodes[RAFT_MAX_NODES];
} GrantFacts;

/*
 * Ends the current grant if that is due, gives a new one if possible, and fills in the answer to each
 * node's request.
 */
extern void grant_rules_decide(RestartGrant *grant, const GrantFacts *facts, uint8 answers[RAFT_MAX_NODES]);

#endif							/* PG_LEADER_GRANT_RULES_H */
