/*-------------------------------------------------------------------------
 *
 * wire_bytes.h
 *		Numbers and hashes in datagrams; for wire.c and pieces.c only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef WIRE_BYTES_H
#define WIRE_BYTES_H

#include <stddef.h>
#include <stdint.h>

/* FNV-1a, 64 bits. */
#define HASH_BASIS		UINT64_C(0xcbf29ce484222325)
#define HASH_PRIME		UINT64_C(0x00000100000001b3)

static inline uint64_t
add_to_hash(uint64_t hash, const uint8_t *data, size_t length)
{
	for (size_t i = 0; i < length; i++)
		hash = (hash ^ data[i]) * HASH_PRIME;
	return hash;
}

static inline void
put_number(uint8_t *field, int size, uint64_t value)
{
	for (int i = 0; i < size; i++)
		field[i] = (uint8_t) (value >> (8 * i));
}

static inline uint64_t
get_number(const uint8_t *field, int size)
{
	uint64_t	value = 0;

	for (int i = 0; i < size; i++)
		value |= (uint64_t) field[i] << (8 * i);
	return value;
}

#endif							/* WIRE_BYTES_H */
