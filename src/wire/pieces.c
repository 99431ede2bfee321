/*-------------------------------------------------------------------------
 *
 * pieces.c
 *		Splits member lists into datagrams, and joins them; see pieces.h.
 *
 *-------------------------------------------------------------------------
 */
#include <string.h>

#include "wire/pieces.h"

#include "wire/wire_bytes.h"

#define OFFSET_VERSION		4
#define OFFSET_INDEX		5
#define OFFSET_FROM			6
#define OFFSET_TO			8
#define OFFSET_TOKEN		10
#define OFFSET_LENGTH		12
#define OFFSET_FINGERPRINT	16
#define OFFSET_HASH			24

#define OVERHEAD			(PIECE_HEADER_SIZE + WIRE_TAG_SIZE)

static const uint8_t magic[OFFSET_VERSION] = {'P', 'G', 'L', 'M'};

int
pieces_count(size_t length)
{
	return (int) ((length + PIECE_CAPACITY - 1) / PIECE_CAPACITY);
}

/*
 * Returns how many bytes of a list of that length the piece with that index holds, or 0 if there is no
 * such piece.
 */
static size_t
share_of(size_t length, int index)
{
	size_t		rest;

	if (length > PIECES_MAX_LENGTH || index < 0 || index >= pieces_count(length))
		return 0;
	rest = length - (size_t) index * PIECE_CAPACITY;
	return rest < PIECE_CAPACITY ? rest : PIECE_CAPACITY;
}

size_t
pieces_encode(const WireConfig *config, int32_t to, const uint8_t *list,
			  size_t length, int index, uint8_t *datagram)
{
	size_t		share = share_of(length, index);

	if (share == 0 || to < 0 || to >= RAFT_MAX_NODES || to == config->node_id)
		return 0;

	memset(datagram, 0, PIECE_HEADER_SIZE);
	memcpy(datagram, magic, sizeof(magic));
	datagram[OFFSET_VERSION] = PIECE_VERSION;
	datagram[OFFSET_INDEX] = (uint8_t) index;
	put_number(datagram + OFFSET_FROM, 2, (uint32_t) config->node_id);
	put_number(datagram + OFFSET_TO, 2, (uint32_t) to);
	put_number(datagram + OFFSET_TOKEN, 2, config->piece_token);
	put_number(datagram + OFFSET_LENGTH, 4, length);
	put_number(datagram + OFFSET_FINGERPRINT, 8, config->name_fingerprint);
	put_number(datagram + OFFSET_HASH, 8, add_to_hash(HASH_BASIS, list, length));
	memcpy(datagram + PIECE_HEADER_SIZE, list + (size_t) index * PIECE_CAPACITY, share);
	return wire_put_tag(config, datagram, share + OVERHEAD) ? share + OVERHEAD : 0;
}

bool
pieces_recognize(const uint8_t *datagram, size_t length)
{
	return length > OVERHEAD && length <= PIECE_MAX_SIZE &&
		memcmp(datagram, magic, sizeof(magic)) == 0;
}

WireDrop
pieces_decode(const WireConfig *config, const uint8_t *datagram, size_t length,
			  WireHeader *header, Piece *piece)
{
	int32_t		from;

	memset(header, 0, sizeof(*header));
	header->from = header->to = RAFT_NO_NODE;
	if (!pieces_recognize(datagram, length))
		return WIRE_DROP_MAGIC;
	header->version = datagram[OFFSET_VERSION];
	if (header->version != PIECE_VERSION)
		return WIRE_DROP_VERSION;

	from = (int32_t) get_number(datagram + OFFSET_FROM, 2);
	if (from < RAFT_MAX_NODES && from != config->node_id)
		header->from = from;
	header->to = (int32_t) get_number(datagram + OFFSET_TO, 2);
	header->fingerprint = get_number(datagram + OFFSET_FINGERPRINT, 8);
	if (header->fingerprint != config->name_fingerprint)
		return WIRE_DROP_FINGERPRINT;
	if (header->to != config->node_id)
		return WIRE_DROP_ADDRESSEE;
	if (header->from == RAFT_NO_NODE)
		return WIRE_DROP_SENDER;
	if (!wire_check_tag(config, datagram, length))
		return WIRE_DROP_TAG;

	piece->hash = get_number(datagram + OFFSET_HASH, 8);
	piece->length = (size_t) get_number(datagram + OFFSET_LENGTH, 4);
	piece->index = datagram[OFFSET_INDEX];
	piece->token = (uint16_t) get_number(datagram + OFFSET_TOKEN, 2);
	piece->bytes = datagram + PIECE_HEADER_SIZE;
	return share_of(piece->length, piece->index) == length - OVERHEAD ? WIRE_OK : WIRE_DROP_MALFORMED;
}

/*
 * Returns the slot that collects the pieces of this piece's list.  A new list gets a free slot, or else
 * displaces the list that has waited longest for a piece.
 */
static PieceSlot *
find_slot(PieceTable *table, const Piece *piece)
{
	PieceSlot  *oldest = &table->slots[0];

	for (int i = 0; i < PIECES_SLOTS; i++)
	{
		PieceSlot  *slot = &table->slots[i];

		if (slot->used != 0 && slot->hash == piece->hash && slot->length == piece->length)
			return slot;
		if (slot->used < oldest->used)
			oldest = slot;
	}
	oldest->hash = piece->hash;
	oldest->length = piece->length;
	oldest->missing = (UINT64_C(1) << pieces_count(piece->length)) - 1;
	return oldest;
}

const uint8_t *
pieces_add(PieceTable *table, const Piece *piece)
{
	const uint8_t *list = piece->bytes;

	if (pieces_count(piece->length) > 1)
	{
		PieceSlot  *slot = find_slot(table, piece);

		memcpy(slot->bytes + (size_t) piece->index * PIECE_CAPACITY, piece->bytes,
			   share_of(piece->length, piece->index));
		slot->missing &= ~(UINT64_C(1) << piece->index);
		slot->used = ++table->clock;
		if (slot->missing != 0)
			return NULL;
		slot->used = 0;
		list = slot->bytes;
	}
	return add_to_hash(HASH_BASIS, list, piece->length) == piece->hash ? list : NULL;
}
