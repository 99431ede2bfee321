/*-------------------------------------------------------------------------
 *
 * session_settings.h
 *		The settings that every session of the server and of pg_leaderctl overrides.
 *
 * By these, the owner of a database could refuse, end or delay such a session, or have it
 * run as another role.  So could transaction_timeout, which each side adds by itself, as
 * only newer servers accept it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_SETTINGS_H
#define PG_LEADER_SESSION_SETTINGS_H

/* Expands SETTING(name, value) for each.  "space" is how a value spells a space. */
#define SESSION_SETTINGS(SETTING, space) \
	SETTING("role", "none") \
	SETTING("local_preload_libraries", "") \
	SETTING("client_min_messages", "warning") \
	SETTING("default_transaction_isolation", "read" space "committed") \
	SETTING("jit", "off") \
	SETTING("max_parallel_workers_per_gather", "0") \
	SETTING("statement_timeout", "0") \
	SETTING("lock_timeout", "0") \
	SETTING("idle_session_timeout", "0") \
	SETTING("idle_in_transaction_session_timeout", "0") \
	SETTING("tcp_user_timeout", "0")

#endif							/* PG_LEADER_SESSION_SETTINGS_H */
