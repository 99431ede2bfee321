/*-------------------------------------------------------------------------
 *
 * job.h
 *		Work that may block, done by a child while its worker goes on.
 *
 * The child (child_process.h) sends reports of one size, each in one piece, by
 * child_process_send().  The worker looks for them at each of its turns, and stops the
 * job when it has heard enough, or no longer cares.  A stopped child may take long to
 * end if it waits for a device, and until then the job is not started again.
 *
 * Only job_end() waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_JOB_H
#define PG_LEADER_JOB_H

#include "process/child_process.h"

/* All zero at first. */
typedef struct Job
{
	bool		is_running;		/* started, and not yet stopped */
	int			socket;			/* while it runs: readable if there is news */
	pid_t		child;			/* 0: none, or it is reaped */
	uint64		retry_at_ns;
	uint64		pause_ns;		/* the last one; 0: none */
} Job;

typedef enum JobNews
{
	JOB_IS_SILENT,
	JOB_HAS_REPORTED,
	JOB_HAS_ENDED				/* no report will follow: stop it */
} JobNews;

/* The job has to be idle.  False, with errno: could not. */
extern bool job_start(Job *job, const ChildPlan *plan);

/* Of a running job.  Only JOB_HAS_REPORTED leaves a report. */
extern JobNews job_receive(Job *job, void *report, size_t size);

/* Close the socket and send SIGTERM, if the job is running. */
extern void job_stop(Job *job);

/* Likewise, for a caller that will not look again: see child_process_end(). */
extern void job_end(Job *job, uint64 since_ns);

/* Is it stopped, and its child gone?  Call it at each turn, as it reaps the child. */
extern bool job_is_idle(Job *job);

/* Put off retry_at_ns by a pause that doubles with each call, until job_retry_now(). */
extern void job_back_off(Job *job, uint64 first_pause_ns, uint64 longest_pause_ns);
extern void job_retry_now(Job *job);

#endif							/* PG_LEADER_JOB_H */
