/*-------------------------------------------------------------------------
 *
 * hook_runner.c
 *		Runs pg_leader.on_leader_change at every change of the known leader.
 *
 * Runs in the hook runner only, a worker of its own that nobody waits for:
 * whatever a command does, elections do not notice.  It learns of changes by
 * the condition variable that the ticker broadcasts; leader_change.h says what is
 * a change, and what is told again.
 *
 * What must stay true:
 *	1. One command at a time, and in the order of the changes.  A command is over
 *	   when none of its processes lives.
 *	2. The newest change has a run that was begun after it became known, and was
 *	   not broken off by this process's end.
 *	3. No run begins that tells what is doubtful by then.
 *	4. However this process ends, nothing of the command outlives it, as far as
 *	   hook_process.h says.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "guc_values.h"
#include "hook/hook_command.h"
#include "hook/hook_output.h"
#include "hook/hook_process.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/* A process could not be started: try again. */
#define START_RETRY_NS		(1 * CLOCK_NS_PER_S)

/*
 * A command is to end.  After the first time, say what keeps it from that, if
 * it has not; then again, each time after twice as long.
 */
#define STUCK_FIRST_NS		(2 * HOOK_GRACE_NS)
#define STUCK_AGAIN_MIN_NS	(60 * CLOCK_NS_PER_S)
#define STUCK_AGAIN_MAX_NS	(3600 * CLOCK_NS_PER_S)

/*
 * Meanwhile look whether it has ended: after a part of the time that it takes
 * already.
 */
#define ENDING_LOOK_PART	8
#define ENDING_LOOK_MIN_NS	(10 * CLOCK_NS_PER_MS)
#define ENDING_LOOK_MAX_NS	(1 * CLOCK_NS_PER_S)

/* At this process's own end: how long a command has after each signal. */
#define OWN_END_WAIT_MS		500
#define OWN_END_STEP_MS		10

#define NEVER				UINT64_MAX

/* A command that is to end, but has not. */
typedef struct Ending
{
	uint64		since_ns;		/* 0: there is none */
	uint64		note_at_ns;		/* when to say what keeps it */
	uint64		note_again_ns;	/* how long until it is said again; 0: it was
								 * not yet */
} Ending;

typedef enum RunCause
{
	RUN_FOR_CHANGE,				/* or for a new command */
	RUN_AFTER_FAILURE,
	RUN_AFTER_SUCCESS			/* to put right what others have changed.
								 * While that succeeds, it is not counted, and
								 * says no word in the log */
} RunCause;

/* The last run that this process has begun, or goes on with. */
typedef struct Run
{
	bool		is_active;		/* some of its processes live */
	int			output_fd;		/* -1: at its end, or none */
	HookOutput	output;
	LeaderChange change;		/* what it tells of */
	int			attempt;		/* from 1; more: repetitions of failed ones */
	RunCause	cause;
	char	   *command;		/* as configured when it began; NULL: a former
								 * hook runner's */
	uint64		started_ns;
	bool		has_timed_out;
	Ending		ending;
	uint64		ended_ns;		/* not active: since when */
	bool		has_failed;		/* not active: did it? */
} Run;

static Run	run = {.output_fd = -1};
static LeaderWatch watch;
static uint64 start_at_ns;		/* not to start a command before */
static bool is_former_gone;		/* no command of a former hook runner lives */
static Ending former;			/* until then */
static MemoryContext run_context;	/* for one run */
static MemoryContext turn_context;	/* for one turn of the main loop */

/*-------------------------------------------------------------------------
 * Runs
 *-------------------------------------------------------------------------
 */

/* To be over; or, if it is not, for a word on what keeps it. */
static void
begin_ending(Ending *ending, uint64 now_ns)
{
	ending->since_ns = now_ns;
	ending->note_at_ns = now_ns + STUCK_FIRST_NS;
	ending->note_again_ns = 0;
}

static uint64
next_ending_look_ns(const Ending *ending, uint64 now_ns)
{
	uint64		wait_ns = (now_ns - ending->since_ns) / ENDING_LOOK_PART;

	return now_ns + Min(Max(wait_ns, ENDING_LOOK_MIN_NS), ENDING_LOOK_MAX_NS);
}

