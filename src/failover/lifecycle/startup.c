/*-------------------------------------------------------------------------
 *
 * startup.c
 *		How a server with a replicated database starts: always as a standby.
 *
 * Runs in the postmaster.  A start as a standby is prepared when shared memory is created, which happens at
 * each start, before recovery.  If the same postmaster creates shared memory a second time, its processes
 * have crashed or were ended on purpose, and it re-executes itself (restart.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/wait.h>
#include <unistd.h>

#include "access/xlog.h"
#include "common/file_utils.h"
#include "common/server_files.h"
#include "failover/archive/archive.h"
#include "failover/commit/creation_gate.h"
#include "failover/commit/server_needs.h"
#include "failover/commit/server_settings.h"
#include "failover/commit/write_gate.h"
#include "failover/consumers/consumer_decoding.h"
#include "failover/data/origin.h"
#include "failover/fetch/archive_fetch.h"
#include "failover/files/file_obstacles.h"
#include "failover/files/kept_unlogged.h"
#include "failover/files/leftovers.h"
#include "failover/files/start_sync.h"
#include "failover/fit/collations.h"
#include "failover/guard/essentials.h"
#include "failover/guard/standby_limits.h"
#include "failover/guard/standby_signal.h"
#include "failover/guard/start_check.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/lifecycle/promote.h"
#include "failover/lifecycle/startup.h"
#include "failover/peer/rejoin_logins.h"
#include "failover/peer/rewind_session.h"
#include "failover/rejoin/reinit_request.h"
#include "failover/rejoin/rejoin.h"
#include "failover/server/dismissal.h"
#include "failover/server/restart.h"
#include "failover/server/shutdown.h"
#include "failover/shared_config/config_files.h"
#include "failover/shared_config/config_start.h"
#include "failover/slots/slots.h"
#include "failover/stream/divergence.h"
#include "failover/stream/stream.h"
#include "failover/vacuum/kept_statistics.h"
#include "failover/wal/timelines.h"
#include "guc_values.h"
#include "internals/shmem_hook.h"
#include "internals/two_phase.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#define RETRY_INTERVAL_S	5

/* This environment variable carries Lifecycle.stalled_ns across a restart in place. */
#define STALLED_VARIABLE	"PG_LEADER_STALLED"

static MemberReader member_reader;

/* True if this postmaster has created shared memory before. */
static bool has_started = false;

/*
 * Creates an ordinary standby.signal when the postmaster exits cleanly, if another node has taken over or could.
 * A primary that is stopped after its standbys keeps only its protective standby.signal, which pg_leader ignores
 * (standby_signal.h) and which pg_upgrade and "pg_leaderctl leave" can remove.
 */
static void
stay_standby(int code, Datum argument)
{
	/*
	 * Read without the lock, which a process may still have held when it was
	 * killed.
	 */
	if (MyProcPid == PostmasterPid && code == 0 && shared_state->lifecycle.has_successor)
		standby_signal_set();
}

/* Saves the time of a resignation for a stall when the postmaster gives up its shared memory.  It takes no lock. */
static void
remember_stall(int code, Datum argument)
{
	if (MyProcPid == PostmasterPid && shared_state->lifecycle.stalled_ns != 0)
		(void) setenv(STALLED_VARIABLE, psprintf(UINT64_FORMAT, shared_state->lifecycle.stalled_ns), 1);
}

uint64
startup_stalled_ns(void)
{
	const char *text = getenv(STALLED_VARIABLE);

	return text != NULL ? strtou64(text, NULL, 10) : 0;
}

static void
request_memory(void)
{
	RequestAddinShmemSpace(shutdown_notice_size());
	RequestAddinShmemSpace(standby_limits_size());
	RequestAddinShmemSpace(primary_changes_size());
	RequestAddinShmemSpace(collations_size());
	RequestAddinShmemSpace(dismissal_size());
	slots_request();
}

/*
 * Returns whether the configuration files are valid.  If they are not and "may_fall_back" is set, first tries to
 * make them so by going back to earlier versions of the settings that all nodes share.
 */
static bool
make_valid(bool may_fall_back)
{
	while (!start_check_is_valid() || server_needs_prevent_start())
	{
		if (!may_fall_back || !config_files_fall_back())
			return false;
	}
	return true;
}

/*
 * Waits until the configuration is valid and still makes this server a member, and warns once a minute
 * meanwhile.  Most errors can be found in this way before the restart, which keeps failed starts from filling
 * the log.
 */
static void
await_valid_configuration(void)
{
	/*
	 * Stop listening first, or clients that look for the new primary would
	 * hang in their attempt to connect here.
	 */
	restart_suspend_service();
	for (int seconds = 0; !make_valid(seconds % SECS_PER_MINUTE == 0) || essentials_find_loss() != NULL; seconds++)
	{
		restart_tell_state(SERVER_STARTING);
		if (seconds % SECS_PER_MINUTE == 0)
			ereport(WARNING,
					(errcode(ERRCODE_CONFIG_FILE_ERROR),
					 errmsg("cannot restart the server because its configuration contains errors"),
					 errdetail("The server restarts as soon as they are corrected."),
					 errhint("Check shared_preload_libraries, wal_level and the pg_leader settings.  "
							 "\"postgres -D %s -C port\" shows other errors.", DataDir)));
		pg_usleep(USECS_PER_SEC);
	}
}

