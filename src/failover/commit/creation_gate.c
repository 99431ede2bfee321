/*-------------------------------------------------------------------------
 *
 * creation_gate.c
 *		Keeps clients out of a new cluster until its commits wait for standbys, as those of the plain server did.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xact.h"
#include "common/server_files.h"
#include "failover/commit/creation_gate.h"
#include "failover/commit/session_wait.h"
#include "failover/server/shutdown.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"
#include "miscadmin.h"

/* Once open, the gate stays so. */
static bool
is_closed(void)
{
	static bool is_open = false;

	is_open = is_open || (access(COPIES_FILE, F_OK) != 0 && errno == ENOENT);
	return !is_open;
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

/* The wait itself looks for a shutdown, because a background worker may have its own handler of SIGTERM. */
static bool
is_decided(void)
{
	return !is_closed() || shutdown_has_begun();
}

/* Background workers need no login.  A subscription's, for one, would confirm a single copy to its publisher. */
static void
hold_worker(XactEvent event, void *argument)
{
	if (MyBackendType != B_BG_WORKER || (event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE) ||
		!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return;
	session_wait_until(is_decided);
	if (is_closed())
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("rolling back a commit because the server stops before it has become a cluster")));
}

void
creation_gate_install(void)
{
	if (!is_closed())
		return;
	session_hook_after_login(admit);
	RegisterXactCallback(hold_worker, NULL);
}
