/*-------------------------------------------------------------------------
 *
 * queue_ends.h
 *		The processes at the ends of a shm_mq, which PostgreSQL names by their PGPROC.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_QUEUE_ENDS_H
#define PG_LEADER_QUEUE_ENDS_H

#include "storage/shm_mq.h"

/* These make the calling process the one that reads the queue, or the one that writes it. */
extern void queue_ends_take_reader(shm_mq *queue);
extern void queue_ends_take_writer(shm_mq *queue);

#endif							/* PG_LEADER_QUEUE_ENDS_H */
