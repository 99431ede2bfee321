/*-------------------------------------------------------------------------
 *
 * test_value_report.c
 *		Unit tests of the reports of keyed values: their layout, who gets them, and which are believed.
 *
 * If this broke, nodes of different versions would drop each other's datagrams during an upgrade, or a recorded
 * report could bring an old value back.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/session.h"
#include "wire/value_report.h"
#include "wire_fixture.h"

#define OWN_SESSION		100
#define PEER_SESSION	77
#define AT_READS_REPORTS	248

static const ValueReport plain = {
	.from = 1,.to = 0,.sequence = 2,.from_session = PEER_SESSION,.to_session = OWN_SESSION,
	.values = {[VALUE_CLEAR_PASSWORD] = CLEAR_PASSWORD_NEVER}
};

static WireDrop
decode_report(const uint8_t *datagram, size_t length, ValueReport *report)
{
	WireConfig	receiver = make_joined_config(0);
	WireHeader	header;

	return value_report_decode(&receiver, datagram, length, &header, report);
}

/* Decodes a signed report that has these bytes as its values. */
static WireDrop
decode_values(const char *values, size_t size, ValueReport *report)
{
	WireConfig	sender = make_joined_config(1);
	uint8_t		d[VALUE_REPORT_MAX_SIZE];
	size_t		length = VALUE_REPORT_HEADER_SIZE + size + WIRE_TAG_SIZE;

	assert_int_not_equal(value_report_encode(&sender, &plain, d), 0);
	memcpy(d + VALUE_REPORT_HEADER_SIZE, values, size);
	assert_true(wire_put_tag(&sender, d, length));
	return decode_report(d, length, report);
}

/* The layout is pinned, as nodes of different versions must agree on it. */
static void
test_golden_report(void **state)
{
	static const uint8_t golden[65 + WIRE_TAG_SIZE] = {
		'P', 'G', 'L', 'R', 1, 0, 0, 0, 1, 0, 0, 0, 127, 0, 0, 0,
		0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08,
		0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17, 0x18,
		0x21, 0x22, 0x23, 0x24, 0x25, 0x26, 0x27, 0x28,
		0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38,
		1, 0, 1, 2, 2, 0, 1, 1, 3, 0, 1, 1, 4, 0, 2, 0x41, 0x42
	};
	WireConfig	config = {.node_id = 1,.name_fingerprint = UINT64_C(0x0807060504030201)};
	const ValueReport report = {
		1, 127, UINT64_C(0x1817161514131211), UINT64_C(0x2827262524232221), UINT64_C(0x3837363534333231),
		{
			[VALUE_CLEAR_PASSWORD] = CLEAR_PASSWORD_NEVER,[VALUE_STALE_RESULT] = 1,[VALUE_HAS_ENDPOINT] = 1,
			[VALUE_PUBLISHED] = 0x4241
		}
	};
	uint8_t		d[VALUE_REPORT_MAX_SIZE];
	WireHeader	header;
	ValueReport decoded;

	assert_int_equal(value_report_encode(&config, &report, d), sizeof(golden));
	assert_memory_equal(d, golden, sizeof(golden));
	config.node_id = 127;
	assert_int_equal(value_report_decode(&config, golden, sizeof(golden), &header, &decoded), WIRE_OK);
	assert_memory_equal(&decoded, &report, sizeof(report));
	assert_int_equal(value_report_encode(&config, &report, d), 0);
}

static void
test_unknown_values_are_skipped(void **state)
{
	ValueReport report;

	assert_int_equal(decode_values("\x01\x09\x0b" "eleven byte" "\1\0\1\3" "\xff\xff\0", 21, &report), WIRE_OK);
	assert_int_equal(report.values[VALUE_CLEAR_PASSWORD], CLEAR_PASSWORD_POSSIBLE);
	assert_int_equal(decode_values("\1\0\x09" "nine byte", 12, &report), WIRE_OK);
	assert_int_equal(report.values[VALUE_CLEAR_PASSWORD], CLEAR_PASSWORD_UNTOLD);
	assert_int_equal(decode_values("", 0, &report), WIRE_OK);
	for (size_t size = 1; size < 4; size++)
		assert_int_equal(decode_values("\1\0\1\3", size, &report), WIRE_DROP_MALFORMED);
}

static void
test_no_byte_can_be_changed(void **state)
{
	WireConfig	sender = make_joined_config(1);
	uint8_t		d[VALUE_REPORT_MAX_SIZE];
	size_t		length = value_report_encode(&sender, &plain, d);
	ValueReport report;

	for (size_t i = 0; i < length; i++)
	{
		d[i] ^= 2;
		assert_int_not_equal(decode_report(d, length, &report), WIRE_OK);
		d[i] ^= 2;
		assert_int_not_equal(decode_report(d, i, &report), WIRE_OK);
	}
	assert_int_equal(decode_report(d, length, &report), WIRE_OK);
}

