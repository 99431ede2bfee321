/*-------------------------------------------------------------------------
 *
 * wire_bytes.h
 *		Reads and writes the numbers in datagrams, and computes hashes; private to src/wire.
 *
 *-------------------------------------------------------------------------
 */
#ifndef WIRE_BYTES_H
#define WIRE_BYTES_H

#include <stddef.h>
#include <stdint.h>

/* The constants of the 64-bit FNV-1a hash. */
#define HASH_BASIS		UINT64_C(0xcbf29ce484222325)
#define HASH_PRIME		UINT64_C(0x00000100000001b3)

/* Returns the FNV-1a hash that results from appending these bytes.  A new hash begins with HASH_BASIS. */
static inline uint64_t
add_to_hash(uint64_t hash, const uint8_t *data, size_t length)
{
	for (size_t i = 0; i < length; i++)
		hash = (hash ^ data[i]) * HASH_PRIME;
	return hash;
}

/* Writes the lowest "size" bytes of the value in little-endian order. */
static inline void
put_number(uint8_t *field, int size, uint64_t value)
{
	for (int i = 0; i < size; i++)
		field[i] = (uint8_t) (value >> (8 * i));
}

/* Reads an unsigned little-endian number of "size" bytes. */
static inline uint64_t
get_number(const uint8_t *field, int size)
{
	uint64_t	value = 0;

	for (int i = 0; i < size; i++)
		value |= (uint64_t) field[i] << (8 * i);
	return value;
}

#endif							/* WIRE_BYTES_H */
