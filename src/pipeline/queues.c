/*-------------------------------------------------------------------------
 *
 * queues.c
 *		The dynamic shared memory segment with the queues.
 *
 * The launcher creates the segment; receiver, ticker and sender attach to it.
 * It has a table of contents with a header, and a queue
 * (shm_mq) for each QueueName.  No locks beyond shm_mq's own.
 *
 * When a process exits, other than in a crash of the whole server, it is
 * detached from the segment and from its ends of the queues.  The processes at
 * the other ends are woken, and get QUEUE_DETACHED.  A process that exits
 * before it has attached to a queue is not noticed here; the launcher watches
 * for that (launcher.c).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/mman.h>

#include "internals/queue_ends.h"
#include "miscadmin.h"
#include "pipeline/queues.h"
#include "process/worker.h"
#include "storage/shm_mq.h"
#include "storage/shm_toc.h"
#include "utils/memutils.h"

/* The segment's magic number, "PGLQueue" in ASCII. */
#define QUEUES_MAGIC		UINT64CONST(0x50474c5175657565)

/* Entries of the table of contents; the queues follow, by QueueName. */
#define QUEUES_KEY_HEADER	0
#define QUEUES_KEY_FIRST	1
#define QUEUES				3
#define QUEUES_KEYS			(QUEUES_KEY_FIRST + QUEUES)

/*
 * A queue holds at least this many messages from each node: when a leader is
 * lost, all may campaign at once, and repeat themselves.
 */
#define MESSAGES_PER_NODE	4

/* Size of the ring for member lists.  A longer list passes through it in parts. */
#define LIST_RING_BYTES		(16 * 1024)

/* Counts of a queue's messages since the segment was created.  Each counter has one writer. */
typedef struct QueueCounts
{
	pg_atomic_uint64 written;
	pg_atomic_uint64 taken;
	pg_atomic_uint32 is_final;	/* the writer is detaching, or has detached */
} QueueCounts;

typedef struct PipelineHeader
{
	uint64		session;
	pg_atomic_uint32 is_hearing;	/* set once, by the receiver */
	pg_atomic_uint32 offer_token;	/* the receiver sets it before is_hearing */
	QueueCounts counts[QUEUES];
} PipelineHeader;

struct Queue
{
	shm_mq_handle *handle;
	QueueCounts *counts;

	/*
	 * On the writing end, the message that is being written.  Once part of a
	 * message is in the ring, the rest must follow, so it is kept here until
	 * there is room.
	 */
	Size		pending_length; /* 0: nothing is pending */
	char		pending[FLEXIBLE_ARRAY_MEMBER];
};

/*
 * Returns the size of a queue in bytes.  It allows for RAFT_MAX_NODES, since
 * nodes may be added while the queue exists.
 */
static Size
choose_queue_size(QueueName name)
{
	/* shm_mq puts a length before each message and aligns both. */
	Size		message = MAXALIGN(sizeof(Size)) + MAXALIGN(sizeof(RaftMessage));
	Size		ring = (Size) RAFT_MAX_NODES * MESSAGES_PER_NODE * message;

	/*
	 * Add slack, since a reader frees the space that it has read only after a
	 * quarter of the ring.
	 */
	ring += ring / 3 + message;
	return MAXALIGN(shm_mq_minimum_size + (name == QUEUE_LISTS ? LIST_RING_BYTES : ring));
}

static uint64
draw_session(void)
{
	uint64		session;

	do
	{
		if (!pg_strong_random(&session, sizeof(session)))
			ereport(ERROR,
					(errcode(ERRCODE_INTERNAL_ERROR),
					 errmsg("could not generate random session number")));
	} while (session == 0);
	return session;
}