static const char *
describe_hold(ProcessHold hold)
{
	switch (hold)
	{
		case PROCESS_NOT_OURS:
			return "It runs as another user, so this server may not signal it.";
		case PROCESS_WAITS_FOR_DEVICE:
			return "It is waiting for a device, and cannot exit until the device responds.";
		case PROCESS_FREE:
			break;
	}
	return "It has been killed, but has not exited yet.";
}

/* Say what keeps a command from being over, now and then. */
static void
note_survivor(Ending *ending, uint64 now_ns, const ProcessSurvivor *survivor,
			  const char *whose)
{
	ending->note_again_ns = ending->note_again_ns == 0 ? STUCK_AGAIN_MIN_NS :
		Min(2 * ending->note_again_ns, STUCK_AGAIN_MAX_NS);
	ending->note_at_ns = now_ns + ending->note_again_ns;
	ereport(WARNING,
			(errmsg("could not end process %d (\"%s\") of %s for %s",
					survivor->pid, survivor->name, whose,
					diagnosis_duration(ending->since_ns, now_ns)),
			 errdetail("%s  The next hook waits until it has ended.",
					   describe_hold(survivor->hold)),
			 survivor->hold == PROCESS_NOT_OURS ?
			 errhint("End the process as root.  To limit the time of a command that uses sudo, run it by \"sudo timeout\".") : 0));
}

/*
 * What a former hook runner has finished may have to be run again: but nobody
 * knows by which command it was.
 */
static void
take_over(uint64 now_ns)
{
	const LeaderListener *listener = &shared_state->hook.listener;

	leader_change_listen(&watch, &shared_state->hook.listener);
	if (listener->newest.sequence == 0 || leader_change_is_untold(&watch))
		return;
	run.change = listener->newest;
	run.attempt = 1;
	run.ended_ns = now_ns;
}

static void
report_not_started(uint64 now_ns, int start_errno)
{
	static LogLimit limit;
	uint64		suppressed;

	pg_atomic_fetch_add_u64(&shared_state->hook.failures, 1);
	start_at_ns = now_ns + START_RETRY_NS;
	run.attempt--;
	if (!worker_may_log(&limit, now_ns, &suppressed))
		return;
	errno = start_errno;
	ereport(WARNING,
			(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
			 errmsg("could not start pg_leader hook " UINT64_FORMAT " (%s): %m",
					run.change.sequence, leader_change_describe(&run.change)),
			 errdetail("It is retried every second.")));
}

static void
count_start(void)
{
	HookState  *hook = &shared_state->hook;

	pg_atomic_fetch_add_u64(&hook->runs, 1);
	if (run.cause == RUN_AFTER_FAILURE)
		pg_atomic_fetch_add_u64(&hook->retries, 1);
}

static void
remember_command(void)
{
	if (run.command != NULL)
		pfree(run.command);
	run.command = MemoryContextStrdup(TopMemoryContext,
									  guc_on_leader_change);
}

/* Start the configured command for run.change. */
static void
start_run(uint64 now_ns)
{
	MemoryContext old_context = MemoryContextSwitchTo(run_context);
	char	   *expanded;
	char	  **environment;
	bool		is_started;
	int			start_errno;

	run.attempt++;
	expanded = hook_command_expand(guc_on_leader_change, &run.change);
	environment = hook_command_environment(&run.change, run.attempt);
	is_started = hook_process_start(expanded, environment, &run.output_fd);
	start_errno = errno;
	MemoryContextSwitchTo(old_context);
	MemoryContextReset(run_context);
	if (!is_started)
	{
		report_not_started(now_ns, start_errno);
		return;
	}

	remember_command();
	run.is_active = true;
	run.started_ns = now_ns;
	run.has_timed_out = false;
	run.ending.since_ns = 0;
	hook_output_begin(&run.output, run.change.sequence,
					  run.cause == RUN_AFTER_SUCCESS);
	if (run.cause != RUN_AFTER_SUCCESS)
		count_start();
	ereport(DEBUG1,
			(errmsg_internal("pg_leader hook " UINT64_FORMAT " (%s) begins",
							 run.change.sequence,
							 leader_change_describe(&run.change))));
}

