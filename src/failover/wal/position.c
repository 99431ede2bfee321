/*-------------------------------------------------------------------------
 *
 * position.c
 *		Reports where this server's WAL ends, and whether the server is a standby or a primary, for the
 *		election rules of the Raft core.
 *
 * Runs in the ticker, before each decision that depends on the position.  position.h says which
 * functions are for other processes.
 *
 * After a start, a standby has no position, and so no vote, until the failover worker opens
 * GATE_POSITION.  It does so when all local WAL is replayed, nothing but the cluster has written the
 * data, and the data is marked or has all the WAL that the node has recorded as confirmed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/wal/position.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "shared/shared_state.h"

/*
 * position_settle() waits for at most 100 times 0.5 ms, which allows for a slow disk.  Most disks need about 1
 * ms.
 */
#define SETTLE_ATTEMPTS			100
#define SETTLE_INTERVAL_US		500

void
position_observe_incomplete(XLogRecPtr replayed, XLogRecPtr end)
{
	FailoverState *failover = &shared_state->failover;

	Assert(shared_state_worker_pid(WORKER_FAILOVER) == MyProcPid);
	if (end <= position_caught_up(replayed))
		return;

	/*
	 * If the incomplete WAL record is another one than that noted before,
	 * clear the old end first.  A concurrent reader must never combine the
	 * new record's beginning with the old record's end.
	 */
	if (pg_atomic_read_u64(&failover->incomplete_begin) != replayed)
	{
		(void) pg_atomic_exchange_u64(&failover->incomplete_end, 0);
		(void) pg_atomic_exchange_u64(&failover->incomplete_begin, replayed);
	}
	pg_atomic_write_u64(&failover->incomplete_end, end);
}

/*
 * Returns the end of the received part of the incomplete WAL record that begins at "replayed", or
 * "replayed" if none was recorded there.  The two values are read without a lock, so the beginning is
 * read again afterwards to detect a concurrent change.
 */
XLogRecPtr
position_caught_up(XLogRecPtr replayed)
{
	FailoverState *failover = &shared_state->failover;
	XLogRecPtr	end;

	if (pg_atomic_read_u64(&failover->incomplete_begin) != replayed)
		return replayed;
	pg_read_barrier();
	end = pg_atomic_read_u64(&failover->incomplete_end);
	pg_read_barrier();
	return pg_atomic_read_u64(&failover->incomplete_begin) == replayed ? Max(end, replayed) : replayed;
}

/*
 * Returns the end of a standby's WAL, which raft_standby_position() chooses among the received position, the
 * replayed one, and the end of an incomplete record.
 *
 * The received position is ignored until the stream has delivered something, because until then PostgreSQL
 * reports the position at which it has asked the stream to begin.  After a record that was torn at the end of
 * a segment, that position is beyond the replayed one, on a timeline of which the server may have nothing.
 * Also, WAL from the archive can take replay to a later timeline than that of the last stream.
 */
XLogRecPtr
position_received(XLogRecPtr *replayed, TimeLineID *timeline)
{
	TimeLineID	received_timeline;
	XLogRecPtr	last_chunk;
	XLogRecPtr	received = wal_receiver_flushed(&last_chunk, &received_timeline);
	RaftWalEnds ends = {0};
	RaftPosition end;

	if (received != last_chunk)
	{
		ends.received.timeline = received_timeline;
		ends.received.lsn = received;
	}
	ends.replayed.lsn = *replayed = GetXLogReplayRecPtr(timeline);
	ends.replayed.timeline = ends.incomplete.timeline = *timeline;
	ends.incomplete.lsn = position_caught_up(*replayed);
	end = raft_standby_position(&ends);
	*timeline = (TimeLineID) end.timeline;
	return end.lsn;
}

/*
 * Sets a standby's state and position in *data.  It leaves *data as it is until recovery has reached the end
 * of the WAL on disk and the data has been checked (data_check.h).
 *
 * The position covers both the replayed WAL and the WAL that was only received.  The received position alone
 * would not do: after a restart or a change of timelines, it is where the stream begins, which is the start of
 * a segment.  For the same reason, a stream's timeline counts only once the stream has brought more than the
 * server had.
 */
static void
read_standby_position(RaftData *data)
{
	TimeLineID	timeline;
	XLogRecPtr	replayed;
	XLogRecPtr	end;
	XLogRecPtr	taken;
	TimeLineID	unjoined;

	if (!lifecycle_has(GATE_POSITION))
		return;
	end = position_received(&replayed, &timeline);
	if (XLogRecPtrIsInvalid(replayed))
		return;
	data->state = RAFT_DATA_STANDBY;
	data->position.timeline = timeline;
	data->position.lsn = end;
	taken = pg_atomic_read_u64(&shared_state->failover.taken);
	if (taken > end && position_receiver_pid() != 0)
		data->flushing_lsn = taken;

	/*
	 * The position is provisional on a timeline that the server has not yet
	 * durably recorded as its own ("joined").  unjoined_timeline is set
	 * before any WAL of that timeline arrives, so it must be read after the
	 * position.
	 */
	pg_read_barrier();
	unjoined = pg_atomic_read_u32(&shared_state->failover.unjoined_timeline);
	data->is_provisional = unjoined != 0 && timeline >= unjoined;

	/*
	 * Data that is not consistent yet could not be promoted.  So its position
	 * is provisional, and does not count as having caught up after a loss of
	 * data, such as by a rewind.
	 */
	if (pg_atomic_read_u32(&shared_state->failover.is_consistent) == 0)
		data->is_provisional = true;
}

void
position_read(RaftData *data)
{
	FailoverState *failover = &shared_state->failover;
	uint64		granted = pg_atomic_read_u64(&failover->granted_timeline);
	TimeLineID	timeline;

	memset(data, 0, sizeof(*data));
	data->state = RAFT_DATA_UNKNOWN;
	if (!RecoveryInProgress())
	{
		XLogRecPtr	flushed = GetFlushRecPtr(&timeline);

		if (timeline == granted)
		{
			data->state = lifecycle_has(GATE_OPEN) ? RAFT_DATA_PRIMARY : RAFT_DATA_PROMOTING;
			data->position.lsn = flushed;
			data->position.timeline = timeline;
			return;
		}

		/*
		 * pg_leader has not ordered any promotion, so the server was promoted
		 * by hand.  Its timeline is not the number of a Raft term, and must
		 * not be reported.
		 */
		if (granted == 0)
			return;
	}
	read_standby_position(data);
	if (granted != 0)
		data->state = RAFT_DATA_PROMOTING;
}

const char *
position_show(void)
{
	static char text[32];
	RaftData	data = {0};

	if (shared_state != NULL)
		position_read(&data);
	snprintf(text, sizeof(text), "%X %llX", (TimeLineID) data.position.timeline,
			 (unsigned long long) data.position.lsn);
	return text;
}

pid_t
position_receiver_pid(void)
{
	return wal_receiver_status().pid;
}

/* Returns whether the walreceiver has flushed all WAL that it has received, or has exited. */
static bool
has_flushed_all_taken(void)
{
	return position_receiver_pid() == 0 ||
		wal_receiver_flushed(NULL, NULL) >= pg_atomic_read_u64(&shared_state->failover.taken);
}

void
position_settle(void)
{
	Assert(shared_state_worker_pid(WORKER_TICKER) == MyProcPid);
	for (int i = 0; i < SETTLE_ATTEMPTS && !has_flushed_all_taken(); i++)
		pg_usleep(SETTLE_INTERVAL_US);
}
