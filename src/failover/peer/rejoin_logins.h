/*-------------------------------------------------------------------------
 *
 * rejoin_logins.h
 *		Tells whether another node is rewinding or cloning from this server.
 *
 * The server of such a node is not running, so its connection here is the only sign of it.  Each
 * connection with the application name of a rejoin records the time of its login in shared memory,
 * and clears that when it ends.  No lock is taken.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_LOGINS_H
#define PG_LEADER_REJOIN_LOGINS_H

#include "common/finding.h"

/* Installs the hooks, and requests the shared memory.  To be called from _PG_init(). */
extern void rejoin_logins_install(void);

/* Returns whether a connection of a rejoin is open, and has been for at least that long. */
extern bool rejoin_logins_any_has_lasted(uint64 least_ns);

/*
 * Adds a finding if that node has logged in for a rewind or clone since it was last heard, at "heard_ns".  A rejoin has
 * steps without a connection, so the finding outlasts that for a while, and then says that the outcome is unknown.
 */
extern void rejoin_logins_describe(Findings *findings, int node_id, uint64 heard_ns, uint64 now_ns);

#endif							/* PG_LEADER_REJOIN_LOGINS_H */
