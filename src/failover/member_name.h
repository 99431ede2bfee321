/*-------------------------------------------------------------------------
 *
 * member_name.h
 *		What a member's walreceiver is called, and how it proves to be that member's.
 *
 * PostgreSQL counts a commit for each name in synchronous_standby_names, whoever
 * has it.  So the walreceiver of a cluster with a secret says "pg_leader_2 PROOF"
 * when it connects, and the leader cuts the proof off.  It holds for one follower,
 * one leader and its term.  Versions that know no proofs are taken by their name.
 *
 * A node whose incarnation is not 0 says "pg_leader_2:INCARNATION PROOF", so that the
 * leader can tell it from a server that had the same node ID before.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_NAME_H
#define PG_LEADER_MEMBER_NAME_H

#include "raft/raft.h"
#include "shared/published_state.h"

/* And behind it the node id. */
#define MEMBER_NAME_PREFIX		"pg_leader_"

/* For who has such a name without a proof; each takes the node id. */
#define MEMBER_NAME_REFUSAL		"connection does not prove to be that of node %d"
#define MEMBER_NAME_HINT \
	"The name " MEMBER_NAME_PREFIX "%d is for the standby of that node alone: give this client another application_name."

/* This node's, palloc'd, for a connection to its present leader. */
extern char *member_name_make(const PublishedState *published);

/* Whose walreceiver has such a name, or RAFT_NO_NODE.  As for PostgreSQL, in any case. */
extern int32 member_name_node(const char *name);

/* Of a name that is a member's. */
extern uint64 member_name_incarnation(const char *name);

/* The same two for a connection that only tests the login; see peer_probe.h. */
extern char *member_name_make_probe(const PublishedState *published, int32 target);
extern int32 member_name_probing_node(const char *name);

/* Does a connection with that name, a member's or its probe's, come from that member? */
extern bool member_name_is_genuine(const PublishedState *published, const char *name);

/* "pg_leader_2", in place. */
extern void member_name_cut(char *name);

#endif							/* PG_LEADER_MEMBER_NAME_H */
