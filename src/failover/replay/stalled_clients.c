/*-------------------------------------------------------------------------
 *
 * stalled_clients.c
 *		Ends the sessions of a standby that hold up replay while they wait for their clients.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "failover/replay/stalled_clients.h"
#include "internals/process_table.h"
#include "internals/recovery_conflict.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

/* The question to the process that has the same index in PostgreSQL's process table. */
typedef struct BarrierQuestion
{
	pid_t		pid;			/* used by the failover worker alone */

	/* When it was first asked.  It resets this to 0 if it holds up nothing. */
	pg_atomic_uint64 asked_ns;
} BarrierQuestion;

/* One for each of the MaxBackends processes. */
static BarrierQuestion *questions = NULL;

static void
request_questions(void)
{
	RequestAddinShmemSpace(MaxBackends * sizeof(BarrierQuestion));
}

static void
create_questions(void)
{
	bool		found;

	questions = ShmemInitStruct("pg_leader stalled clients", MaxBackends * sizeof(BarrierQuestion), &found);
	for (int i = 0; i < MaxBackends; i++)
	{
		questions[i].pid = 0;
		pg_atomic_init_u64(&questions[i].asked_ns, 0);
	}
}

/* ----------
 * The session
 * ----------
 */

/* The question to this process, or NULL once it is exiting. */
static BarrierQuestion *volatile own_question = NULL;

/* Handles SIGUSR1 before PostgreSQL's own handler does.  A barrier is an interrupt, which is pending until accepted. */
static bool
answer_question(int signal_number)
{
	if (own_question != NULL && !INTERRUPTS_PENDING_CONDITION())
		pg_atomic_write_u64(&own_question->asked_ns, 0);
	return true;
}

static void
forget_question(int code, Datum argument)
{
	own_question = NULL;
}

/* A primary has to restart before it replays again, so its sessions are never asked. */
static void
await_questions(void)
{
	if (!RecoveryInProgress())
		return;
	own_question = &questions[process_table_own_index()];
	on_shmem_exit(forget_question, (Datum) 0);
	signal_hook_filter(SIGUSR1, answer_question);
}

void
stalled_clients_install(void)
{
	shmem_hook_on_request(request_questions);
	shmem_hook_on_startup(create_questions);
	session_hook_after_login(await_questions);
}

/* ----------
 * The failover worker
 * ----------
 */

void
stalled_clients_watch(uint64 barrier_since_ns, uint64 limit_ns, uint64 now_ns)
{
	bool		has_logged = false;

	for (int i = 0; i < MaxBackends; i++)
	{
		BarrierQuestion *question = &questions[i];
		ServerProcess process = process_table_read(i);
		uint64		asked_ns = pg_atomic_read_u64(&question->asked_ns);
		bool		is_open = question->pid == process.pid && asked_ns >= barrier_since_ns;
		bool		awaits_client = recovery_conflict_awaits_client(&process);
		bool		is_stalled = is_open && awaits_client && now_ns - asked_ns >= limit_ns;

		/*
		 * An open question is repeated even if the wait is over, so that it
		 * is closed before the next one.
		 */
		if (!(is_open || awaits_client) || process_table_find_backend(process.pid) < 0)
			continue;
		if (is_stalled && !has_logged)
			ereport(LOG,
					(errmsg("terminating sessions that hold up recovery while they wait for their clients")));
		has_logged |= is_stalled;
		if (!is_open || is_stalled)
		{
			question->pid = process.pid;
			pg_atomic_write_u64(&question->asked_ns, now_ns);
		}
		(void) kill(process.pid, is_stalled ? SIGTERM : SIGUSR1);
	}
}