static bool
is_command_known(void)
{
	return run.command != NULL &&
		strcmp(run.command, guc_on_leader_change) == 0;
}

/* The change has no need of a run any more, nor has a next hook runner. */
static void
finish_change(uint64 now_ns, bool has_failed)
{
	run.ended_ns = now_ns;
	run.has_failed = has_failed;

	/* Unless it is to be repeated: then, a next one begins it again. */
	leader_change_finish(&watch,
						 !has_failed || guc_hook_retry_interval_ms == 0);
}

/*
 * When to run the command again for the same change.  By the settings as they
 * are: so these take effect at once.
 */
static uint64
again_at_ns(void)
{
	int			interval_ms = guc_hook_repeat_interval_ms;

	if (run.ended_ns == 0 || guc_on_leader_change[0] == '\0')
		return NEVER;
	if (run.has_failed && is_command_known() &&
		guc_hook_retry_interval_ms > 0)
		interval_ms = guc_hook_retry_interval_ms;
	return interval_ms == 0 ? NEVER :
		run.ended_ns + interval_ms * CLOCK_NS_PER_MS;
}

/* No command runs: when to start one.  A doubt ends by a look at the leader. */
static uint64
next_start_ns(void)
{
	if (!leader_change_is_true(&watch))
		return NEVER;
	if (leader_change_is_untold(&watch))
		return start_at_ns;
	return Max(start_at_ns, again_at_ns());
}

/* Has what a former hook runner may have left behind ended? */
static bool
await_former(uint64 now_ns)
{
	ProcessSurvivor survivor;

	if (is_former_gone)
		return true;
	if (!hook_process_former(&survivor))
	{
		is_former_gone = true;
		return true;
	}
	if (former.since_ns == 0)
		begin_ending(&former, now_ns);
	else if (now_ns >= former.note_at_ns)
		note_survivor(&former, now_ns, &survivor, "a former pg_leader hook");
	start_at_ns = next_ending_look_ns(&former, now_ns);
	return false;
}

static void
begin_untold_change(uint64 now_ns)
{
	bool		is_first = leader_change_begin(&watch, &run.change);

	run.attempt = 0;
	run.cause = RUN_FOR_CHANGE;
	if (guc_on_leader_change[0] == '\0')
	{
		/* Nobody wants to know. */
		remember_command();
		finish_change(now_ns, false);
		return;
	}
	if (is_first)
		pg_atomic_fetch_add_u64(&shared_state->hook.skipped, run.change.skipped);
	start_run(now_ns);
}

/* No command runs: is there one to be started? */
static void
start_if_due(uint64 now_ns)
{
	if (now_ns < next_start_ns() || !await_former(now_ns))
		return;
	if (leader_change_is_untold(&watch))
	{
		begin_untold_change(now_ns);
		return;
	}
	if (!is_command_known())
		run.cause = RUN_FOR_CHANGE;
	else
		run.cause = run.has_failed ? RUN_AFTER_FAILURE : RUN_AFTER_SUCCESS;
	start_run(now_ns);
}

/* A run that was not counted when it began is, if it has failed. */
static void
count_end(uint64 took_ns, int status)
{
	HookState  *hook = &shared_state->hook;

	if (run.cause == RUN_AFTER_SUCCESS && run.has_failed)
		count_start();
	if (run.cause != RUN_AFTER_SUCCESS || run.has_failed)
	{
		pg_atomic_fetch_add_u64(&hook->run_ns, took_ns);
		counters_raise(&hook->run_max_ns, took_ns);
	}
	if (run.has_timed_out)
		pg_atomic_fetch_add_u64(&hook->timeouts, 1);
	if (run.has_failed)
		pg_atomic_fetch_add_u64(&hook->failures, 1);
	pg_atomic_write_u64(&hook->last_run_ns, took_ns);
	pg_atomic_write_u32(&hook->last_status, (uint32) status);

	/* Last: a reader that sees it sees the others. */
	pg_write_barrier();
	pg_atomic_write_u64(&hook->last_sequence, run.change.sequence);
}

