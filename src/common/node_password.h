/*-------------------------------------------------------------------------
 *
 * node_password.h
 *		How the password of the nodes' role follows from a secret, and how a node stores it.
 *
 * Both the server and pg_leaderctl include this.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_PASSWORD_H
#define PG_LEADER_NODE_PASSWORD_H

#include "common/server_files.h"

/* The password of a secret is the HMAC-SHA256 of this text under that secret, in hexadecimal. */
#define PASSWORD_STATEMENT	"password"

/* The text that precedes the password in a node's password file. */
#define PASSWORD_LINE_START	"*:*:*:" NODE_ROLE ":"

#endif							/* PG_LEADER_NODE_PASSWORD_H */