dsm_segment *
queues_create(void)
{
	shm_toc_estimator estimator;
	Size		segment_size;
	dsm_segment *segment;
	shm_toc    *toc;
	PipelineHeader *header;

	shm_toc_initialize_estimator(&estimator);
	shm_toc_estimate_chunk(&estimator, sizeof(PipelineHeader));
	for (int name = 0; name < QUEUES; name++)
		shm_toc_estimate_chunk(&estimator, choose_queue_size(name));
	shm_toc_estimate_keys(&estimator, QUEUES_KEYS);
	segment_size = shm_toc_estimate(&estimator);

	segment = dsm_create(segment_size, 0);
	dsm_pin_mapping(segment);
	toc = shm_toc_create(QUEUES_MAGIC, dsm_segment_address(segment),
						 segment_size);

	header = shm_toc_allocate(toc, sizeof(PipelineHeader));
	header->session = draw_session();
	pg_atomic_init_u32(&header->is_hearing, false);
	pg_atomic_init_u32(&header->offer_token, 0);
	shm_toc_insert(toc, QUEUES_KEY_HEADER, header);

	for (int name = 0; name < QUEUES; name++)
	{
		Size		queue_size = choose_queue_size(name);

		pg_atomic_init_u64(&header->counts[name].written, 0);
		pg_atomic_init_u64(&header->counts[name].taken, 0);
		pg_atomic_init_u32(&header->counts[name].is_final, false);
		shm_toc_insert(toc, QUEUES_KEY_FIRST + name,
					   shm_mq_create(shm_toc_allocate(toc, queue_size),
									 queue_size));
	}
	return segment;
}

dsm_segment *
queues_attach(dsm_handle handle)
{
	dsm_segment *segment = dsm_attach(handle);

	if (segment == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("could not map dynamic shared memory segment of pg_leader"),
				 errdetail("The launcher that created it has ended.")));
	dsm_pin_mapping(segment);

	/*
	 * Keep forked children from inheriting the segment, so that one that
	 * hangs does not hold on to it.
	 */
	(void) madvise(dsm_segment_address(segment),
				   dsm_segment_map_length(segment), MADV_DONTFORK);
	return segment;
}

static void *
look_up(dsm_segment *segment, uint64 key)
{
	shm_toc    *toc = shm_toc_attach(QUEUES_MAGIC,
									 dsm_segment_address(segment));

	if (toc == NULL)
		elog(ERROR, "wrong magic number in dynamic shared memory segment");
	return shm_toc_lookup(toc, key, false);
}

uint64
queues_session(dsm_segment *segment)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);

	return header->session;
}

void
queues_begin_hearing(dsm_segment *segment)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);

	/*
	 * Set the flag before looking for the sender process to wake it.  The
	 * sender publishes its process ID first and checks the flag second, so
	 * one side always sees the other.
	 */
	pg_atomic_write_u32(&header->is_hearing, true);
	pg_memory_barrier();
	worker_wake(WORKER_SENDER);
}

bool
queues_is_hearing(dsm_segment *segment)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);

	return pg_atomic_read_u32(&header->is_hearing);
}

void
queues_set_offer_token(dsm_segment *segment, uint16 token)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);

	(void) pg_atomic_exchange_u32(&header->offer_token, token);
}

uint16
queues_offer_token(dsm_segment *segment)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);

	pg_read_barrier();
	return (uint16) pg_atomic_read_u32(&header->offer_token);
}

static Queue *
attach_end(dsm_segment *segment, QueueName name, shm_mq *mq)
{
	PipelineHeader *header = look_up(segment, QUEUES_KEY_HEADER);
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Queue	   *queue = palloc0(offsetof(Queue, pending) +
								(name == QUEUE_LISTS ? MEMBER_LIST_MAX_SIZE : sizeof(RaftMessage)));

	queue->counts = &header->counts[name];
	queue->handle = shm_mq_attach(mq, segment, NULL);
	MemoryContextSwitchTo(caller);
	return queue;
}

Queue *
queues_attach_reader(dsm_segment *segment, QueueName name)
{
	shm_mq	   *mq = look_up(segment, QUEUES_KEY_FIRST + name);

	queue_ends_take_reader(mq);
	return attach_end(segment, name, mq);
}

/* Detach callback of a writer: tells the reader that no more messages will come. */
static void
end_writing(dsm_segment *segment, Datum argument)
{
	QueueCounts *counts = (QueueCounts *) DatumGetPointer(argument);

	pg_atomic_write_u32(&counts->is_final, true);
}

