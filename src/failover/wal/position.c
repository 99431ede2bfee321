/*-------------------------------------------------------------------------
 *
 * position.c
 *		How far this server's data has come, as the core wants to know it.
 *
 * Runs in the ticker, before each decision that rests on it; position.h names the functions
 * that are for other processes.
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

/* Together as long as a slow disk may take; most need a fiftieth of it. */
#define SETTLE_ATTEMPTS			100
#define SETTLE_INTERVAL_US		500

void
position_note_incomplete(XLogRecPtr replayed, XLogRecPtr end)
{
	FailoverState *failover = &shared_state->failover;

	if (end <= position_caught_up(replayed))
		return;

	/* No reader may take the end of one record for that of another. */
	if (pg_atomic_read_u64(&failover->incomplete_begin) != replayed)
	{
		(void) pg_atomic_exchange_u64(&failover->incomplete_end, 0);
		(void) pg_atomic_exchange_u64(&failover->incomplete_begin, replayed);
	}
	pg_atomic_write_u64(&failover->incomplete_end, end);
}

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
 * Until something arrives, PostgreSQL reports the point at which it has asked the
 * stream to begin.  After a record torn at the end of a segment, that is beyond the
 * replayed position, on a timeline of which the server may have nothing.  And the
 * archive can take replay to a later timeline than that of the last stream.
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
 * A standby has what it has replayed, and what it has received and not replayed
 * yet.  Both are needed: the latter is where the stream begins after a restart or
 * a change of timelines, which is the start of a segment.  For the same reason a
 * stream's timeline counts only once it has brought more than was there.
 *
 * There is no position before recovery has reached the end of the WAL on disk and
 * the data has been checked (data_check.h).
 */
static void
read_standby(RaftData *data)
{
	TimeLineID	timeline;
	XLogRecPtr	replayed;
	XLogRecPtr	end;
	TimeLineID	unjoined;

	if (!lifecycle_has(GATE_POSITION))
		return;
	end = position_received(&replayed, &timeline);
	if (XLogRecPtrIsInvalid(replayed))
		return;
	data->state = RAFT_DATA_STANDBY;
	data->position.timeline = timeline;
	data->position.lsn = end;

	/* This is set before any WAL of that timeline arrives, so read it last. */
	pg_read_barrier();
	unjoined = pg_atomic_read_u32(&shared_state->failover.unjoined_timeline);
	data->is_provisional = unjoined != 0 && timeline >= unjoined;

	/* Such data could not be promoted, so it must not clear its mark. */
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

		/* A manual promotion makes a timeline that is no term. */
		if (granted == 0)
			return;
	}
	read_standby(data);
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

static bool
is_settled(void)
{
	return position_receiver_pid() == 0 ||
		wal_receiver_flushed(NULL, NULL) >= pg_atomic_read_u64(&shared_state->failover.taken);
}

void
position_settle(void)
{
	for (int i = 0; i < SETTLE_ATTEMPTS && !is_settled(); i++)
		pg_usleep(SETTLE_INTERVAL_US);
}
