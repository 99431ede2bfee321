/*-------------------------------------------------------------------------
 *
 * supervisor.h
 *		Keeps a switchover going if one of its processes is killed.
 *
 * Poolers must not stay paused if a process is killed.  So with poolers, the
 * original process only supervises.  The job is done by a child, the worker,
 * in a session of its own, which neither the terminal nor a signal to the
 * process group reaches.  The worker treats a signal and the death of its
 * parent alike, as a request to end when that is safe.  It keeps its
 * connections, so it still learns the results of the commands that it has
 * sent.  If the worker is killed instead, the supervisor cleans up.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SUPERVISOR_H
#define CTL_SUPERVISOR_H

typedef enum ForkResult
{
	FORK_FAILED,				/* there is no worker; errno says why */
	FORK_IN_WORKER,				/* this process is the worker */
	FORK_WORKER_ENDED			/* this process is the supervisor, and the
								 * worker has ended */
} ForkResult;

/*
 * Allocates zeroed memory that the supervisor and the worker share.  Returns
 * NULL, with errno set, on failure.
 */
extern void *ctl_supervisor_share(size_t size);

/*
 * Installs the signal handlers for a job without a worker.  A signal to end
 * then only makes ctl_supervisor_is_interrupted() return true.
 */
extern void ctl_supervisor_catch_signals(void);

/*
 * Forks a worker, and returns twice: in the worker at once, and in the caller
 * when the worker has ended, with its status as from waitpid().
 */
extern ForkResult ctl_supervisor_fork(int *wait_status);

/* Has the supervisor or the worker received a signal to end, or has the supervisor died? */
extern bool ctl_supervisor_is_interrupted(void);

#endif							/* CTL_SUPERVISOR_H */
