/*-------------------------------------------------------------------------
 *
 * consumer_gate.c
 *		Keeps consumers from getting WAL that a majority of the nodes lacks.
 *
 * A consumer is any reader of WAL that is not a member: logical decoding, pg_receivewal, or a standby outside
 * the cluster.  PostgreSQL serves it all WAL that is flushed, although a failover may lose some of that.  The
 * consumer would then have changes that the database never had, and could not follow the next primary.
 *
 * So each consumer is stopped at the commit position, which consumer_gate_limit() returns.  A primary computes
 * it from its standbys' reports; a standby has it from the last heartbeat.  Once the cluster has left a
 * timeline, the limit of that timeline is the fork, for ever, and a consumer that wants more gets an error.
 *
 * Logical decoding is stopped before each record (internals/decoding_hook.h), so that no plugin or SQL function
 * can get around the limit.  A physical stream is stopped in the walsender's output (internals/client_output.h),
 * and passed on in whole records.  Base backups and pg_leader's own tools are exempt, as a primary may need
 * them to get its quorum back.
 *
 * Without a quorum a consumer waits, and "note" says so.  A primary that may have been replaced disconnects
 * it once (server/dismissal.c).  Otherwise only a shutdown ends that wait: the cluster has no primary during
 * a shutdown, so no consumer may delay it for long.
 *
 *	this file				the limit and the wait, which all consumers share
 *	consumer_stream.c		holds back a physical stream, which whole_records.c cuts
 *	consumer_decoding.c		holds back logical decoding
 *	consumer_shutdown.c		ends the walsender of a consumer that delays a shutdown
 *
 * slots/ makes a consumer's replication slot survive a failover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_shutdown.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "failover/wal/progress.h"
#include "guc_values.h"
#include "internals/client_port.h"
#include "internals/compat.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "utils/guc.h"
#include "utils/wait_event.h"

/*
 * The longest sleep of a waiting consumer.  It has to poll, because nothing wakes it when a smart shutdown
 * begins or a history file arrives.
 */
#define LOOK_INTERVAL_MS		1000

/*
 * A wait is reported in "note" once it has lasted LONG_WAIT_NS.  The waiting process renews the report each
 * time it wakes up, and the report expires NOTE_LASTS_NS after the last renewal.
 */
#define LONG_WAIT_NS			(3 * CLOCK_NS_PER_S)
#define NOTE_LASTS_NS			(2 * LOOK_INTERVAL_MS * CLOCK_NS_PER_MS)

/* How often a member's walsender that delays its exit checks whether the last WAL is committed. */
#define REPORT_INTERVAL_MS	5

/*
 * Consumers, the readers of WAL that are not members, are kept back at the commit position if commits wait for a
 * quorum, and also if slots fail over: such a slot would otherwise let its consumer resume beyond WAL that the
 * failover has lost.
 */
bool
consumer_gate_is_on(void)
{
	return guc_commit_quorum || guc_failover_slots;
}

TimeLineID
consumer_gate_timeline(void)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return GetWALInsertionTimeLine();
	(void) GetXLogReplayRecPtr(&timeline);
	return timeline;
}

/*
 * Returns the latest commit position that this server knows, with its timeline.  A primary counts its standbys'
 * reports.  A standby, or a primary without a committed record of its own, uses what the ticker, the process
 * that runs Raft, has published.
 */
static RaftPosition
read_committed(void)
{
	RaftPosition committed = {.lsn = walsenders_committed()};

	if (committed.lsn != InvalidXLogRecPtr)
	{
		committed.timeline = GetWALInsertionTimeLine();
		return committed;
	}
	shared_state_lock_shared();
	committed = shared_state->published.committed;
	shared_state_unlock();

	/*
	 * A standby that has heard from no leader since its start falls back on
	 * the commit position that it has recorded on disk.
	 */
	if (committed.timeline == 0 && RecoveryInProgress())
	{
		RaftPosition recorded = progress_read_committed();

		if (recorded.timeline == consumer_gate_timeline())
			return recorded;
	}
	return committed;
}

/*
 * Sets *fork to the position at which the history of timeline "later" leaves "timeline", or to 0 if
 * "timeline" is not among its ancestors.  Returns false if this server does not have the history file of
 * "later" yet; PostgreSQL then makes up a history without ancestors.
 */
static bool
find_fork(TimeLineID timeline, TimeLineID later, XLogRecPtr *fork)
{
	List	   *history = readTimeLineHistory(later);
	bool		is_known = list_length(history) > 1;
	ListCell   *cell;

	*fork = InvalidXLogRecPtr;
	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);

		if (entry->tli == timeline)
			*fork = entry->end;
	}
	list_free_deep(history);
	return is_known;
}

XLogRecPtr
consumer_gate_limit(TimeLineID timeline, bool *is_final)
{
	RaftPosition committed;
	XLogRecPtr	fork;

	*is_final = false;
	if (!consumer_gate_is_on())
		return PG_UINT64_MAX;
	committed = read_committed();
	if (committed.timeline == timeline)
		return committed.lsn;
	if (committed.timeline < timeline || !find_fork(timeline, (TimeLineID) committed.timeline, &fork))
		return InvalidXLogRecPtr;
	*is_final = true;
	return fork;
}