static const char *
describe_failure(void)
{
	if (!run.has_timed_out)
		return "failed";

	/* If it could not be ended, it has by itself. */
	return run.ending.note_again_ns == 0 ? "took too long and was ended" :
		"took too long and has ended";
}

static void
log_end(uint64 now_ns, int status)
{
	const char *what = leader_change_describe(&run.change);
	const char *took = diagnosis_duration(run.started_ns, now_ns);
	uint64		again_ns = again_at_ns();

	if (!run.has_failed)
	{
		if (run.cause != RUN_AFTER_SUCCESS || run.ending.note_again_ns != 0)
			ereport(LOG,
					(errmsg("pg_leader hook " UINT64_FORMAT " (%s) succeeded after %s",
							run.change.sequence, what, took)));
		return;
	}
	ereport(WARNING,
			(errmsg("pg_leader hook " UINT64_FORMAT " (%s) %s with status %d after %s",
					run.change.sequence, what, describe_failure(), status, took),
			 again_ns != NEVER &&
			 !leader_change_is_untold(&watch) ?
			 errdetail("It will be retried in %d ms unless the leader changes first.",
					   (int) ((again_ns - run.ended_ns) / CLOCK_NS_PER_MS)) : 0));
}

static void
close_output(void)
{
	if (run.output_fd >= 0)
		close(run.output_fd);
	run.output_fd = -1;
}

static void
read_output(void)
{
	if (run.output_fd >= 0 &&
		hook_output_read(&run.output, run.output_fd) == HOOK_OUTPUT_END)
		close_output();
}

static void
finish_run(uint64 now_ns, int status)
{
	run.is_active = false;
	finish_change(now_ns, status != 0 || run.has_timed_out);

	/* No process is left that could write: until the pipe is empty. */
	while (run.output_fd >= 0 &&
		   hook_output_read(&run.output, run.output_fd) == HOOK_OUTPUT_SOME)
		;
	close_output();
	if (run.has_failed)
		hook_output_release(&run.output);
	hook_output_finish(&run.output);
	count_end(now_ns - run.started_ns, status);
	log_end(now_ns, status);
}

/* When a command that runs has to be ended. */
static uint64
timeout_at_ns(void)
{
	return guc_hook_timeout_ms == 0 ? NEVER :
		run.started_ns + guc_hook_timeout_ms * CLOCK_NS_PER_MS;
}

/* The command takes longer than it may: its supervisor ends it. */
static void
time_out(uint64 now_ns)
{
	run.has_timed_out = true;
	begin_ending(&run.ending, now_ns);
	hook_output_release(&run.output);
	hook_process_end(HOOK_END_POLITELY);
}

/* It should be over by now: say why it is not. */
static void
note_stuck_run(uint64 now_ns)
{
	const char *whose = psprintf("pg_leader hook " UINT64_FORMAT " (%s)",
								 run.change.sequence,
								 leader_change_describe(&run.change));
	ProcessSurvivor survivor;

	/* Perhaps somebody has stopped the supervisor. */
	hook_process_end(HOOK_END_NOW);
	if (hook_process_survivor(&survivor))
		note_survivor(&run.ending, now_ns, &survivor, whose);
	else
		run.ending.note_at_ns = now_ns + HOOK_GRACE_NS;
}

static void
watch_run(uint64 now_ns)
{
	int			status;

	read_output();
	switch (hook_process_look(&status))
	{
		case HOOK_OVER:
			finish_run(clock_now_ns(), status);
			return;
		case HOOK_ENDING:
			if (run.ending.since_ns == 0)
				begin_ending(&run.ending, now_ns);
			break;
		case HOOK_AT_WORK:
			if (run.ending.since_ns == 0 && now_ns >= timeout_at_ns())
				time_out(now_ns);
			break;
	}
	if (run.ending.since_ns != 0 && now_ns >= run.ending.note_at_ns)
		note_stuck_run(now_ns);
}

