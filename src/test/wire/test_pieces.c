/*-------------------------------------------------------------------------
 *
 * test_pieces.c
 *		Unit tests of member lists on their way.
 *
 * If this broke, a node could store a membership that nobody has made, or never
 * receive a long one.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/pieces.h"
#include "wire_fixture.h"

static PieceTable table;
static uint8_t lists[PIECES_SLOTS + 1][PIECES_MAX_LENGTH];

static int
set_up(void **state)
{
	memset(&table, 0, sizeof(table));
	for (int i = 0; i <= PIECES_SLOTS; i++)
	{
		for (size_t j = 0; j < PIECES_MAX_LENGTH; j++)
			lists[i][j] = (uint8_t) draw_random();
	}
	return 0;
}

static WireDrop
check(const WireConfig *receiver, const uint8_t *datagram, size_t size, Piece *piece)
{
	WireHeader	header;

	return pieces_decode(receiver, datagram, size, &header, piece);
}

/* One piece travels to node 0; returns whether it has completed the list. */
static bool
deliver(int32_t from, const uint8_t *list, size_t length, int index)
{
	WireConfig	sender = make_joined_config(from);
	WireConfig	receiver = make_joined_config(0);
	uint8_t		d[PIECE_MAX_SIZE];
	Piece		piece;
	const uint8_t *whole;

	assert_int_equal(check(&receiver, d, pieces_encode(&sender, 0, list, length, index, d), &piece), WIRE_OK);
	whole = pieces_add(&table, &piece);
	if (whole == NULL)
		return false;
	assert_int_equal(piece.length, length);
	assert_memory_equal(whole, list, length);
	return true;
}

static void
test_layout(void **state)
{
	static const uint8_t start[] = {
		'P', 'G', 'L', 'M', 1, 1, 5, 0, 7, 0, 0, 0, 0x71, 0x04, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0
	};
	static const uint8_t hash_of_a[] = {0x8c, 0xec, 0x01, 0x86, 0x4c, 0xdc, 0x63, 0xaf, 'a'};
	WireConfig	sender = make_joined_config(5);
	uint8_t		d[PIECE_MAX_SIZE];

	sender.name_fingerprint = 9;
	assert_int_equal(pieces_encode(&sender, 7, lists[0], 1137, 0, d), 1200);
	assert_int_equal(pieces_encode(&sender, 7, lists[0], 1137, 1, d), 65);
	assert_memory_equal(d, start, sizeof(start));
	assert_int_equal(pieces_encode(&sender, 7, (const uint8_t *) "a", 1, 0, d), 65);
	assert_memory_equal(d + sizeof(start), hash_of_a, sizeof(hash_of_a));
	assert_int_equal(pieces_encode(&sender, 7, lists[0], 1137, 2, d), 0);
	assert_int_equal(pieces_encode(&sender, 7, lists[0], PIECES_MAX_LENGTH + 1, 0, d), 0);
}

/* Backwards, each piece twice, and from changing senders. */
static void
test_whole_or_nothing(void **state)
{
	static const size_t lengths[] = {1, PIECE_CAPACITY, PIECE_CAPACITY + 1, PIECES_MAX_LENGTH};

	for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++)
	{
		for (int index = pieces_count(lengths[i]) - 1; index > 0; index--)
		{
			assert_false(deliver(1 + index, lists[0], lengths[i], index));
			assert_false(deliver(1, lists[0], lengths[i], index));
		}
		assert_true(deliver(1, lists[0], lengths[i], 0));
	}
}

/* Lists that were left incomplete give way, and those that come at once all arrive. */
static void
test_several_lists(void **state)
{
	size_t		length = (size_t) 3 * PIECE_CAPACITY;

	for (size_t i = 1; i < 20; i++)
		assert_false(deliver(1, lists[PIECES_SLOTS], length + i, 0));
	for (int index = 0; index < 3; index++)
	{
		for (int i = 0; i < PIECES_SLOTS; i++)
			assert_int_equal(deliver(1 + i, lists[i], length, index), index == 2);
		assert_true(deliver(9, lists[PIECES_SLOTS], 100, 0));
	}
}

static void
test_refusals(void **state)
{
	WireConfig	sender = make_joined_config(1);
	WireConfig	receiver = make_joined_config(0);
	WireConfig	plain = make_plain_config(0, 0);
	uint8_t		d[PIECE_MAX_SIZE];
	size_t		size = pieces_encode(&sender, 0, lists[0], 100, 0, d);
	Piece		piece;

	for (size_t i = 0; i < size; i++)
	{
		d[i] ^= 2;
		assert_int_not_equal(check(&receiver, d, size, &piece), WIRE_OK);
		d[i] ^= 2;
	}
	assert_int_equal(check(&plain, d, size, &piece), WIRE_DROP_TAG);
	receiver.node_id = 2;
	assert_int_equal(check(&receiver, d, size, &piece), WIRE_DROP_ADDRESSEE);
	receiver.name_fingerprint++;
	assert_int_equal(check(&receiver, d, size, &piece), WIRE_DROP_FINGERPRINT);

	receiver = make_joined_config(0);
	sender = make_plain_config(1, 0);
	size = pieces_encode(&sender, 0, lists[0], 100, 0, d);
	assert_int_equal(check(&receiver, d, size, &piece), WIRE_DROP_TAG);

	/* Without a tag, the length and the hash still tell. */
	d[size] = 0;
	assert_int_equal(check(&plain, d, size + 1, &piece), WIRE_DROP_MALFORMED);
	d[PIECE_HEADER_SIZE] ^= 1;
	assert_int_equal(check(&plain, d, size, &piece), WIRE_OK);
	assert_null(pieces_add(&table, &piece));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_layout, set_up),
		cmocka_unit_test_setup(test_whole_or_nothing, set_up),
		cmocka_unit_test_setup(test_several_lists, set_up),
		cmocka_unit_test_setup(test_refusals, set_up),
	};

	begin_tests();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
