/*-------------------------------------------------------------------------
 *
 * link_probe.h
 *		Measures the network between this node and the other voters, without waiting for it.
 *
 * A child of the ticker opens TCP connections to the other servers' ports, and closes them without
 * sending anything.  WAL and its confirmations take the same path, and a primary and a standby can
 * measure it alike.  The other host's kernel completes the handshake by itself, so the load of the
 * other server plays no part.  An attempt that gets no answer counts as about the time that TCP needs
 * to recover from a lost packet.
 *
 * The probe runs only while a primary has a trouble, or its commits are slow.  Only the ticker calls
 * these functions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LINK_PROBE_H
#define PG_LEADER_LINK_PROBE_H

#include "raft/raft.h"

typedef struct LinkProbe
{
	/*
	 * The mean round-trip time to the slowest of the voters that a commit on
	 * this node would wait for; 0: not known.
	 */
	uint32		link_ms;
	uint32		usual_ms;		/* the same, from the shortest round trips
								 * that were seen */
	bool		is_busy;		/* this host's network interface is busy; see
								 * load.h */
} LinkProbe;

/*
 * Remembers the shortest round-trip time to each node, as the election's messages have measured it.
 * Call this regularly.
 */
extern void link_probe_learn(const RaftNode *node);

/*
 * Takes the reports of the probe's child, and returns the result for a commit that needs that many
 * confirmations.  The child runs for as long as "is_wanted" is true, and its measurements are
 * forgotten when it stops.  They are also forgotten when another voter restarts, and on a leader when
 * a voter falls silent or is heard again.
 */
extern LinkProbe link_probe_poll(const RaftNode *node, bool is_wanted, int confirmations);

#endif							/* PG_LEADER_LINK_PROBE_H */
