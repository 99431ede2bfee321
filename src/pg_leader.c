/*-------------------------------------------------------------------------
 *
 * pg_leader.c
 *		Where the server finds the extension: what happens when the library
 *		is loaded.
 *
 * By shared_preload_libraries it is loaded into the postmaster, which then
 * defines the settings, asks for shared memory and registers the launcher;
 * all that must happen before the first process is forked.  A session that
 * loads the library (LOAD, or a call of one of its functions) gets the
 * functions alone, which say that the library must be preloaded.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/server_files.h"
#include "failover/commit/write_gate.h"
#include "failover/data/origin.h"
#include "failover/files/tablespace_place.h"
#include "failover/guard/standby_signal.h"
#include "failover/guard/start_check.h"
#include "failover/guard/start_guard.h"
#include "failover/health/connection_probe.h"
#include "failover/health/session_probe.h"
#include "failover/lifecycle/startup.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/config_start.h"
#include "failover/shared_config/login_log.h"
#include "fmgr.h"
#include "guc_definitions.h"
#include "guc_values.h"
#include "http/node_status.h"
#include "http/rejoin_responder.h"
#include "internals/compat.h"
#include "internals/server_layout.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "process/worker.h"
#include "replication/logicallauncher.h"
#include "report/node_names.h"
#include "shared/shared_state.h"
#include "sql/sql_config_store.h"
#include "state/state_preload.h"
#include "utils/builtins.h"

/* The version of the sources, as in pg_leader.control. */
#define PG_LEADER_VERSION		"0.5"

PG_MODULE_MAGIC_EXT(
					.name = "pg_leader",
					.version = PG_LEADER_VERSION
);

PG_FUNCTION_INFO_V1(pg_leader_version);

extern PGDLLEXPORT void _PG_init(void);

/*
 * Say so early if there can never be a free slot for each worker.  Not fatal:
 * without an election the server still serves, and the launcher goes on
 * trying.  But pg_leaderctl must not set up a node that lacks more than the hook runner.
 */
static void
warn_of_missing_slots(void)
{
	int			taken = (max_logical_replication_workers > 0) ? 1 : 0;
	int			needed = worker_count() + taken;

	/*
	 * The trial of a shared configuration counts the workers of other
	 * libraries too.
	 */
	if (max_worker_processes < needed && getenv(SHARED_TRIAL_VARIABLE) == NULL)
		ereport(getenv(TRIAL_VARIABLE) != NULL && max_worker_processes < needed - 1 ? FATAL : WARNING,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_worker_processes is too low for pg_leader"),
				 errdetail("It is %d; pg_leader needs %d background workers, and logical replication's launcher takes %d.",
						   max_worker_processes, worker_count(), taken),
				 errhint("Set max_worker_processes to at least %d, and more if other extensions or parallel queries use background workers.",
						 needed)));
}

void
_PG_init(void)
{
	/* Settings that only a server's start can change come too late here. */
	if (!process_shared_preload_libraries_in_progress)
		return;

	guc_definitions_install();

	/*
	 * A single-user server, which cannot start workers, and one that
	 * pg_upgrade has started take no part in elections.  Neither may be kept
	 * from starting by a setting that is about to be mended.
	 */
	if (!IsPostmasterEnvironment)
		origin_enter_single_user_mode();
	if (IsBinaryUpgrade || !IsPostmasterEnvironment)
	{
		standby_signal_lift();

		/* Before a rewind, such a server replays WAL. */
		if (guc_failover)
			tablespace_place_install();
		return;
	}

	node_status_set_version(PG_LEADER_VERSION);
	rejoin_responder_install();
	startup_begin();
	if (guc_failover || guc_witness)
		node_names_install();
	guc_definitions_check_at_start();
	start_check_trial();
	config_check_trial();
	if (!guc_enabled())
		return;

	warn_of_missing_slots();
	shared_state_install_hooks();
	state_preload_install_hook();
	guc_definitions_check_later();
	if (guc_failover)
	{
		sql_config_store_install();
		startup_install(state_preload_read);
		tablespace_place_install();
		connection_probe_install();
		login_log_install();
		session_probe_install();
	}
	if (guc_witness)
	{
		standby_signal_lift();
		witness_install();
	}
	if (guc_failover || guc_witness)
		start_guard_install();

	/* Added last, so that it runs before all other callbacks. */
	shmem_hook_before_startup(server_layout_check);
	if (!worker_register_static())
		config_start_without_workers();
}

/*
 * Sessions inherit the postmaster's copy of the library, so this tells what
 * the server runs, even if another version has been installed since.  A copy
 * that a session has loaded for itself is nothing that the server runs.
 */
Datum
pg_leader_version(PG_FUNCTION_ARGS)
{
	if (guc_cluster == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(PG_LEADER_VERSION));
}
