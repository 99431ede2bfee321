/*-------------------------------------------------------------------------
 *
 * test_consumer_stream.c
 *		Unit tests of a consumer's stream, with a walsender that does what no
 *		release of PostgreSQL does, or only by chance.
 *
 * If this broke, a consumer's WAL could have a gap.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/server/dismissal.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_shutdown.h"
#include "failover/consumers/consumer_stream.h"
#include "failover/consumers/whole_records.h"
#include "failover/guard/standby_signal.h"
#include "libpq/libpq.h"
#include "list_fixture.h"
#include "replication/slot.h"
#include "replication/walsender_private.h"
#include "utils/timestamp.h"

#define WAL_LENGTH		16
#define BUFFER_SIZE		256

static XLogRecPtr committed;
static bool is_rest_discarded;
static int	data_messages;

/* What consumer_stream.c needs of the server, and of its neighbours. */
const PQcommMethods *PqCommMethods;
ReplicationSlot *MyReplicationSlot;
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
char	   *application_name = "pg_receivewal";
const char *debug_query_string;
int			wal_segment_size;
WalSnd	   *MyWalSnd;

int
s_lock(volatile slock_t *lock, const char *file, int line, const char *func)
{
	fail_msg("%s:%d: the lock is taken", file, line);
	return 0;
}

void
standby_signal_hide(void)
{
	fail_msg("a stream is no base backup");
}

bool
dismissal_is_due(void)
{
	return false;
}

void
dismissal_enlist(void)
{
}

void
initStringInfo(StringInfo str)
{
	static char buffers[2][BUFFER_SIZE];
	static int	count = 0;

	*str = (StringInfoData)
	{
		.data = buffers[count++ % 2],.maxlen = BUFFER_SIZE
	};
}

void
resetStringInfo(StringInfo str)
{
	str->len = 0;
}

void
enlargeStringInfo(StringInfo str, int needed)
{
	assert_true(str->len + needed < str->maxlen);
}

void
#if PG_VERSION_NUM >= 160000
appendBinaryStringInfo(StringInfo str, const void *data, int datalen)
#else
appendBinaryStringInfo(StringInfo str, const char *data, int datalen)
#endif
{
	enlargeStringInfo(str, datalen);
	memcpy(str->data + str->len, data, datalen);
	str->len += datalen;
}

TimestampTz
GetCurrentTimestamp(void)
{
	return 0;
}

TimeLineID
consumer_gate_timeline(void)
{
	return 1;
}

XLogRecPtr
consumer_gate_limit(TimeLineID timeline, bool *is_final)
{
	*is_final = is_rest_discarded;
	return committed;
}

bool
consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit, bool watches_client)
{
	return false;
}

void
consumer_gate_refuse(TimeLineID timeline)
{
	elog(ERROR, "timeline %u is refused", timeline);
}

void
consumer_shutdown_install(void)
{
}

void
consumer_shutdown_check(void)
{
}

XLogRecPtr
whole_records_end(const char *wal, XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit, const WalLayout *layout)
{
	return Max(start, Min(end, limit));
}

static int
socket_put(char type, const char *message, size_t length)
{
	return 0;
}

static void
socket_put_noblock(char type, const char *message, size_t length)
{
	data_messages += type == 'd';
}

static int
socket_flush(void)
{
	return 0;
}

static bool
socket_is_pending(void)
{
	return false;
}

static int
begin(void **state)
{
	static const PQcommMethods of_socket = {
		.putmessage = socket_put,
		.putmessage_noblock = socket_put_noblock,
		.flush_if_writable = socket_flush,
		.is_send_pending = socket_is_pending
	};

	PqCommMethods = &of_socket;
	consumer_stream_install();
	return 0;
}

/* A stream begins. */
static int
set_up(void **state)
{
	committed = data_messages = 0;
	is_rest_discarded = false;
	pq_putmessage('W', NULL, 0);
	return 0;
}

/* "kind" is 'w' for WAL, or 'k' for a keepalive. */
static void
send_data(char kind, XLogRecPtr position)
{
	char		message[1 + 3 * sizeof(int64) + WAL_LENGTH] = {kind};
	uint64		start = pg_hton64(position);

	memcpy(message + 1, &start, sizeof(start));
	pq_putmessage_noblock('d', message, sizeof(message));
	assert_int_equal(pq_flush_if_writable(), 0);
}

static void
test_withheld_wal_is_not_overwritten(void **state)
{
	committed = 0x100 + WAL_LENGTH;
	send_data('w', 0x100);
	send_data('w', 0x110);
	assert_int_equal(data_messages, 1);
	assert_true(pq_is_send_pending());
	ASSERT_ERROR(send_data('w', 0x120), "WAL at 0/110 waits for a quorum");
}

static void
test_nothing_follows_the_end(void **state)
{
	send_data('k', 0x100);
	assert_int_equal(data_messages, 1);
	pq_putmessage_noblock('c', NULL, 0);
	send_data('k', 0x110);
	assert_int_equal(data_messages, 1);
}

static void
test_stream_ends_where_a_failover_has_discarded_the_rest(void **state)
{
	committed = 0x100 + WAL_LENGTH;
	is_rest_discarded = true;
	send_data('w', 0x100);
	ASSERT_ERROR(send_data('w', 0x110), "timeline 1 is refused");
	assert_int_equal(data_messages, 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_withheld_wal_is_not_overwritten, set_up),
		cmocka_unit_test_setup(test_nothing_follows_the_end, set_up),
		cmocka_unit_test_setup(test_stream_ends_where_a_failover_has_discarded_the_rest, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
