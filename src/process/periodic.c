/*-------------------------------------------------------------------------
 *
 * periodic.c
 *		The scheduler of the children that a worker starts again and again.
 *
 * Runs in the worker.  Takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "port/clock.h"
#include "process/periodic.h"
#include "shared/shared_state.h"

/*
 * A report does not set the worker's latch, so the worker polls for it.  It does so less often the longer it has
 * waited, since the child is then probably waiting for a disk.
 */
#define AT_ONCE_MS			1
#define QUICK_POLL_MS		20
#define QUICK_POLLS_NS		CLOCK_NS_PER_S
#define SLOW_POLL_MS		100
#define SLOW_POLLS_NS		(30 * CLOCK_NS_PER_S)
#define IDLE_MS				1000

/* What is unknown while the result of each check is stale. */
static const char *const subjects[PERIODIC_CHECKS] = {
	[PERIODIC_CERTIFICATES] = "when its certificates expire",
	[PERIODIC_FILES] = "whether its host has the programs and files that the settings name",
	[PERIODIC_START] = "whether a restart would work",
	[PERIODIC_REJOIN] = "whether a rejoin would work",
	[PERIODIC_HISTORY] = "whether its file with the changes of primary is up to date",
	[PERIODIC_CONFIGURATION] = "whether it has the latest shared configuration",
	[PERIODIC_NAMES] = "whether its copy of the names of the nodes is up to date",
	[PERIODIC_LOGINS] = "whether it can log in at the other nodes"
};

bool
periodic_is_stale(PeriodicCheck check)
{
	return check != PERIODIC_NO_CHECK && (pg_atomic_read_u32(&shared_state->stale_checks) & 1U << check) != 0;
}

void
periodic_describe(Findings *findings)
{
	for (PeriodicCheck check = 0; check < PERIODIC_CHECKS; check++)
	{
		if (periodic_is_stale(check))
			findings_add(findings, FINDING_RESULT_UNKNOWN, guc_node_id,
						 psprintf("it is not known %s, as the process for that does not finish", subjects[check]));
	}
}

static uint64
limit_of(const Periodic *task)
{
	return task->check == PERIODIC_NO_CHECK ? task->stall_ns : schedule_limit_ns(guc_stall_timeout_ms);
}

/* Publishes whether the result of a check is stale, and has a stale one forgotten. */
static void
set_stale(Periodic *task, bool is_stale)
{
	if (task->check == PERIODIC_NO_CHECK || is_stale == periodic_is_stale(task->check))
		return;
	if (!is_stale)
	{
		if (task->awaits_more == NULL || !task->awaits_more())
			(void) pg_atomic_fetch_and_u32(&shared_state->stale_checks, ~(1U << task->check));
		return;
	}
	(void) pg_atomic_fetch_or_u32(&shared_state->stale_checks, 1U << task->check);
	if (task->forget != NULL)
		task->forget();

	/* No run need be planned if the cause is a child that has not exited. */
	if (!periodic_is_running(task))
		periodic_ask(task, 0);
	ereport(LOG,
			(errmsg("process \"" CHILD_PROCESS_NAME("%s") "\" has not finished in time", task->plan.title),
			 errdetail("It is not known %s.", subjects[task->check])));
}

static void
stop_child(Periodic *task)
{
	if (!periodic_is_running(task))
		return;
	job_stop(&task->job);
	task->schedule.stepped_ns = clock_now_ns();
}

static void
end_without_result(Periodic *task, PeriodicMiss how, const void *context)
{
	if (task->miss != NULL)
		task->miss(how, context);
	periodic_give_up(task);
}

