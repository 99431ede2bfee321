/*-------------------------------------------------------------------------
 *
 * supervisor.h
 *		Keeps a switchover going if one of its processes is killed.
 *
 * Poolers must not stay paused if a process is killed.  So with poolers, the original process
 * only supervises.  The job is done by a child in a session of its own, which neither the
 * terminal nor a signal to the process group reaches.  To this worker, a signal and the
 * death of its parent are the same: a request to end when that is safe.  It keeps its
 * connections, so it still learns what came of the commands that it has sent.  If the
 * worker is killed instead, the supervisor is there to clean up.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SUPERVISOR_H
#define CTL_SUPERVISOR_H

typedef enum ForkResult
{
	FORK_FAILED,				/* there is no worker; errno says why */
	FORK_IN_WORKER,				/* this process is to do the job */
	FORK_WORKER_ENDED			/* in the supervisor, after the worker */
} ForkResult;

/* Zeroed memory that both processes see; NULL with errno set. */
extern void *ctl_supervisor_share(size_t size);

/* For a job without a worker: a signal to end only sets the flag below. */
extern void ctl_supervisor_catch_signals(void);

/*
 * Forks a worker, and returns twice: in the worker at once, and in the caller
 * when the worker has ended, with its status as from waitpid().
 */
extern ForkResult ctl_supervisor_fork(int *wait_status);

/* Has either process got a signal to end, or has the original one died? */
extern bool ctl_supervisor_is_interrupted(void);

#endif							/* CTL_SUPERVISOR_H */
