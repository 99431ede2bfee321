/*-------------------------------------------------------------------------
 *
 * job_fixture.h
 *		Jobs without processes, for unit tests of what process/periodic.h schedules.
 *
 * For one source file of a program only, behind cmocka.h.  A child is silent until the test gives it a report.
 *
 *-------------------------------------------------------------------------
 */
#ifndef JOB_FIXTURE_H
#define JOB_FIXTURE_H

#include "error_fixture.h"
#include "process/periodic.h"
#include "shared_fixture.h"

/* The time limit of a check. */
#define LIMIT_NS	(300 * CLOCK_NS_PER_S)

static int	jobs_started;
static const void *job_report;	/* the running child sends this, once */
static bool job_cannot_start;
static bool job_cannot_exit;

bool
job_start(Job *job, const ChildPlan *plan)
{
	job->is_running = !job_cannot_start;
	job->child = job->is_running ? ++jobs_started : 0;
	return job->is_running;
}

JobStatus
job_receive(Job *job, void *report, size_t size)
{
	if (job_report == NULL)
		return JOB_IS_SILENT;
	memcpy(report, job_report, size);
	job_report = NULL;
	return JOB_HAS_REPORTED;
}

void
job_stop(Job *job)
{
	job->is_running = false;
}

bool
job_is_idle(Job *job)
{
	if (!job->is_running && !job_cannot_exit)
		job->child = 0;
	return job->child == 0;
}

/* The server starts, and that task has never run. */
static void
job_fixture_begin(Periodic *task)
{
	shared_fixture_begin();
	guc_stall_timeout_ms = 0;
	memset(&task->job, 0, sizeof(task->job));
	memset(&task->schedule, 0, sizeof(task->schedule));
	jobs_started = 0;
	job_report = NULL;
	job_cannot_start = job_cannot_exit = false;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

#endif							/* JOB_FIXTURE_H */
