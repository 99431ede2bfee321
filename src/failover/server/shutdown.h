/*-------------------------------------------------------------------------
 *
 * shutdown.h
 *		Finds out how far a shutdown has come, and sends the resignation of a primary that has stopped.
 *
 * A primary whose server shuts down remains the leader until it has written its data (switchover.h), so its
 * workers have to keep running for that long.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHUTDOWN_H
#define PG_LEADER_SHUTDOWN_H

#include "members/peers.h"
#include "wire/wire.h"

/* Returns whether the postmaster has begun any kind of shutdown.  This reads postmaster.pid. */
extern bool shutdown_has_begun(void);

/*
 * Returns whether the postmaster is ending all sessions and workers.  It signals them one by one, so during a
 * shutdown this waits up to 1 s for the caller's own SIGTERM.  The result is false in a smart shutdown that
 * still waits for sessions.  For the failover worker.
 */
extern bool shutdown_is_under_way(void);

/*
 * Returns whether this server is a primary, whose workers must not exit in a shutdown until it has written
 * its data.  For any process; async-signal-safe.
 */
extern bool shutdown_is_deferred(void);

/*
 * Returns whether this is a stopping primary that has written its data, so that the postmaster is to send the
 * resignation when it exits.  For any process; async-signal-safe.
 */
extern bool shutdown_has_closed(void);

/*
 * Returns whether a worker that has received SIGTERM may exit now.  A primary that shuts down needs its
 * workers until its sessions have ended and its data is written.
 */
extern bool shutdown_may_exit(void);

/* For the postmaster: the size of the shared memory that holds the resignation, and the creation of that memory. */
extern Size shutdown_notice_size(void);
extern void shutdown_notice_prepare(void);

/*
 * The sender leaves the resignation for the postmaster with these: first the address from which it is to be
 * sent, and then one datagram for each other node.
 */
extern void shutdown_notice_begin(const PeerAddress *source);
extern void shutdown_notice_add(const PeerAddress *address, const uint8_t *datagram);

#endif							/* PG_LEADER_SHUTDOWN_H */
