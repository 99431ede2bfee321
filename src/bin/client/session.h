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

#include "common/session_settings.h"

#define CTL_SESSION_OPTION(name, value) "-c " name "=" value " "

/* Unlike the server's sessions, these go on after an error, write, and quote and parse values. */
#define CTL_SESSION_OPTIONS \
SESSION_SETTINGS(CTL_SESSION_OPTION, "\\ ") \
"-c exit_on_error=off -c default_transaction_read_only=off " \
"-c standard_conforming_strings=on -c array_nulls=on -c transform_null_equals=off -c quote_all_identifiers=off " \
"-c DateStyle=ISO,MDY -c IntervalStyle=postgres -c extra_float_digits=1 -c bytea_output=hex"

/* A server before this version would refuse the setting, so it takes a second connection. */
#define CTL_TRANSACTION_TIMEOUT_VERSION	170000
#define CTL_NO_TRANSACTION_TIMEOUT		" -c transaction_timeout=0"

/* An expression, as early minor versions lack the setting. */
#define CTL_ALLOW_VIEWS(is_local) \
"(SELECT set_config(n, '', " is_local ") FROM lower('restrict_nonsystem_relation_kind') AS n" \
" WHERE current_setting(n, true) <> '')"

#endif							/* CTL_SESSION_H */
