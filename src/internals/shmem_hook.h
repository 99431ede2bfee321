/*-------------------------------------------------------------------------
 *
 * shmem_hook.h
 *		Calls pg_leader when the server sizes and creates its shared memory.
 *
 * Callbacks are added in _PG_init().  They run in the postmaster, or in a single-user server.  The server creates
 * shared memory before recovery begins, and again after the crash of a process.  Each time, it calls in this order:
 *
 * 1. the early callbacks, the one that was added last first
 * 2. the hooks of the libraries that were loaded before pg_leader
 * 3. the startup callbacks, in the order in which they were added
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHMEM_HOOK_H
#define PG_LEADER_SHMEM_HOOK_H

typedef void (*ShmemCallback) (void);

/* Calls "request" once, when RequestAddinShmemSpace() is allowed. */
extern void shmem_hook_on_request(ShmemCallback request);

/*
 * Adds a callback for step 1, where it may refuse the start or restart the
 * server before other libraries have done any work.
 */
extern void shmem_hook_before_startup(ShmemCallback early);

/* Adds a callback for step 3, where it initializes pg_leader's parts of shared memory. */
extern void shmem_hook_on_startup(ShmemCallback startup);

#endif							/* PG_LEADER_SHMEM_HOOK_H */
