/*-------------------------------------------------------------------------
 *
 * server.h
 *		Handles connections and the HTTP protocol, with libmicrohttpd and without threads.
 *
 * The caller waits until server_socket() is readable, for server_timeout_ms() at most, and then calls
 * server_run().  No function here blocks.  A process has at most one HTTP server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_H
#define PG_LEADER_SERVER_H

#include "members/peers.h"

/* Returns false if pg_leader was built without libmicrohttpd.  server_start() always fails then. */
extern bool server_is_built(void);

/* Starts to listen for HTTP at that address.  Returns false, with errno set, on failure. */
extern bool server_start(const PeerAddress *address);

extern void server_log_failure(const char *problem);

/*
 * Returns the descriptor that becomes readable when server_run() has work, or PGINVALID_SOCKET if the
 * server has not been started.
 */
extern pgsocket server_socket(void);

/*
 * Returns the milliseconds after which server_run() has to be called at the latest, or -1 if there is
 * no such limit.
 */
extern long server_timeout_ms(void);

/*
 * Accepts connections and answers the requests that have arrived.  It resets the current memory
 * context after each request.
 */
extern void server_run(void);

#endif							/* PG_LEADER_SERVER_H */
