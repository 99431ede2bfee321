/*-------------------------------------------------------------------------
 *
 * checkpoint.h
 *		Checkpoints of a primary, for which the failover worker does not block.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHECKPOINT_H
#define PG_LEADER_CHECKPOINT_H

#include "access/xlogdefs.h"

/* Request an immediate one.  Returns what to pass to checkpoint_is_done(). */
extern XLogRecPtr checkpoint_request(void);
extern bool checkpoint_is_done(XLogRecPtr request);

/* Would a crash recovery take more than a moment? */
extern bool checkpoint_is_old(void);

/* Would a checkpoint, judging by the dirty buffers? */
extern bool checkpoint_would_be_long(void);

#endif							/* PG_LEADER_CHECKPOINT_H */
