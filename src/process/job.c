/*-------------------------------------------------------------------------
 *
 * job.c
 *		Jobs: work that may block, done by a child while its worker goes on.
 *
 * Runs in the worker.  Takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/child_process.h"
#include "process/job.h"

/*
 * Reaps the job's child if it has exited, and returns whether the child still exists.  If waitpid()
 * fails, child_process_end() has reaped the child already; its process ID is then forgotten too, as it
 * may belong to another process by now.
 */
static bool
has_child(Job *job)
{
	if (job->child != 0 && waitpid(job->child, NULL, WNOHANG) != 0)
		job->child = 0;
	return job->child != 0;
}

bool
job_start(Job *job, const ChildPlan *plan)
{
	pid_t		child = child_process_start(plan, &job->socket);

	job->is_running = child > 0;
	job->child = Max(child, 0);
	return job->is_running;
}

JobStatus
job_receive(Job *job, void *report, size_t size)
{
	ssize_t		length = recv(job->socket, report, size, MSG_DONTWAIT);

	if (length < 0 && (errno == EAGAIN || errno == EINTR))
		return JOB_IS_SILENT;
	return length == (ssize_t) size ? JOB_HAS_REPORTED : JOB_HAS_ENDED;
}

void
job_stop(Job *job)
{
	if (!job->is_running)
		return;
	job->is_running = false;
	close(job->socket);
	if (!has_child(job))
		return;

	/* A child that was suspended acts on SIGTERM only when it continues. */
	(void) kill(job->child, SIGTERM);
	(void) kill(job->child, SIGCONT);
}

void
job_end(Job *job, uint64 since_ns)
{
	if (job->is_running)
		close(job->socket);
	job->is_running = false;
	if (job->child != 0)
		child_process_end(job->child, since_ns);
	job->child = 0;
}

bool
job_is_idle(Job *job)
{
	return !has_child(job) && !job->is_running;
}
