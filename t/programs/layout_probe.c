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

PG_MODULE_MAGIC;

extern PGDLLEXPORT void _PG_init(void);

#ifdef DISPLACE
static void
displace(void)
{
	PreparedXactProcs = (PGPROC *) ((char *) PreparedXactProcs + 8 * ProcGlobal->allProcCount);
	previous_shmem_startup_hook();
}
#endif

void
_PG_init(void)
{
#ifdef DISPLACE
	previous_shmem_startup_hook = shmem_startup_hook;
	shmem_startup_hook = displace;
#else
	server_layout_install();
#endif
}
