/*-------------------------------------------------------------------------
 *
 * rules.h
 *		The decisions of "run" and "setup": whether a node is empty, and which node creates the cluster.
 *
 * The functions are pure.  roll_call.h explains the term *pledge*, and run/run.h the term *draft*.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ROLL_CALL_RULES_H
#define CTL_ROLL_CALL_RULES_H

#include "bin/node/host_rules.h"

/* What a node answers in a roll call about its volume. */
typedef enum RunAnswer
{
	ANSWER_NONE,
	ANSWER_FOREIGN,				/* signed with another secret or list of nodes */
	ANSWER_HAS_DATA,
	ANSWER_BOUND,				/* no data, but bound to a cluster or to
								 * another creation */
	ANSWER_IN_USE,				/* has a database from which "setup" can
								 * create the cluster */
	ANSWER_EMPTY,
	ANSWER_PLEDGED				/* has agreed to the creation that was asked
								 * about */
} RunAnswer;

/* Whose creation a node has agreed to. */
typedef enum RunPledge
{
	PLEDGE_NONE,
	PLEDGE_OWN,
	PLEDGE_OTHER
} RunPledge;

/* What "setup" does after a roll call. */
typedef enum RunStep
{
	STEP_WAIT,
	STEP_REFUSE,				/* several databases are in use */
	STEP_LACK_PRIMARY,			/* there are standbys, but no database is in
								 * use */
	STEP_REFUSE_STANDBY,		/* this node would create the cluster, but a
								 * standby is of another database */
	STEP_FOLLOW,				/* another node is to create the cluster */
	STEP_PLEDGE,				/* this one is; it records a creation, and
								 * then asks for pledges */
	STEP_ASK,					/* it goes on asking for them */
	STEP_CREATE
} RunStep;

/* Returns what the volume holds, disregarding any pledge. */
extern RunAnswer ctl_roll_call_rules_volume(const HostFacts *facts);

/*
 * The same for a host that is to clone another.  It gives a plain database up, but agrees to a new cluster only if
 * "has_source" says that this will be made from another host's database.
 */
extern RunAnswer ctl_roll_call_rules_replaced_volume(HostFacts facts, bool has_source);

/*
 * Returns what a node with that volume answers when asked about "creation", the ID of an attempt to create a
 * cluster.  "pledge" is the text of its pledge file, or NULL.
 */
extern RunAnswer ctl_roll_call_rules_answer(RunAnswer volume, const char *pledge, const char *creation);

/* Returns whether a node's answer keeps the first node from making its draft, or from publishing it. */
extern bool ctl_roll_call_rules_is_obstacle(RunAnswer answer, bool has_draft);

/*
 * Returns the next step of "setup" on node number "self", from the answers of all nodes to one roll call.  "standby_of"
 * has the system identifier of each node that is a plain standby, and otherwise 0.  "database" is that of this node.
 */
extern RunStep ctl_roll_call_rules_step(const RunAnswer *answers, const uint64 *standby_of, int count, int self,
										uint64 database, RunPledge pledge);

#endif							/* CTL_ROLL_CALL_RULES_H */
