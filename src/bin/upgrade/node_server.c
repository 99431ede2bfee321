/*-------------------------------------------------------------------------
 *
 * node_server.c
 *		Starts and stops the server of the node that is upgraded, and seals and examines its stopped data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/container.h"
#include "bin/server/postmaster.h"
#include "bin/upgrade/upgrade.h"

/* How long "pg_leaderctl run" may take to start its server, and how long that server may take to stop. */
#define START_LIMIT_US	INT64CONST(60000000)
#define STOP_LIMIT_US	INT64CONST(3600000000)

#define SEGMENT_NAME_LENGTH		24
#define TIMELINE_LENGTH			8

bool
ctl_upgrade_is_sealed(const CtlLocal *server)
{
	return ctl_file_exists(ctl_local_data_file(server, UPGRADE_DIRECTORY "/" WORK_SEALED));
}

void
ctl_upgrade_unseal(const Upgrade *upgrade)
{
	if (ctl_upgrade_is_sealed(upgrade->local))
		ctl_file_rename(ctl_upgrade_path(upgrade, WORK_SEALED), ctl_local_data_file(upgrade->local, "global"));
}

/*
 * A server writes postmaster.pid before it reads the control file.  So one that starts at this moment either
 * fails, or is seen after the rename.
 */
static void
seal_database(const Upgrade *upgrade)
{
	const char *global = ctl_local_data_file(upgrade->local, "global");

	if (!ctl_file_exists(global))
		return;
	ctl_file_rename(global, ctl_upgrade_path(upgrade, WORK_SEALED));
	if (ctl_postmaster_is_running(upgrade->local))
	{
		ctl_upgrade_unseal(upgrade);
		ctl_fail("the server was started again as soon as it had stopped", NULL, ctl_hint(HINT_DISABLE_STARTER));
	}
}

void
ctl_upgrade_start_server(Upgrade *upgrade)
{
	CtlWait		wait = ctl_wait_begin_fixed(START_LIMIT_US);

	/* Between these phases, the files or the names are of both versions. */
	Assert(upgrade->record.phase == UPGRADE_PREPARING || upgrade->record.phase >= UPGRADE_SWITCHED);
	ctl_upgrade_unseal(upgrade);
	if (!upgrade->is_supervised)
	{
		ctl_postmaster_start(upgrade->local);
		return;
	}
	if (upgrade->hold >= 0)
	{
		ctl_say("starting the server");
		close(upgrade->hold);
	}
	upgrade->hold = -1;
	while (!ctl_postmaster_is_running(upgrade->local) || ctl_postmaster_is_starting(upgrade->local))
	{
		if (!ctl_wait_for(&wait, NULL))
			break;
	}
	if (!ctl_postmaster_is_running(upgrade->local))
		ctl_fail("could not start the server", NULL, ctl_hint(HINT_READ_CONTAINER_LOG));
}

/* Stops the server of "pg_leaderctl run", which then waits instead of ending the container. */
static void
stop_supervised(Upgrade *upgrade)
{
	const CtlLocal *local = upgrade->local;
	CtlWait		wait = ctl_wait_begin_fixed(STOP_LIMIT_US);
	pid_t		signaled = 0;

	if (upgrade->hold < 0)
		upgrade->hold = ctl_container_hold(local->node_directory);
	while (ctl_container_has_server(local->node_directory, NULL))
	{
		pid_t		postmaster = ctl_postmaster_pid(local);

		if (postmaster != 0 && postmaster != signaled)
		{
			ctl_say("stopping the server");
			(void) kill(postmaster, SIGINT);
			signaled = postmaster;
		}
		if (!ctl_wait_for(&wait, NULL))
			ctl_fail("could not stop the server", NULL, ctl_hint(HINT_READ_CONTAINER_LOG));
	}
}

void
ctl_upgrade_stop_server(Upgrade *upgrade)
{
	/* Without the record, no later run would unseal the database. */
	Assert(upgrade->record.phase != UPGRADE_NONE);
	if (upgrade->self)
	{
		PQfinish(upgrade->self->connection);
		upgrade->self->connection = NULL;
	}
	if (upgrade->is_supervised)
		stop_supervised(upgrade);
	else
		ctl_postmaster_stop(upgrade->local);
	seal_database(upgrade);
}

CtlControl
ctl_upgrade_control(const CtlLocal *server)
{
	CtlLocal	holder = *server;

	if (ctl_upgrade_is_sealed(server))
		holder.data_directory = ctl_local_data_file(server, UPGRADE_DIRECTORY);
	return ctl_control_read(&holder);
}

/*
 * History files do not count, since a standby fetches them before it follows their timeline, also from an
 * archive.
 */
bool
ctl_upgrade_has_later_timeline(const Upgrade *upgrade)
{
	const CtlLocal *local = upgrade->local;
	const char *joined = ctl_file_read(ctl_local_data_file(local, TIMELINE_FILE), NULL);
	int64		latest = joined ? strtoi64(joined, NULL, 10) : 0;
	const CtlControl control = ctl_upgrade_control(local);

	latest = Max(latest, Max(control.checkpoint_timeline, control.min_recovery_timeline));
	for (char **name = ctl_directory_list(ctl_local_data_file(local, "pg_wal")); *name; name++)
	{
		int64		of_segment = strspn(*name, "0123456789ABCDEF") != SEGMENT_NAME_LENGTH ? 0 :
		strtoi64(pnstrdup(*name, TIMELINE_LENGTH), NULL, 16);

		latest = Max(latest, of_segment);
	}
	return latest > upgrade->record.timeline;
}
