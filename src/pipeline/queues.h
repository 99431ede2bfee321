/*-------------------------------------------------------------------------
 *
 * queues.h
 *		The queues between the workers, in one dynamic shared memory
 *		segment:  receiver --inbox--> ticker --outbox--> sender.
 *
 * The launcher creates the segment for each start of the pipeline and hands
 * its handle to the workers.  Each queue has one writer and one reader.  Those
 * two queues carry RaftMessages.  Member lists go from receiver to ticker in a
 * third, so that they take no room from messages.  No process ever blocks on a
 * queue, since Raft tolerates the loss of a message.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_QUEUES_H
#define PG_LEADER_QUEUES_H

#include "members/member_list.h"
#include "storage/dsm.h"

/* At most this many member lists can wait in QUEUE_LISTS. */
#define QUEUE_MAX_LISTS		4

typedef enum QueueName
{
	QUEUE_INBOX = 0,			/* receiver to ticker */
	QUEUE_OUTBOX,				/* ticker to sender */
	QUEUE_LISTS					/* receiver to ticker */
} QueueName;

typedef enum QueueResult
{
	QUEUE_OK = 0,
	QUEUE_FULL,					/* send: there was no room, message dropped */
	QUEUE_EMPTY,				/* receive: nothing there */
	QUEUE_DETACHED				/* the process at the other end has exited */
} QueueResult;

typedef struct Queue Queue;		/* one end of a queue, private to its process */

/*
 * For the launcher.  Creates a segment with a new session number, which stays
 * mapped until dsm_detach().  Raises an error if there is no memory.
 */
extern dsm_segment *queues_create(void);

/* For a worker, once.  Attaches to the segment, or raises an error if it is gone. */
extern dsm_segment *queues_attach(dsm_handle handle);

/*
 * Returns the node's session, a random nonzero number that identifies this
 * start of the pipeline.  All workers that attach to the segment get the same
 * one.
 */
extern uint64 queues_session(dsm_segment *segment);

/*
 * The receiver calls the first function when its socket is bound, so that
 * answers from peers can be received.  That wakes the sender, which checks for
 * it with the second.
 */
extern void queues_begin_hearing(dsm_segment *segment);
extern bool queues_is_hearing(dsm_segment *segment);

/* The receiver sets the token (wire/offers.h) that the sender puts into the pieces of member lists. */
extern void queues_set_offer_token(dsm_segment *segment, uint16 token);
extern uint16 queues_offer_token(dsm_segment *segment);

/*
 * These make the calling worker the reader or the writer of a queue, until it
 * detaches from the segment.
 */
extern Queue *queues_attach_reader(dsm_segment *segment, QueueName name);
extern Queue *queues_attach_writer(dsm_segment *segment, QueueName name);

/*
 * Puts a message into the queue.  This never blocks, and the reader need not
 * have attached yet.  After QUEUE_OK the reader will get the message, but
 * perhaps only after the next call of queues_send() or queues_flush().
 */
extern QueueResult queues_send(Queue *queue, const RaftMessage *message);

/*
 * Writes what is left of the last message, or returns QUEUE_FULL if there is
 * still no room.  The writer calls this when its latch was set, since the
 * reader may have made room.
 */
extern QueueResult queues_flush(Queue *queue);

/* Returns the number of messages that have been sent but not yet received. */
extern uint64 queues_depth(const Queue *queue);

/*
 * Takes the oldest message without blocking.  The writer sets the reader's
 * latch when there is a new one.
 */
extern QueueResult queues_receive(Queue *queue, RaftMessage *message);

/*
 * Like queues_send() and queues_receive(), for QUEUE_LISTS.  The bytes must
 * have passed member_list_decode().
 */
extern QueueResult queues_send_list(Queue *queue, const uint8 *bytes, size_t length);
extern QueueResult queues_receive_list(Queue *queue, MemberList *list);

#endif							/* PG_LEADER_QUEUES_H */
