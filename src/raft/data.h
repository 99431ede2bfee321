/*-------------------------------------------------------------------------
 *
 * data.h
 *		Raft's rules for a replicated database, whose log is PostgreSQL's WAL.
 *
 * These are pure functions of their arguments.  The core calls them before it
 * votes or campaigns.  They are also called outside the core, by a standby
 * that reports what it has flushed and by a primary that counts such reports.
 *
 * The leader of term T writes timeline T and no other.  So a timeline has one
 * writer, and a node that has a record of that timeline has all the WAL that
 * its writer had before that record.
 *
 * A commit is acknowledged when a quorum has it, and every majority that elects
 * a later leader includes a node of that quorum.  That node has confirmed the
 * commit, has then stopped confirming, and only then has read the position by
 * which it votes.  If its data was replaced in between, it votes by the bound of
 * its mark instead.  Either way it refuses a candidate that is behind the
 * commit.  So the winner's WAL ends at or after the commit on the same timeline,
 * or on a later one, whose leader had the commit by the same argument.  If that
 * node is the winner itself, it replays all its WAL before it is promoted.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_DATA_H
#define RAFT_DATA_H

#include <stdbool.h>
#include <stdint.h>

#include "membership.h"

/*
 * The end of a node's WAL; all zero if it is not known.  The timeline is that
 * of the last byte.  PostgreSQL streams a new timeline only when replay has
 * reached its fork, and begins with the fork's segment once more.  So the
 * stream's timeline counts only once it has brought more than the node had.
 *
 * The LSN counts bytes, like everything that PostgreSQL flushes, sends and
 * confirms, so it can lie within a record.  The node has every record that
 * ends at or before the LSN.
 */
typedef struct RaftPosition
{
	uint64_t	timeline;
	uint64_t	lsn;
} RaftPosition;

/* The state of a server's data.  The values are part of the wire format. */
typedef enum RaftDataState
{
	RAFT_DATA_NONE = 0,			/* failover is off; the node only takes part
								 * in elections */
	RAFT_DATA_UNKNOWN,			/* the end of the WAL is not known, or not yet */
	RAFT_DATA_STANDBY,			/* a standby that knows its last record */
	RAFT_DATA_PROMOTING,		/* promotion was requested; only a restart
								 * undoes that */
	RAFT_DATA_PRIMARY,			/* has committed a record of its own timeline,
								 * and accepts writes */
	RAFT_DATA_LAST = RAFT_DATA_PRIMARY
} RaftDataState;

typedef struct RaftData
{
	RaftDataState state;
	RaftPosition position;		/* all zero with NONE and UNKNOWN */

	/*
	 * True if the standby has not yet recorded the position's timeline
	 * durably, so that a restart would remove that WAL, or if its data is not
	 * consistent yet.
	 */
	bool		is_provisional;

	/*
	 * The end of the WAL that the standby has taken from its stream and is
	 * still flushing, which will become its position; 0 if there is none.
	 */
	uint64_t	flushing_lsn;
} RaftData;

/*
 * The "mark" records that a node's data may lack WAL that the node once
 * confirmed, because the data is being rewound or replaced, was lost, or was
 * found to be old.  The mark is made durable before any byte of the data
 * changes, or else before the node votes again.
 */
typedef struct RaftDataMark
{
	bool		is_set;
	RaftPosition bound;			/* covers every commit that the node has
								 * confirmed; all zero if not known */
} RaftDataMark;

extern bool raft_is_known(const RaftPosition *position);

/*
 * Returns a negative number, 0 or a positive number as "one" is behind, level
 * with or ahead of "other".  Timelines are compared first, since the longer
 * WAL of an earlier leader counts for less.
 */
extern int	raft_compare_positions(const RaftPosition *one,
								   const RaftPosition *other);

/* What a standby knows about the end of its WAL.  A position that it does not know is all zero. */
typedef struct RaftWalEnds
{
	RaftPosition replayed;		/* end of the last whole record replayed */
	RaftPosition received;		/* end of the WAL received since the server
								 * started */
	RaftPosition incomplete;	/* how much of the next record is on disk */
} RaftWalEnds;

/*
 * Returns a standby's position, the furthest of the given ends.  An incomplete
 * record is included, because a restart must not set the position back: the
 * positions of other nodes, and the bounds of marks, still count that partial
 * record.
 */
extern RaftPosition raft_standby_position(const RaftWalEnds *ends);

/* Has promotion been requested since the server started? */
extern bool raft_is_primary(const RaftData *data);

