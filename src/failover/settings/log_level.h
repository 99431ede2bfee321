/*-------------------------------------------------------------------------
 *
 * log_level.h
 *		Lets emit_log_hook see every warning and error, whatever log_min_messages says.
 *
 * PostgreSQL calls that hook only for what it is about to log, and pg_leader acts on some
 * messages.  So the server runs with a level of WARNING at most, while the setting keeps
 * the user's value in a variable of its own.  The last of pg_leader's hooks drops what the
 * user has not asked for.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOG_LEVEL_H
#define PG_LEADER_LOG_LEVEL_H

/* Postmaster, in _PG_init(), before the hooks that rely on it.  Only the first call acts. */
extern void log_level_install(void);

#endif							/* PG_LEADER_LOG_LEVEL_H */
