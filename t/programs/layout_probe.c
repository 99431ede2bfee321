/*-------------------------------------------------------------------------
 *
 * layout_probe.c
 *		A server module for tests: pg_leader's check of the server's structures,
 *		to be compiled with other headers.  With DISPLACE, it instead makes the
 *		server's PGPROC seem larger to the libraries that were loaded before.
 *
 *-------------------------------------------------------------------------
 */
#include "internals/server_layout.c"

#include "fmgr.h"
#include "storage/ipc.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT void _PG_init(void);

static shmem_startup_hook_type previous_hook = NULL;

static void
probe(void)
{
#ifdef DISPLACE
	PreparedXactProcs = (PGPROC *) ((char *) PreparedXactProcs + 8 * ProcGlobal->allProcCount);
#else
	server_layout_check();
#endif
	if (previous_hook != NULL)
		previous_hook();
}

void
_PG_init(void)
{
	previous_hook = shmem_startup_hook;
	shmem_startup_hook = probe;
}
