/*-------------------------------------------------------------------------
 *
 * write_gate.h
 *		Checks each statement of a client, so that only a primary that holds the lease accepts writes.
 *
 * On a standby PostgreSQL itself refuses writes.  A primary that has no lease makes new sessions read-only, and so
 * reports itself as read-only to clients that look for a server which accepts writes
 * (target_session_attrs=read-write).  Sessions that are open go on, since the lease may return in a moment, but
 * their reads and writes wait for it, as do their commits (commits.c).  If the lease stays away, the server ends
 * them; see dismissal.c.  A session that has only been told that the server is read-only goes on reading.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WRITE_GATE_H
#define PG_LEADER_WRITE_GATE_H

/* Installs the hooks that check the statements and commits of a server with data.  For _PG_init(). */
extern void write_gate_install(void);

#endif							/* PG_LEADER_WRITE_GATE_H */
