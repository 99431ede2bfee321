/*-------------------------------------------------------------------------
 *
 * wire_bytes.h
 *		Numbers, hashes and tags in datagrams; for wire.c and pieces.c only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef WIRE_BYTES_H
#define WIRE_BYTES_H

#include <string.h>

#include "wire/wire.h"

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

/* Fill in the tag at the end of a datagram of that length. */
static inline bool
put_tag(const WireConfig *config, uint8_t *datagram, size_t length)
{
	uint8_t    *tag = datagram + length - WIRE_TAG_SIZE;

	if (config->tag != NULL)
		return config->tag(config->tag_context, datagram, length - WIRE_TAG_SIZE, tag);
	memset(tag, 0, WIRE_TAG_SIZE);
	return config->verify == NULL;
}

/*
 * With no secret a tag is refused, not ignored: that a peer signs while this
 * node does not is a mistake in the configuration, and must show.
 */
static inline bool
check_tag(const WireConfig *config, const uint8_t *datagram, size_t length)
{
	static const uint8_t no_tag[WIRE_TAG_SIZE] = {0};
	const uint8_t *tag = datagram + length - WIRE_TAG_SIZE;

	if (config->verify != NULL)
		return config->verify(config->tag_context, datagram, length - WIRE_TAG_SIZE, tag);
	return config->tag == NULL && memcmp(tag, no_tag, WIRE_TAG_SIZE) == 0;
}

#endif							/* WIRE_BYTES_H */
