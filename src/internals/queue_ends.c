/*-------------------------------------------------------------------------
 *
 * queue_ends.c
 *		The processes at the ends of a shm_mq, which PostgreSQL names by their PGPROC.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/queue_ends.h"
#include "storage/proc.h"

void
queue_ends_take_reader(shm_mq *queue)
{
	shm_mq_set_receiver(queue, MyProc);
}

void
queue_ends_take_writer(shm_mq *queue)
{
	shm_mq_set_sender(queue, MyProc);
}
