/*-------------------------------------------------------------------------
 *
 * session.h
 *		The settings with which each session of this program begins.
 *
 * They override those of the server, the database and the role.  They are sent with the login,
 * as some of those would end the session before its first statement.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SESSION_H
#define CTL_SESSION_H

#define CTL_SESSION_OPTIONS \
"-c role=none -c local_preload_libraries= -c exit_on_error=off " \
"-c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 -c idle_in_transaction_session_timeout=0 " \
"-c tcp_user_timeout=0 -c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed " \
"-c standard_conforming_strings=on -c array_nulls=on -c transform_null_equals=off -c quote_all_identifiers=off " \
"-c DateStyle=ISO,MDY -c IntervalStyle=postgres -c extra_float_digits=1 -c bytea_output=hex " \
"-c jit=off -c max_parallel_workers_per_gather=0 -c client_min_messages=warning"

/* A server before this version would refuse the setting, so it takes a second connection. */
#define CTL_TRANSACTION_TIMEOUT_VERSION	170000
#define CTL_NO_TRANSACTION_TIMEOUT		" -c transaction_timeout=0"

/* An expression, as early minor versions lack the setting. */
#define CTL_ALLOW_VIEWS(is_local) \
"(SELECT set_config(n, '', " is_local ") FROM lower('restrict_nonsystem_relation_kind') AS n WHERE current_setting(n, true) <> '')"

#endif							/* CTL_SESSION_H */
