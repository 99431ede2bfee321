/*-------------------------------------------------------------------------
 *
 * container.h
 *		Detects whether a server runs in a container, and locks a container's volume.
 *
 * A process ID proves little in a container.  The container may have an init process, or share its
 * process IDs with others, and another container with the same volume sees none of them.  Locks on the
 * volume's files, however, are visible to all.
 *
 * "run" locks RUN_LOCK_FILE exclusively, and turns that into a shared lock when it starts the server.
 * Either lock keeps a second "run" out.  The shared lock tells all other commands that the container
 * lasts only as long as its server.
 *
 * The exception is an upgrade.  While one is unfinished, "run" starts its server again whenever that
 * ends, unless the command "upgrade" has locked a second file, the *hold*.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONTAINER_H
#define CTL_CONTAINER_H

/*
 * Locks the volume exclusively for "run", and returns the lock's descriptor.  Fails if another process has the
 * lock.
 */
extern int	ctl_container_lock_volume(const char *node_directory, const char *data_directory);

/*
 * Turns the lock of ctl_container_lock_volume() into a shared one.  "run" calls this before it starts the
 * server.
 */
extern void ctl_container_begin_service(int lock);

/* Makes that lock exclusive again, while "run" has no server. */
extern void ctl_container_end_service(int lock);

/* Returns whether "run" has the volume, with or without a server. */
extern bool ctl_container_is_supervised(const char *node_directory);

/* The first takes the hold, and returns a descriptor that releases it when closed.  The second tests for it. */
extern int	ctl_container_hold(const char *node_directory);
extern bool ctl_container_is_locked(const char *node_directory);

/*
 * Returns whether stopping the server would end its container.  "postmaster" is the server's process ID, or 0
 * if the caller sees no such process.
 */
extern bool ctl_container_ends_with_server(const char *node_directory, pid_t postmaster);

/*
 * Returns whether locks show that a server is running: either a server started by "run" holds the volume, or
 * some node holds the state directory.  "state_directory" may be NULL.
 */
extern bool ctl_container_has_server(const char *node_directory, const char *state_directory);

/* Returns false if the process is not running, or is known not to be a PostgreSQL server. */
extern bool ctl_container_may_be_server(pid_t process);

/*
 * Returns whether the files in "directory" can be trusted to last as long as those in "model", which may be on
 * another file system.  That is not so in memory, nor in a container, which loses all but its own volumes.
 */
extern bool ctl_container_lasts_like(const char *directory, const char *model);

#endif							/* CTL_CONTAINER_H */
