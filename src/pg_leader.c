/*-------------------------------------------------------------------------
 *
 * pg_leader.c
 *		The extension's entry point, which runs when the library is loaded.
 *
 * shared_preload_libraries loads the library into the postmaster, which then defines the settings,
 * requests shared memory and registers the launcher.  All that must happen before the first
 * process is forked.  A session that loads the library itself, by LOAD or by calling one of its
 * functions, gets only the functions, which report that the library must be preloaded.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/start_lock.h"
#include "failover/commit/node_role.h"
#include "failover/commit/server_needs.h"
#include "failover/commit/witness.h"
#include "failover/data/origin.h"
#include "failover/files/tablespace_place.h"
#include "failover/guard/standby_signal.h"
#include "failover/guard/start_check.h"
#include "failover/guard/preload_keeper.h"
#include "failover/health/connection_probe.h"
#include "failover/health/session_probe.h"
#include "failover/lifecycle/startup.h"
#include "failover/peer/own_certificate.h"
#include "failover/replay/stalled_clients.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/login_log.h"
#include "fmgr.h"
#include "guc_definitions.h"
#include "guc_rules.h"
#include "guc_values.h"
#include "http/node_status.h"
#include "http/rejoin_responder.h"
#include "internals/compat.h"
#include "internals/server_layout.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "process/publication.h"
#include "process/worker.h"
#include "report/library.h"
#include "report/node_names.h"
#include "shared/shared_state.h"
#include "sql/sql_blanket_grants.h"
#include "sql/sql_config_store.h"
#include "sql/sql_default_privileges.h"
#include "state/state_preload.h"
#include "utils/builtins.h"

/* The version of the sources, as in pg_leader.control. */
#define PG_LEADER_VERSION		"0.9"

PG_MODULE_MAGIC_EXT(
					.name = "pg_leader",
					.version = PG_LEADER_VERSION
);

PG_FUNCTION_INFO_V1(pg_leader_version);

extern PGDLLEXPORT void _PG_init(void);

/*
 * On a server that only takes part in elections, warns if max_worker_processes can never provide a slot for each
 * background worker of pg_leader.  Such a server still serves without them, and its settings are left alone.
 */
static void
warn_of_missing_slots(void)
{
	int			needed = worker_count_least_slots();

	if (max_worker_processes < needed)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_worker_processes is too low for pg_leader"),
				 errdetail("It is %d; pg_leader needs %d background workers, and logical replication's "
						   "launcher takes %d.",
						   max_worker_processes, worker_count(), needed - worker_count()),
				 errhint("Set max_worker_processes to at least %d, and more if other extensions or parallel "
						 "queries use background workers.",
						 needed)));
}

/*
 * Initializes the library in the postmaster: defines and checks the settings, installs the hooks,
 * and registers the workers.
 */
void
_PG_init(void)
{
	/* The extension can be created in any kind of server. */
	sql_default_privileges_install();
	sql_blanket_grants_install();

	/*
	 * Unless the library is being preloaded, it is too late to define
	 * settings that can only be set at the server's start.
	 */
	if (!process_shared_preload_libraries_in_progress)
		return;

	guc_definitions_install();

	/*
	 * A single-user server, which cannot start workers, and a server that
	 * pg_upgrade has started take no part in elections.  Skip the checks of
	 * the settings for them, so that a setting that is about to be corrected
	 * does not keep them from starting.
	 */
	if (!IsPostmasterEnvironment)
		origin_enter_single_user_mode();
	if (IsBinaryUpgrade || !IsPostmasterEnvironment)
	{
		standby_signal_lift();

		/*
		 * A single-user server replays WAL before pg_rewind runs.  When it
		 * replays CREATE TABLESPACE, it has to choose the same directory as a
		 * normal server would.
		 */
		if (guc_failover)
			tablespace_place_install();
		return;
	}

	/*
	 * This has to precede startup_begin().  After that, a start that fails is
	 * blamed on the shared settings, and repeated with earlier ones.
	 */
	if (guc_enabled() && start_lock_is_taken(DataDir))
		ereport(FATAL,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("pg_leaderctl is working on data directory \"%s\"", DataDir),
				 errhint("Wait for that command, which starts the server itself.")));

	node_status_set_version(PG_LEADER_VERSION);
	library_remember();
	rejoin_responder_install();
	startup_begin();
	if (guc_failover || guc_witness)
		node_names_install();
	guc_definitions_check_values();
	guc_rules_check_at_start();
	start_check_trial();
	config_check_trial();
	if (!guc_enabled())
		return;

	if (guc_failover || guc_witness)
		server_needs_install(&state_preload_read()->membership, state_preload_is_member());
	else
		warn_of_missing_slots();
	shared_state_install_hooks();
	state_preload_install_hook();
	guc_rules_check_later();
	if (guc_failover || guc_witness)
	{
		node_role_install();
		own_certificate_install();
		publication_install();
	}
	if (guc_failover)
	{
		sql_config_store_install();
		startup_install(state_preload_read);
		tablespace_place_install();
		connection_probe_install();
		login_log_install();
		session_probe_install();
		stalled_clients_install();
	}
	if (guc_witness)
	{
		standby_signal_lift();
		witness_install();
	}
	if (guc_failover || guc_witness)
		preload_keeper_install();

	/*
	 * This callback is added last, so that it runs before all others when
	 * shared memory is set up.
	 */
	shmem_hook_before_startup(server_layout_check);
	worker_register_static();
}

/*
 * SQL function that returns the version of the library that the server runs.  Sessions inherit the
 * postmaster's copy, so the result is right even if another version has been installed since.
 * Returns NULL if the library was not preloaded, because the server does not run a copy that a
 * session has loaded for itself.
 */
Datum
pg_leader_version(PG_FUNCTION_ARGS)
{
	if (guc_cluster == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(PG_LEADER_VERSION));
}
