/*-------------------------------------------------------------------------
 *
 * client_port.h
 *		The connection of this process's client (struct Port).
 *
 * Except for the first, these functions may be called only in a process that has a client.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLIENT_PORT_H
#define PG_LEADER_CLIENT_PORT_H

#include "libpq/pqcomm.h"

/* Does this process have a client?  A background worker, for one, has none. */
extern bool client_port_exists(void);

extern pgsocket client_port_socket(void);

/* These return the addresses of the server's end of the connection, and of the client's end. */
extern SockAddr client_port_local_address(void);
extern SockAddr client_port_remote_address(void);

/*
 * These return what the client has asked for in its startup packet.  The result is NULL before that packet has
 * been read, and for an application name that the packet lacks.
 */
extern const char *client_port_user(void);
extern const char *client_port_database(void);
extern const char *client_port_application_name(void);

/*
 * Lets "shorten" change, in place, each copy of the application name that the startup packet has given.  A call
 * during authentication comes in time for the session to get the changed name.
 */
extern void client_port_shorten_application_name(void (*shorten) (char *name));

#endif							/* PG_LEADER_CLIENT_PORT_H */
