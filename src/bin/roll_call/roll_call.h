/*-------------------------------------------------------------------------
 *
 * roll_call.h
 *		The roll call of "setup" and "run", in which hosts without a node report to each other what they hold.
 *
 * The listed hosts decide by it whether a cluster may be created, and on which of them.  Before one is, each makes a
 * *pledge*: it durably records that it agrees to this creation, which has a random ID.  A host that has made a pledge
 * is not empty for any other creation.  run/run.h and setup/setup_command.c have the steps of the two commands.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ROLL_CALL_H
#define CTL_ROLL_CALL_H

#include "bin/roll_call/host_list.h"

/*
 * A file in the node directory.  It names the creation that this node has agreed to, as "CREATOR/RANDOM", or contains
 * PLEDGE_MEMBER once the node belongs to a cluster.
 */
#define RUN_PLEDGE_FILE		"run.pledge"
#define PLEDGE_MEMBER		"member"

/* How long a roll call waits for its answers. */
#define ROLL_CALL_US		1000000L

/* The greatest length of RunNode.tls for which a datagram has room. */
#define ROLL_CALL_TLS_BYTES	256

/* Determines what this node's volume holds. */
extern void ctl_roll_call_examine(Run *run);

/* Does that, and opens the socket for roll calls. */
extern void ctl_roll_call_open(Run *run);

/* Begins a new roll call, and forgets the answers to the previous one. */
extern void ctl_roll_call_begin(Run *run);

/*
 * Sends the question to all other hosts that are not known to be nodes.  This may block on name resolution,
 * so call it in a child.
 */
extern void ctl_roll_call_ask(const Run *run);

/* Tells the nodes that have answered that this one has failed to create the cluster.  Their pledges stay. */
extern void ctl_roll_call_report_failure(const Run *run);

/* Sends run->needs to the hosts that have answered a roll call, but have not told yet whether they meet them. */
extern void ctl_roll_call_send_needs(const Run *run);

/* Tells the sender of run->heard whether this host meets these needs, and run->self->tls. */
extern void ctl_roll_call_tell_fitness(const Run *run, bool is_fit);

/* Processes one datagram: answers a question, or records an answer.  Returns false if none has arrived. */
extern bool ctl_roll_call_receive(Run *run);

/* Returns the ID under which this node would create the cluster. */
extern const char *ctl_roll_call_choose_creation(const Run *run);

/* Durably records that this node agrees to a creation. */
extern void ctl_roll_call_pledge(Run *run, const char *creation);

/*
 * Returns an allocated text on the nodes that keep the creation of the cluster
 * from its next step, and why.  The text is empty if there are none.
 */
extern char *ctl_roll_call_obstacles(const Run *run);

#endif							/* CTL_ROLL_CALL_H */
