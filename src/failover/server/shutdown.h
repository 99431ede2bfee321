/*-------------------------------------------------------------------------
 *
 * shutdown.h
 *		How far a shutdown has come, and a stopped primary's resignation.
 *
 * A primary whose server shuts down leads until its data is written (switchover.h), so its
 * workers have to stay for that long.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHUTDOWN_H
#define PG_LEADER_SHUTDOWN_H

#include "members/peers.h"
#include "wire/wire.h"

/* Has the postmaster begun any kind of shutdown?  Reads a file. */
extern bool shutdown_has_begun(void);

/*
 * Failover worker: is the postmaster ending all sessions and workers?  It tells them
 * one by one, so this waits for the caller's turn, 1 s at most.  False also in a smart
 * shutdown that still waits for sessions.
 */
extern bool shutdown_is_under_way(void);

/* Any process, async-signal-safe: is this a primary that has to close first? */
extern bool shutdown_is_deferred(void);

/* Likewise: has it closed, so that the postmaster is to tell the others? */
extern bool shutdown_has_closed(void);

/*
 * Workers that were told to end: may they?  A primary needs them until its
 * sessions have ended and its data is written.
 */
extern bool shutdown_may_exit(void);

/* Postmaster: how much shared memory this takes; and when that is made. */
extern Size shutdown_notice_size(void);
extern void shutdown_notice_prepare(void);

/* Sender: where the datagrams are to come from, and each of them. */
extern void shutdown_notice_begin(const PeerAddress *source);
extern void shutdown_notice_add(const PeerAddress *address, const uint8_t *datagram);

#endif							/* PG_LEADER_SHUTDOWN_H */
