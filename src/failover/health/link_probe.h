/*-------------------------------------------------------------------------
 *
 * link_probe.h
 *		Measures the network between this node and the other voters, without waiting for it.
 *
 * A child of the ticker opens TCP connections to the other servers' ports, and closes them without a word.  That is
 * the way which WAL and its confirmations take, and a primary and a standby can measure it alike.  The other kernel
 * answers by itself, so the load of the other server plays no part.  An attempt that gets no answer counts as about
 * the time that TCP needs to recover from a lost packet.
 *
 * The probe runs only while a primary has a trouble, or its commits are slow.  For the ticker alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LINK_PROBE_H
#define PG_LEADER_LINK_PROBE_H

#include "raft/raft.h"

typedef struct LinkProbe
{
	/*
	 * The mean time of a round trip to the slowest of the voters that a
	 * commit here would wait for; 0: not known.
	 */
	uint32		link_ms;
	uint32		usual_ms;		/* what that time is at its best */
	bool		is_busy;		/* this host's network interface; see load.h */
} LinkProbe;

/* Notes the usual times, as the heartbeats and probes of the election show them.  To be called now and then. */
extern void link_probe_learn(const RaftNode *node);

/* Takes the child's reports.  It runs for as long as "is_wanted" is true, and all is forgotten when it stops. */
extern LinkProbe link_probe_poll(const RaftNode *node, bool is_wanted, int confirmations);

#endif							/* PG_LEADER_LINK_PROBE_H */
