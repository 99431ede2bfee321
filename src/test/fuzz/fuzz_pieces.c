/*-------------------------------------------------------------------------
 *
 * fuzz_pieces.c
 *		Pieces of member lists, in any order, changed on their way or made up.
 *
 * Whatever comes: nothing is read or written beyond its place, and a list that
 * was sent arrives as it was or not at all.
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "wire/pieces.h"

static PieceTable table;
static uint8_t text[PIECES_MAX_LENGTH + 256];

/* "list" is what was sent; NULL: the datagram was changed or made up. */
static void
receive(const uint8_t *bytes, size_t size, const uint8_t *list)
{
	static const WireConfig receiver = {.node_id = 0};

	/* Of its own size, so that a byte too far is noticed. */
	uint8_t    *datagram = malloc(size > 0 ? size : 1);
	WireHeader	header;
	Piece		piece;

	memcpy(datagram, bytes, size);
	if (pieces_decode(&receiver, datagram, size, &header, &piece) == WIRE_OK)
	{
		const uint8_t *whole = pieces_add(&table, &piece);

		FUZZ_CHECK(header.from > 0 && header.from < RAFT_MAX_NODES && piece.length <= PIECES_MAX_LENGTH);
		FUZZ_CHECK(whole == NULL || list == NULL || memcmp(whole, list, piece.length) == 0);
	}
	else
		FUZZ_CHECK(list == NULL);
	free(datagram);
}

static void
send_piece(FuzzInput *input, bool is_changed)
{
	static const WireConfig sender = {.node_id = 1};
	const uint8_t *list = text + fuzz_byte(input);
	size_t		length = 1 + (size_t) fuzz_byte(input) * (PIECE_CAPACITY / 8);
	uint8_t		datagram[PIECE_MAX_SIZE];
	size_t		size = pieces_encode(&sender, 0, list, length, fuzz_below(input, pieces_count(length)), datagram);

	FUZZ_CHECK(size != 0);
	if (is_changed)
	{
		int			place = fuzz_below(input, 2 * PIECE_HEADER_SIZE);

		datagram[place] = fuzz_byte(input);
	}
	receive(datagram, size, is_changed ? NULL : list);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};

	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (uint8_t) (i + i / 251);
	memset(&table, 0, sizeof(table));
	while (input.size > 0)
	{
		int			what = fuzz_below(&input, 4);

		if (what == 0)
		{
			receive(input.data, input.size, NULL);
			break;
		}
		send_piece(&input, what == 1);
	}
	return 0;
}
