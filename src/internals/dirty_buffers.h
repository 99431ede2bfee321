/*-------------------------------------------------------------------------
 *
 * dirty_buffers.h
 *		How much of shared_buffers the next checkpoint has to write.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DIRTY_BUFFERS_H
#define PG_LEADER_DIRTY_BUFFERS_H

/* Are at least so many buffers dirty?  The flags are read without a lock, so this is an estimate. */
extern bool dirty_buffers_reach(int count);

#endif							/* PG_LEADER_DIRTY_BUFFERS_H */
