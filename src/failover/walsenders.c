/*-------------------------------------------------------------------------
 *
 * walsenders.c
 *		The processes that send this server's WAL, and what they know.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "config.h"
#include "failover/walsenders.h"
#include "raft/raft.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared/members.h"
#include "shared/shared_state.h"

static WalSnd *
find_sender(pid_t pid)
{
	for (int i = 0; pid != 0 && i < max_wal_senders; i++)
	{
		if (WalSndCtl->walsnds[i].pid == pid)
			return &WalSndCtl->walsnds[i];
	}
	return NULL;
}

bool
walsenders_include(pid_t pid)
{
	return find_sender(pid) != NULL;
}

static void
read_positions(int32 node_id, XLogRecPtr *sent, XLogRecPtr *flushed)
{
	pid_t		pid = (pid_t) pg_atomic_read_u32(&shared_state->failover.followers[node_id]);
	WalSnd	   *sender = find_sender(pid);

	*sent = *flushed = InvalidXLogRecPtr;
	if (sender == NULL)
		return;
	SpinLockAcquire(&sender->mutex);
	if (sender->pid == pid)
	{
		*sent = sender->sentPtr;
		*flushed = sender->flush;
	}
	SpinLockRelease(&sender->mutex);
}

XLogRecPtr
walsenders_sent_to(int32 node_id)
{
	XLogRecPtr	sent;
	XLogRecPtr	flushed;

	read_positions(node_id, &sent, &flushed);
	return sent;
}

XLogRecPtr
walsenders_flushed_by(int32 node_id)
{
	XLogRecPtr	sent;
	XLogRecPtr	flushed;

	read_positions(node_id, &sent, &flushed);
	return flushed;
}

/*
 * PostgreSQL's own count is not used: it goes by names, and by whichever
 * synchronous_standby_names each walsender has read.
 */
XLogRecPtr
walsenders_committed(void)
{
	FailoverState *failover = &shared_state->failover;
	RaftReport	reports[RAFT_MAX_NODES];
	RaftCommitRule rule;
	int32		count = 0;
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

	for (int32 node_id = 0; node_id < config_peers.count; node_id++)
	{
		if (node_id != config_node_id)
		{
			RaftReport	report = {.node_id = node_id,.lsn = walsenders_flushed_by(node_id)};

			reports[count++] = report;
		}
	}
	raft_commit_rule_of(&members_current()->roster, config_node_id, &rule);
	counted = raft_committed_lsn(reports, count, &rule, own_lsn, flushed);

	/* A standby that disconnects takes its report along, but not the WAL. */
	while (known < counted && !pg_atomic_compare_exchange_u64(&failover->committed, &known, counted))
		;
	return Max(known, counted);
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
	WalSnd	   *sender = find_sender((pid_t) pg_atomic_read_u32(&shared_state->failover.followers[node_id]));
	WalSndState state;

	if (sender == NULL)
		return false;
	SpinLockAcquire(&sender->mutex);
	state = sender->state;
	SpinLockRelease(&sender->mutex);
	return state == WALSNDSTATE_CATCHUP;
}
