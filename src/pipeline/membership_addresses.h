/*-------------------------------------------------------------------------
 *
 * membership_addresses.h
 *		Keeps the addresses that the core's memberships name by their digests.
 *
 * A membership that the core writes has its addresses from the previous one, from one that was
 * received, or from an operator's request.  For the ticker alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBERSHIP_ADDRESSES_H
#define PG_LEADER_MEMBERSHIP_ADDRESSES_H

#include "members/member_list.h"
#include "pipeline/drive.h"

/*
 * Sets and publishes the durable member list.  At its start, the ticker passes
 * the list that it has loaded, or that of pg_leader.cluster.
 */
extern void membership_addresses_begin(const MemberList *list);

/*
 * Remembers the address in an operator's request, and returns its digest.
 * Only the last address is kept, so do not call this while a request is
 * pending.
 */
extern uint64 membership_addresses_propose(const PeerName *address);

/*
 * Feeds a member list from another node to the core.  The caller then carries
 * out what the core has decided.
 */
extern RaftResult membership_addresses_offer(Drive *drive, const MemberList *list);

/* Returns that membership together with its addresses.  The result is valid until the next call. */
extern const MemberList *membership_addresses_complete(const RaftMembership *membership);

/*
 * If the core's durable membership has changed, publishes it to all processes,
 * and returns the previous list, which is valid until the next call.
 * Otherwise returns NULL.
 */
extern const MemberList *membership_addresses_publish(const RaftNode *node);

#endif							/* PG_LEADER_MEMBERSHIP_ADDRESSES_H */
