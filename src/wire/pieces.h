/*-------------------------------------------------------------------------
 *
 * pieces.h
 *		Splits a member list into signed datagrams, called pieces, and joins them again.
 *
 * These functions are pure, as those of wire.h are, and treat the list as opaque bytes.  Pieces have no
 * protection against replay: receiving a list twice, or an old list, does no harm, because the list's
 * stamp decides which list is newer.  offers.h says whose lists a node takes.
 *
 * Numbers are unsigned and little-endian.
 *
 *	OFFSET	SIZE	MEANING
 *	0		4		magic, the characters "PGLM"
 *	4		1		version of the layout, PIECE_VERSION
 *	5		1		index of this piece, from 0
 *	6		2		from, the sender's ID
 *	8		2		to, the addressee's ID
 *	10		2		token, see offers.h; version 0.4 writes 0, and ignores it
 *	12		4		length of the whole list, 1 ... PIECES_MAX_LENGTH
 *	16		8		WireConfig.name_fingerprint
 *	24		8		hash of the whole list, FNV-1a
 *	32				PIECE_CAPACITY bytes of it; in the last piece, the rest
 *	last	32		tag over all bytes before it; all zero: not signed
 *
 * Pieces of equal lists complete each other, regardless of which node has sent them and when.  So a
 * long list arrives even if each attempt loses a piece.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PIECES_H
#define PIECES_H

#include "wire/wire.h"

#define PIECE_VERSION		1

/* A piece is small enough that no IPv6 network has to fragment it. */
#define PIECE_MAX_SIZE		1200
#define PIECE_HEADER_SIZE	32
#define PIECE_CAPACITY		(PIECE_MAX_SIZE - PIECE_HEADER_SIZE - WIRE_TAG_SIZE)

#define PIECES_MAX_COUNT	32
#define PIECES_MAX_LENGTH	((size_t) PIECES_MAX_COUNT * PIECE_CAPACITY)

/* The number of different lists whose pieces can be collected at the same time. */
#define PIECES_SLOTS		4

/* A piece whose tag has been verified.  "bytes" points into the datagram. */
typedef struct Piece
{
	uint64_t	hash;			/* the hash of the whole list */
	size_t		length;			/* the length of the whole list */
	int			index;
	uint16_t	token;
	const uint8_t *bytes;
} Piece;

/* The pieces of one list that have arrived so far.  Private to pieces.c. */
typedef struct PieceSlot
{
	uint64_t	hash;
	size_t		length;
	uint64_t	used;			/* PieceTable.clock when the last piece came;
								 * 0 if the slot is free */
	uint64_t	missing;		/* a bit for each piece that has not come */
	uint8_t		bytes[PIECES_MAX_LENGTH];
} PieceSlot;

/* The lists that are being collected.  A table filled with zeros is empty. */
typedef struct PieceTable
{
	uint64_t	clock;
	PieceSlot	slots[PIECES_SLOTS];
} PieceTable;

/* Returns the number of pieces that a list of that length needs. */
extern int	pieces_count(size_t length);

/*
 * Writes the list's piece with that index as a datagram of up to PIECE_MAX_SIZE bytes, and returns the
 * datagram's length.  Returns 0 if the index or the addressee is invalid, or the tag could not be
 * computed.
 */
extern size_t pieces_encode(const WireConfig *config, int32_t to, const uint8_t *list,
							size_t length, int index, uint8_t *datagram);

/*
 * Returns true if the datagram has the magic and a possible length of a piece.  Nothing else is
 * verified.
 */
extern bool pieces_recognize(const uint8_t *datagram, size_t length);

/*
 * Verifies and decodes a piece.  Returns WIRE_OK and fills in *piece, or returns the reason to drop the
 * datagram.  In either case *header is filled in as by wire_decode_header().
 */
extern WireDrop pieces_decode(const WireConfig *config, const uint8_t *datagram,
							  size_t length, WireHeader *header, Piece *piece);

/*
 * Adds a piece to the table.  If the piece completes its list, returns that list's piece->length bytes,
 * which are valid until the table or the datagram changes.  Otherwise returns NULL.
 */
extern const uint8_t *pieces_add(PieceTable *table, const Piece *piece);

#endif							/* PIECES_H */
