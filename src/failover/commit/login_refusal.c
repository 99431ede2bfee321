/*-------------------------------------------------------------------------
 *
 * login_refusal.c
 *		Lets a client that a server refuses go on to the next host of its list, unless that server is the primary.
 *
 * Runs in backends and walsenders, from the startup packet to the start of the session.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/login_failure.h"
#include "failover/commit/login_refusal.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "internals/session_hook.h"
#include "shared/shared_state.h"

static FinalRefusals (*final_refusals) (void);

static bool is_authenticated = false;

/* Runs after the authentication, before the client is told of it.  A primary can lose its lease during the login. */
static void
hold_login(void)
{
	is_authenticated = true;
	client_output_hold_login();
}

/* Returns whether a refusal keeps that code. */
static bool
is_final(int code)
{
	switch (final_refusals())
	{
		case FINAL_ALL:
			return true;
		case FINAL_SHARED:
			return ERRCODE_TO_CATEGORY(code) == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION ||
				code == ERRCODE_UNDEFINED_DATABASE;
		case FINAL_RULES:
			return code == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION && !is_authenticated;
		case FINAL_NONE:
			break;
	}
	return false;
}

/* A filter of log messages that gives the error of a failed login the code after which libpq tries the next host. */
static bool
soften_refusal(ErrorData *error)
{
	if (error->elevel != FATAL || !client_port_exists() || client_port_user() == NULL || shared_state == NULL)
		return true;
	if (is_authenticated && !client_output_is_holding_login())
		return true;
	if (error->sqlerrcode != ERRCODE_CANNOT_CONNECT_NOW)
	{
		if (is_final(error->sqlerrcode))
			return true;
		error->detail = psprintf("%s%sThis server accepts no writes, so another may admit the client.  "
								 LOGIN_ORIGINAL_CODE "%s.",
								 error->detail != NULL ? error->detail : "", error->detail != NULL ? "  " : "",
								 unpack_sql_state(error->sqlerrcode));
		error->sqlerrcode = ERRCODE_CANNOT_CONNECT_NOW;
	}
	client_output_drop_login();
	return true;
}

void
login_refusal_install(FinalRefusals (*judge) (void))
{
	final_refusals = judge;
	session_hook_after_login(hold_login);
	log_hook_see_all_warnings();
	log_hook_add_filter(soften_refusal);
}