/*-------------------------------------------------------------------------
 * The worker
 *-------------------------------------------------------------------------
 */

/* Wait for the end of the command; false: it does not come. */
static bool
await_end(void)
{
	int			status;

	for (int waited_ms = 0; waited_ms < OWN_END_WAIT_MS;
		 waited_ms += OWN_END_STEP_MS)
	{
		read_output();
		if (hook_process_look(&status) == HOOK_OVER)
		{
			run.is_active = false;
			return true;
		}
		pg_usleep(OWN_END_STEP_MS * 1000L);
	}
	return false;
}

/*
 * At exit, whatever the reason: no command outlives this process.  What it
 * told of is not finished.  The server's stop is not delayed for long.
 */
static void
end_run_at_exit(int code, Datum argument)
{
	uint64		sequence = run.change.sequence;
	ProcessSurvivor survivor;

	/* An error may have come in the middle of anything. */
	LWLockReleaseAll();
	ConditionVariableCancelSleep();
	if (!run.is_active)
		return;

	if (PostmasterIsAlive())
	{
		hook_process_end(HOOK_END_POLITELY);
		if (await_end())
		{
			ereport(LOG,
					(errmsg("pg_leader hook " UINT64_FORMAT " was ended because the hook runner is stopping",
							sequence)));
			return;
		}
	}

	/* If that takes longer, the supervisor sees to it. */
	hook_process_end(HOOK_END_NOW);
	if (!await_end() && hook_process_survivor(&survivor))
		ereport(LOG,
				(errmsg("process %d (\"%s\") of pg_leader hook " UINT64_FORMAT " is still running while the hook runner stops",
						survivor.pid, survivor.name, sequence)));
}

static uint64
next_deadline(uint64 now_ns)
{
	uint64		deadline_ns = leader_change_next_look_ns(&watch, now_ns);

	if (!run.is_active)
		return Min(deadline_ns, next_start_ns());
	if (run.ending.since_ns == 0)
		return Min(deadline_ns, timeout_at_ns());
	return Min(deadline_ns, next_ending_look_ns(&run.ending, now_ns));
}

static void
wait_for_something(void)
{
	uint64		now_ns = clock_now_ns();
	int			events = WL_LATCH_SET | WL_POSTMASTER_DEATH;
	long		timeout_ms = worker_timeout_ms(now_ns, next_deadline(now_ns));

	if (run.output_fd >= 0)
		events |= WL_SOCKET_READABLE;
	if (timeout_ms >= 0)
		events |= WL_TIMEOUT;

	if (WaitLatchOrSocket(MyLatch, events,
						  run.output_fd >= 0 ? run.output_fd : PGINVALID_SOCKET,
						  timeout_ms, PG_WAIT_EXTENSION) & WL_POSTMASTER_DEATH)
		proc_exit(1);
	ResetLatch(MyLatch);
}

void
pg_leader_hook_runner_main(Datum main_arg)
{
	worker_begin(WORKER_HOOK_RUNNER);
	before_shmem_exit(end_run_at_exit, (Datum) 0);
	hook_process_prepare();
	run_context = AllocSetContextCreate(TopMemoryContext,
										"pg_leader hook",
										ALLOCSET_DEFAULT_SIZES);
	turn_context = AllocSetContextCreate(TopMemoryContext,
										 "pg_leader hook runner's turn",
										 ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(turn_context);
	take_over(clock_now_ns());

	while (!ShutdownRequestPending)
	{
		uint64		now_ns;

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}

		/*
		 * Before the look, or a change between look and sleep would be
		 * missed. This process waits for more than the condition variable, so
		 * it does its own waiting: a broadcast sets its latch.
		 */
		ConditionVariablePrepareToSleep(&shared_state->changed);
		now_ns = clock_now_ns();
		if (leader_change_look(&watch, now_ns))
			start_at_ns = 0;
		if (run.is_active)
			watch_run(now_ns);
		if (!run.is_active)
			start_if_due(now_ns);
		MemoryContextReset(turn_context);
		wait_for_something();
	}

	/* Status 0, as with 1 the server would log an end that is no fault. */
	proc_exit(0);
}
