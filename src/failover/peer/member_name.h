/*-------------------------------------------------------------------------
 *
 * member_name.h
 *		The application_name of a member's walreceiver, and how it proves to be that member's.
 *
 * PostgreSQL counts any connection whose name is in synchronous_standby_names as a copy of a commit.  So in a
 * cluster with a secret, the walreceiver connects with the name "pg_leader_2 PROOF", and the leader checks
 * the proof and cuts it off.  A proof is valid for one follower, one leader and its term.
 *
 * A proof that an eavesdropper has seen must be of no use.  So it begins with a serial number, and is valid
 * for one session of the follower's workers (wire/session.h).  The leader accepts a number only if it is
 * above all that it has accepted in that session.  The leader forgets these numbers when it loses its shared
 * memory, but its term ends then too.
 *
 * Each node's datagrams say which kind of proof its version knows.  Two nodes use the best kind that both
 * know, and no other.
 *
 * A node whose incarnation is not 0 uses the name "pg_leader_2:INCARNATION PROOF", so that the leader can
 * tell it from a server that had the same node ID before.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_NAME_H
#define PG_LEADER_MEMBER_NAME_H

#include "raft/raft.h"
#include "shared/published_state.h"

/* The kinds of proof, which are the values of RaftConfig.proves_streams, and part of the wire format. */
#define PROOFS_NONE				0	/* the name alone is accepted */
#define PROOFS_FOR_TERM			1	/* 0.2 and 0.3: no serial number */
#define PROOFS_FOR_ONE_USE		2

/* A member's name is this prefix, followed by its node ID. */
#define MEMBER_NAME_PREFIX		"pg_leader_"

/*
 * The error and the hint for a connection that has a member's name without a valid proof.  Both take the node
 * ID.
 */
#define MEMBER_NAME_REFUSAL		"connection does not prove to be that of node %d"
#define MEMBER_NAME_HINT \
	"The name " MEMBER_NAME_PREFIX "%d is for the standby of that node alone: " \
	"give this client another application_name."

/* Returns the palloc'd name, with its proof, for one connection of this node to its present leader. */
extern char *member_name_make(const PublishedState *published);

/*
 * Returns the ID of the member whose walreceiver has such a name, or RAFT_NO_NODE.  The proof is not checked.
 * Letter case is ignored, as PostgreSQL ignores it in synchronous_standby_names.
 */
extern int32 member_name_node(const char *name);

/* Returns the incarnation in a member's name, or 0 if the name has none. */
extern uint64 member_name_incarnation(const char *name);

/*
 * The counterparts of member_name_make() and member_name_node() for a probe, which is a connection that only
 * tests the login at the node "target"; see peer_probe.h.
 */
extern char *member_name_make_probe(const PublishedState *published, int32 target);
extern int32 member_name_probing_node(const char *name);

/*
 * Returns whether the proof in the name of a member, or of its probe, shows that the connection comes from
 * that member.  The proof of a member's stream is accepted only once.
 */
extern bool member_name_is_genuine(const PublishedState *published, const char *name);

/* Cuts the incarnation and the proof off a name, in place, which leaves a name such as "pg_leader_2". */
extern void member_name_cut(char *name);

#endif							/* PG_LEADER_MEMBER_NAME_H */
