/*-------------------------------------------------------------------------
 *
 * retention_rules.h
 *		The rules for which WAL a server keeps, as a pure function.
 *
 * Any node can be the next primary, so every node keeps WAL for all others.  The more a commit
 * depends on that WAL, the fewer limits apply to it:
 *
 * 1. Within all limits: the WAL from the redo point of the last checkpoint that a member has
 *	  received, because pg_rewind goes back that far.
 * 2. Beyond pg_leader.member_wal_keep_size: what the primary has not archived, and on a primary,
 *	  what a streaming voter has yet to receive.
 * 3. Also beyond max_slot_wal_keep_size: what this node's first commit might depend on if it were
 *	  promoted.  On a standby, that is what the voters lack that are catching up.  On a candidate, it
 *	  is all WAL, since it is not known which voters will follow, or have to be rewound first.
 * 4. Even on a disk that is short of space: what the next commit does depend on.  A full disk is
 *	  cured by more space, but without this WAL no node could commit until a standby has been cloned.
 *	  This never applies to a standby that follows a leader.
 *
 * Positions and sizes are numbers of segments.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RETENTION_RULES_H
#define PG_LEADER_RETENTION_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"

#define NO_SEGMENT			UINT64_MAX

typedef enum RetentionRole
{
	RETENTION_PRIMARY,			/* has made its first commit */
	RETENTION_CANDIDATE,		/* has no leader, or leads and has yet to make
								 * that commit */
	RETENTION_STANDBY			/* follows another node */
} RetentionRole;

/* Another member that has data. */
typedef struct RetentionMember
{
	bool		is_voter;		/* commits count its copy */
	bool		is_meant_to_vote;	/* also true while it joins or is
									 * suspended */
	bool		is_standby;		/* it is heard, and its data is complete */
	bool		advances;		/* it is heard, and has lately received WAL,
								 * or had all */
	uint64_t	redo;			/* of a checkpoint that it has received; 0:
								 * not known */
	uint64_t	received;		/* how far it has this server's WAL; 0: not
								 * known */
	uint64_t	streamed;		/* how far it has confirmed this server's
								 * stream; 0: it does not */
} RetentionMember;

typedef struct RetentionFacts
{
	RetentionRole role;
	bool		is_meant_to_vote;	/* false on a replica, which is never
									 * promoted */
	bool		knows_members;
	bool		keeps_for_members;	/* pg_leader.member_wal_keep_size is not 0 */
	bool		commit_quorum;
	int			confirmations;	/* how many standbys a commit needs */

	uint64_t	oldest;			/* in pg_wal */
	uint64_t	last;			/* written or replayed */
	uint64_t	end;			/* written or received */
	uint64_t	committed;		/* 0: not known */
	uint64_t	unarchived;		/* the first that the archive may lack; 0:
								 * none */
	uint64_t	slot_limit;		/* max_slot_wal_keep_size, or NO_SEGMENT */

	/*
	 * The oldest segment that may be kept according to the free disk space,
	 * to max_slot_wal_keep_size, and to pg_leader.member_wal_keep_size.
	 */
	uint64_t	by_space;
	uint64_t	by_slot_limit;
	uint64_t	by_member_limit;

	int			member_count;
	RetentionMember members[RAFT_MAX_NODES];
} RetentionFacts;

typedef struct Retention
{
	uint64_t	slot;			/* where the replication slot belongs;
								 * NO_SEGMENT: none is needed */
	uint64_t	for_commits;	/* the oldest segment of rules 3 and 4, or
								 * NO_SEGMENT */

	/*
	 * The least wal_keep_size that preserves that segment, if the slot exists
	 * and if it does not.
	 */
	uint64_t	size_with_slot;
	uint64_t	size_without_slot;
} Retention;

extern Retention retention_rules_decide(const RetentionFacts *facts);

#endif							/* PG_LEADER_RETENTION_RULES_H */
