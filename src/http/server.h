/*-------------------------------------------------------------------------
 *
 * server.h
 *		Handles connections and the HTTP protocol, with libmicrohttpd and without threads.
 *
 * The caller waits until server_socket() is readable, for server_timeout_ms() at most, and then calls
 * server_run().  No function here waits for a client.  A process has at most one HTTP server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_H
#define PG_LEADER_SERVER_H

#include "members/peers.h"

/* Returns false if pg_leader was built without libmicrohttpd.  server_start() always fails then. */
extern bool server_is_built(void);

/*
 * Puts pg_leader.http_ssl, and the files that it needs, in force for new connections.  To be called before each
 * server_start(), and after a reload.  Returns NULL, or why TLS cannot be used; a running server then keeps the files
 * that it has.  If TLS was turned on or off, the server is stopped in any case, and has to be started again.
 */
extern const char *server_configure(void);

/*
 * Starts to listen for HTTP at that address, after server_configure() has succeeded.  Returns false, with errno set,
 * on failure.
 */
extern bool server_start(const PeerAddress *address);

/* Returns whether a running server refuses all but the probes, since it could not load the files for "verify-ca". */
extern bool server_refuses_all(void);

/* These log a failure of server_start(), and one of server_configure(). */
extern void server_log_failure(const char *problem);
extern void server_log_tls_failure(const char *problem);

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
