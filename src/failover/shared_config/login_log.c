/*-------------------------------------------------------------------------
 *
 * login_log.c
 *		Keeps the password of a rule out of the log entry for a failed login.
 *
 * PostgreSQL ends that entry with the whole line of pg_hba.conf that has matched.  No other entry is touched, or a
 * client could hide its statements from the log by naming such an option in them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/hba_rules.h"
#include "failover/shared_config/login_log.h"
#include "postmaster/postmaster.h"

static emit_log_hook_type previous_emit_log = NULL;

static void
cut_password(ErrorData *message)
{
	if (ClientAuthInProgress && message->detail_log != NULL && hba_rules_has_password(message->detail_log))
		message->detail_log = psprintf("%.*s...\"", hba_rules_find_password(message->detail_log), message->detail_log);
	if (previous_emit_log != NULL)
		previous_emit_log(message);
}

void
login_log_install(void)
{
	previous_emit_log = emit_log_hook;
	emit_log_hook = cut_password;
}
