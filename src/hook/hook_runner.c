/*-------------------------------------------------------------------------
 *
 * hook_runner.c
 *		Runs pg_leader.on_leader_change at every change of the known leader.
 *
 * Runs in the hook runner only.  That is a worker of its own for which no other process waits, so a
 * command cannot delay an election.  It learns of changes through the condition variable that the
 * ticker broadcasts.  leader_change.h defines what a change is, and when one is delivered again.
 *
 * What must stay true:
 *	1. Commands run one at a time, in the order of the changes.  A command is over when all of
 *	   its processes have exited.
 *	2. The newest change gets a run that begins after the change became known, and that is not
 *	   cut short by the exit of this process.
 *	3. No run begins for a change that may already be out of date.
 *	4. However this process exits, no process of the command outlives it, within the limits that
 *	   hook_process.h describes.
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
#include "process/publication.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/* How long to wait before another attempt if the command's process could not be started. */
#define START_RETRY_NS		(1 * CLOCK_NS_PER_S)

/*
 * If a command is still there STUCK_FIRST_NS after it should have ended, a warning names the
 * process that remains.  The warning is repeated at intervals that double from the minimum to the
 * maximum.
 */
#define STUCK_FIRST_NS		(2 * HOOK_GRACE_NS)
#define STUCK_AGAIN_MIN_NS	(60 * CLOCK_NS_PER_S)
#define STUCK_AGAIN_MAX_NS	(3600 * CLOCK_NS_PER_S)

/*
 * While a command is being terminated, the hook runner polls for its end.  The interval is an
 * eighth of the time that the termination has taken so far, within these bounds.
 */
#define ENDING_LOOK_PART	8
#define ENDING_LOOK_MIN_NS	(10 * CLOCK_NS_PER_MS)
#define ENDING_LOOK_MAX_NS	(1 * CLOCK_NS_PER_S)

/*
 * When the hook runner exits, how long it waits for the command after each signal, and how often it
 * polls.
 */
#define OWN_END_WAIT_MS		500
#define OWN_END_STEP_MS		10

#define NEVER				UINT64_MAX

/* Tracks a command that should end, but still has processes. */
typedef struct Ending
{
	uint64		since_ns;		/* when the wait began; 0: no command is
								 * ending */
	uint64		remind_at_ns;	/* when to log the next warning */
	uint64		remind_again_ns;	/* interval between warnings; 0: none was
									 * logged yet */
} Ending;

typedef enum RunCause
{
	RUN_FOR_CHANGE,				/* a new change, or a changed command */
	RUN_AFTER_FAILURE,

	/*
	 * A periodic repetition, which repairs what other programs have changed.
	 * As long as it succeeds, it is neither counted nor logged.
	 */
	RUN_AFTER_SUCCESS
} RunCause;

/*
 * The last run of the command that this hook runner has begun, or has taken over from its
 * predecessor.
 */
typedef struct Run
{
	bool		is_active;		/* some of its processes still exist */
	int			output_fd;		/* output pipe; -1 if closed */
	HookOutput	output;
	LeaderChange change;		/* the change that the run is for */
	int			attempt;		/* counts the runs for this change, from 1 */
	RunCause	cause;
	char	   *command;		/* the setting when the run began; NULL for a
								 * previous hook runner's run */
	uint64		started_ns;
	bool		has_timed_out;
	Ending		ending;
	uint64		ended_ns;		/* when the run ended, unless it is active */
	bool		has_failed;		/* the result, unless the run is active */
} Run;

static Run	run = {.output_fd = -1};
static LeaderWatch watch;
static uint64 start_at_ns;		/* no command is started before this time */
static bool is_former_gone;		/* no previous runner's command is left */
static Ending former;			/* the wait for such a command */
static MemoryContext run_context;	/* reset after each start of a command */
static MemoryContext turn_context;	/* reset in each pass of the main loop */

/*-------------------------------------------------------------------------
 * Runs
 *-------------------------------------------------------------------------
 */

/* Notes that a command should end now, and schedules the first warning in case it does not. */
static void
begin_ending(Ending *ending, uint64 now_ns)
{
	ending->since_ns = now_ns;
	ending->remind_at_ns = now_ns + STUCK_FIRST_NS;
	ending->remind_again_ns = 0;
}

/* Returns when to check next whether a command that is being terminated has ended. */
static uint64
next_ending_look_ns(const Ending *ending, uint64 now_ns)
{
	uint64		wait_ns = (now_ns - ending->since_ns) / ENDING_LOOK_PART;

	return now_ns + Min(Max(wait_ns, ENDING_LOOK_MIN_NS), ENDING_LOOK_MAX_NS);
}

/* Returns a sentence that explains why a process has not exited. */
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

/*
 * Warns that a process of a command has not exited, and schedules the next such warning.  "whose"
 * names the command in the message.
 */
