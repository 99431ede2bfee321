/*-------------------------------------------------------------------------
 *
 * child_process.h
 *		Children of a worker that are no processes of the server's: how they begin and end, and
 *		how they are spoken with.
 *
 * A worker's end makes orphans of its children.  Where the postmaster is the
 * first process of its PID namespace, as in a container, it adopts them, and
 * it takes any child that ends by a signal, or with another status than 0 and
 * 1, for a crashed backend: the whole server restarts, or its shutdown is not
 * a clean one.  So, for every child:
 *
 *	1. Its status is 0 or 1, whatever ends it, a fault or an error of its own
 *	   included.  What else there is to tell goes through its socket.
 *	2. It has a session of its own.  What the postmaster sends to the worker's
 *	   process group does not reach it, and SIGKILL is the worst of that: a
 *	   process that waits for a disk would die of it much later.
 *	3. Nobody here sends it SIGKILL.
 *	4. Its worker buries it, and for that waits a moment at its own end.  Only
 *	   one that a device keeps waiting is left behind.
 *
 * Where that ends: SIGKILL from outside (an operator, the kernel when memory
 * runs out) for a child that was left behind.  While its worker lives, that
 * harms nobody but the worker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHILD_PROCESS_H
#define PG_LEADER_CHILD_PROCESS_H

/* What ends a child, beside its own end and that of its socket. */
typedef enum ChildEnd
{
	CHILD_ENDS_WHEN_DONE,		/* no signal */
	CHILD_ENDS_AT_ONCE,			/* SIGTERM, which the end of its worker sends
								 * as well; exit status 0 */
	CHILD_FETCHES_SIGNALS		/* no signal: they stay blocked, for
								 * sigwaitinfo(); the end of its worker sends
								 * SIGUSR1 */
} ChildEnd;

/* What ps -e shows, up to 15 characters of it, from the child's first moment. */
#define CHILD_PROCESS_NAME(title)	"pg_leader " title

typedef struct ChildPlan
{
	const char *title;			/* ps also shows "pg_leader TITLE, node N" */
	ChildEnd	end;
	int			output_fd;		/* its standard output and error; 0: nowhere */
	void		(*run) (int socket, const void *argument);	/* its whole life */
	const void *argument;
} ChildPlan;

/*
 * Worker: start a child, which has a copy of all that the worker has, but for
 * the server's shared memory and files.  Dynamic segments that the worker has
 * mapped by then stay mapped until the child ends.  Returns its process id, and in *socket the
 * worker's end of what it is spoken with; -1, with errno: could not.
 *
 * The child ends with status 0 when "run" returns, with 1 if it ereport()s an
 * error and does not catch it.
 */
extern pid_t child_process_start(const ChildPlan *plan, int *socket);

/*
 * Worker: have a child end, whose socket was closed, and bury it; likewise
 * former ones that were left behind.  Waits until half a second after
 * "since_ns": the time of this call, or when a child was last given something
 * to do that it has not done yet, so that nobody waits for one that hangs.
 */
extern void child_process_end(pid_t child, uint64 since_ns);

/*
 * Child: have that signal sent when the parent ends.  False if it cannot be
 * had, or the parent has gone already.
 */
extern bool child_process_ends_with(pid_t parent, int signal_number);

/* All of it over a socket, or false: the other side has gone. */
extern bool child_process_send(int fd, const void *data, size_t length);
extern bool child_process_receive(int fd, void *data, size_t length);

/* ----------
 * Work that may block, done by a child while its worker goes on
 *
 * The child sends reports of one size, each in one piece, by
 * child_process_send().  The worker looks for them at each of its turns, and stops the
 * job when it has heard enough, or no longer cares.  A stopped child may take long to
 * end if it waits for a device, and until then the job is not started again.
 *
 * Only job_end() waits.
 * ----------
 */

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

#endif							/* PG_LEADER_CHILD_PROCESS_H */
