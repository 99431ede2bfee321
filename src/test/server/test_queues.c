/*-------------------------------------------------------------------------
 *
 * test_queues.c
 *		Unit tests of the queues between the workers of the pipeline.
 *
 * If this broke, half of one message and half of another would reach the
 * ticker as one, or nodes would wait for answers to what was never sent.
 *
 * The test has a ring that takes as many bytes as it is told to.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "miscadmin.h"
#include "pipeline/queues.h"
#include "process/worker.h"
#include "storage/proc.h"
#include "storage/shm_mq.h"
#include "storage/shm_toc.h"
#include "utils/memutils.h"

#define RING_SIZE	(16 * sizeof(RaftMessage))

/* One queue; both ends are the test. */
typedef struct Ring
{
	uint8		bytes[RING_SIZE];
	size_t		written;
	size_t		taken;
	size_t		room;			/* so many bytes more it takes */
	size_t		sent;			/* of the message under way */
	bool		is_detached;
	int			asked_in_vain;	/* which wakes the writer */
} Ring;

static Ring rings[3];
static int	ring_count;
static void *contents[8];		/* of the segment, by key */
static int	wakeups;
static PGPROC process;
static on_dsm_detach_callback at_writers_end;
static Datum its_argument;

/* What queues.c needs of the server. */
PGPROC	   *MyProc = &process;
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
const Size	shm_mq_minimum_size = 64;

bool
pg_strong_random(void *buf, size_t len)
{
	memset(buf, 1, len);
	return true;
}

/* Who is woken finds that there is a hearing. */
void
worker_wake(WorkerKind kind)
{
	assert_int_equal(kind, WORKER_SENDER);
	assert_true(queues_is_hearing(NULL));
	wakeups++;
}

/* Some versions have it in the library that this is linked with. */
extern Size add_size(Size s1, Size s2) __attribute__((weak));

Size
add_size(Size s1, Size s2)
{
	return s1 + s2;
}

dsm_segment *
dsm_create(Size size, int flags)
{
	return NULL;
}

dsm_segment *
dsm_attach(dsm_handle handle)
{
	return NULL;
}

void
dsm_pin_mapping(dsm_segment *segment)
{
}

void
on_dsm_detach(dsm_segment *segment, on_dsm_detach_callback function, Datum argument)
{
	at_writers_end = function;
	its_argument = argument;
}

void *
dsm_segment_address(dsm_segment *segment)
{
	return contents;
}

Size
dsm_segment_map_length(dsm_segment *segment)
{
	return 0;
}

Size
shm_toc_estimate(shm_toc_estimator *estimator)
{
	return 0;
}

shm_toc *
shm_toc_create(uint64 magic, void *address, Size nbytes)
{
	return address;
}

shm_toc *
shm_toc_attach(uint64 magic, void *address)
{
	return address;
}

void *
shm_toc_allocate(shm_toc *toc, Size nbytes)
{
	return calloc(1, nbytes);
}

void
shm_toc_insert(shm_toc *toc, uint64 key, void *address)
{
	contents[key] = address;
}

void *
shm_toc_lookup(shm_toc *toc, uint64 key, bool noError)
{
	return contents[key];
}

shm_mq *
shm_mq_create(void *address, Size size)
{
	free(address);
	return (shm_mq *) &rings[ring_count++];
}

void
shm_mq_set_receiver(shm_mq *mq, PGPROC *proc)
{
}

void
shm_mq_set_sender(shm_mq *mq, PGPROC *proc)
{
}

shm_mq_handle *
shm_mq_attach(shm_mq *mq, dsm_segment *segment, BackgroundWorkerHandle *handle)
{
	return (shm_mq_handle *) mq;
}

/* Once a part of a message is in the ring, the rest of it must follow. */
shm_mq_result
shm_mq_send(shm_mq_handle *handle, Size nbytes, const void *data, bool nowait,
			bool force_flush)
{
	Ring	   *ring = (Ring *) handle;
	size_t		length = Min(nbytes - ring->sent, ring->room);

	assert_true(nowait && force_flush);
	if (ring->is_detached)
		return SHM_MQ_DETACHED;
	assert_true(ring->written + length <= RING_SIZE);
	memcpy(ring->bytes + ring->written, (const uint8 *) data + ring->sent, length);
	ring->written += length;
	ring->room -= length;
	ring->sent += length;
	if (ring->sent < nbytes)
		return SHM_MQ_WOULD_BLOCK;
	ring->sent = 0;
	return SHM_MQ_SUCCESS;
}

shm_mq_result
shm_mq_receive(shm_mq_handle *handle, Size *nbytes, void **data, bool nowait)
{
	Ring	   *ring = (Ring *) handle;

	assert_true(nowait);
	if (ring->written - ring->taken < sizeof(RaftMessage))
	{
		ring->asked_in_vain++;
		return ring->is_detached ? SHM_MQ_DETACHED : SHM_MQ_WOULD_BLOCK;
	}
	*nbytes = sizeof(RaftMessage);
	*data = ring->bytes + ring->taken;
	ring->taken += sizeof(RaftMessage);
	return SHM_MQ_SUCCESS;
}

