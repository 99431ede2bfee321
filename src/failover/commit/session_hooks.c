/*-------------------------------------------------------------------------
 *
 * session_hooks.c
 *		The hooks by which write_gate.c and witness.c watch what a client does.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "failover/commit/session_hooks.h"

static void
ignore_authentication(Port *port, int status)
{
}

static void
ignore_message(ErrorData *error)
{
}

SessionHooks
session_hooks_install(SessionHooks hooks)
{
	SessionHooks next = {
		ExecutorStart_hook != NULL ? ExecutorStart_hook : standard_ExecutorStart,
		ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility,
		ClientAuthentication_hook != NULL ? ClientAuthentication_hook : ignore_authentication,
		emit_log_hook != NULL ? emit_log_hook : ignore_message
	};

	ExecutorStart_hook = hooks.start_executor;
	ProcessUtility_hook = hooks.process_utility;
	ClientAuthentication_hook = hooks.authenticate;
	if (hooks.emit_log != NULL)
		emit_log_hook = hooks.emit_log;
	return next;
}
