/*-------------------------------------------------------------------------
 *
 * checksum.h
 *		Computes the CRC-32C that protects everything that pg_leader stores.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CHECKSUM_H
#define PG_LEADER_CHECKSUM_H

#include "port/pg_crc32c.h"

static inline pg_crc32c
checksum_of(const void *bytes, size_t size)
{
	pg_crc32c	crc;

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, bytes, size);
	FIN_CRC32C(crc);
	return crc;
}

#endif							/* PG_LEADER_CHECKSUM_H */
