/*-------------------------------------------------------------------------
 *
 * login_log.c
 *		Keeps a password in a pg_hba.conf rule out of the log entry for a failed login.
 *
 * PostgreSQL ends that entry with the whole line of pg_hba.conf that has matched.  No other entry is
 * changed, because a client could otherwise hide its statements from the log by writing the name of a
 * password option in them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/hba_rules.h"
#include "failover/shared_config/login_log.h"
#include "internals/log_hook.h"
#include "postmaster/postmaster.h"

/*
 * A log filter: during authentication, cuts off a message's detail where the password of a pg_hba.conf
 * rule begins.
 */
static bool
cut_password(ErrorData *message)
{
	if (ClientAuthInProgress && message->detail_log != NULL && hba_rules_has_password(message->detail_log))
		message->detail_log = psprintf("%.*s...\"", hba_rules_find_password(message->detail_log), message->detail_log);
	return true;
}

void
login_log_install(void)
{
	log_hook_add_filter(cut_password);
}