/* ----- the tests ----- */

static Queue *writer;
static Queue *reader;

static int
set_up(void **state)
{
	memset(rings, 0, sizeof(rings));
	ring_count = 0;
	wakeups = 0;
	(void) queues_create();
	writer = queues_attach_writer(NULL, QUEUE_OUTBOX);
	reader = queues_attach_reader(NULL, QUEUE_OUTBOX);
	return 0;
}

static int
tear_down(void **state)
{
	free(contents[0]);
	pfree(writer);
	pfree(reader);
	return 0;
}

/* A message that is known by its term. */
static QueueResult
send_term(uint64 term)
{
	RaftMessage message;

	memset(&message, (int) term, sizeof(message));
	message.term = term;
	return queues_send(writer, &message);
}

static void
expect_term(uint64 term)
{
	RaftMessage expected;
	RaftMessage message;

	memset(&expected, (int) term, sizeof(expected));
	expected.term = term;
	assert_int_equal(queues_receive(reader, &message), QUEUE_OK);
	assert_memory_equal(&message, &expected, sizeof(message));
}

static void
expect_nothing(void)
{
	RaftMessage message;

	assert_int_equal(queues_receive(reader, &message), QUEUE_EMPTY);
}

static void
test_order(void **state)
{
	rings[QUEUE_OUTBOX].room = RING_SIZE;
	expect_nothing();
	assert_int_equal(send_term(1), QUEUE_OK);
	assert_int_equal(send_term(2), QUEUE_OK);
	assert_int_equal(queues_depth(reader), 2);
	expect_term(1);
	assert_int_equal(queues_depth(writer), 1);
	expect_term(2);
	expect_nothing();
}

/* Each message would cost one more than that of the reader. */
static void
test_writer_is_not_woken(void **state)
{
	Ring	   *ring = &rings[QUEUE_OUTBOX];

	ring->room = RING_SIZE;
	for (uint64 term = 1; term <= 3; term++)
	{
		assert_int_equal(send_term(term), QUEUE_OK);
		expect_term(term);
		expect_nothing();
	}

	/* Nor when a timer has woken the reader. */
	expect_nothing();
	assert_int_equal(ring->asked_in_vain, 0);
}

/* The one that has begun goes on, byte for byte; the next ones are refused. */
static void
test_full_ring(void **state)
{
	Ring	   *ring = &rings[QUEUE_OUTBOX];

	ring->room = sizeof(RaftMessage) + 10;
	assert_int_equal(send_term(1), QUEUE_OK);
	assert_int_equal(send_term(2), QUEUE_OK);
	assert_int_equal(send_term(3), QUEUE_FULL);
	assert_int_equal(queues_flush(writer), QUEUE_FULL);
	expect_term(1);
	expect_nothing();

	ring->room = sizeof(RaftMessage);
	assert_int_equal(queues_flush(writer), QUEUE_OK);
	expect_term(2);
	ring->room = sizeof(RaftMessage);
	assert_int_equal(send_term(4), QUEUE_OK);
	expect_term(4);
	expect_nothing();
	assert_int_equal(queues_depth(writer), 0);
}

/* However many lists come, the ticker has few to read before its timers. */
static void
test_few_lists_wait(void **state)
{
	Queue	   *lists = queues_attach_writer(NULL, QUEUE_LISTS);
	const uint8 bytes[8] = {0};

	rings[QUEUE_LISTS].room = RING_SIZE;
	for (int i = 0; i < QUEUE_MAX_LISTS; i++)
		assert_int_equal(queues_send_list(lists, bytes, sizeof(bytes)), QUEUE_OK);
	assert_int_equal(queues_send_list(lists, bytes, sizeof(bytes)), QUEUE_FULL);
	pfree(lists);
}

static void
test_reader_has_gone(void **state)
{
	rings[QUEUE_OUTBOX].is_detached = true;
	assert_int_equal(send_term(1), QUEUE_DETACHED);
}

static void
test_writer_has_gone(void **state)
{
	RaftMessage message;

	rings[QUEUE_OUTBOX].room = RING_SIZE;
	assert_int_equal(send_term(1), QUEUE_OK);
	at_writers_end(NULL, its_argument);
	rings[QUEUE_OUTBOX].is_detached = true;
	expect_term(1);
	assert_int_equal(queues_receive(reader, &message), QUEUE_DETACHED);
}

/* The sender waits for that, and is woken when it is so. */
static void
test_hearing(void **state)
{
	assert_false(queues_is_hearing(NULL));
	queues_begin_hearing(NULL);
	assert_int_equal(wakeups, 1);
	assert_int_not_equal(queues_session(NULL), 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_order),
		TEST(test_writer_is_not_woken),
		TEST(test_full_ring),
		TEST(test_few_lists_wait),
		TEST(test_reader_has_gone),
		TEST(test_writer_has_gone),
		TEST(test_hearing),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