static void
observe_survivor(Ending *ending, uint64 now_ns, const ProcessSurvivor *survivor,
				 const char *whose)
{
	ending->remind_again_ns = ending->remind_again_ns == 0 ? STUCK_AGAIN_MIN_NS :
		Min(2 * ending->remind_again_ns, STUCK_AGAIN_MAX_NS);
	ending->remind_at_ns = now_ns + ending->remind_again_ns;
	ereport(WARNING,
			(errmsg("could not end process %d (\"%s\") of %s for %s",
					survivor->pid, survivor->name, whose,
					diagnosis_duration(ending->since_ns, now_ns)),
			 errdetail("%s  The next hook waits until it has ended.",
					   describe_hold(survivor->hold)),
			 survivor->hold == PROCESS_NOT_OURS ?
			 errhint("End the process as root.  To limit the time of a command that uses sudo, "
					 "run it by \"sudo timeout\".") : 0));
}

/*
 * Makes this worker, the hook runner that runs pg_leader.on_leader_change, listen for changes of
 * the leader where the previous runner has stopped.  If that runner had finished the newest change,
 * records the change as this runner's last run, so that the command is repeated for it
 * periodically.  The command that the previous runner used is not known, so run.command stays NULL.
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

/*
 * Handles a failure to start the hook command: counts it, schedules another attempt, and logs a
 * warning unless one was logged recently.
 */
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

/* Counts the current run of the hook command in the statistics. */
static void
count_start(void)
{
	HookState  *hook = &shared_state->hook;

	pg_atomic_fetch_add_u64(&hook->runs, 1);
	if (run.cause == RUN_AFTER_FAILURE)
		pg_atomic_fetch_add_u64(&hook->retries, 1);
}

/* Saves the current value of pg_leader.on_leader_change as the command of this run. */
static void
remember_command(void)
{
	if (run.command != NULL)
		pfree(run.command);
	run.command = MemoryContextStrdup(TopMemoryContext,
									  guc_on_leader_change);
}

/* Starts the command of pg_leader.on_leader_change for the change of the leader in run.change. */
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

/* Returns whether the last run used the command that is configured now. */
static bool
is_command_known(void)
{
	return run.command != NULL &&
		strcmp(run.command, guc_on_leader_change) == 0;
}

/*
 * Records the end of a run of the hook command, and marks the change of the leader that it was for
 * as handled.
 */
static void
finish_change(uint64 now_ns, bool has_failed)
{
	run.ended_ns = now_ns;
	run.has_failed = has_failed;

	/*
	 * If a failed run is to be retried, leave the change of the leader
	 * unfinished in shared memory, so that this worker would run the command
	 * for it again after a restart.
	 */
	leader_change_finish(&watch,
						 !has_failed || guc_hook_retry_interval_ms == 0);
}

/*
 * Returns when to run the hook command again for the same change of the leader, as a retry or a
 * periodic repetition, or NEVER.  The time is computed from the current settings, so that a new
 * interval takes effect at once.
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

/*
 * Returns when to start the next run of the hook command, given that none is active.  While the
 * newest recorded change of the leader may be out of date, the result is NEVER; a later
 * leader_change_look() settles that question.  So it is until the reload that follows a publication.
 */
static uint64
next_start_ns(void)
{
	if (!leader_change_is_true(&watch) || publication_is_withheld())
		return NEVER;
	if (leader_change_is_untold(&watch))
		return start_at_ns;
	return Max(start_at_ns, again_at_ns());
}

/*
 * Returns whether no hook command is left that this worker has started before its last restart.
 * Otherwise schedules the next check, and now and then warns of the remaining process.
 */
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
	else if (now_ns >= former.remind_at_ns)
		observe_survivor(&former, now_ns, &survivor, "a former pg_leader hook");
	start_at_ns = next_ending_look_ns(&former, now_ns);
	return false;
}

/*
 * Starts the first run of the hook command for the newest change of the leader, which this process
 * has not handled yet.
 */
static void
begin_untold_change(uint64 now_ns)
{
	bool		is_first = leader_change_begin(&watch, &run.change);

	run.attempt = 0;
	run.cause = RUN_FOR_CHANGE;
	if (guc_on_leader_change[0] == '\0')
	{
		/* No command is configured, so the change is handled already. */
		remember_command();
		finish_change(now_ns, false);
		return;
	}
	if (is_first)
		pg_atomic_fetch_add_u64(&shared_state->hook.skipped, run.change.skipped);
	start_run(now_ns);
}

/*
 * Starts the hook command if it is due: for a new change of the leader, as a retry after a failure,
 * or as a periodic repetition.  No run may be active.
 */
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

/*
 * Adds the result of the finished run of the hook command to the statistics.  A periodic repetition
 * was not counted at its start, and is counted here only if it has failed.
 */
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

	/*
	 * Write the sequence number of the change of the leader last, so that a
	 * reader that sees it also sees the other results.
	 */
	pg_write_barrier();
	pg_atomic_write_u64(&hook->last_sequence, run.change.sequence);
}

