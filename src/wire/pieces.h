/*-------------------------------------------------------------------------
 *
 * pieces.h
 *		A member list in signed datagrams, and back.
 *
 * Pure, as wire.h is.  The list is opaque bytes here.  To receive one twice, or an
 * old one, does no harm, as its stamp decides.  offers.h says whose lists count.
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
 * Pieces of equal lists complete each other, whoever has sent them and when.  So
 * a long list arrives even if each attempt loses a piece.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PIECES_H
#define PIECES_H

#include "wire/wire.h"

#define PIECE_VERSION		1

/* No network of IPv6 has to fragment this. */
#define PIECE_MAX_SIZE		1200
#define PIECE_HEADER_SIZE	32
#define PIECE_CAPACITY		(PIECE_MAX_SIZE - PIECE_HEADER_SIZE - WIRE_TAG_SIZE)

#define PIECES_MAX_COUNT	32
#define PIECES_MAX_LENGTH	((size_t) PIECES_MAX_COUNT * PIECE_CAPACITY)

/* Different lists that can be incomplete at a time. */
#define PIECES_SLOTS		4

/* A piece that was verified; it points into its datagram. */
typedef struct Piece
{
	uint64_t	hash;			/* of the whole list */
	size_t		length;			/* likewise */
	int			index;
	uint16_t	token;
	const uint8_t *bytes;
} Piece;

/* For pieces.c only. */
typedef struct PieceSlot
{
	uint64_t	hash;
	size_t		length;
	uint64_t	used;			/* PieceTable.clock at its last piece; 0: free */
	uint64_t	missing;		/* a bit for each piece */
	uint8_t		bytes[PIECES_MAX_LENGTH];
} PieceSlot;

/* All zero is empty. */
typedef struct PieceTable
{
	uint64_t	clock;
	PieceSlot	slots[PIECES_SLOTS];
} PieceTable;

/* How many pieces a list of that length has. */
extern int	pieces_count(size_t length);

/*
 * Write one piece of a list, in up to PIECE_MAX_SIZE bytes, and return its
 * length.  0: there is no such piece or node, or the tag could not be computed.
 */
extern size_t pieces_encode(const WireConfig *config, int32_t to, const uint8_t *list,
							size_t length, int index, uint8_t *datagram);

/* Does the datagram claim to be a piece? */
extern bool pieces_recognize(const uint8_t *datagram, size_t length);

/* Check such a datagram; the header is filled in as by wire_decode_header(). */
extern WireDrop pieces_decode(const WireConfig *config, const uint8_t *datagram,
							  size_t length, WireHeader *header, Piece *piece);

/*
 * Keep a piece.  If that completes its list, returns the piece->length bytes of
 * it, valid until the table or the datagram changes; else NULL.
 */
extern const uint8_t *pieces_add(PieceTable *table, const Piece *piece);

#endif							/* PIECES_H */
