/*-------------------------------------------------------------------------
 *
 * rewind_session.c
 *		Lets the pg_rewind of another node in although this server has no connection left.
 *
 * Runs in walsenders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/peer/rewind_session.h"
#include "failover/server/conninfo.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"
#include "internals/wal_sender.h"

static void
admit(void)
{
	const char *name = client_port_application_name();

	if (name != NULL && strcmp(name, REJOIN_APPLICATION_NAME) == 0)
		wal_sender_become_session();
}

void
rewind_session_install(void)
{
	session_hook_after_login(admit);
}
