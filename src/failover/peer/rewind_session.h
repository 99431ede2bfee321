/*-------------------------------------------------------------------------
 *
 * rewind_session.h
 *		Lets the pg_rewind of another node in although this server has no connection left.
 *
 * The commits that wait for that very node may hold all connections, and with superusers also the reserved ones.
 * Walsenders have places of their own, but refuse the extended protocol, which pg_rewind uses.  So a walsender that
 * logs in to a database under the name of a rejoin becomes an ordinary session.  Its role gains no privilege by that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REWIND_SESSION_H
#define PG_LEADER_REWIND_SESSION_H

/* Installs the hook.  To be called from _PG_init(). */
extern void rewind_session_install(void);

#endif							/* PG_LEADER_REWIND_SESSION_H */
