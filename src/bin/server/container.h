/*-------------------------------------------------------------------------
 *
 * container.h
 *		What the commands have to know of a server in a container.
 *
 * A process ID tells little there.  The container may have an init process, or share its
 * process IDs with others, and another container with the same volume sees none of them.
 * Locks on the volume's files mean the same to all.
 *
 * "run" locks RUN_LOCK_FILE exclusively, and turns that into a shared lock when it starts the
 * server.  Both keep a second "run" out.  The shared one tells all other commands that the
 * container lasts only as long as its server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONTAINER_H
#define CTL_CONTAINER_H

/* For "run".  Returns the lock's descriptor, or fails if another has the volume. */
extern int	ctl_container_lock_volume(const char *node_directory, const char *data_directory);

/* For "run", before it starts the server. */
extern void ctl_container_begin_service(int lock);

/* Would a stop of the server end a container?  "postmaster" is 0 if the caller sees none. */
extern bool ctl_container_ends_with_server(const char *node_directory, pid_t postmaster);

/* Does the server of a "run" hold the volume, or any node that state directory?  The latter may be NULL. */
extern bool ctl_container_has_server(const char *node_directory, const char *state_directory);

/* False if that process is known not to be a PostgreSQL server, or does not run. */
extern bool ctl_container_may_be_server(pid_t process);

#endif							/* CTL_CONTAINER_H */
