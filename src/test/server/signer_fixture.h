/*-------------------------------------------------------------------------
 *
 * signer_fixture.h
 *		Stands in for signer.c: a tag is a checksum of key and message.
 *
 * Like a real signer, one of these keeps its first key until it is ended.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SIGNER_FIXTURE_H
#define SIGNER_FIXTURE_H

#include "auth/auth.h"
#include "auth/signer.h"

struct pg_hmac_ctx
{
	uint64		sum_of_key;
};

/* FNV-1a */
static uint64
add_to_sum(uint64 sum, const uint8 *bytes, size_t length)
{
	for (size_t i = 0; i < length; i++)
		sum = (sum ^ bytes[i]) * UINT64CONST(0x100000001b3);
	return sum;
}

bool
signer_sign(Signer *signer, const uint8 *key, size_t key_length,
			const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE])
{
	uint64		sum;

	assert_in_range(key_length, AUTH_SECRET_MIN_BYTES, AUTH_SECRET_MAX_BYTES);
	assert_true(key[key_length - 1] != '\n' && key[key_length - 1] != '\r');
	if (signer->hmac == NULL)
	{
		signer->hmac = malloc(sizeof(*signer->hmac));
		signer->hmac->sum_of_key = add_to_sum(UINT64CONST(0xcbf29ce484222325), key, key_length);
	}
	sum = add_to_sum(signer->hmac->sum_of_key, data, length);
	for (int i = 0; i < SIGNER_TAG_SIZE; i += sizeof(sum))
		memcpy(tag + i, &sum, sizeof(sum));
	return true;
}

void
signer_end(Signer *signer)
{
	free(signer->hmac);
	signer->hmac = NULL;
}

#endif							/* SIGNER_FIXTURE_H */
