/*-------------------------------------------------------------------------
 *
 * child.h
 *		Starts the children of pg_leaderctl, and leaves none behind.
 *
 * Process 1 adopts a child that its parent has not reaped.  In a container that process may be
 * a postmaster, which takes the child's end for a crash, or one that never reaps anything.  So
 * every fork() of the program is here, and the program ends and reaps its children when it
 * exits or is interrupted.  That wait has a limit, as a child may hang in the kernel.
 *
 * A caller may also wait for a child itself.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHILD_H
#define CTL_CHILD_H

/* First in main(), so that the children outlast all other exit handlers. */
extern void ctl_child_prepare(void);

/*
 * As fork().  The child gets that signal when it is to end, and also if its parent is killed.
 * With 0 it gets none, and has to end by itself.
 */
extern pid_t ctl_child_fork(int end_signal);

/* The latest child ends when this socket is shut down. */
extern void ctl_child_set_socket(int socket);

/* Tells a child to end, and does not wait.  It is reaped later. */
extern void ctl_child_give_up(pid_t child);

/* Kills a child that leads a process group, and that group.  They too are reaped later. */
extern void ctl_child_kill_group(pid_t leader);

/* Ends and reaps all children.  A signal handler has to call it before _exit(). */
extern void ctl_child_end_all(void);

/* The same, and then ends the program by that signal, or else with the status that a shell would report. */
extern void ctl_child_die(int signal_number);

#endif							/* CTL_CHILD_H */
