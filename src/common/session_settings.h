/*-------------------------------------------------------------------------
 *
 * session_settings.h
 *		The settings that pg_leader overrides in every session that the server or pg_leaderctl
 *		opens.
 *
 * By setting these for a database, its owner could refuse, end or delay such a session, or have it run
 * as another role.  The same is true of transaction_timeout, which the server and pg_leaderctl each
 * add separately, as only newer versions of PostgreSQL accept it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_SETTINGS_H
#define PG_LEADER_SESSION_SETTINGS_H

/* Expands SETTING(name, value) for each setting.  "space" is the spelling of a space within a value. */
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
