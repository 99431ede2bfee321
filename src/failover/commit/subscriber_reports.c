/*-------------------------------------------------------------------------
 *
 * subscriber_reports.c
 *		Holds back a subscription's reports to its publisher until a quorum has what they rest on.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/commit/certainty.h"
#include "failover/commit/subscriber_reports.h"
#include "failover/commit/unconfirmed.h"
#include "guc_values.h"
#include "internals/upstream.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/* The type of the message "Standby status update" in the replication protocol. */
#define STATUS_UPDATE	'r'

typedef struct HeldReport
{
	char	   *message;		/* NULL if there is no report */
	int			size;
	XLogRecPtr	awaited;		/* how far a quorum must have the WAL */
} HeldReport;

/*
 * A report includes all earlier ones, so the newest replaces those in between.  The oldest stays, because the quorum
 * never catches up with the newest report of a busy subscription.
 */
static HeldReport oldest;
static HeldReport newest;

static void
discard(HeldReport *report)
{
	if (report->message != NULL)
		pfree(report->message);
	report->message = NULL;
}

/* Makes the newest report the oldest, and flushes the WAL that it awaits, which the standbys get only then. */
static void
advance(void)
{
	discard(&oldest);
	oldest = newest;
	newest.message = NULL;
	if (oldest.message != NULL && guc_commit_quorum)
		XLogFlush(oldest.awaited);
}

/*
 * Sends the reports that have become safe.  If one is left and the worker "may_sleep" next, this process stays in the
 * condition variable's queue, so that the next confirmation sets its latch.  That ends the worker's own wait for its
 * publisher, and brings it here again.
 *
 * It queues before each test, since a flush of WAL cancels that.  It does so by a sleep of no length, because in
 * version 15 a second ConditionVariablePrepareToSleep() passes a wakeup on, and two workers would keep each other busy.
 */
static void
send_safe_reports(bool may_sleep)
{
	if (oldest.message == NULL)
		return;
	while (oldest.message != NULL)
	{
		if (may_sleep)
			(void) ConditionVariableTimedSleep(&shared_state->failover.committed_changed, 0, WAIT_EVENT_SYNC_REP);
		if (guc_commit_quorum && !certainty_is_settled(oldest.awaited))
			return;
		upstream_send(oldest.message, oldest.size);
		advance();
	}
	ConditionVariableCancelSleep();
}

static void
send_message(const char *message, int size)
{
	XLogRecPtr	awaited = unconfirmed_end();

	if (XLogRecPtrIsInvalid(awaited) || message[0] != STATUS_UPDATE)
	{
		upstream_send(message, size);
		return;
	}
	discard(&newest);
	newest = (HeldReport)
	{
		.message = MemoryContextAlloc(TopMemoryContext, size),.size = size,.awaited = awaited
	};
	memcpy(newest.message, message, size);
	if (oldest.message == NULL)
		advance();
	send_safe_reports(true);
}

/* The publisher keeps what it has not been told of, and a later stream reports that. */
static void
forget_reports(void)
{
	discard(&oldest);
	discard(&newest);
	ConditionVariableCancelSleep();
}

void
subscriber_reports_install(void)
{
	static const UpstreamSubscriber functions = {
		.send = send_message,
		.after_receive = send_safe_reports,
		.end = forget_reports
	};

	upstream_set_subscriber(&functions);
}
