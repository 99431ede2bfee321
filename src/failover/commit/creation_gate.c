/*-------------------------------------------------------------------------
 *
 * creation_gate.c
 *		Keeps clients out of a new cluster until its commits wait for standbys, as those of the plain server did.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "common/server_files.h"
#include "failover/commit/creation_gate.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"

static bool
is_closed(void)
{
	return access(COPIES_FILE, F_OK) == 0 || errno != ENOENT;
}

/*
 * Admits only the command that creates the cluster.  Those of the other hosts use the nodes' role, and have to wait
 * until it has added them.  The error is that of a starting server, after which clients try again, or try another host.
 */
static void
admit(void)
{
	const char *application = client_port_application_name();

	if (application != NULL && strcmp(application, "pg_leaderctl") == 0 && strcmp(client_port_user(), NODE_ROLE) != 0)
		return;
	if (is_closed())
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("the database system is starting up"),
				 errdetail("The server is becoming a cluster, and its commits do not wait for standbys yet."),
				 errhint("If \"pg_leaderctl setup\" was interrupted on this host, run it again.")));
}

void
creation_gate_install(void)
{
	if (is_closed())
		session_hook_after_login(admit);
}
