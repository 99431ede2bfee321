/*-------------------------------------------------------------------------
 *
 * write_pauses.h
 *		Notes until when this primary has accepted writes, and lists the pauses in them.
 *
 * For the ticker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WRITE_PAUSES_H
#define PG_LEADER_WRITE_PAUSES_H

#include "raft/raft.h"

/* Looks whether this server accepts writes, and begins or ends a pause.  This is called in each turn. */
extern void write_pauses_observe(const RaftView *view);

/* Returns the last time at which this server accepted writes, as of that call, or 0 if it never has. */
extern uint64 write_pauses_accepted_ns(void);

#endif							/* PG_LEADER_WRITE_PAUSES_H */