Queue *
queues_attach_writer(dsm_segment *segment, QueueName name)
{
	shm_mq	   *mq = look_up(segment, QUEUES_KEY_FIRST + name);
	Queue	   *queue;

	queue_ends_take_writer(mq);
	queue = attach_end(segment, name, mq);

	/*
	 * Callbacks run in reverse order, so this one runs before that of shm_mq,
	 * which wakes the reader.
	 */
	on_dsm_detach(segment, end_writing, PointerGetDatum(queue->counts));
	return queue;
}

QueueResult
queues_flush(Queue *queue)
{
	shm_mq_result result;

	if (queue->pending_length == 0)
		return QUEUE_OK;

	/*
	 * Force a flush: prompt delivery is worth the cost of setting the
	 * reader's latch.
	 */
	result = shm_mq_send(queue->handle, queue->pending_length,
						 queue->pending, true, true);
	if (result == SHM_MQ_WOULD_BLOCK)
		return QUEUE_FULL;
	queue->pending_length = 0;
	return result == SHM_MQ_DETACHED ? QUEUE_DETACHED : QUEUE_OK;
}

/* Increments a counter.  No atomic addition is needed, as only one process writes it. */
static void
count_one(pg_atomic_uint64 *counter)
{
	pg_atomic_write_u64(counter, pg_atomic_read_u64(counter) + 1);
}

uint64
queues_depth(const Queue *queue)
{
	/*
	 * Read "taken" first, so that it cannot exceed the value read of
	 * "written".
	 */
	uint64		taken = pg_atomic_read_u64(&queue->counts->taken);

	pg_read_barrier();
	return pg_atomic_read_u64(&queue->counts->written) - taken;
}

/*
 * Queues one message, or drops it and returns QUEUE_FULL if the previous one
 * is still not completely written.
 */
static QueueResult
send_bytes(Queue *queue, const void *bytes, Size length)
{
	QueueResult result = queues_flush(queue);

	if (result != QUEUE_OK)
		return result;

	memcpy(queue->pending, bytes, length);
	queue->pending_length = length;
	count_one(&queue->counts->written);
	result = queues_flush(queue);

	/*
	 * The message counts as sent even if it did not fit, since a later flush
	 * will write the rest.
	 */
	return result == QUEUE_FULL ? QUEUE_OK : result;
}

QueueResult
queues_send(Queue *queue, const RaftMessage *message)
{
	return send_bytes(queue, message, sizeof(*message));
}

QueueResult
queues_send_list(Queue *queue, const uint8 *bytes, size_t length)
{
	Assert(length <= MEMBER_LIST_MAX_SIZE);
	return queues_depth(queue) < QUEUE_MAX_LISTS ? send_bytes(queue, bytes, length) : QUEUE_FULL;
}

static QueueResult
receive_bytes(Queue *queue, Size *length, void **data)
{
	shm_mq_result result;

	/*
	 * Do not call shm_mq_receive() on an empty queue, unless to learn that
	 * the writer has detached.  It would free the space read so far and wake
	 * the writer, which would happen after every message when they come one
	 * at a time.
	 */
	if (queues_depth(queue) == 0 && !pg_atomic_read_u32(&queue->counts->is_final))
		return QUEUE_EMPTY;

	result = shm_mq_receive(queue->handle, length, data, true);
	if (result == SHM_MQ_WOULD_BLOCK)
		return QUEUE_EMPTY;
	if (result == SHM_MQ_DETACHED)
		return QUEUE_DETACHED;
	count_one(&queue->counts->taken);
	return QUEUE_OK;
}

QueueResult
queues_receive(Queue *queue, RaftMessage *message)
{
	Size		length;
	void	   *data;
	QueueResult result = receive_bytes(queue, &length, &data);

	if (result != QUEUE_OK)
		return result;
	if (length != sizeof(*message))
		elog(ERROR, "message of %zu bytes in queue, expected %zu",
			 length, sizeof(*message));
	memcpy(message, data, length);
	return QUEUE_OK;
}

QueueResult
queues_receive_list(Queue *queue, MemberList *list)
{
	Size		length;
	void	   *data;
	QueueResult result = receive_bytes(queue, &length, &data);

	if (result == QUEUE_OK && !member_list_decode(data, length, list))
		elog(ERROR, "invalid member list in queue");
	return result;
}