/*
 * An exit callback of the postmaster that tries a failed restart in place (a re-execution of the postmaster)
 * again, after a pause, instead of exiting.  No operator attends such a restart, so the server would otherwise
 * stay down.
 *
 * The restart has failed if PgStartTime is not set yet, which happens when the last configuration file,
 * pg_hba.conf, has been accepted.
 */
static void
retry_restart(int code, Datum argument)
{
	if (MyProcPid != PostmasterPid || code == 0 || PgStartTime != 0)
		return;
	restart_suspend_service();
	ereport(WARNING,
			(errcode(ERRCODE_CONFIG_FILE_ERROR),
			 errmsg("could not restart the server, will retry in %d seconds", RETRY_INTERVAL_S),
			 errhint("Correct the error that is reported above.")));
	restart_tell_state(SERVER_STARTING);
	for (int seconds = 0; seconds < RETRY_INTERVAL_S && !restart_is_reload_pending(); seconds++)
		pg_usleep(USECS_PER_SEC);

	/*
	 * Reap the children that have exited.  Each attempt may start a logging
	 * collector, which exits at the next attempt.
	 */
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
	await_valid_configuration();
	restart_server();
}

/*
 * An exit callback of the postmaster, which runs before retry_restart().  If the start has failed and there are
 * earlier versions of the settings that all nodes share to go back to, it restarts the server with those.  For
 * the first start with new settings, a failure after PgStartTime was set counts too, because recovery can still
 * refuse a setting.  So it does for the start with the earlier ones, which shows that the settings are not the cause.
 * config_start.c says which failures are not blamed on the settings.
 */
static void
retry_with_earlier_settings(int code, Datum is_restart)
{
	if (MyProcPid != PostmasterPid || code == 0 ||
		(PgStartTime != 0 && !config_files_is_first_start() && !config_start_has_failed()) ||
		!config_start_prepare_retry(PgStartTime != 0))
		return;
	restart_suspend_service();
	if (!restart_end_children())
		return;
	if (!DatumGetBool(is_restart))
		server_settings_forget_start();
	restart_server();
}

void
startup_begin(void)
{
	if (!guc_failover && !server_settings_is_restart())
		return;
	restart_prepare();
	if (server_settings_is_restart())
		on_proc_exit(retry_restart, (Datum) 0);
	if (getenv(TRIAL_VARIABLE) != NULL)
		return;
	if (guc_enabled() && config_files_follow_move())
		restart_server();
	config_files_begin_start();
	config_start_begin();
	on_proc_exit(retry_with_earlier_settings, BoolGetDatum(server_settings_is_restart()));
}

/*
 * Runs before any library initializes its shared memory.  Carries out a pending rewind or clone, and re-executes
 * the postmaster after that, or if this postmaster has run a server before.  Returns only if the start is to go
 * on.
 */
static void
restart_if_needed(void)
{
	/*
	 * Forget the pointers into the shared memory from before the crash, which
	 * no longer exists.
	 */
	shared_state_forget();

	/*
	 * After a crash, make the server ready for a restart.  Any rewind or
	 * clone is carried out here, while no other process can see the
	 * incomplete data.  It comes before the restart, because a postmaster
	 * that restarts again before it has reached its main loop can lose a
	 * request to stop.
	 */
	if (has_started)
	{
		/*
		 * Create standby.signal first, because from the next steps on a
		 * request to stop ends the postmaster at once.
		 */
		standby_signal_set();
		config_start_before_restart();
		await_valid_configuration();
	}
	reinit_request_take();
	if (rejoin_carry_out(member_reader(), origin_assess_loss))
	{
		reinit_request_answer();
		await_valid_configuration();
		restart_server();
	}
	if (has_started)
		restart_server();
}

/* Prepares the data directory, and the features' shared memory, for a start as a standby. */
static void
prepare_start(void)
{
	has_started = true;
	leftovers_remove(".");
	slots_prepare();
	if (origin_begin())
		restart_server();
	kept_statistics_prepare();
	kept_unlogged_prepare();

	/*
	 * Exit callbacks run in reverse order of registration.  Register this one
	 * before shutdown_notice_prepare(), so that the resignation, for which
	 * the other nodes wait, is sent first.
	 */
	on_shmem_exit(stay_standby, (Datum) 0);
	on_shmem_exit(remember_stall, (Datum) 0);
	config_start_watch_crashes();
	shutdown_notice_prepare();
	standby_limits_prepare();
	primary_changes_prepare();
	collations_prepare();
	dismissal_prepare();
	consumer_decoding_install();
	timelines_clean();
	timelines_complete();
	archive_prepare();
	archive_fetch_prepare();
	standby_signal_set();
	start_sync_prepare();
}

void
startup_install(MemberReader read_members)
{
	member_reader = read_members;
	server_settings_install(&read_members()->membership);
	standby_signal_install();
	stream_install();
	divergence_install();
	archive_install();
	promote_install();
	creation_gate_install();
	write_gate_install();
	file_obstacles_install();
	kept_unlogged_install();
	rejoin_logins_install();
	rewind_session_install();
	slots_install();
	two_phase_install();
	shmem_hook_on_request(request_memory);
	shmem_hook_before_startup(restart_if_needed);
	shmem_hook_on_startup(prepare_start);
}
