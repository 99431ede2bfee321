/*-------------------------------------------------------------------------
 *
 * member_name.h
 *		What a member's walreceiver is called, and how it proves to be that member's.
 *
 * PostgreSQL counts a commit for each name in synchronous_standby_names, whoever
 * has it.  So the walreceiver of a cluster with a secret says "pg_leader_2 PROOF"
 * when it connects, and the leader cuts the proof off.  It holds for one follower,
 * one leader and its term.
 *
 * A proof that somebody has seen must be of no use.  So it begins with a serial number,
 * and holds for one session of the follower's workers (wire/session.h).  The leader takes
 * a number only if it is above all that it has taken in that session.  What it has taken
 * is lost with its shared memory, but so is its term.
 *
 * Each node's datagrams tell which kind of proof its version knows.  Two nodes use the
 * best kind that both know, and no other.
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

/* Values of RaftConfig.proves_streams; part of the wire format. */
#define PROOFS_NONE				0	/* taken by its name */
#define PROOFS_FOR_TERM			1	/* versions 0.2 and 0.3: no serial number */
#define PROOFS_FOR_ONE_USE		2

/* And behind it the node id. */
#define MEMBER_NAME_PREFIX		"pg_leader_"

/* For who has such a name without a proof; each takes the node id. */
#define MEMBER_NAME_REFUSAL		"connection does not prove to be that of node %d"
#define MEMBER_NAME_HINT \
	"The name " MEMBER_NAME_PREFIX "%d is for the standby of that node alone: give this client another application_name."

/* This node's, palloc'd, for one connection to its present leader. */
extern char *member_name_make(const PublishedState *published);

/* Whose walreceiver has such a name, or RAFT_NO_NODE.  As for PostgreSQL, in any case. */
extern int32 member_name_node(const char *name);

/* Of a name that is a member's. */
extern uint64 member_name_incarnation(const char *name);

/* The same two for a connection that only tests the login; see peer_probe.h. */
extern char *member_name_make_probe(const PublishedState *published, int32 target);
extern int32 member_name_probing_node(const char *name);

/*
 * Does a connection with that name, a member's or its probe's, come from that member?
 * This uses a member's proof up.
 */
extern bool member_name_is_genuine(const PublishedState *published, const char *name);

/* "pg_leader_2", in place. */
extern void member_name_cut(char *name);

#endif							/* PG_LEADER_MEMBER_NAME_H */