/* Takes the reports of the running child, and ends the run if it is over. */
static void
take_reports(Periodic *task, const void *context)
{
	size_t		size = Max(task->report_size, 1);
	void	   *report = palloc(size);
	uint64		interval_ns = PERIODIC_GOES_ON;
	JobStatus	job_status = JOB_IS_SILENT;

	while (interval_ns == PERIODIC_GOES_ON && (job_status = job_receive(&task->job, report, size)) == JOB_HAS_REPORTED)
	{
		interval_ns = task->take(report, context);
		periodic_renew(task);
	}
	pfree(report);
	if (job_status == JOB_HAS_ENDED)
		end_without_result(task, PERIODIC_EXITED, context);
	if (interval_ns == PERIODIC_GOES_ON)
		return;

	stop_child(task);
	schedule_deliver(&task->schedule, limit_of(task), clock_now_ns());
	set_stale(task, false);
	if (interval_ns == PERIODIC_RETRY)
		periodic_give_up(task);
	else
		schedule_repeat(&task->schedule, interval_ns, clock_now_ns());
}

static void
stop_overdue_child(Periodic *task, const void *context)
{
	end_without_result(task, PERIODIC_OVERDUE, context);
	if (task->check != PERIODIC_NO_CHECK)
		schedule_allow_more(&task->schedule);
}

long
periodic_advance(Periodic *task, const void *context)
{
	bool		was_running = periodic_is_running(task);
	ScheduleChild child;
	ScheduleVerdict verdict;
	uint64		waited_ns;

	/*
	 * Look for a report before judging the time, because it may be the worker
	 * that was held up.
	 */
	if (was_running)
		take_reports(task, context);

	child = periodic_is_idle(task) ? SCHEDULE_NO_CHILD :
		periodic_is_running(task) ? SCHEDULE_CHILD_RUNS : SCHEDULE_CHILD_LINGERS;
	verdict = schedule_judge(&task->schedule, child, periodic_is_stale(task->check), limit_of(task), clock_now_ns());
	set_stale(task, verdict.is_stale);
	if (verdict.is_overdue)
		stop_overdue_child(task, context);
	if (was_running && !periodic_is_running(task))
		return AT_ONCE_MS;
	if (verdict.is_due && task->prepare != NULL)
	{
		if (task->prepare(context))
			(void) periodic_start(task, context);
		else
			periodic_cancel(task);
	}

	waited_ns = clock_elapsed_ns(task->schedule.stepped_ns, clock_now_ns());
	if (periodic_is_idle(task))
		return child == SCHEDULE_CHILD_LINGERS ? AT_ONCE_MS : IDLE_MS;
	return waited_ns < QUICK_POLLS_NS ? QUICK_POLL_MS : waited_ns < SLOW_POLLS_NS ? SLOW_POLL_MS : IDLE_MS;
}

bool
periodic_start(Periodic *task, const void *context)
{
	schedule_begin(&task->schedule, clock_now_ns());
	if (!job_start(&task->job, &task->plan))
		end_without_result(task, PERIODIC_NOT_STARTED, context);
	return periodic_is_running(task);
}

bool
periodic_is_blocked(Periodic *task)
{
	return !periodic_is_running(task) && !periodic_is_idle(task) &&
		clock_elapsed_ns(task->schedule.stepped_ns, clock_now_ns()) >= limit_of(task);
}

void
periodic_ask(Periodic *task, uint64 at_ns)
{
	schedule_ask(&task->schedule, at_ns);
}

void
periodic_retry_now(Periodic *task)
{
	task->schedule.pause_ns = 0;
	periodic_ask(task, 0);
}

void
periodic_restart(Periodic *task)
{
	stop_child(task);
	periodic_retry_now(task);
}

void
periodic_give_up(Periodic *task)
{
	stop_child(task);
	schedule_back_off(&task->schedule, task->first_pause_ns, task->longest_pause_ns, clock_now_ns());
}

void
periodic_cancel(Periodic *task)
{
	stop_child(task);
	task->schedule.awaited_ns = 0;
	if (periodic_is_idle(task))
		set_stale(task, false);
}

void
periodic_renew(Periodic *task)
{
	task->schedule.stepped_ns = clock_now_ns();
}