/* May a server with such data be elected? */
extern bool raft_may_lead(const RaftData *data, const RaftDataMark *mark);

/*
 * Returns the position by which a node votes: it refuses a candidate that is
 * behind this position, and does not vote at all if the position is unknown.
 * For marked data the result is the mark's bound, which is safe because it can
 * only cause too many refusals.
 */
extern RaftPosition raft_voting_position(const RaftData *data,
										 const RaftDataMark *mark);

/*
 * Has marked data caught up with the mark's bound, with WAL that a restart
 * would keep?  If so, the mark can be cleared.
 */
extern bool raft_is_whole_again(const RaftData *data, const RaftDataMark *mark);

/*
 * Returns the mark for data that was replaced while the node was down.
 * "cloned_at" is where a primary's WAL ended when the node began to clone it,
 * or all zero if the data is not such a clone.  "term" is the node's term, and
 * "confirmed" a position up to which the node is known to have confirmed WAL.
 */
extern RaftDataMark raft_mark_of_replaced(const RaftPosition *cloned_at, uint64_t term,
										  const RaftPosition *confirmed);

/*
 * May a node with this mark confirm records?  It must wait until the mark has
 * been cleared on disk, or else after a crash it would vote by a bound below
 * what it has confirmed.
 */
extern bool raft_may_confirm(const RaftDataMark *mark);

/* The leader and term to which a standby may confirm WAL; see RaftView.confirms. */
typedef struct RaftAckTarget
{
	uint64_t	term;			/* 0 if the standby may confirm nothing */
	int32_t		leader;			/* the leader of that term */
} RaftAckTarget;

/* The WAL stream that a standby is receiving. */
typedef struct RaftStream
{
	int32_t		sender;			/* ID of the sending node */
	uint64_t	timeline;
	bool		is_on_history;	/* the end of the standby's WAL is part of
								 * that timeline's history */
} RaftStream;

/*
 * Returns the flush position that a standby reports to the sender of its
 * stream.  That is 0 unless the sender is the leader in "ack_target", since
 * any other server would count the report for its own records if it were
 * promoted later.  The standby reports 0 rather than staying silent, because
 * its previous report would go on counting.  The caller must read "ack_target"
 * after the flush.
 */
extern uint64_t raft_reported_lsn(const RaftAckTarget *ack_target,
								  const RaftStream *stream, uint64_t flushed_lsn);

/* The latest flush position that came in through one connection of a standby. */
typedef struct RaftReport
{
	int32_t		node_id;
	uint64_t	connection;		/* grows with each connection; may be 0 if a
								 * node never has two reports */
	uint64_t	lsn;
	uint64_t	incarnation;	/* of the node that has connected */
} RaftReport;

/*
 * The rule that says which standbys' reports make a record committed.
 *
 * A quorum is at least as many voters as make a majority of voters and
 * witnesses, or all voters if they are fewer.  A candidate is a voter, so each
 * majority that elects it has a voter of the quorum.  A change of the
 * membership keeps that true: it adds or removes one node at most, commits
 * need both quorums meanwhile, and it takes effect only when the new quorum has
 * all earlier WAL.
 */
typedef struct RaftCommitRule
{
	int32_t		primary;

	/*
	 * Number of quorums that must be met: 0 if nothing can be committed, 2
	 * during a change of the membership, and otherwise 1.
	 */
	int32_t		quorum_count;

	Quorum		quorums[2];		/* the primary is a member of each */
	uint64_t	incarnations[RAFT_MAX_NODES];	/* reports of any other
												 * incarnation of a node do
												 * not count */
} RaftCommitRule;

/* Fills in the commit rule of a membership that is settled and is not being changed. */
extern void raft_commit_rule_of(const RaftMembership *membership, int32_t primary, RaftCommitRule *rule);

/*
 * Returns the position up to which a primary's records are committed, or 0 if
 * none is.  Nothing counts as committed until the first record of the
 * primary's own timeline does, which ends at own_lsn, because a record of an
 * earlier leader can be on a majority and still be lost (Raft paper, 5.4.2).
 *
 * flushed_lsn is what the primary itself has on disk.  The caller must read it
 * before the rule, since a change of membership carries over only the WAL that
 * was flushed when the rule changed.
 */
extern uint64_t raft_committed_lsn(const RaftReport *reports, int32_t count,
								   const RaftCommitRule *rule, uint64_t own_lsn,
								   uint64_t flushed_lsn);

#endif							/* RAFT_DATA_H */
