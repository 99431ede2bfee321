/*-------------------------------------------------------------------------
 *
 * worker_slots.h
 *		Finds out what RegisterBackgroundWorker() does not return: whether a slot was free.
 *
 * Postmaster, before it creates shared memory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WORKER_SLOTS_H
#define PG_LEADER_WORKER_SLOTS_H

#include "postmaster/bgworker.h"

/* Registers a static background worker.  Returns false, and logs nothing, if the server refuses it. */
extern bool worker_slots_register(BackgroundWorker *worker);

/*
 * Returns how many static workers all libraries have tried to register, or -1 if that cannot be found out.  "model" is
 * any valid worker.
 */
extern int	worker_slots_count_taken(const BackgroundWorker *model);

#endif							/* PG_LEADER_WORKER_SLOTS_H */
