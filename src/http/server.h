/*-------------------------------------------------------------------------
 *
 * server.h
 *		Connections and HTTP, by libmicrohttpd without threads.
 *
 * The caller waits for server_socket(), at most server_timeout_ms(), and then calls
 * server_run().  No function here blocks.  A process has one server at most.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_H
#define PG_LEADER_SERVER_H

#include "members/peers.h"

/* False if pg_leader was built without the library; no server starts then. */
extern bool server_is_built(void);

/* Listen at that address; false, with errno: could not. */
extern bool server_start(const PeerAddress *address);

extern void server_log_failure(const char *problem);

/* PGINVALID_SOCKET before the start. */
extern pgsocket server_socket(void);

/* -1: no limit. */
extern long server_timeout_ms(void);

/* Resets the current memory context after each request. */
extern void server_run(void);

#endif							/* PG_LEADER_SERVER_H */
