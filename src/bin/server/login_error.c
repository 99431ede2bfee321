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
#include "bin/server/join_file.h"
#include "bin/server/login_error.h"

#define TLS_HINT	"Options --sslrootcert, --sslcert and --sslkey name the files of this host."

void
ctl_login_error_report(const char *server, LoginFailure failure, const char *error)
{
	if (failure == LOGIN_FAILURE_TLS || failure == LOGIN_FAILURE_CERTIFICATE)
		ctl_fail(psprintf("could not establish TLS with server %s", server), error, TLS_HINT);
	if (failure == LOGIN_FAILURE_IDENTITY)
		ctl_fail(psprintf("server %s could not authenticate this host", server), error, "Its log says why.  " TLS_HINT);
	if (failure == LOGIN_FAILURE_NO_RULE)
		ctl_fail(psprintf("pg_hba.conf of server %s does not admit this host", server), error,
				 "Add a line \"host replication,postgres " NODE_ROLE
				 " ADDRESS scram-sha-256\" on every node, and reload.");
	if (failure == LOGIN_FAILURE_PASSWORD)
		ctl_fail(psprintf("server %s does not accept the password in the join file", server), error,
				 "Run \"pg_leaderctl init\" on a node to renew its join file, and copy that.  "
				 "Give --secret-file that copy, or the secret with which the cluster was created.  "
				 "If the role was changed by mistake, run \"pg_leaderctl repair-login\" on the leader's host.");
	if (failure == LOGIN_FAILURE_ROLE)
		ctl_fail(psprintf("server %s does not let role \"" NODE_ROLE "\" log in", server), error,
				 "Run \"pg_leaderctl repair-login\" on the leader's host.");
	if (failure == LOGIN_FAILURE_FULL)
		ctl_fail(psprintf("server %s has no free connection", server), error, CTL_FULL_HINT);
	if (failure == LOGIN_FAILURE_TIMEOUT)
		ctl_fail(psprintf("server %s does not answer", server), error, CTL_SILENCE_HINT);
	ctl_fail(psprintf("could not connect to server %s", server), error,
			 failure > LOGIN_FAILURE_TIMEOUT || failure == LOGIN_FAILURE_NONE ? "Option -h names another node." :
			 "Check that the server runs, and that its TCP port is open.  Option -h names another node.");
}
