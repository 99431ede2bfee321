/*-------------------------------------------------------------------------
 *
 * consumer_shutdown.c
 *		No consumer delays a shutdown for long.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "config.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_shutdown.h"
#include "failover/lifecycle/shutdown.h"
#include "failover/commit/walsenders.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared/shared_state.h"
#include "tcop/tcopprot.h"
#include "utils/timeout.h"

#define LEAST_LIMIT_MS		1000
#define LOOK_INTERVAL_MS	5

static bool is_installed = false;
static struct sigaction server_action;
static volatile sig_atomic_t is_last_cycle = false;

static TimeoutId timeout;
static bool is_timing = false;
static volatile sig_atomic_t is_overdue = false;

/* After that time, the other nodes no longer wait for this one. */
int
consumer_shutdown_limit_ms(void)
{
	return Max(config_election_timeout_min_ms, LEAST_LIMIT_MS);
}

/* The postmaster's signal that the checkpoint is written. */
static void
handle_last_cycle(int signal_number)
{
	is_last_cycle = true;
	server_action.sa_handler(signal_number);
}

/* PostgreSQL sets the latch. */
static void
handle_timeout(void)
{
	is_overdue = true;
}

/* When the workers have ended, the checkpointer wakes each walsender, and awaits that state. */
static bool
delays_shutdown(void)
{
	return is_last_cycle ||
		(MyWalSnd->state != WALSNDSTATE_STOPPING && shared_state_worker_pid(WORKER_LAUNCHER) == 0 &&
		 shared_state_worker_pid(WORKER_TICKER) == 0 && shutdown_has_begun());
}

void
consumer_shutdown_check(void)
{
	if (!is_installed || MyWalSnd == NULL || !INTERRUPTS_CAN_BE_PROCESSED())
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
		/* To tell a client that does not read would block. */
		whereToSendOutput = DestNone;
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because it delays the shutdown"),
				 errdetail("The client has not confirmed the last WAL, or that WAL is not known to be on a majority of the nodes.")));
	}
}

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

static bool
has_consumer(void)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		pid_t		pid = WalSndCtl->walsnds[i].pid;

		if (pid != 0 && !serves_member(pid))
			return true;
	}
	return false;
}

void
consumer_shutdown_keep_report(void)
{
	if (MyWalSnd == NULL || MyWalSnd->state != WALSNDSTATE_STOPPING || RecoveryInProgress() || !consumer_gate_is_on())
		return;
	for (int waited_ms = 0; waited_ms < consumer_shutdown_limit_ms(); waited_ms += LOOK_INTERVAL_MS)
	{
		if (walsenders_have_committed(MyWalSnd->flush) || !has_consumer())
			return;
		pg_usleep(LOOK_INTERVAL_MS * 1000L);
	}
}

void
consumer_shutdown_install(void)
{
	struct sigaction action;

	timeout = RegisterTimeout(USER_TIMEOUT, handle_timeout);
	(void) sigaction(SIGUSR2, NULL, &server_action);
	action = server_action;
	action.sa_handler = handle_last_cycle;
	(void) sigaction(SIGUSR2, &action, NULL);
	is_installed = true;
}
