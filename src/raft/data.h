/*-------------------------------------------------------------------------
 *
 * data.h
 *		Raft's rules for a replicated database, whose log is PostgreSQL's WAL.
 *
 * Pure functions of what they are given, without state.  The core asks them
 * before it votes and campaigns; so do those who speak for the data elsewhere:
 * a standby that reports what it has, and a primary that counts reports.
 *
 * A leader of term T writes timeline T and no other.  So a timeline has one
 * writer, and whoever has a record of it has all that its writer had before.
 * docs/internals/correctness.md, "Data", has the proof.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_DATA_H
#define RAFT_DATA_H

#include <stdbool.h>
#include <stdint.h>

#include "membership.h"

/*
 * Where a node's WAL ends.  The timeline is that of its last record, by the
 * history file, and never that of the stream through which it came: after a
 * change of timelines a stream is ahead of the records.  All zero: not known.
 *
 * The LSN counts bytes, as all that PostgreSQL flushes, sends and confirms does,
 * so it can lie within a record.  The node has every record that ends up to there.
 */
typedef struct RaftPosition
{
	uint64_t	timeline;
	uint64_t	lsn;
} RaftPosition;

/* What a server's data is good for; values are part of the wire format. */
typedef enum RaftDataState
{
	RAFT_DATA_NONE = 0,			/* the node only elects */
	RAFT_DATA_UNKNOWN,			/* where its WAL ends is not known, or not yet */
	RAFT_DATA_STANDBY,			/* a standby that knows its last record */
	RAFT_DATA_PROMOTING,		/* promotion was asked for: only a restart
								 * leads back from here */
	RAFT_DATA_PRIMARY,			/* and a first record of its own timeline is
								 * committed: it accepts writes */
	RAFT_DATA_LAST = RAFT_DATA_PRIMARY
} RaftDataState;

typedef struct RaftData
{
	RaftDataState state;
	RaftPosition position;		/* all zero with NONE and UNKNOWN */
	bool		is_provisional; /* a standby that has not joined the
								 * position's timeline, so that a restart
								 * would remove that WAL; or whose data is not
								 * consistent yet */
} RaftData;

/*
 * Data that is not whole: being rewound or replaced, or lost, or found to be
 * old.  Durable before the first byte of it changes.
 */
typedef struct RaftDataMark
{
	bool		is_set;
	RaftPosition bound;			/* the node has never told of more than this;
								 * all zero: not known */
} RaftDataMark;

extern bool raft_is_known(const RaftPosition *position);

/*
 * Below, at or above 0 as "one" is behind, level with or ahead of "other": the
 * timeline first, as a longer WAL of an older leader is worth less.
 */
extern int	raft_compare_positions(const RaftPosition *one,
								   const RaftPosition *other);

/* What a standby knows of the end of its WAL; all zero: nothing of that kind. */
typedef struct RaftWalEnds
{
	RaftPosition replayed;		/* the end of a whole record */
	RaftPosition received;		/* in this life of the server */
	RaftPosition incomplete;	/* how much of the next record is on disk */
} RaftWalEnds;

/*
 * A standby's position.  A restart must not set it back to the last whole record:
 * other nodes, and bounds, go on counting the part of the next one.
 */
extern RaftPosition raft_standby_position(const RaftWalEnds *ends);

/* Has promotion been asked for, in this life of the server? */
extern bool raft_is_primary(const RaftData *data);

/* May a server with such data be elected? */
extern bool raft_may_lead(const RaftData *data, const RaftDataMark *mark);

/*
 * By what a node votes: a candidate must not be behind it.  Not known: it does
 * not vote.  A mark's bound is as good as a last record, for it can only refuse
 * too much.
 */
extern RaftPosition raft_voting_position(const RaftData *data,
										 const RaftDataMark *mark);

/*
 * Has data that is not whole by its mark come to that bound again, with WAL that a
 * restart keeps?
 */
extern bool raft_is_whole_again(const RaftData *data, const RaftDataMark *mark);

/*
 * The mark for data that was replaced while the node was down.  "cloned_at" is where a
 * primary's WAL ended when the node began to clone it; all zero for any other data.  The node
 * is in that term, and has confirmed at least as far as "confirmed".
 */
extern RaftDataMark raft_mark_of_replaced(const RaftPosition *cloned_at, uint64_t term,
										  const RaftPosition *confirmed);

/*
 * May a node with this mark confirm records?  Not until the mark has been cleared
 * on disk: after a crash it would vote by a bound below what it has confirmed.
 */
extern bool raft_may_confirm(const RaftDataMark *mark);

/* Whose records a standby may confirm; RaftView.confirms. */
typedef struct RaftAckTarget
{
	uint64_t	term;			/* 0: nobody's */
	int32_t		leader;			/* of that term */
} RaftAckTarget;

/* What a standby receives. */
typedef struct RaftStream
{
	int32_t		sender;			/* its node's id */
	uint64_t	timeline;
	bool		is_on_history;	/* the end of the standby's WAL is part of
								 * what that timeline has grown from */
} RaftStream;

/*
 * What a standby tells its stream's sender to have on disk; 0: nothing.  Not
 * silence, as the value told before would go on counting.  "ack_target" is read
 * after the flush.  Another than the leader would count the report for its own
 * records, should it be promoted later on.
 */
extern uint64_t raft_reported_lsn(const RaftAckTarget *ack_target,
								  const RaftStream *stream, uint64_t flushed_lsn);

/* What came last through one connection of a standby. */
typedef struct RaftReport
{
	int32_t		node_id;
	uint64_t	connection;		/* grows with each that the primary accepts */
	uint64_t	lsn;
	uint64_t	incarnation;	/* of the node that has connected */
} RaftReport;

/* Whose reports make a commit. */
typedef struct RaftCommitRule
{
	int32_t		primary;
	int32_t		quorum_count;	/* 0: nothing is committed; 2: the membership
								 * changes, and both have to be met */
	Quorum		quorums[2];		/* the primary is a member of each */
	uint64_t	incarnations[RAFT_MAX_NODES];	/* others' reports do not
												 * count */
} RaftCommitRule;

/* The rule of a membership that is settled, and is not being changed. */
extern void raft_commit_rule_of(const RaftMembership *membership, int32_t primary, RaftCommitRule *rule);

/*
 * Up to where a primary's records are committed; 0: none is.  Nothing is before
 * the first record of its own timeline, which ends at own_lsn: a record of a
 * former leader can be on a majority and still be lost (Raft paper, 5.4.2).
 * flushed_lsn is what the primary itself has on disk.  It must have been read before
 * the rule: a change of membership carries over only the WAL that was flushed when
 * the rule changed.
 */
extern uint64_t raft_committed_lsn(const RaftReport *reports, int32_t count,
								   const RaftCommitRule *rule, uint64_t own_lsn,
								   uint64_t flushed_lsn);

#endif							/* RAFT_DATA_H */
