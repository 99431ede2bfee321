/*-------------------------------------------------------------------------
 *
 * late_cancel.c
 *		Keeps a cancel from being reported for a transaction that has committed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "failover/commit/late_cancel.h"
#include "internals/process_flags.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "utils/timeout.h"

/* For how long after a commit a statement that writes no more can go on in spite of a cancel. */
#define DEFERRAL_MS		1000

/* What becomes of a cancel that arrives now. */
enum
{
	CANCEL_AS_USUAL,
	CANCEL_DEFERRED,			/* a statement has committed, and may go on */
	CANCEL_DROPPED				/* a commit has ended its statement */
};

static volatile sig_atomic_t handling = CANCEL_AS_USUAL;

/* The start of the client's message in which the last commit was made.  "handling" applies to no other message. */
static volatile TimestampTz message_start;

/* True if a cancel has been deferred. */
static volatile sig_atomic_t is_deferred = false;

static bool is_installed = false;
static TimeoutId deferral_timeout;

static bool
is_same_message(void)
{
	return GetCurrentStatementStartTimestamp() == message_start;
}

/*
 * The filter of SIGINT, which is how cancels and timeouts arrive.  A lock timeout passes, because it belongs to a wait
 * that has begun after the commit.  So does a cancel of the next statement in the same query string.
 */
static bool
handle_cancel(int signal_number)
{
	if (handling == CANCEL_AS_USUAL || !is_same_message() || get_timeout_indicator(LOCK_TIMEOUT, false))
		return true;
	if (handling == CANCEL_DROPPED)
		return IsTransactionState() || IsSubTransaction();
	is_deferred = true;
	return false;
}

/* Ends a deferral, and lets its cancel take effect if the statement is still running.  Also a signal handler. */
static void
end_deferral(void)
{
	if (handling != CANCEL_DEFERRED || !process_flags_is_in_statement() || !is_same_message())
		return;
	handling = CANCEL_AS_USUAL;
	if (is_deferred)
		process_flags_request_cancel();
}

/* Returns whether an answer may follow the current commit.  A background worker has one only for a statement. */
static bool
is_answered(void)
{
	return MyBackendType == B_BACKEND || process_flags_is_in_statement();
}

/*
 * Forgets the cancel of a statement that has ended.  PostgreSQL's record of an expired timeout has to go too, or the
 * next cancel would be reported as that timeout, even in an idle session.
 */
static void
forget(void)
{
	is_deferred = false;
	(void) get_timeout_indicator(STATEMENT_TIMEOUT, true);
	if (get_timeout_active(deferral_timeout))
		disable_timeout(deferral_timeout, false);
}

void
late_cancel_before_write(void)
{
	if (!is_installed && is_answered())
	{
		deferral_timeout = RegisterTimeout(USER_TIMEOUT, end_deferral);
		signal_hook_filter(SIGINT, handle_cancel);
		is_installed = true;
	}
	end_deferral();
	handling = CANCEL_AS_USUAL;
	if (is_deferred)
	{
		is_deferred = false;
		CHECK_FOR_INTERRUPTS();
	}
}

void
late_cancel_after_commit(bool was_canceled)
{
	bool		is_in_statement = process_flags_is_in_statement();

	if (!is_installed || !is_answered())
		return;

	/* First restart the timer, so that it cannot end the new deferral. */
	if (is_in_statement)
		enable_timeout_after(deferral_timeout, DEFERRAL_MS);
	(void) get_timeout_indicator(LOCK_TIMEOUT, true);
	is_deferred = was_canceled;
	message_start = GetCurrentStatementStartTimestamp();
	handling = is_in_statement ? CANCEL_DEFERRED : CANCEL_DROPPED;
	if (process_flags_take_cancel())
		is_deferred = true;
	if (!is_in_statement)
		forget();
}

void
late_cancel_end_transaction(void)
{
	if (handling != CANCEL_DEFERRED || process_flags_is_in_statement())
		return;
	handling = is_answered() ? CANCEL_DROPPED : CANCEL_AS_USUAL;
	forget();
}
