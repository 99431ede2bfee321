/*-------------------------------------------------------------------------
 *
 * consumer_shutdown.c
 *		Keeps a consumer from delaying a shutdown for long.
 *
 * PostgreSQL writes its shutdown checkpoint when each logical consumer has confirmed all WAL, and exits when
 * each physical one has.  A consumer may be slow or gone, or kept back for lack of a quorum, and meanwhile
 * the cluster has no primary.  So the consumer's walsender is ended after a while.
 *
 * Runs in the walsenders that serve no member.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/consumers/consumer_shutdown.h"
#include "failover/server/shutdown.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/signal_hook.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "utils/timeout.h"

#define LEAST_LIMIT_MS		1000

static bool is_installed = false;
static volatile sig_atomic_t is_last_cycle = false;

static TimeoutId timeout;
static bool is_timing = false;
static volatile sig_atomic_t is_overdue = false;

int
consumer_shutdown_limit_ms(void)
{
	return Max(guc_election_timeout_min_ms, LEAST_LIMIT_MS);
}

/*
 * Notes the arrival of SIGUSR2, by which the postmaster tells walsenders that the shutdown checkpoint is
 * written.  PostgreSQL's handler runs afterwards.
 */
static bool
handle_last_cycle(int signal_number)
{
	is_last_cycle = true;
	return true;
}

/* Notes that this walsender's time to finish is over.  PostgreSQL's timeout code then sets the latch. */
static void
handle_timeout(void)
{
	is_overdue = true;
}

/*
 * Returns whether a shutdown is now waiting for this walsender.  That happens at two points.  Once the
 * background workers have ended, the checkpointer wakes each walsender, and waits until it has reached the
 * phase "stopping".  And after the shutdown checkpoint, the postmaster waits for each walsender to exit.
 */
static bool
delays_shutdown(void)
{
	return is_last_cycle ||
		(wal_sender_own_phase() != WAL_SENDER_STOPPING && shared_state_worker_pid(WORKER_LAUNCHER) == 0 &&
		 shared_state_worker_pid(WORKER_TICKER) == 0 && shutdown_has_begun());
}

void
consumer_shutdown_check(void)
{
	if (!is_installed || wal_sender_own_phase() == WAL_SENDER_NONE || !INTERRUPTS_CAN_BE_PROCESSED())
		return;
	if (!delays_shutdown())
	{
		if (is_timing)
			disable_timeout(timeout, false);
		is_timing = false;
		is_overdue = false;
	}
	else if (!is_timing)
	{
		is_timing = true;
		enable_timeout_after(timeout, consumer_shutdown_limit_ms());
	}
	else if (is_overdue)
	{
		/*
		 * Do not send the error to the client, as that would block if the
		 * client does not read.
		 */
		client_output_stop();
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because it delays the shutdown"),
				 errdetail("The client has not confirmed the last WAL, "
						   "or that WAL is not known to be on a majority of the nodes.")));
	}
}

void
consumer_shutdown_install(void)
{
	timeout = RegisterTimeout(USER_TIMEOUT, handle_timeout);
	signal_hook_filter(SIGUSR2, handle_last_cycle);
	is_installed = true;
}
