/*-------------------------------------------------------------------------
 *
 * job.h
 *		Jobs: work that may block, done by a child while its worker goes on.
 *
 * The child sends reports of a fixed size, each by one call of child_process_send().  The worker looks for
 * reports in each iteration of its loop, and stops the job when it has the result or no longer needs it.  A
 * stopped child may take long to exit if it is blocked on a device, and until then the job is not started
 * again.
 *
 * For a child that is started again and again, use periodic.h.  Of these functions, only job_end() waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_JOB_H
#define PG_LEADER_JOB_H

#include "process/child_process.h"

/* A worker's handle on a child that does work for it in the background.  Initialize it to zero. */
typedef struct Job
{
	bool		is_running;		/* started, and not yet stopped */
	int			socket;			/* valid while the job runs; readable when a
								 * report has arrived */
	pid_t		child;			/* 0: there is none, or it has been reaped */
} Job;

typedef enum JobStatus
{
	JOB_IS_SILENT,
	JOB_HAS_REPORTED,
	JOB_HAS_ENDED				/* no report will follow, so the caller should
								 * stop the job */
} JobStatus;

/* Starts the child of a job, which has to be idle.  Returns false, with errno set, on failure. */
extern bool job_start(Job *job, const ChildPlan *plan);

/*
 * Looks for a report of a running job, without waiting.  *report is valid only if the result is
 * JOB_HAS_REPORTED.
 */
extern JobStatus job_receive(Job *job, void *report, size_t size);

/*
 * If the job is running, closes its socket and sends its child SIGTERM and SIGCONT.  It does not wait
 * for the child.
 */
extern void job_stop(Job *job);

/*
 * Stops a job and waits briefly to reap its child, for a caller that will not call job_is_idle()
 * again.  See child_process_end() for "since_ns".
 */
extern void job_end(Job *job, uint64 since_ns);

/*
 * Returns whether the job is stopped and its child has exited.  This is what reaps the child, so call
 * it in each iteration of the worker's loop.
 */
extern bool job_is_idle(Job *job);

#endif							/* PG_LEADER_JOB_H */
