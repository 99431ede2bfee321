/*-------------------------------------------------------------------------
 *
 * session_hooks.h
 *		The hooks by which write_gate.c and witness.c watch what a client does.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_HOOKS_H
#define PG_LEADER_SESSION_HOOKS_H

#include "executor/executor.h"
#include "libpq/auth.h"
#include "tcop/utility.h"

typedef struct SessionHooks
{
	ExecutorStart_hook_type start_executor;
	ProcessUtility_hook_type process_utility;
	ClientAuthentication_hook_type authenticate;
	emit_log_hook_type emit_log;	/* may be NULL */
} SessionHooks;

/* Installs all four, and returns what each has to call in turn, which is never NULL. */
extern SessionHooks session_hooks_install(SessionHooks hooks);

#endif							/* PG_LEADER_SESSION_HOOKS_H */
