/*-------------------------------------------------------------------------
 *
 * walsenders.c
 *		What the walsenders know about the members' copies of the WAL, and the commit position that follows
 *		from that.
 *
 * Runs in any process that has shared memory.
 *
 * FailoverState.followers has the process ID of one walsender for each node.  A walsender enters itself there
 * when its standby has proved which member it is, and after the previous one has exited.  Its "flushed" is the
 * flush position in that standby's last report.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/server/walsenders.h"
#include "internals/wal_sender.h"
#include "raft/raft.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* What is known of the WAL stream to one node.  All fields are zero if the node has no stream. */
typedef struct StreamProgress
{
	uint64		incarnation;
	WalSenderProgress sender;
} StreamProgress;

/*
 * Returns the progress of the walsender that serves a node, with the incarnation (the node's random identity) as
 * which the node has connected.
 */
static StreamProgress
read_stream(int32 node_id)
{
	FailoverState *failover = &shared_state->failover;
	pid_t		pid = (pid_t) pg_atomic_read_u32(&failover->followers[node_id]);
	StreamProgress none = {0};
	StreamProgress stream = {0};

	if (!wal_sender_read(pid, &stream.sender))
		return none;

	/*
	 * The incarnation, the random identity of the connected node, belongs to
	 * the walsender that was just read only if no other walsender has
	 * replaced it meanwhile, so check that afterwards.
	 */
	stream.incarnation = pg_atomic_read_u64(&failover->incarnations[node_id]);
	pg_read_barrier();
	return (pid_t) pg_atomic_read_u32(&failover->followers[node_id]) == pid ? stream : none;
}

/*
 * Like read_stream(), but ignores the stream of an incarnation (a node's random identity) that the membership
 * does not contain.
 */
static StreamProgress
read_member_stream(int32 node_id)
{
	StreamProgress none = {0};
	StreamProgress stream = read_stream(node_id);

	return walsenders_is_member(node_id, stream.incarnation) ? stream : none;
}

bool
walsenders_is_member(int32 node_id, uint64 incarnation)
{
	const RaftMembership *membership = &members_current()->membership;

	return membership_role(membership, node_id) != RAFT_NODE_NONE &&
		membership->members[node_id].incarnation == incarnation;
}

XLogRecPtr
walsenders_sent_to(int32 node_id)
{
	return read_member_stream(node_id).sender.sent;
}

XLogRecPtr
walsenders_flushed_by(int32 node_id)
{
	return read_member_stream(node_id).sender.flushed;
}

XLogRecPtr
walsenders_applied_by(int32 node_id)
{
	return read_member_stream(node_id).sender.applied;
}

XLogRecPtr
walsenders_confirmed_by(int32 node_id, uint64 incarnation)
{
	StreamProgress stream = read_stream(node_id);

	return stream.incarnation == incarnation ? stream.sender.flushed : InvalidXLogRecPtr;
}

/*
 * Returns up to where the WAL is committed according to the standbys' reports and the commit rule in force.
 * "own_lsn" is the end of the first record of this primary's timeline, and "flushed" is how far the primary
 * has flushed.  With "needs_replay", a standby's copy counts only as far as it is replayed.
 *
 * The caller must have read "flushed" before this function reads the rule, because a change of the membership
 * carries over only the WAL that was flushed when the rule changed.
 */
static XLogRecPtr
position_with_quorum(XLogRecPtr own_lsn, XLogRecPtr flushed, bool needs_replay)
{
	const RaftCommitRule *rule = failover_state_rule(&shared_state->failover);
	RaftReport	reports[RAFT_MAX_NODES];
	int32		count = 0;

	for (int32 node_id = 0; node_id < RAFT_MAX_NODES; node_id++)
	{
		if (pg_atomic_read_u32(&shared_state->failover.followers[node_id]) != 0)
		{
			StreamProgress stream = read_stream(node_id);
			RaftReport	report = {.node_id = node_id,.incarnation = stream.incarnation};

			report.lsn = needs_replay ? Min(stream.sender.applied, stream.sender.flushed) : stream.sender.flushed;
			reports[count++] = report;
		}
	}
	return raft_committed_lsn(reports, count, rule, own_lsn, flushed);
}

/*
 * Counts the standbys' copies, and advances and returns the commit position.  PostgreSQL's own count is not
 * used, because it identifies standbys by name, and depends on whichever value of synchronous_standby_names
 * each walsender has read.
 */
XLogRecPtr
walsenders_committed(void)
{
	FailoverState *failover = &shared_state->failover;
	TimeLineID	timeline;
	XLogRecPtr	flushed;
	uint64		own_lsn = pg_atomic_read_u64(&failover->own_lsn);
	uint64		known = pg_atomic_read_u64(&failover->committed);
	uint64		counted;

	if (RecoveryInProgress())
		return InvalidXLogRecPtr;
	flushed = GetFlushRecPtr(&timeline);
	if (timeline != pg_atomic_read_u64(&failover->granted_timeline))
		return InvalidXLogRecPtr;

	/*
	 * The first caller after the promotion sets the position that a quorum
	 * must reach before anything counts as committed.  The flush position
	 * will do, since the timeline's first record is flushed before recovery
	 * ends.
	 */
	if (own_lsn == 0)
	{
		if (pg_atomic_compare_exchange_u64(&failover->own_lsn, &own_lsn, flushed))
			own_lsn = flushed;
	}
	counted = position_with_quorum(own_lsn, flushed, false);

	/*
	 * Only ever raise the stored position.  The report of a standby that
	 * disconnects no longer counts, but the standby still has the WAL.
	 */
	while (known < counted)
	{
		if (pg_atomic_compare_exchange_u64(&failover->committed, &known, counted))
			break;
	}
	return Max(known, counted);
}

XLogRecPtr
walsenders_applied(XLogRecPtr committed)
{
	return position_with_quorum(pg_atomic_read_u64(&shared_state->failover.own_lsn), committed, true);
}

bool
walsenders_have_committed(XLogRecPtr lsn)
{
	return pg_atomic_read_u64(&shared_state->failover.committed) >= lsn ||
		walsenders_committed() >= lsn;
}

bool
walsenders_is_catching_up(int32 node_id)
{
	return read_member_stream(node_id).sender.is_catching_up;
}
