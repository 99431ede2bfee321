/*-------------------------------------------------------------------------
 *
 * login_error.c
 *		Explains to the user why a login as the nodes' role has failed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/join_file.h"
#include "bin/server/login_error.h"

void
ctl_login_error_report(const char *server, LoginFailure failure, const char *error)
{
	if (failure == LOGIN_FAILURE_TLS && (strstr(error, "channel binding") || strstr(error, "SSL was required")))
		ctl_fail(psprintf("server %s has not proved that it is a member", server), error,
				 ctl_hint(HINT_UPGRADE_OR_DECLINE));
	if (failure == LOGIN_FAILURE_TLS || failure == LOGIN_FAILURE_CERTIFICATE)
		ctl_fail(psprintf("could not establish TLS with server %s", server), error, ctl_hint(HINT_NAME_TLS_FILES));
	if (failure == LOGIN_FAILURE_IDENTITY)
		ctl_fail(psprintf("server %s could not authenticate this host", server), error, ctl_hint(HINT_READ_LOG_ON_TLS));
	if (failure == LOGIN_FAILURE_NO_RULE)
		ctl_fail(psprintf("pg_hba.conf of server %s does not admit this host", server), error,
				 ctl_hint(HINT_ADMIT_NODES));
	if (failure == LOGIN_FAILURE_PASSWORD)
		ctl_fail(psprintf("server %s does not accept the password in the join file", server), error,
				 ctl_hint(HINT_RENEW_PASSWORD));
	if (failure == LOGIN_FAILURE_ROLE)
		ctl_fail(psprintf("server %s does not let role \"" NODE_ROLE "\" log in", server), error,
				 ctl_hint(HINT_REPAIR_LOGIN));
	if (failure == LOGIN_FAILURE_FULL)
		ctl_fail(psprintf("server %s has no free connection", server), error, ctl_hint(HINT_FREE_CONNECTION));
	if (failure == LOGIN_FAILURE_TIMEOUT)
		ctl_fail(psprintf("server %s does not answer", server), error, ctl_hint(HINT_CHECK_MTU));
	ctl_fail(psprintf("could not connect to server %s", server), error,
			 ctl_hint(failure > LOGIN_FAILURE_TIMEOUT || failure == LOGIN_FAILURE_NONE ? HINT_NAME_OTHER_NODE :
					  HINT_REACH_OR_NAME_OTHER_NODE));
}
