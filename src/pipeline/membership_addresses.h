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

/* At the ticker's start: the list that it has loaded, or the setting's. */
extern void membership_addresses_begin(const MemberList *list);

/*
 * Returns the digest for a request.  Only the last address is kept, so do not call this
 * while a request is pending.
 */
extern uint64 membership_addresses_propose(const PeerName *address);

/* Feed a list that another node has sent; the caller then carries out what follows. */
extern RaftResult membership_addresses_offer(Drive *drive, const MemberList *list);

/* Returns that membership with its addresses; valid until the next call. */
extern const MemberList *membership_addresses_complete(const RaftMembership *membership);

/*
 * If the core's durable membership has changed, show it to all processes.  Returns the former
 * list, valid until the next call, or NULL if nothing has changed.
 */
extern const MemberList *membership_addresses_publish(const RaftNode *node);

#endif							/* PG_LEADER_MEMBERSHIP_ADDRESSES_H */
