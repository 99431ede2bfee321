/*-------------------------------------------------------------------------
 *
 * member_list.h
 *		A membership with the addresses of its nodes, and its encoding as bytes.
 *
 * The election core knows an address only by its digest, so the addresses are kept beside the
 * membership.  The same encoding is stored in the state directory and sent to other nodes.  These
 * functions are pure: they do no I/O, allocate nothing, and raise no errors.
 *
 * Numbers are unsigned and little-endian.
 *
 *	OFFSET	SIZE	MEANING
 *	0		8		magic, the characters "PGLNODES"
 *	8		1		version of the layout, MEMBER_LIST_VERSION
 *	9		1		number of node IDs, 1 ... RAFT_MAX_NODES
 *	10		1		min_copies
 *	11		1		1: paused; else 0
 *	12		4		stamp: version, from 1
 *	16		8		stamp: term
 *	24		8		stamp: changed_term
 *	32		8		cluster ID
 *	40		1		stamp: author
 *	41				for each node ID:
 *		0	8		incarnation
 *		8	1		role, RaftNodeRole
 *		9	1		wanted role
 *		10	2		UDP port; 0: the ID is unused
 *		12	1		length of the host, up to PEER_HOST_MAX
 *		13			the host, as in pg_leader.cluster but without brackets
 *	last	4		CRC-32C over all bytes before it
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_LIST_H
#define PG_LEADER_MEMBER_LIST_H

#include "members/peers.h"

#define MEMBER_LIST_VERSION		1
#define MEMBER_LIST_MAX_SIZE	(41 + RAFT_MAX_NODES * (13 + PEER_HOST_MAX) + 4)

typedef struct MemberList
{
	RaftMembership membership;
	PeerName	addresses[RAFT_MAX_NODES];	/* by node ID; all zeros if unused */
} MemberList;

/*
 * Returns the digest of a host and port for RaftMember.address, which is never 0.  The case of the host
 * does not matter.
 */
extern uint64 member_list_digest(const PeerName *address);

/*
 * Fills in the list with the membership that pg_leader.cluster describes.  "peers" is the parsed
 * setting, and may be empty.
 */
extern void member_list_from_setting(MemberList *list, const PeerList *peers, uint64 fingerprint);

/*
 * Encodes a stored membership's list in up to MEMBER_LIST_MAX_SIZE bytes, and returns the number of
 * bytes.
 */
extern size_t member_list_encode(const MemberList *list, uint8 *bytes);

/*
 * Decodes a list.  Returns false, and leaves *list undefined, unless the bytes are exactly one valid
 * list.
 */
extern bool member_list_decode(const uint8 *bytes, size_t length, MemberList *list);

/* Returns the CRC with which an encoded list ends. */
extern uint32 member_list_checksum(const uint8 *bytes, size_t length);

#endif							/* PG_LEADER_MEMBER_LIST_H */
