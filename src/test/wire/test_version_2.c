/*-------------------------------------------------------------------------
 *
 * test_version_2.c
 *		Unit tests of the datagram of nodes that have stored their membership.
 *
 * If this broke, a vote could count for the wrong membership or incarnation, or
 * nodes would not hear each other while a cluster stores its membership.
 *
 *-------------------------------------------------------------------------
 */
#include "wire_fixture.h"

#define AT_MEMBERSHIP		192
#define AT_STAMP_TERM		216
#define AT_STAMP_CHANGED	224
#define AT_STAMP_VERSION	232
#define AT_STAMP_AUTHOR		236

static void
make_stored_message(RaftMessage *m)
{
	*m = make_message(RAFT_MESSAGE_HEARTBEAT);
	m->from = m->known_leader = RAFT_MAX_NODES - 1;
	m->to = m->successor = 100;
	m->cluster_id = UINT64_C(0x0807060504030201);
	m->incarnation = UINT64_C(0x1817161514131211);
	m->to_incarnation = UINT64_C(0x2827262524232221);
	m->stamp.term = UINT64_C(0x4847464544434241);
	m->stamp.changed_term = UINT64_C(0x3837363534333231);
	m->stamp.version = 0x54535251;
	m->stamp.author = 0x61;
	m->is_witness = m->is_restored = true;
	m->of_leader.settings_digest = UINT64_C(0x8887868584838281);
	m->of_leader.misfit = RAFT_MISFIT_ENDPOINT + 6 * RAFT_MISFIT_COLLATION + 7 * RAFT_MISFIT_LIBRARY + 0x76;
	m->restart.holder = 0x71;
	m->restart.request = 0x72;
	m->restart.answer = 0x73;
	m->restart.is_for_stop = true;
	m->restart.others_heard = 0x74;
	m->restart.misses_peer = true;
}

/* The layout is pinned, as nodes of different builds must agree on it. */
static void
test_layout(void **state)
{
	static const uint8_t golden[WIRE_MAX_SIZE - WIRE_TAG_SIZE - AT_MEMBERSHIP] = {
		0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08,
		0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17, 0x18,
		0x21, 0x22, 0x23, 0x24, 0x25, 0x26, 0x27, 0x28,
		0x41, 0x42, 0x43, 0x44, 0x45, 0x46, 0x47, 0x48,
		0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38,
		0x51, 0x52, 0x53, 0x54, 0x61, 0x00, 0x01, 0x71,
		0x72, 0x73, 0x01, 0x74, 0x01, 0x76, 0x77, 0x01,
		0x81, 0x82, 0x83, 0x84, 0x85, 0x86, 0x87, 0x88
	};
	WireConfig	sender = make_joined_config(RAFT_MAX_NODES - 1);
	WireConfig	receiver = make_joined_config(100);
	uint8_t		d[WIRE_MAX_SIZE];
	RaftMessage sent;
	RaftMessage received;

	make_stored_message(&sent);
	memset(d, 0xff, sizeof(d));
	assert_int_equal(wire_encode(&sender, &sent, 1, d), 288);
	assert_int_equal(wire_length(d), 288);
	assert_memory_equal(d, "PGLD\2", 5);
	assert_memory_equal(d + AT_MEMBERSHIP, golden, sizeof(golden));
	assert_int_equal(decode(&receiver, d, sizeof(d), &received), WIRE_OK);
	assert_memory_equal(&received, &sent, sizeof(sent));

	assert_int_equal(decode(&receiver, d, WIRE_DATAGRAM_SIZE, &received), WIRE_DROP_LENGTH);
	for (size_t i = 0; i < sizeof(d); i++)
	{
		d[i] ^= 1;
		assert_int_not_equal(decode(&receiver, d, sizeof(d), &received), WIRE_OK);
		d[i] ^= 1;
	}
	receiver.name_fingerprint = wire_fingerprint(0, "other");
	assert_int_equal(decode(&receiver, d, sizeof(d), &received), WIRE_DROP_FINGERPRINT);
}

static void
test_stamp_out_of_range(void **state)
{
	static const struct
	{
		int			offset;
		int			size;
		uint64_t	value;
	}			faults[] = {
		{AT_STAMP_VERSION, 4, 0},
		{AT_STAMP_TERM, 8, RAFT_TERM_LIMIT},
		{AT_STAMP_CHANGED, 8, RAFT_TERM_LIMIT - 1},
		{AT_STAMP_AUTHOR, 2, RAFT_MAX_NODES},
		{AT_STAMP_AUTHOR, 2, 0xffff}
	};
	WireConfig	sender = make_plain_config(RAFT_MAX_NODES - 1, 0);
	WireConfig	receiver = make_plain_config(100, 0);
	uint8_t		d[WIRE_MAX_SIZE];
	RaftMessage m;

	make_stored_message(&m);
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
	{
		assert_true(wire_encode(&sender, &m, 1, d));
		patch_number(d, faults[i].offset, faults[i].size, faults[i].value);
		assert_int_equal(decode(&receiver, d, sizeof(d), &m), WIRE_DROP_MALFORMED);
	}
}

/* A peer that was away while the membership was stored still writes version 1. */
static void
test_version_1_after_the_setting_is_gone(void **state)
{
	WireConfig	sender = make_plain_config(1, 3);
	WireConfig	receiver = make_plain_config(0, 0);
	RaftMessage m = make_message(RAFT_MESSAGE_PROBE);
	uint8_t		d[WIRE_DATAGRAM_SIZE];

	assert_int_equal(wire_encode(&sender, &m, 1, d), WIRE_DATAGRAM_SIZE);
	assert_int_equal(decode(&receiver, d, sizeof(d), &m), WIRE_DROP_FINGERPRINT);
	receiver.cluster_id = sender.fingerprint;
	assert_int_equal(decode(&receiver, d, sizeof(d), &m), WIRE_OK);
	assert_int_equal(m.cluster_id, sender.fingerprint);
	assert_int_equal(m.stamp.version, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_layout),
		cmocka_unit_test(test_stamp_out_of_range),
		cmocka_unit_test(test_version_1_after_the_setting_is_gone),
	};

	begin_tests();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
