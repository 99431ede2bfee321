/*-------------------------------------------------------------------------
 *
 * sql_settings.c
 *		pg_leader_get_settings(): the settings with which a new session of this server begins.
 *
 * A session cannot report those settings, because its client, role and database have irreversibly
 * replaced some of them.  Nor can they be read from the files, which may not have been loaded.  So
 * the postmaster forks a background worker, which connects to no database, and lists its own
 * settings (failover/compare/setting_list.h) in a segment of dynamic shared memory.
 *
 * pg_leader_settings_main() runs in that worker, and the rest in any backend.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/compare/setting_list.h"
#include "internals/compat.h"
#include "internals/setting_info.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/bgworker.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/resowner.h"
#include "utils/wait_event.h"

#define POLL_MS			10

/*
 * Extra capacity for custom settings that a reload has added, but that this backend has not seen
 * yet.
 */
#define SPARE_SETTINGS	256

/*
 * The worker's result, in dynamic shared memory.  The backend reads it only after the worker has
 * exited.
 */
typedef struct SettingsAnswer
{
	int			capacity;
	int			count;			/* 0: the worker has failed */
	ListedSetting settings[FLEXIBLE_ARRAY_MEMBER];
} SettingsAnswer;

static const char *const kind_names[] = {
	[SETTING_OF_HOST] = "host",
	[SETTING_OF_TUNING] = "tuning",
	[SETTING_OF_CLUSTER] = "cluster",
	[SETTING_OF_APPLICATIONS] = "applications"
};

pg_noreturn extern PGDLLEXPORT void pg_leader_settings_main(Datum main_arg);

PG_FUNCTION_INFO_V1(pg_leader_get_settings);

/*
 * Entry point of the background worker, which lists its own settings in the segment of dynamic
 * shared memory whose handle is main_arg.
 */
void
pg_leader_settings_main(Datum main_arg)
{
	dsm_segment *segment;
	SettingsAnswer *answer;
	List	   *settings;

	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if ((segment = dsm_attach(DatumGetUInt32(main_arg))) == NULL)
		proc_exit(0);			/* the backend has given up */
	answer = dsm_segment_address(segment);

	/* PostgreSQL's digest functions need a resource owner. */
	CurrentResourceOwner = ResourceOwnerCreate(NULL, "pg_leader settings check");
	settings = setting_list_read();
	if (list_length(settings) > answer->capacity)
		elog(ERROR, "the server has %d settings, but there is room for %d", list_length(settings), answer->capacity);
	for (int i = 0; i < list_length(settings); i++)
		answer->settings[i] = *(const ListedSetting *) list_nth(settings, i);
	answer->count = list_length(settings);
	proc_exit(0);
}

/* Sleeps between two polls.  Returns false if the deadline has passed. */
static bool
wait_briefly(uint64 deadline_ns)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	return clock_now_ns() < deadline_ns;
}

/*
 * Starts the background worker that lists the server's settings in the given segment, and waits for
 * it to exit.  Raises an error at the deadline.  The worker never blocks, so it need not be
 * terminated if the backend gives up.
 */
static void
run_worker(dsm_segment *segment, uint64 deadline_ns)
{
	BackgroundWorker worker = {
		.bgw_name = "pg_leader settings check",
		.bgw_type = "pg_leader settings check",
		.bgw_flags = BGWORKER_SHMEM_ACCESS,
		.bgw_start_time = BgWorkerStart_PostmasterStart,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "pg_leader",
		.bgw_function_name = "pg_leader_settings_main",
		.bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment)),
		.bgw_notify_pid = MyProcPid
	};
	BackgroundWorkerHandle *handle;
	pid_t		pid;

	/*
	 * Parallel queries, or another such worker, may hold all background
	 * worker slots for a while.
	 */
	while (!RegisterDynamicBackgroundWorker(&worker, &handle))
	{
		if (!wait_briefly(deadline_ns))
			ereport(ERROR,
					(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
					 errmsg("no background worker slot was free to read the server's settings"),
					 errhint("Increase max_worker_processes.")));
	}
	while (GetBackgroundWorkerPid(handle, &pid) != BGWH_STOPPED)
	{
		if (!wait_briefly(deadline_ns))
			ereport(ERROR,
					(errcode(ERRCODE_QUERY_CANCELED),
					 errmsg("could not read the server's settings in time")));
	}
}

static void
put_setting(SqlRow *row, const ListedSetting *setting)
{
	sql_row_add_foreign_text(row, setting->name);
	sql_row_add_text(row, kind_names[setting->kind]);
	sql_row_add_datum(row, BoolGetDatum(setting->is_default));
	sql_row_add_datum(row, BoolGetDatum(setting->is_public));
	sql_row_add_foreign_text(row, setting->shown);
	sql_row_add_text(row, setting->comparand);
	sql_row_put(row);
}

Datum
pg_leader_get_settings(PG_FUNCTION_ARGS)
{
	int32		timeout_ms = PG_GETARG_INT32(0);
	int			capacity;
	dsm_segment *segment;
	SettingsAnswer *answer;
	SqlRow		row;

	if (timeout_ms < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("timeout must be at least 1 ms")));
	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);

	pfree(setting_info_list(&capacity));
	capacity += SPARE_SETTINGS;
	segment = dsm_create(offsetof(SettingsAnswer, settings) + capacity * sizeof(ListedSetting), 0);
	answer = dsm_segment_address(segment);
	answer->capacity = capacity;
	answer->count = 0;
	run_worker(segment, clock_now_ns() + timeout_ms * CLOCK_NS_PER_MS);
	if (answer->count == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("could not read the server's settings"),
				 errhint("See the server log.")));
	for (int i = 0; i < answer->count; i++)
		put_setting(&row, &answer->settings[i]);
	dsm_detach(segment);
	return (Datum) 0;
}
