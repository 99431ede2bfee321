/*-------------------------------------------------------------------------
 *
 * rejoin_save.h
 *		Saves a copy of the WAL that a rejoin discards.
 *
 * The WAL that a rejoin discards gets a directory in REJOIN_SAVED, which is complete or
 * absent.  The oldest ones are removed to keep all within pg_leader.max_saved_wal_size.
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_SAVE_H
#define PG_LEADER_REJOIN_SAVE_H

#include "common/server_files.h"
#include "failover/rejoin/rejoin_loss.h"

/*
 * Durably saves the WAL beyond the fork, and logs how many commits it has.  A second call for the same time
 * and fork copies nothing.  Returns false if WAL that has or may have commits could not be saved.
 */
extern bool rejoin_save_wal(const RejoinLoss *loss, int64 planned_at_s);

#endif							/* PG_LEADER_REJOIN_SAVE_H */
