/*-------------------------------------------------------------------------
 *
 * test_exit_resignation.c
 *		Unit tests of the resignation that a sender keeps ready.
 *
 * If this broke, a leader that is stopped at the wrong moment would end without
 * a word that its peers understand, and the cluster would wait for a timeout.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "pipeline/exit_resignation.h"

#define TERM		7
#define OLD_ROUND	20

static LeaseCell lease;
static ExitResignation words;
static PeerAddress address;

/* What is spoken, when the signal comes while a datagram is being signed. */
static bool signal_comes;
static int	spoken_count;
static uint8_t spoken[WIRE_DATAGRAM_SIZE];

static bool
send_datagram(void *context, const PeerAddress *to, const uint8_t *datagram)
{
	assert_ptr_equal(context, &words);
	assert_memory_equal(to, &address, sizeof(address));
	assert_int_equal(lease_cell_valid_term(&lease, NULL), 0);
	memcpy(spoken, datagram, sizeof(spoken));
	return true;
}

static bool
sign(void *context, const uint8_t *data, size_t length, uint8_t *tag)
{
	if (signal_comes)
		spoken_count += exit_resignation_send(&words, send_datagram, &words);
	memset(tag, data[length - 1] + 1, WIRE_TAG_SIZE);
	return true;
}

static bool
verify(void *context, const uint8_t *data, size_t length, const uint8_t *tag)
{
	return tag[0] == data[length - 1] + 1;
}

static const WireConfig sender =
{
	.node_id = 0,.node_count = 3,.tag = sign,.verify = verify
};

static void
prepare(uint64 round, uint64 sequence)
{
	const RaftMessage heartbeat = {
		.type = RAFT_MESSAGE_HEARTBEAT,.from = 0,.to = 1,
		.from_session = 100,.to_session = 200,.term = TERM,
		.subject_term = TERM,.round = round,.standing = RAFT_MEMBER,
		.role = RAFT_LEADER,.rank = RAFT_NO_RANK,.token_leader = RAFT_NO_NODE,
		.successor = 2,.known_leader = 0,.known_leader_term = TERM
	};

	exit_resignation_prepare(&words, &sender, &heartbeat, sequence, &address);
}

static void
expect_resignation(uint64 sequence)
{
	WireConfig	receiver = sender;
	WireHeader	header;
	RaftMessage message;

	receiver.node_id = 1;
	assert_int_equal(wire_decode_header(&receiver, spoken, sizeof(spoken), &header),
					 WIRE_OK);
	assert_int_equal(wire_decode_body(&receiver, spoken, &header, &message), WIRE_OK);
	assert_int_equal(message.type, RAFT_MESSAGE_RESIGN);
	assert_int_equal(message.subject_term, TERM);
	assert_int_equal(message.successor, 2);
	assert_int_equal(header.sequence, sequence);
}

static int
set_up(void **state)
{
	lease_cell_init(&lease);
	lease_cell_raise(&lease, TERM, UINT64_MAX / 2);
	address.length = 16;
	signal_comes = false;
	spoken_count = 0;
	exit_resignation_begin(&words, &lease);
	return 0;
}

/* The newest, once, behind the end of the lease. */
static void
test_newest_is_spoken_once(void **state)
{
	prepare(OLD_ROUND, 1);
	prepare(OLD_ROUND + 1, 2);
	prepare(OLD_ROUND + 2, 3);
	assert_int_equal(exit_resignation_send(&words, send_datagram, &words), 1);
	expect_resignation(3);
	assert_int_equal(exit_resignation_send(&words, send_datagram, &words), 0);
}

/* Whichever of the two copies is being written. */
static void
test_signal_in_the_middle(void **state)
{
	for (int number = 1; number <= 2; number++)
	{
		set_up(state);
		for (int i = 1; i <= number; i++)
			prepare(OLD_ROUND, (uint64) i);
		signal_comes = true;
		prepare(OLD_ROUND + 1, 9);
		assert_int_equal(spoken_count, 1);
		expect_resignation((uint64) number);
	}
}

#define TEST(function)	cmocka_unit_test_setup(function, set_up)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_newest_is_spoken_once),
		TEST(test_signal_in_the_middle),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