/* Returns how the run of the hook command has failed, as words for the log. */
static const char *
describe_failure(void)
{
	if (!run.has_timed_out)
		return "failed";

	/*
	 * A nonzero remind_again_ns means that there was a warning that the
	 * command could not be killed.  In that case, it has ended by itself.
	 */
	return run.ending.remind_again_ns == 0 ? "took too long and was ended" :
		"took too long and has ended";
}

/*
 * Logs the result of a run of the hook command.  A successful periodic repetition is not logged,
 * unless there was a warning that it would not end.
 */
static void
log_end(uint64 now_ns, int status)
{
	const char *what = leader_change_describe(&run.change);
	const char *took = diagnosis_duration(run.started_ns, now_ns);
	uint64		again_ns = again_at_ns();

	if (!run.has_failed)
	{
		if (run.cause != RUN_AFTER_SUCCESS || run.ending.remind_again_ns != 0)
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

/* Logs the output that the command has written so far, and closes the pipe at end of file. */
static void
read_output(void)
{
	if (run.output_fd >= 0 &&
		hook_output_read(&run.output, run.output_fd) == HOOK_OUTPUT_END)
		close_output();
}

/*
 * Completes a run of the hook command whose processes have all exited: logs its remaining output
 * and its result, and counts it.
 */
static void
finish_run(uint64 now_ns, int status)
{
	run.is_active = false;
	finish_change(now_ns, status != 0 || run.has_timed_out);

	/* No process is left that could write more, so drain the pipe. */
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

/* Returns when the active run exceeds pg_leader.hook_timeout, or NEVER if there is no limit. */
static uint64
timeout_at_ns(void)
{
	return guc_hook_timeout_ms == 0 ? NEVER :
		run.started_ns + guc_hook_timeout_ms * CLOCK_NS_PER_MS;
}

/*
 * Asks for the termination of a hook command that has exceeded its time limit, and logs the output
 * that was deferred.
 */
static void
time_out(uint64 now_ns)
{
	run.has_timed_out = true;
	begin_ending(&run.ending, now_ns);
	hook_output_release(&run.output);
	hook_process_end(HOOK_END_POLITELY);
}

/*
 * Handles a command that should have ended by now: asks again for it to be killed, and warns of the
 * process that remains.
 */
static void
observe_stuck_run(uint64 now_ns)
{
	const char *whose = psprintf("pg_leader hook " UINT64_FORMAT " (%s)",
								 run.change.sequence,
								 leader_change_describe(&run.change));
	ProcessSurvivor survivor;

	/*
	 * Signal the process that supervises the command again, which also
	 * resumes it if it was stopped.
	 */
	hook_process_end(HOOK_END_NOW);
	if (hook_process_survivor(&survivor))
		observe_survivor(&run.ending, now_ns, &survivor, whose);
	else
		run.ending.remind_at_ns = now_ns + HOOK_GRACE_NS;
}

/*
 * Attends to the running hook command: reads its output, enforces the timeout, and finishes it when
 * it is over.
 */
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
	if (run.ending.since_ns != 0 && now_ns >= run.ending.remind_at_ns)
		observe_stuck_run(now_ns);
}

/*-------------------------------------------------------------------------
 * The worker
 *-------------------------------------------------------------------------
 */

/* Waits up to OWN_END_WAIT_MS for the command to end.  Returns whether it has. */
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
 * Exit callback that terminates the active command, so that it does not outlive the hook runner.
 * The change of the leader that the command was run for stays unfinished, so that the next hook
 * runner runs it again.  The waits are short, so as not to delay a shutdown of the server.
 */
static void
end_run_at_exit(int code, Datum argument)
{
	uint64		sequence = run.change.sequence;
	ProcessSurvivor survivor;

	/*
	 * The exit may be due to an error that was raised while a lock was held.
	 */
	LWLockReleaseAll();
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

	/*
	 * Kill the command.  If it outlasts the wait, the process that supervises
	 * it goes on killing it.
	 */
	hook_process_end(HOOK_END_NOW);
	if (!await_end() && hook_process_survivor(&survivor))
		ereport(LOG,
				(errmsg("process %d (\"%s\") of pg_leader hook " UINT64_FORMAT " is still running while the "
						"hook runner stops",
						survivor.pid, survivor.name, sequence)));
}

/* Returns the time at which the main loop has to wake even if no event occurs. */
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

/*
 * Sleeps until the latch is set, as by shared_state_announce_change(), the command writes output, or
 * the next deadline passes.  Exits if the postmaster dies.
 */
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

/* Entry point of the hook runner, the background worker that runs pg_leader.on_leader_change. */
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

	/*
	 * Exit with status 0, because the server would log status 1 although
	 * nothing has failed.
	 */
	proc_exit(0);
}
