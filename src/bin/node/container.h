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

#include "bin/node/local.h"

/* For "run".  Returns the lock's descriptor, or fails if another has the volume. */
extern int	ctl_container_lock_volume(const CtlLocal *local);

/* For "run", before it starts the server. */
extern void ctl_container_begin_service(int lock);

/* Would a stop of the server end a container?  "postmaster" is 0 if the caller sees none. */
extern bool ctl_container_ends_with_server(const CtlLocal *local, pid_t postmaster);

/* For a caller that sees no postmaster.  Fails if the locks show that a server runs nevertheless. */
extern void ctl_container_refuse_hidden_server(const CtlLocal *local);

/* False if that process is known not to be a PostgreSQL server, or does not run. */
extern bool ctl_container_may_be_server(pid_t process);

#endif							/* CTL_CONTAINER_H */
