/*-------------------------------------------------------------------------
 *
 * startup.c
 *		How a server with a replicated database starts: always as a standby.
 *
 * Runs in the postmaster.  What PostgreSQL needs for it is prepared when shared
 * memory is made, which happens at each start, before recovery.  If the same
 * postmaster makes it a second time, its processes have crashed or were ended on
 * purpose, and it begins anew (restart.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "common/file_utils.h"
#include "failover/backend/rewind_guard.h"
#include "failover/backend/write_gate.h"
#include "failover/origin.h"
#include "failover/postmaster/rejoin.h"
#include "failover/postmaster/restart.h"
#include "failover/postmaster/server_settings.h"
#include "failover/postmaster/shutdown_notice.h"
#include "failover/postmaster/startup.h"
#include "failover/program.h"
#include "failover/timelines.h"
#include "failover/walreceiver/archive_fetch.h"
#include "failover/walreceiver/stream.h"
#include "failover/worker/archive.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

static shmem_request_hook_type previous_shmem_request_hook = NULL;
static shmem_startup_hook_type previous_shmem_startup_hook = NULL;

/* As pg_basebackup -R does. */
static void
become_standby(void)
{
	int			fd = OpenTransientFile(STANDBY_SIGNAL_FILE, O_WRONLY | O_CREAT | PG_BINARY);

	if (fd < 0 || pg_fsync(fd) != 0 || CloseTransientFile(fd) != 0)
		ereport(FATAL,
				(errcode_for_file_access(),
				 errmsg("could not create file \"%s\": %m", STANDBY_SIGNAL_FILE)));
	fsync_fname(".", true);
}

/*
 * At the postmaster's exit.  A primary that has handed over must not come back as a
 * second one if it is started without pg_leader.  One that is stopped after its
 * standbys remains a primary, as pg_upgrade requires.
 */
static void
stay_standby(int code, Datum argument)
{
	/* Without the lock, which a process may have held when it was ended. */
	if (MyProcPid == PostmasterPid && code == 0 && shared_state->lifecycle.has_successor)
		become_standby();
}

static void
request_memory(void)
{
	if (previous_shmem_request_hook != NULL)
		previous_shmem_request_hook();
	RequestAddinShmemSpace(shutdown_notice_size());
}

/* The new program would exit, and nobody would start it again. */
static void
await_valid_configuration(void)
{
	for (int seconds = 0; !program_accepts_configuration(); seconds++)
	{
		restart_suspend_service();
		if (seconds % SECS_PER_MINUTE == 0)
			ereport(WARNING,
					(errcode(ERRCODE_CONFIG_FILE_ERROR),
					 errmsg("cannot restart the server because its configuration contains errors"),
					 errdetail("The server restarts as soon as they are corrected."),
					 errhint("\"postgres -D %s -C port\" shows them.", DataDir)));
		pg_usleep(USECS_PER_SEC);
	}
}

static void
prepare_start(void)
{
	static bool has_started = false;

	/* That of the former life is gone. */
	shared_state = NULL;

	/*
	 * Nobody else is to look at data that is not whole.  The rejoin comes
	 * before the restart, as a postmaster that restarts again before it has
	 * reached its main loop can lose a request to stop.
	 */
	if (has_started)
		await_valid_configuration();
	if (rejoin_carry_out())
	{
		await_valid_configuration();
		restart_server();
	}
	if (has_started)
		restart_server();
	if (previous_shmem_startup_hook != NULL)
		previous_shmem_startup_hook();
	has_started = true;
	if (origin_begin())
		restart_server();

	/* Callbacks run in reverse order, and the other nodes wait for the last. */
	on_shmem_exit(stay_standby, (Datum) 0);
	shutdown_notice_prepare();
	timelines_clean();
	timelines_complete();
	archive_fetch_prepare();
	become_standby();
}

void
startup_install(void)
{
	server_settings_install();
	stream_install();
	archive_install();
	write_gate_install();
	rewind_guard_install();
	restart_prepare();
	previous_shmem_request_hook = shmem_request_hook;
	shmem_request_hook = request_memory;
	previous_shmem_startup_hook = shmem_startup_hook;
	shmem_startup_hook = prepare_start;
}
