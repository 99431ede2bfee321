/*-------------------------------------------------------------------------
 *
 * child_process.h
 *		Starts and ends the children that a worker forks, which are not server processes, and
 *		communicates with them.
 *
 * When a worker exits, its children become orphans.  If the postmaster is the first process of its PID
 * namespace, as in a container, it adopts them.  It takes any child that ends by a signal, or with a
 * status other than 0 and 1, for a crashed backend: the whole server restarts, or its shutdown is not
 * clean.  So these rules hold for every child:
 *
 *	1. Its exit status is 0 or 1, whatever ends it, including a fault or an error of its own.
 *	   Any other result is sent through its socket.
 *	2. It has a session of its own, so the signals that the postmaster sends to the worker's
 *	   process group do not reach it.  SIGKILL would be the worst of those: a process that is
 *	   blocked on a disk would die of it much later.
 *	3. pg_leader never sends it SIGKILL.
 *	4. Its worker reaps it, and for that waits a moment when the worker itself exits.  Only a
 *	   child that is blocked on a device is left behind.
 *
 * One risk remains: an operator, or the kernel when memory runs out, may send SIGKILL to a child that
 * was left behind.  As long as the child's worker lives, such a kill affects only that worker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHILD_PROCESS_H
#define PG_LEADER_CHILD_PROCESS_H

/*
 * How a child reacts to signals.  Any child can also exit by itself, for example when it finds its
 * socket closed.
 */
typedef enum ChildEnd
{
	CHILD_ENDS_WHEN_DONE,		/* it ignores signals */
	CHILD_ENDS_AT_ONCE,			/* it exits with status 0 on SIGTERM, which it
								 * also gets when its worker exits */
	CHILD_FETCHES_SIGNALS		/* signals stay blocked, and it fetches them
								 * with sigwaitinfo(); it gets SIGUSR1 when
								 * its worker exits */
} ChildEnd;

/* The process name that a child sets as soon as it starts.  "ps -e" shows up to 15 characters of it. */
#define CHILD_PROCESS_NAME(title)	"pg_leader " title

/* Describes a child for child_process_start(). */
typedef struct ChildPlan
{
	const char *title;			/* ps shows it as "pg_leader TITLE, node N" */
	ChildEnd	end;
	int			output_fd;		/* becomes the child's standard output and
								 * error; 0: /dev/null */
	void		(*run) (int socket, const void *argument);	/* the child's main
															 * function */
	const void *argument;
} ChildPlan;

/*
 * Forks a child of the calling worker, which runs plan->run.  Returns the child's process ID, and sets
 * *socket to the worker's end of a socket pair to the child.  Returns -1, with errno set, on failure.
 *
 * The child has a copy of the worker's memory, but neither the server's shared memory nor its open
 * files.  Dynamic segments that the worker has mapped by then stay mapped until the child exits.  The
 * child exits with status 0 when "run" returns, and with 1 if it raises an error and does not catch
 * it.
 */
extern pid_t child_process_start(const ChildPlan *plan, int *socket);

/*
 * Ends and reaps a child whose socket the worker has closed, and also reaps any earlier children that
 * were left behind and have exited since.
 *
 * It waits for the child until half a second after "since_ns".  Pass the current time, or, if the
 * child has not finished its last request, the time of that request, so that the worker does not wait
 * for a child that hangs.
 */
extern void child_process_end(pid_t child, uint64 since_ns);

/*
 * Has the kernel send that signal to the calling child when its parent exits.  Returns false if that
 * cannot be arranged, or if the parent has exited already.
 */
extern bool child_process_ends_with(pid_t parent, int signal_number);

/*
 * Send or receive exactly "length" bytes over a socket.  Both return false if the other side has gone.
 */
extern bool child_process_send(int fd, const void *data, size_t length);
extern bool child_process_receive(int fd, void *data, size_t length);

#endif							/* PG_LEADER_CHILD_PROCESS_H */
