/*-------------------------------------------------------------------------
 *
 * checkpoint.h
 *		Requests checkpoints on a primary, without making the failover worker wait for them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHECKPOINT_H
#define PG_LEADER_CHECKPOINT_H

#include "access/xlogdefs.h"

/*
 * Requests an immediate checkpoint.  Returns a WAL position that identifies the request for
 * checkpoint_is_done().
 */
extern XLogRecPtr checkpoint_request(void);

/* Returns whether a checkpoint that began after the given request has completed. */
extern bool checkpoint_is_done(XLogRecPtr request);

/*
 * Returns whether so much WAL was written since the last checkpoint that crash recovery would take more than
 * a moment.
 */
extern bool checkpoint_is_old(void);

/* Returns whether a checkpoint would take more than a moment, judging by the number of dirty buffers. */
extern bool checkpoint_would_be_long(void);

#endif							/* PG_LEADER_CHECKPOINT_H */
