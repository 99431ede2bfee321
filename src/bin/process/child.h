/*-------------------------------------------------------------------------
 *
 * child.h
 *		Starts the children of pg_leaderctl, and leaves none behind.
 *
 * Process 1 adopts any child that its parent has not reaped.  In a container, process 1 may be a
 * postmaster, which takes the exit of such a child for a crash, or a program that never reaps
 * anything.  So every fork() of pg_leaderctl goes through this module, which terminates and reaps all
 * children when the program exits or is interrupted.  The wait for them has a time limit, as a child
 * may hang in the kernel.
 *
 * A caller may also wait for a child itself.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHILD_H
#define CTL_CHILD_H

/*
 * Installs the exit handler and the signal handlers that terminate the children.  Call this at the start of
 * main(): exit handlers run in reverse order, and the others may still need the children.
 */
extern void ctl_child_prepare(void);

/*
 * Like fork(), but registers the child.  The child is sent "end_signal" when it is to exit, and also if its
 * parent is killed.  If "end_signal" is 0, the child gets no signal, and has to exit by itself.
 */
extern pid_t ctl_child_fork(int end_signal);

/* Registers a socket for the child that was forked last.  To make that child exit, the socket is shut down. */
extern void ctl_child_set_socket(int socket);

/* Asks a child to exit, without waiting for it.  The child is reaped later. */
extern void ctl_child_give_up(pid_t child);

/* Kills a child that leads a process group, and all of that group.  The processes are reaped later. */
extern void ctl_child_kill_group(pid_t leader);

/* Terminates and reaps all children.  A signal handler has to call this before _exit(). */
extern void ctl_child_end_all(void);

/*
 * Terminates and reaps all children, and then kills this program with the given signal.  If the program
 * survives the signal, it exits with the status that a shell would report for it.
 */
extern void ctl_child_die(int signal_number);

#endif							/* CTL_CHILD_H */
