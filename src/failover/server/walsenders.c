/*-------------------------------------------------------------------------
 *
 * walsenders.c
 *		The processes that send this server's WAL, and what they know.
 *
 * Runs in any process that has shared memory.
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

/* What is known of a node's stream; all zero: it has none. */
typedef struct StreamProgress
{
	uint64		incarnation;
	WalSenderProgress sender;
} StreamProgress;

static StreamProgress
read_stream(int32 node_id)
{
	FailoverState *failover = &shared_state->failover;
	pid_t		pid = (pid_t) pg_atomic_read_u32(&failover->followers[node_id]);
	StreamProgress none = {0};
	StreamProgress stream = {0};

	if (!wal_sender_read(pid, &stream.sender))
		return none;

	/* The incarnation is this walsender's, unless another has taken over. */
	stream.incarnation = pg_atomic_read_u64(&failover->incarnations[node_id]);
	pg_read_barrier();
	return (pid_t) pg_atomic_read_u32(&failover->followers[node_id]) == pid ? stream : none;
}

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

/* "flushed" must have been read before the rule is, which happens here. */
static XLogRecPtr
count_copies(XLogRecPtr own_lsn, XLogRecPtr flushed, bool needs_replay)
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
 * PostgreSQL's own count is not used: it goes by names, and by whichever
 * synchronous_standby_names each walsender has read.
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

	/* The first record of the timeline is flushed before recovery ends. */
	if (own_lsn == 0 && pg_atomic_compare_exchange_u64(&failover->own_lsn, &own_lsn, flushed))
		own_lsn = flushed;
	counted = count_copies(own_lsn, flushed, false);

	/* A standby that disconnects takes its report along, but not the WAL. */
	while (known < counted && !pg_atomic_compare_exchange_u64(&failover->committed, &known, counted))
		;
	return Max(known, counted);
}

XLogRecPtr
walsenders_applied(XLogRecPtr committed)
{
	return count_copies(pg_atomic_read_u64(&shared_state->failover.own_lsn), committed, true);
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
