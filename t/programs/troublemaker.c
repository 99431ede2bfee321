/*-------------------------------------------------------------------------
 *
 * troublemaker.c
 *		A server module for tests, which makes a start go wrong after the postmaster has accepted it.
 *
 * It registers trouble.workers background workers.  While max_worker_processes equals trouble.crash_at,
 * these crash.  While it equals trouble.refuse_at, the server refuses all logins.  While it equals
 * trouble.starve_at, no dynamic worker starts, and while it is at most trouble.fail_to, the postmaster exits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in bystander.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <unistd.h>

#include "fmgr.h"
#include "libpq/auth.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/ipc.h"
#include "utils/guc.h"

PG_MODULE_MAGIC;

PGDLLEXPORT void _PG_init(void);
PGDLLEXPORT void make_trouble(Datum argument);

static long
number_of(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? strtol(value, NULL, 10) : 0;
}

static void
refuse_login(Port *port, int status)
{
	elog(FATAL, "troublemaker refuses the login");
}

/* A postmaster ignores requests for workers if this setting is not the number of slots in shared memory. */
static void
starve_workers(void)
{
	max_worker_processes++;
}

static void
fail_start(void)
{
	elog(FATAL, "troublemaker ends the start");
}

void
make_trouble(Datum argument)
{
	if (number_of("trouble.crash_at") == max_worker_processes)
		_exit(2);
	BackgroundWorkerUnblockSignals();

	/* From 19 on, the default handler of SIGTERM only sets a flag. */
	for (;;)
	{
		sleep(1);
		CHECK_FOR_INTERRUPTS();
	}
}

void
_PG_init(void)
{
	BackgroundWorker worker = {
		.bgw_name = "troublemaker",
		.bgw_flags = BGWORKER_SHMEM_ACCESS,
		.bgw_start_time = BgWorkerStart_PostmasterStart,
		.bgw_restart_time = 1,
		.bgw_library_name = "troublemaker",
		.bgw_function_name = "make_trouble"
	};

	for (int i = 0; i < number_of("trouble.workers"); i++)
		RegisterBackgroundWorker(&worker);
	if (number_of("trouble.refuse_at") == max_worker_processes)
		ClientAuthentication_hook = refuse_login;
	if (number_of("trouble.starve_at") == max_worker_processes)
		shmem_startup_hook = starve_workers;
	if (number_of("trouble.fail_to") >= max_worker_processes)
		shmem_request_hook = fail_start;
}
