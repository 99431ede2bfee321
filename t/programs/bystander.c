/*-------------------------------------------------------------------------
 *
 * bystander.c
 *		A server module for tests, which knows nothing of pg_leader.  It logs the
 *		names that clients give, and has a background worker that commits one row.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* The first fields of struct Port do not need these libraries' headers. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/xact.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "libpq/auth.h"
#include "postmaster/bgworker.h"
#include "utils/snapmgr.h"

PG_MODULE_MAGIC;

PG_FUNCTION_INFO_V1(start_worker);
PGDLLEXPORT void _PG_init(void);
PGDLLEXPORT void write_row(Datum argument);

static ClientAuthentication_hook_type previous_hook;

static void
log_name(Port *port, int status)
{
	if (port->application_name != NULL)
		elog(LOG, "bystander sees \"%s\"", port->application_name);
	if (previous_hook != NULL)
		previous_hook(port, status);
}

void
_PG_init(void)
{
	previous_hook = ClientAuthentication_hook;
	ClientAuthentication_hook = log_name;
}

/* Like many workers, it would notice SIGTERM only between its transactions. */
static void
ignore_signal(SIGNAL_ARGS)
{
}

void
write_row(Datum argument)
{
	pqsignal(SIGTERM, ignore_signal);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection("postgres", NULL, 0);
	StartTransactionCommand();
	SPI_connect();
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_execute("INSERT INTO written VALUES (1)", false, 0);
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

Datum
start_worker(PG_FUNCTION_ARGS)
{
	BackgroundWorker worker = {
		.bgw_name = "bystander",
		.bgw_type = "bystander",
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_RecoveryFinished,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_function_name = "write_row"
	};

	strlcpy(worker.bgw_library_name, PG_GETARG_CSTRING(0), sizeof(worker.bgw_library_name));
	PG_RETURN_BOOL(RegisterDynamicBackgroundWorker(&worker, NULL));
}
