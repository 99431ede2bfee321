/*-------------------------------------------------------------------------
 *
 * former_cluster.h
 *		Tells a cluster that it was given up, when it comes back.
 *
 * A force ends the former cluster with a last membership, by which no node can
 * be elected (raft/force.c).  But that reaches only the nodes that are heard
 * then.  A region that was cut off may have a majority, and go on accepting
 * writes.
 *
 * So each node that gives up a cluster notes that in a file, which outlasts a join.  The former
 * cluster keeps offering its member list to that node, as to any silent member.  The node turns
 * the list into a last membership, and sends it back.  From there on, the usual rules apply:
 * it is signed, stored, and passed on to all members.  The ticker writes the file, and the
 * receiver answers.
 *
 * A node only answers, and only if all of this holds:
 *
 * * The list has the ID of the cluster that it gave up.  A new cluster has a new ID, so it is
 *   never stopped by the former one, by a second force there, or by an unrelated cluster.
 * * The list still has the forced node, with the state that it had.  A node that was removed, or
 *   has joined again, cannot end that cluster.
 * * Its present cluster has a leader, so that what is left of an abandoned force stops nothing.
 *
 * A copy of a member's disk may have such a file too.  But the original cluster sends it no list,
 * and takes only an answer to a recent offer of its own (wire/offers.h).
 *
 * A list that gets no such answer may get an echo (wire/offers.h), which ends no cluster, and so needs no
 * leader.  Echoes begin before the new cluster is written, since the ticker is silent during that write.
 *
 * The file is in the state directory, and has the former cluster's ID in its name.  Its one line
 * has the ID of the forced node, that node's former incarnation, and the term of the force.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FORMER_CLUSTER_H
#define PG_LEADER_FORMER_CLUSTER_H

#include "members/peers.h"
#include "wire/wire.h"

/*
 * If the membership "next" gives up the present cluster, records that cluster
 * in a file; otherwise does not touch the disk.  The ticker calls this before
 * it stores a record with that membership.
 */
extern void former_cluster_remember(const RaftMembership *next);

/*
 * Answers a member list of a cluster that this node has given up, through
 * udp_socket.  The receiver calls this for each piece of any member list.
 */
extern void former_cluster_answer(const WireConfig *own, int udp_socket, const PeerAddress *source,
								  const uint8 *datagram, size_t length);

#endif							/* PG_LEADER_FORMER_CLUSTER_H */
