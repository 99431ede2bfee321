/*-------------------------------------------------------------------------
 *
 * log_relay.h
 *		Lets a worker report messages without ever waiting for the server log.
 *
 * A write to the log can block for any length of time: its file system may be frozen for a snapshot, or
 * the logging collector or the syslog daemon may have stopped reading.  A worker that sends or receives
 * heartbeats would then cost its node the lease.  So such a worker passes each message to a child, which
 * reports it in the ordinary way, and so to all destinations of the log.
 *
 * The queue is the buffer of a socket, which holds some hundred messages.  Further ones are dropped, and
 * their number is logged later.  The child empties the queue even if its worker has been killed.
 *
 * An error ends the worker, and is written by the worker itself.  So is any message for which no child
 * can be started.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOG_RELAY_H
#define PG_LEADER_LOG_RELAY_H

/* From now on, the calling worker's messages go through a child, which the first of them starts. */
extern void log_relay_begin(void);

#endif							/* PG_LEADER_LOG_RELAY_H */