/* Earlier versions write this byte as zero and ignore it, except in a heartbeat. */
static void
test_place_of_the_announcement(void **state)
{
	WireConfig	sender = make_joined_config(1);
	WireConfig	receiver = make_joined_config(0);

	for (int i = 0; i < 4; i++)
	{
		RaftMessage m = make_message(i < 2 ? RAFT_MESSAGE_HEARTBEAT_ACK : RAFT_MESSAGE_HEARTBEAT);
		uint8_t		d[WIRE_MAX_SIZE];

		m.stamp.version = 1;
		m.reads_reports = i % 2 == 1;
		m.of_leader.settings_digest = i == 2 ? 2 : 0;
		assert_int_equal(decode(&receiver, d, wire_encode(&sender, &m, 1, d), &m), WIRE_OK);
		assert_int_equal(d[AT_READS_REPORTS], i % 3);
		assert_int_equal(m.reads_reports, i == 1);
	}
}

static void
test_only_a_reader_gets_reports(void **state)
{
	ValuesSent	sent = {0};
	ValueReport report = plain;

	assert_false(value_report_is_due(&sent, &report, 0, 0));
	assert_false(value_report_is_due(&sent, &report, OWN_SESSION + 1, 0));
	assert_true(value_report_is_due(&sent, &report, OWN_SESSION, 0));
	report.to_session = 0;
	assert_false(value_report_is_due(&sent, &report, 0, 0));
}

static int
count_due(ValuesSent *sent, const ValueReport *report, uint64_t now_ns)
{
	int			count = 0;

	for (int i = 0; i < 2 * VALUE_REPORT_COPIES; i++)
		count += value_report_is_due(sent, report, report->to_session, now_ns);
	return count;
}

static void
test_news_is_sent_at_once_and_then_repeated(void **state)
{
	ValuesSent	sent = {0};
	ValueReport report = plain;

	assert_int_equal(count_due(&sent, &report, 0), VALUE_REPORT_COPIES);
	assert_int_equal(count_due(&sent, &report, VALUE_REPORT_INTERVAL_NS - 1), 0);
	assert_int_equal(count_due(&sent, &report, VALUE_REPORT_INTERVAL_NS), 1);
	report.values[VALUE_CLEAR_PASSWORD]++;
	assert_int_equal(count_due(&sent, &report, VALUE_REPORT_INTERVAL_NS), VALUE_REPORT_COPIES);
	report.to_session++;
	assert_int_equal(count_due(&sent, &report, VALUE_REPORT_INTERVAL_NS), VALUE_REPORT_COPIES);
}

static void
test_an_earlier_version_is_recognized(void **state)
{
	ValuesHeard heard = {0};
	RaftMessage probe = make_message(RAFT_MESSAGE_PROBE);
	RaftMessage heartbeat = make_message(RAFT_MESSAGE_HEARTBEAT);

	for (int i = 0; i < VALUE_REPORT_HEARTBEATS; i++)
		assert_false(value_report_observe(&heard, &heartbeat));
	assert_true(value_report_observe(&heard, &heartbeat));
	assert_true(value_report_take(&heard, &plain));
	assert_false(value_report_observe(&heard, &heartbeat));

	probe.from_session++;
	assert_true(value_report_observe(&heard, &probe));
	probe.reads_reports = true;
	assert_false(value_report_observe(&heard, &probe));
}

static void
test_a_late_report_does_not_count(void **state)
{
	ValuesHeard heard = {0};
	ValueReport report = plain;

	assert_true(value_report_take(&heard, &report));
	report.sequence--;
	assert_false(value_report_take(&heard, &report));
	report.from_session++;
	assert_true(value_report_take(&heard, &report));
}

static void
test_a_report_needs_an_accepted_session(void **state)
{
	static SessionTable table;
	RaftMessage m = make_message(RAFT_MESSAGE_HEARTBEAT);
	ValueReport report = plain;

	assert_true(session_table_init(&table, OWN_SESSION, 3, draw_random()));
	assert_int_equal(session_check_report(&table, &report, PEER_SOURCE), SESSION_DROP_SESSION);
	report.from_session = 0;
	assert_int_equal(session_check_report(&table, &report, 0), SESSION_DROP_SESSION);
	m.to_session = OWN_SESSION;
	assert_int_equal(session_check(&table, &m, PEER_SOURCE, 1, draw_random()), SESSION_ACCEPTED);

	assert_int_equal(session_check_report(&table, &report, PEER_SOURCE), SESSION_DROP_SESSION);
	report = plain;
	report.to_session++;
	assert_int_equal(session_check_report(&table, &report, PEER_SOURCE), SESSION_DROP_SESSION);
	assert_int_equal(session_check_report(&table, &plain, PEER_SOURCE + 1), SESSION_DROP_SESSION);
	assert_int_equal(session_check_report(&table, &plain, PEER_SOURCE), SESSION_ACCEPTED);
	assert_int_equal(session_check_report(&table, &plain, PEER_SOURCE), SESSION_DROP_REPLAY);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_golden_report),
		cmocka_unit_test(test_unknown_values_are_skipped),
		cmocka_unit_test(test_no_byte_can_be_changed),
		cmocka_unit_test(test_place_of_the_announcement),
		cmocka_unit_test(test_only_a_reader_gets_reports),
		cmocka_unit_test(test_news_is_sent_at_once_and_then_repeated),
		cmocka_unit_test(test_an_earlier_version_is_recognized),
		cmocka_unit_test(test_a_late_report_does_not_count),
		cmocka_unit_test(test_a_report_needs_an_accepted_session)
	};

	begin_tests();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