void
consumer_gate_refuse(TimeLineID timeline)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the remaining WAL of timeline %u was discarded by a failover", timeline),
			 errhint("Connect again.")));
}

/*
 * Raises an error if the server is shutting down, and the reader of WAL that this process serves has already
 * waited for as long as it may delay a shutdown.  Otherwise a smart shutdown would wait for this session, and
 * the session for standbys that may be gone.
 */
static void
check_shutdown(uint64 waited_ns)
{
	if (waited_ns >= consumer_shutdown_limit_ms() * CLOCK_NS_PER_MS && shutdown_has_begun())
		ereport(ERROR,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("canceling the wait for a quorum because the server is shutting down"),
				 errdetail("The next WAL is not known to be on a majority of the nodes.")));
}

/*
 * Returns how long one sleep may last.  A walsender sleeps for only a fraction of wal_sender_timeout, because
 * it has to ask its client for a reply before that timeout expires.
 */
static long
sleep_time_ms(void)
{
	if (!am_walsender || wal_sender_timeout <= 0)
		return LOOK_INTERVAL_MS;
	return Min(LOOK_INTERVAL_MS, wal_sender_timeout / 4 + 1);
}

bool
consumer_gate_is_holding(void)
{
	uint64		held_ns = pg_atomic_read_u64(&shared_state->failover.consumer_withheld_ns);

	return held_ns != 0 && clock_elapsed_ns(held_ns, clock_now_ns()) < NOTE_LASTS_NS;
}

/*
 * Returns the condition variable that is signaled when the position up to which a consumer of WAL may read, now
 * "limit", may have grown.
 *
 * That is normally a change of the commit position.  But if all flushed WAL is committed, the consumer lacks
 * only the rest of a record that is not flushed yet.  Then it waits for a flush, because no standby's report
 * would wake it in a cluster where the primary's own copy is enough for a commit.
 */
static ConditionVariable *
choose_event(XLogRecPtr limit)
{
	ConditionVariable *committed_changed = &shared_state->failover.committed_changed;

	if (!RecoveryInProgress() && GetFlushRecPtr(NULL) == limit)
		return wal_sender_flush_event(committed_changed);
	return committed_changed;
}

bool
consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit, bool watches_client)
{
	uint32		wait_event = compat_wait_event("PgLeaderQuorum");
	uint64		now_ns = clock_now_ns();
	ConditionVariable *event = choose_event(seen_limit);
	int			events = 0;
	bool		is_final;

	if (wait->since_ns == 0)
		wait->since_ns = now_ns;
	if (!am_walsender)
		dismissal_enlist();
	if (now_ns - wait->since_ns >= LONG_WAIT_NS)
		pg_atomic_write_u64(&shared_state->failover.consumer_withheld_ns, now_ns);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	consumer_shutdown_check();
	check_shutdown(now_ns - wait->since_ns);

	/*
	 * Reload the configuration even within a transaction, as PostgreSQL does
	 * where logical decoding waits for WAL.
	 */
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}

	ConditionVariablePrepareToSleep(event);
	if (consumer_gate_limit(timeline, &is_final) == seen_limit && !is_final && choose_event(seen_limit) == event)
		events = WaitLatchOrSocket(MyLatch,
								   WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH |
								   (watches_client ? WL_SOCKET_READABLE : 0),
								   watches_client ? client_port_socket() : PGINVALID_SOCKET,
								   sleep_time_ms(), wait_event);

	/*
	 * Take a wakeup that has arrived, by a sleep of no time.  Otherwise
	 * PostgreSQL 15 would pass it on to the next waiter, and two consumers
	 * would wake each other in a loop.
	 */
	(void) ConditionVariableTimedSleep(event, 0, wait_event);
	ConditionVariableCancelSleep();

	/*
	 * Set the latch again.  It was reset above, but that wakeup may have been
	 * meant for the walsender's own loop.
	 */
	SetLatch(MyLatch);
	return (events & WL_SOCKET_READABLE) != 0;
}

/* Returns whether the walsender with that process ID streams to a member of the cluster. */
static bool
serves_member(pid_t pid)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if ((pid_t) pg_atomic_read_u32(&shared_state->failover.followers[id]) == pid)
			return true;
	}
	return false;
}

/* Returns whether any walsender serves a client that is not a member. */
static bool
has_consumer(void)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		pid_t		pid = wal_sender_pid_at(i);

		if (pid != 0 && !serves_member(pid))
			return true;
	}
	return false;
}

void
consumer_gate_keep_report(void)
{
	if (wal_sender_own_phase() != WAL_SENDER_STOPPING || RecoveryInProgress() || !consumer_gate_is_on())
		return;
	for (int waited_ms = 0; waited_ms < consumer_shutdown_limit_ms(); waited_ms += REPORT_INTERVAL_MS)
	{
		if (walsenders_have_committed(wal_sender_own_flushed()) || !has_consumer())
			return;
		pg_usleep(REPORT_INTERVAL_MS * 1000L);
	}
}
