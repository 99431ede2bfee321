/*-------------------------------------------------------------------------
 *
 * lost_extension.c
 *		Creates the extension again on a node from whose database it was dropped.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/lost_extension.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

/* One transaction has the privileges too, so that no interruption leaves the extension without them. */
static void
create_extension(PGconn *connection)
{
	ctl_say("creating extension pg_leader, which database \"postgres\" has lost");
	ctl_sql(connection, CTL_SQL(hide_notices), NULL);
	ctl_sql(connection, CTL_SQL(begin_transaction), NULL);
	ctl_sql(connection, CTL_SQL(create_schema), NULL);
	ctl_sql(connection, CTL_SQL(create_extension), NULL);
	for (const char **statement = ctl_access_role_statements(connection, NULL); *statement; statement++)
		ctl_sql(connection, *statement, NULL);
	ctl_sql(connection, CTL_SQL(commit_transaction), NULL);
	ctl_say("the names of the nodes were lost with it; each gets one when the command is run on its host");
}

/* A server that cannot be asked is left to the rest of the command, which waits for it or says why it fails. */
bool
ctl_lost_extension_restore(const CtlSetup *setup)
{
	char	   *error;
	PGconn	   *connection = ctl_postmaster_is_running(setup->local) ?
	ctl_superuser_try_connect(setup->local, "postgres", &error) : NULL;
	bool		is_lost = connection && PQntuples(ctl_sql_try(connection, CTL_SQL(primary_lacks_extension), NULL)) > 0;

	if (is_lost)
		ctl_result_mark_changed();
	if (is_lost && setup->ctl->dry_run)
		ctl_say("nothing was changed; without --dry-run, the command would first create the extension again");
	else if (is_lost)
		create_extension(connection);
	PQfinish(connection);
	return !(is_lost && setup->ctl->dry_run);
}
