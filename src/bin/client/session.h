/*-------------------------------------------------------------------------
 *
 * session.h
 *		The settings with which each session of this program begins.
 *
 * These settings override those of the server, the database and the role.
 * They are sent as startup options, because some values that they override
 * would end the session before its first statement.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SESSION_H
#define CTL_SESSION_H

#include "common/session_settings.h"

#define CTL_SESSION_OPTION(name, value) "-c " name "=" value " "

/*
 * The startup options: the SESSION_SETTINGS that the extension's own sessions
 * use, and some more.  The additions are needed because this program's
 * sessions also continue after an error, write, and quote and parse values.
 */
#define CTL_SESSION_OPTIONS \
SESSION_SETTINGS(CTL_SESSION_OPTION, "\\ ") \
"-c exit_on_error=off -c default_transaction_read_only=off " \
"-c standard_conforming_strings=on -c array_nulls=on -c transform_null_equals=off -c quote_all_identifiers=off " \
"-c DateStyle=ISO,MDY -c IntervalStyle=postgres -c extra_float_digits=1 -c bytea_output=hex"

/*
 * The first version with transaction_timeout.  An older server would reject
 * that startup option, so it is only sent with a second connection, once the
 * server is known to need it.
 */
#define CTL_TRANSACTION_TIMEOUT_VERSION	170000
#define CTL_NO_TRANSACTION_TIMEOUT		" -c transaction_timeout=0"

/*
 * An SQL expression that clears restrict_nonsystem_relation_kind, which could
 * forbid the extension's views.  It is not a startup option or a SET, because
 * early minor versions lack the setting.
 */
#define CTL_ALLOW_VIEWS(is_local) \
"(SELECT set_config(n, '', " is_local ") FROM lower('restrict_nonsystem_relation_kind') AS n" \
" WHERE current_setting(n, true) <> '')"

#endif							/* CTL_SESSION_H */
