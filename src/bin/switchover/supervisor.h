/*-------------------------------------------------------------------------
 *
 * supervisor.h
 *		Lets a job be finished even if one of its processes is killed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SUPERVISOR_H
#define CTL_SUPERVISOR_H

typedef enum CtlGuardRole
{
	CTL_GUARD_FAILED,			/* there is no worker; errno says why */
	CTL_GUARD_WORKER,			/* this process is to do the job */
	CTL_GUARD_WORKER_ENDED		/* the original process, after the worker */
} CtlGuardRole;

/* Zeroed memory that both processes see; NULL with errno set. */
extern void *ctl_guard_share(size_t size);

/*
 * Forks a worker, and returns twice: in the worker at once, and in the caller
 * when the worker has ended, with its status as from waitpid().
 */
extern CtlGuardRole ctl_guard_fork(int *wait_status);

/* For a job without a worker: a signal to end only sets ctl_guard_interrupted(). */
extern void ctl_guard_catch_signals(void);

/* Has either process got a signal to end, or has the original one died? */
extern bool ctl_guard_interrupted(void);

#endif							/* CTL_SUPERVISOR_H */
